"""Commands that create a network and add nodes and officers to it."""
