"""Unpack the archives of this repository with every Python that kvlab supports."""

import tarfile

AS_DATA = {"filter": "data"} if hasattr(tarfile, "data_filter") else {}
"""Arguments of `extractall`. Newer Pythons warn without a filter, and Debian 12's doesn't know one."""
