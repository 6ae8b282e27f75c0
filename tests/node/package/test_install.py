"""What `make install` does around pip. `.ci/installs` runs the whole of it."""

import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from node.package.folder import PackageError
from node.package.install import install, path_advice, uninstall
from tests.support.paths import ROOT


def files_in(folder: Path) -> dict[str, bytes]:
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.fixture
def prefix(tmp_path: Path) -> Path:
    """A prefix with an earlier installation, and the files of another program."""
    ours = ("lib/hamkor/pyvenv.cfg", "lib/hamkor/bin/hamkor", "share/doc/hamkor/LICENSE", "share/man/man1/hamkor.1.gz")
    for name in (*ours, "bin/other", "share/man/man1/other.1"):
        (tmp_path / "prefix" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "prefix" / name).touch(0o755)
    (tmp_path / "prefix/bin/hamkor").symlink_to(tmp_path / "prefix/lib/hamkor/bin/hamkor")
    return tmp_path / "prefix"


@pytest.mark.parametrize("goal", ["install", "demo"])
@pytest.mark.parametrize("minor", [14, 16])
def test_an_unsupported_python_is_named_before_anything_is_installed(tmp_path: Path, goal: str, minor: int) -> None:
    (tmp_path / "sitecustomize.py").write_text(f"import sys; sys.version_info = (3, {minor}, 0)")
    python = f"PYTHON=PYTHONPATH={tmp_path} {shlex.quote(sys.executable)} -B"
    command = ["make", "-s", goal, python, f"PREFIX={tmp_path}/prefix", f"VENV={tmp_path}/venv"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert f"hamkor needs Python 3.15, not 3.{minor}; " in done.stderr
    assert (done.returncode, [path.name for path in tmp_path.iterdir()]) == (2, ["sitecustomize.py"])


def test_installer_needs_only_the_standard_library() -> None:
    subprocess.run([sys.executable, "-S", "-c", "import node.package.install"], cwd=ROOT, check=True)


def test_failed_upgrade_leaves_the_previous_installation(prefix: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    before = files_in(prefix)
    monkeypatch.setattr(sys, "executable", "/bin/false")
    with pytest.raises(PackageError, match="its module venv"):
        install(ROOT, prefix)
    assert files_in(prefix) == before


def test_uninstall_removes_only_what_was_installed(prefix: Path) -> None:
    uninstall(prefix)
    assert set(files_in(prefix)) == {"bin/other", "share/man/man1/other.1"}
    assert not (prefix / "bin/hamkor").is_symlink()
    with pytest.raises(PackageError, match="not installed"):
        uninstall(prefix)


def test_command_that_came_from_elsewhere_is_not_touched(prefix: Path) -> None:
    (prefix / "bin/hamkor").unlink()
    (prefix / "bin/hamkor").symlink_to(prefix / "bin/other")
    before = files_in(prefix)
    for action in (lambda: install(ROOT, prefix), lambda: uninstall(prefix)):
        with pytest.raises(PackageError, match="was not put there"):
            action()
    assert files_in(prefix) == before


def test_user_is_told_if_the_command_is_not_the_one_on_the_path(prefix: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(prefix / "bin"))
    assert path_advice(prefix) == ""
    assert "comes first on your PATH" in path_advice(prefix / "elsewhere")
    monkeypatch.setenv("PATH", str(prefix / "share"))
    assert f'export PATH="{prefix}/bin:$PATH"' in path_advice(prefix)
