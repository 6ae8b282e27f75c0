"""Creates the node of a new machine and the key of an officer, and has their agency certify them."""
