"""The pictures of a reader's design on the site. They only arrange the facts of kvlab/facts/design/.

schema.py    what docs/live/exercises/design-pictures.js draws
pictures.py  each picture, from the model of a probed cluster
shop.py      the finale's cluster, with probes
"""
