"""Add what a site needs besides the pages from mkdocs: python -m kvlab.web.publish.postprocess site"""

from __future__ import annotations

from pathlib import Path

import click

from kvlab.web.publish.bundle.pack import pack
from kvlab.web.publish.completions import write_completions
from kvlab.web.publish.lazy_search import defer_search
from kvlab.web.publish.licenses import write_page
from kvlab.web.publish.offline import list_files, size_of_copy
from kvlab.web.publish.preload import preload
from kvlab.web.publish.redirects import keep_designs, keep_pages, keep_pictures, keep_wheels
from kvlab.web.publish.search_index import improve_search


@click.command()
@click.argument("site", type=click.Path(exists=True, file_okay=False, path_type=Path))
def main(site: Path) -> None:
    """Finish the built SITE: its old addresses, figures and licenses, and its copy for offline readers."""
    click.echo("Packing kvlab and its libraries for the browser: up to two minutes the first time.")
    preload(site)
    improve_search(site)
    if not defer_search(site):
        click.echo("This theme's search is left as it is, so each page may download its index.")
    keep_pages(site)
    keep_pictures(site)
    keep_designs(site)
    keep_wheels(site)
    write_completions(site)
    click.echo(f"The database for the site's pages: {pack(site) / 1e6:.1f} MB to download.")
    click.echo(f"Licenses: {len(write_page(site))} packages.")
    files = list_files(site)  # at the end, because it lists all others
    click.echo(f"For readers without a network: {len(files)} files, {size_of_copy(site) / 1e6:.1f} MB.")


if __name__ == "__main__":
    main()
