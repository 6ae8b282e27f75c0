"""The release number of hamkor, and the version of its rules for records. They are written here and nowhere else.

This module imports nothing, so that a build can read it before any dependency is installed.
"""

RELEASE = "0.11.0"
# Raised whenever the same entries can give a record another state (SPEC.md, Part II). The formats have their own.
RECORD_RULES_VERSION = 8
