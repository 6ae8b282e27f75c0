"""Which plate, phone or person a record names, and what else is on record about them.

It only reads, so the write path may use it for its checks. Start with `identity.py`.
"""
