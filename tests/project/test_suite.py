"""What continuous integration must not skip, and what the installed package holds."""

import os
import subprocess
import sys
from pathlib import Path
from zipfile import ZipFile

import pytest

from node.package.folder import copy_source
from node.package.version import build_version
from tests.support.paths import ROOT

SKIPPING = """
import pytest
@pytest.fixture
def old(): pytest.skip("the history has no commit b68b5eb")
def test_old(old): pass
def test_git(): pytest.skip("git is not here")
def test_page(): pytest.skip("no browser is here")
"""


@pytest.mark.medium
def test_what_needs_git_or_history_never_skips_in_ci(tmp_path: Path) -> None:
    (tmp_path / "test_it.py").write_text(SKIPPING)
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST")}
    environment |= {"HAMKOR_CI": "1", "PYTHONPATH": str(ROOT)}
    command = [sys.executable, "-m", "pytest", "-p", "tests.conftest", "test_it.py"]
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 1, done.stdout + done.stderr
    assert "1 failed, 1 skipped, 1 error" in done.stdout
    assert "the history has no commit b68b5eb" in done.stdout


@pytest.mark.medium
def test_installed_package_has_every_file_but_tests_and_vectors(tmp_path: Path) -> None:
    folders = ("keys", "protocol", "ledger", "node", "sim")
    source = copy_source(ROOT, tmp_path / "source")
    (source / "build/lib/keys").mkdir(parents=True)
    (source / "build/lib/keys/left_by_an_earlier_build.py").touch()
    command = [sys.executable, "-m", "pip", "wheel", "--no-deps", "--no-build-isolation", "--wheel-dir", "..", "."]
    subprocess.run([*command, "--disable-pip-version-check"], cwd=source, check=True, capture_output=True)
    (wheel,) = tmp_path.glob(f"hamkor-{build_version()}-*.whl")
    with ZipFile(wheel) as archive:
        held = {name for name in archive.namelist() if not name.startswith("hamkor-")}
    bundled = {name for name in held if name.startswith("hamkor.libs/")}
    assert {name.split("/")[1] for name in bundled} == {"libp2p", "libp2p-0.8.1.dist-info"}
    assert "hamkor.libs/libp2p-0.8.1.dist-info/licenses/LICENSE-MIT" in bundled
    held -= bundled
    kept = {str(path.relative_to(ROOT)) for name in folders for path in (ROOT / name).rglob("*") if path.is_file()}
    vectors = {str(path.relative_to(ROOT)) for path in ROOT.glob("protocol/vectors/*.json")}
    assert held == {name.removeprefix("node/library/") for name in kept - vectors if "__pycache__" not in name}
