"""The parts of `make package` that need no network. What it builds is tried by `make service`."""

import gzip
import re
import subprocess
import sys
import tomllib
from pathlib import Path
from shutil import which

import pytest

from keys.errors import HomeError, KeyFileError, UsageError
from node.package.archives import write_deb, write_tar
from node.package.folder import PackageError, merge
from node.package.share import COMPLETIONS, NOTICES, write_share
from tests.support.paths import ROOT


def pins(name: str) -> set[str]:
    return set(re.findall(r"^[\w-]+==\S+", (ROOT / name).read_text(), re.MULTILINE))


def laid(folder: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder


def test_package_holds_every_dependency_in_the_version_that_is_tested() -> None:
    shipped = pins("requirements-run.lock")
    assert shipped <= pins("requirements.lock") | pins("requirements-build.lock")
    needed = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["dependencies"]
    assert {re.split("[<>=!]", one)[0] for one in needed} <= {one.partition("==")[0] for one in shipped}


def test_modules_of_two_pythons_lie_side_by_side_and_a_clash_is_refused(tmp_path: Path) -> None:
    for python in ("311", "313"):
        files = {"a/x.py": "same", f"a/x.cpython-{python}.so": python, "a/y.abi3.so": python, "a.dist-info/W": python}
        merge(laid(tmp_path / python, files), tmp_path / "lib")
    held = {path.name: path.read_text() for path in (tmp_path / "lib/a").iterdir()}
    assert held == {"x.py": "same", "x.cpython-311.so": "311", "x.cpython-313.so": "313", "y.abi3.so": "311"}
    with pytest.raises(PackageError, match=r"a/x\.py differs"):
        merge(laid(tmp_path / "314", {"a/x.py": "other"}), tmp_path / "lib")


@pytest.mark.skipif(which("dpkg-deb") is None, reason="needs dpkg-deb")
@pytest.mark.medium
def test_same_folder_gives_the_same_bytes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SOURCE_DATE_EPOCH", "1700000000")
    built = []
    for name in ("one", "two"):
        folder = laid(tmp_path / name / "hamkor", {"hamkor": "", "LICENSE": "", "lib/x.py": ""})
        laid(folder / "share", {NOTICES: "", COMPLETIONS["zsh"]: ""})
        files = [write(folder, folder.parent, "1.2.3", "x86_64") for write in (write_tar, write_deb)]
        built.append({file.name: file.read_bytes() for file in files})
    assert built[0] == built[1]
    depends = subprocess.check_output(["dpkg-deb", "-f", tmp_path / "one/hamkor_1.2.3_amd64.deb", "Depends"], text=True)
    assert "python3 (>= 3.11), python3 (<< 3.16)" in depends


@pytest.mark.medium
@pytest.mark.skipif(which("dpkg-deb") is None, reason="needs dpkg-deb")
def test_deb_has_the_docs_man_page_completion_and_licences_where_debian_looks(tmp_path: Path) -> None:
    bundled = {
        "lib/a-1.dist-info/METADATA": "Name: a\nVersion: 1\nLicense-Expression: MIT\n",
        "lib/a-1.dist-info/licenses/vendor/terms.txt": "The terms of a.",
        "lib/b-2.dist-info/METADATA": "Name: b\nVersion: 2\nLicense: BSD\n",
    }
    folder = laid(tmp_path / "hamkor", {"hamkor": "", "LICENSE": "The terms of hamkor.", **bundled})
    write_share(ROOT, folder / "share", Path(sys.executable).with_name("hamkor"), folder / "lib")
    subprocess.run(["dpkg-deb", "-x", write_deb(folder, tmp_path, "1.2.3", "x86_64"), tmp_path / "root"], check=True)
    share = tmp_path / "root/usr/share"
    pages = [ROOT / "README.md", ROOT / "CHANGELOG.md", ROOT / "protocol/SPEC.md", *ROOT.glob("docs/**/*.*")]
    for page in pages:
        assert (share / "doc/hamkor" / page.relative_to(ROOT)).read_bytes() == page.read_bytes()
    assert gzip.decompress((share / "man/man1/hamkor.1.gz").read_bytes()) == (ROOT / "docs/hamkor.1").read_bytes()
    licences = (share / "doc/hamkor/copyright").read_text()
    for text in ("The terms of hamkor.", "a 1\nLicense-Expression: MIT", "The terms of a.", "b 2\nLicense: BSD"):
        assert text in licences
    assert "Exec=hamkor page\n" in (share / "applications/hamkor.desktop").read_text()
    assert "-F _hamkor hamkor" in (share / "bash-completion/completions/hamkor").read_text()
    assert (share / "zsh/vendor-completions/_hamkor").read_text().startswith("#compdef hamkor\n")


def test_command_names_the_pythons_that_it_needs(tmp_path: Path) -> None:
    command = laid(tmp_path, {"hamkor": (ROOT / "node/package/hamkor").read_text().replace("@PYTHONS@", "2.1 2.2")})
    done = subprocess.run(
        [sys.executable, command / "hamkor"], env={"PATH": str(tmp_path)}, capture_output=True, text=True, check=False
    )
    assert (done.returncode, done.stderr) == (3, "hamkor: needs Python 2.1 / 2.2\n")


def test_service_is_not_restarted_after_errors_that_need_a_person() -> None:
    codes = " ".join(str(error.exit_code) for error in (UsageError, KeyFileError, HomeError))
    codes += " 243"  # systemd's own status for a credential that it cannot decrypt
    assert f"\nRestartPreventExitStatus={codes}\n" in (ROOT / "node/package/debian/hamkor.service").read_text()


def test_what_is_shipped_does_not_depend_on_the_python_that_builds_it() -> None:
    """pip judges a marker by the Python that runs it, not by the one that it installs for."""
    assert "python_full_version" not in (ROOT / "requirements-run.lock").read_text()
