"""The table of commands, and what they declare their arguments with."""
