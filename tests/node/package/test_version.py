"""The version of a build: from git, from an sdist or a wheel, and from a bare copy of the source."""

import subprocess
from pathlib import Path
from shutil import which

import pytest
from packaging.version import Version

from node.package.version import build_version
from protocol.release import RELEASE

pytestmark = pytest.mark.skipif(which("git") is None, reason="needs git")


def git(folder: Path, *arguments: str) -> str:
    identity = ["-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"]
    return subprocess.check_output(["git", *identity, *arguments], cwd=folder, text=True).strip()


def commit(checkout: Path, text: str) -> None:
    (checkout / "file").write_text(text)
    git(checkout, "add", "file")
    git(checkout, "commit", "--quiet", "--message", text)


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    git(tmp_path, "init", "--quiet", "checkout")
    commit(tmp_path / "checkout", "first")
    commit(tmp_path / "checkout", "second")
    return tmp_path / "checkout"


def test_checkout_adds_its_commit_count_and_hash(checkout: Path) -> None:
    (checkout / "untracked").touch()
    clean = f"{RELEASE}+2.g{git(checkout, 'rev-parse', 'HEAD')[:8]}"
    assert build_version(checkout) == clean
    (checkout / "file").write_text("edited")
    assert build_version(checkout) == f"{clean}.dirty"


@pytest.mark.medium
def test_every_commit_is_an_upgrade_for_pip_and_apt(checkout: Path) -> None:
    older = RELEASE
    for number in range(3, 12):  # the count gets a second digit on the way
        commit(checkout, str(number))
        newer = build_version(checkout)
        assert str(Version(newer)) == newer, "pip would name the file differently"
        assert Version(older) < Version(newer) < Version(f"{RELEASE}.1")
        if which("dpkg"):
            subprocess.run(["dpkg", "--compare-versions", older, "lt", newer], check=True)
            subprocess.run(["dpkg", "--compare-versions", newer, "lt", f"{RELEASE}.1"], check=True)
        older = newer


def test_shallow_clone_does_not_claim_a_count(checkout: Path) -> None:
    git(checkout.parent, "clone", "--quiet", "--depth=1", checkout.as_uri(), "shallow")
    assert build_version(checkout.parent / "shallow").startswith(f"{RELEASE}+0.g")


@pytest.mark.parametrize("name", ["PKG-INFO", "hamkor-1.dist-info/METADATA"])
def test_sdist_and_wheel_keep_the_version_that_they_were_built_with(checkout: Path, name: str) -> None:
    (checkout / name).parent.mkdir(exist_ok=True)
    (checkout / name).write_text(f"Name: hamkor\nVersion: {RELEASE}+77.g0123abcd\n")
    assert build_version(checkout) == f"{RELEASE}+77.g0123abcd"


def test_copy_inside_another_repository_has_only_the_release(checkout: Path) -> None:
    (checkout / "copy").mkdir()
    assert build_version(checkout / "copy") == RELEASE


def test_checkout_without_the_git_program_has_only_the_release(checkout: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(checkout))
    assert build_version(checkout) == RELEASE
