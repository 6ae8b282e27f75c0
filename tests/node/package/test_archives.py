"""The parts of `make package` that need no network. What it builds is tried by `make service`."""

import gzip
import re
import subprocess
import sys
import tomllib
from importlib.metadata import distributions
from pathlib import Path
from shutil import which
from zipfile import ZipFile

import pytest
from packaging.requirements import Requirement

from keys.errors import HomeError, KeyFileError, UsageError
from node.package.archives import write_deb, write_tar
from node.package.bundle import BUNDLE_FOLDER, BUNDLE_LOCK, bundle_libp2p
from node.package.folder import PYTHON
from node.package.share import COMPLETIONS, NOTICES, write_share
from node.transport.libp2p_patches import LIBP2P_VERSION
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


def test_what_libp2p_imports_is_locked_within_its_own_bounds() -> None:
    (libp2p,) = distributions(path=[str(ROOT / BUNDLE_FOLDER)])
    assert {f"libp2p=={libp2p.version}"} == pins(BUNDLE_LOCK) == {f"libp2p=={LIBP2P_VERSION}"}
    locked = dict(pin.split("==") for pin in pins("requirements-run.lock"))
    shipped = [need for need in map(Requirement, libp2p.requires) if need.name in locked and need.marker is None]
    assert len(shipped) > 15
    assert [str(need) for need in shipped if locked[need.name] not in need.specifier] == []


@pytest.mark.medium
def test_another_wheel_than_the_locked_one_is_not_bundled(tmp_path: Path, monkeypatch, capfd) -> None:
    with ZipFile(tmp_path / f"libp2p-{LIBP2P_VERSION}-py3-none-any.whl", "w") as wheel:
        wheel.writestr("libp2p/__init__.py", "")
    monkeypatch.setenv("PIP_NO_INDEX", "1")
    monkeypatch.setenv("PIP_FIND_LINKS", str(tmp_path))
    with pytest.raises(subprocess.CalledProcessError):
        bundle_libp2p(ROOT, tmp_path)
    assert "DO NOT MATCH THE HASHES" in capfd.readouterr().err
    assert not (tmp_path / BUNDLE_FOLDER).exists()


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
    script = subprocess.check_output(["dpkg-deb", "-I", tmp_path / "one/hamkor_1.2.3_amd64.deb", "preinst"], text=True)
    assert f"python{PYTHON} " in script


@pytest.mark.medium
@pytest.mark.skipif(which("dpkg-deb") is None, reason="needs dpkg-deb")
def test_deb_has_the_docs_man_page_completion_and_licences_where_debian_looks(tmp_path: Path) -> None:
    bundled = {
        "lib/a-1.dist-info/METADATA": "Name: a\nVersion: 1\nLicense-Expression: MIT\n",
        "lib/a-1.dist-info/licenses/vendor/terms.txt": "The terms of a.",
        "lib/hamkor.libs/b-2.dist-info/METADATA": "Name: b\nVersion: 2\nLicense: BSD\n",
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


@pytest.mark.parametrize(("language", "words"), [("C", "needs Python"), ("ru_RU.UTF-8", "нужен Python")])
def test_command_names_the_python_that_it_needs(tmp_path: Path, language: str, words: str) -> None:
    environment = {"PATH": str(tmp_path), "LANG": language}
    done = subprocess.run(["/bin/sh", ROOT / "node/package/hamkor"], env=environment, capture_output=True, check=False)
    assert (done.returncode, done.stderr.decode().startswith(f"hamkor: {words} {PYTHON}, ")) == (3, True)


def test_service_is_not_restarted_after_errors_that_need_a_person() -> None:
    codes = " ".join(str(error.exit_code) for error in (UsageError, KeyFileError, HomeError))
    codes += " 243"  # systemd's own status for a credential that it cannot decrypt
    assert f"\nRestartPreventExitStatus={codes}\n" in (ROOT / "node/package/debian/hamkor.service").read_text()
