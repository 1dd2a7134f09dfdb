"""The protocols between nodes: gossip, hinted handoff, read repair, anti-entropy, rebalancing and Raft."""
