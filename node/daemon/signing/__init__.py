"""The entries that a node signs by itself: addresses, checkpoints, receipts, keys and hit messages."""
