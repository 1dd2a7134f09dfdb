"""State derived from a cluster's events, such as which replica is stale. The lab and the site display it."""
