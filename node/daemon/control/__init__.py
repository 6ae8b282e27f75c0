"""The local socket on which the daemon answers commands. Start with `server.py`."""

from keys.moved import keep_moved_names

keep_moved_names(__name__)
