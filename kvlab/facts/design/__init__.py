"""What can be known of a design from outside. Its probes (design/probes/) supply the events.

Each fact is what the reader's code has answered or done, also if that's wrong. If the events don't say
something, the fact is None or empty, which never means that the design lacks it.

placement.py  the ring, the shares, and the copies on servers that aren't replicas
quorums.py    which answers counted for a request, and where a read met a write
versions.py   what each server has of a key in `store` and `disk`, and the client's context
beliefs.py    which server believes which one dead, and since when
repair.py     which replicas differ, and what their repair has cost
sentences.py  each of these in a sentence, for the lab and the site
"""
