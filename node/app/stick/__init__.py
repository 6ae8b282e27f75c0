"""Syncs with a USB drive: imports what is on it, and writes what other nodes lack (SPEC.md 21).

This runs in the command's process, which may see a drive that the daemon cannot. It reads the store alongside the
daemon, and submits entries as bundles. Start with `exchange.py`, then `sync.py`. One use of a drive at one node is
a "stop", and a node's signed statement of what it holds is its "word".
"""
