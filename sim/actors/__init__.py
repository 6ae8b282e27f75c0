"""The people and nodes that act in the simulated world, honest or not."""
