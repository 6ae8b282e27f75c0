"""Commands for operations, rosters and situation reports."""
