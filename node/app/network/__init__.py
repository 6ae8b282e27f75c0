"""Whether what is written here reaches the other units, and starting the node if it is stopped."""
