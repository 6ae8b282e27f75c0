"""Decides what a screen puts first, and what it calls a record. No other folder of `node.app` imports this one."""
