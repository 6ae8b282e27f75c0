"""Which build the tests on Debian install."""

import os
from pathlib import Path

from tests.package.debian import newest_build


def test_newest_build_is_chosen_whatever_its_version_sorts_as(tmp_path: Path) -> None:
    assert newest_build("hamkor_*_amd64.deb", tmp_path) == ""
    for second, name in enumerate(("0.3.0+999_amd64", "0.3.0+1000_amd64", "0.3.0+1000_arm64")):
        (tmp_path / f"hamkor_{name}.deb").touch()
        os.utime(tmp_path / f"hamkor_{name}.deb", (second, second))
    assert newest_build("hamkor_*_amd64.deb", tmp_path) == "hamkor_0.3.0+1000_amd64.deb"
