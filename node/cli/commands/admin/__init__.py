"""Commands that run and maintain a node."""
