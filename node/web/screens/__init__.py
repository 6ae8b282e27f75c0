"""The screens. Each function takes a `PageCall`, asks the node or runs a command, and returns the response."""
