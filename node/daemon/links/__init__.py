"""Opens connections to other nodes, and keeps track of what is known about each."""
