"""Independent models against which the simulator checks the nodes."""
