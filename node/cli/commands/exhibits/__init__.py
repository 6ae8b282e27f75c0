"""Commands for exhibits and equipment."""
