"""The two runtimes for nodes, real processes and a simulator. Both offer fault injection through `World`."""
