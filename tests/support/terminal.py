"""Runs commands at a terminal of 80 by 24."""

import io


class Terminal(io.StringIO):
    """80 columns, and somebody looks."""

    def isatty(self):
        return True
