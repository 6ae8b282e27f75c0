"""The release number of hamkor. It is written here and nowhere else.

This module imports nothing, so that a build can read it before any dependency is installed.
"""

RELEASE = "0.3.0"
