"""What surrounds every command: the top-level parser, help, completion, dispatch and the first screen."""
