"""Answers for whoever signs entries, and waits for them to leave the node."""
