"""Gives setuptools the version, which depends on the git commit. All other metadata is in pyproject.toml."""

import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from setuptools import setup

sys.path.insert(0, str(Path(__file__).resolve().parent))  # a build does not have the source on its path

from node.package.version import build_version

# With its usual folder `build`, setuptools would put files into the wheel that were deleted since the last build.
with TemporaryDirectory(prefix="hamkor-build-") as build_folder:
    setup(version=build_version(), options={"build": {"build_base": build_folder}})
