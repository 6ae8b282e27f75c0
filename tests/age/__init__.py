"""Runs every command and screen on a network that has been used for a year, and on a young one."""
