"""Gives setuptools the version, which depends on the git commit, and adds libp2p. All else is in pyproject.toml."""

import sys
from pathlib import Path
from subprocess import CalledProcessError
from tempfile import TemporaryDirectory

from setuptools import setup
from setuptools.command.build_py import build_py

if sys.version_info < (3, 15):  # noqa: UP036  # pip reads `requires-python` only after it has run this file
    sys.exit("hamkor needs Python 3.15, not {}.{}".format(*sys.version_info))

SOURCE = Path(__file__).resolve().parent
sys.path.insert(0, str(SOURCE))  # a build does not have the source on its path

from node.package.bundle import bundle_libp2p  # noqa: E402
from node.package.version import build_version  # noqa: E402


class BuildWithLibp2p(build_py):
    def run(self) -> None:
        super().run()
        try:
            bundle_libp2p(SOURCE, SOURCE if self.editable_mode else Path(self.build_lib))
        except CalledProcessError:  # an editable build would only warn of an ordinary error, and go on
            sys.exit("pip could not fetch libp2p, and says why above")


# With its usual folder `build`, setuptools would put files into the wheel that were deleted since the last build.
with TemporaryDirectory(prefix="hamkor-build-") as build_folder:
    setup(
        version=build_version(),
        cmdclass={"build_py": BuildWithLibp2p},
        options={"build": {"build_base": build_folder}},
    )
