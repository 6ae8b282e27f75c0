"""Syncs with a USB drive: imports what is on it, and writes what other nodes lack (SPEC.md 21).

This runs in the command's process, which may see a drive that the daemon cannot. It reads the store alongside the
daemon, and submits entries as bundles. Start with `sync.py`.
"""
