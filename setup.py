"""Gives setuptools the version, which depends on the git commit. All other metadata is in pyproject.toml."""

import sys
from pathlib import Path

from setuptools import setup

sys.path.insert(0, str(Path(__file__).resolve().parent))  # a build does not have the source on its path

from node.package.version import build_version

setup(version=build_version())
