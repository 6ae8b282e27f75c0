"""Reads what a case contains: its members, their exhibits and alerts, and what is still open in it.

It lies below `node/app/writing`, whose rules need all this. `node/app/cases` shows it. Start with `contents.py`.
"""
