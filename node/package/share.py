"""What is installed beside the program: the documentation, the man page, shell completion and licence notices."""

import gzip
import subprocess
from collections.abc import Iterator
from importlib.metadata import Distribution, PackageMetadata
from pathlib import Path
from shutil import copyfile
from typing import Final

from keys.paths import is_file
from node.package.bundle import BUNDLE_FOLDER

# Paths below a `share` folder such as /usr/share.
DOCS: Final = "doc/hamkor"
MAN_PAGE: Final = "man/man1/hamkor.1.gz"
NOTICES: Final = f"{DOCS}/THIRD-PARTY-NOTICES"
COMPLETIONS: Final = {
    "bash": "bash-completion/completions/hamkor",
    "fish": "fish/vendor_completions.d/hamkor.fish",
    "zsh": "zsh/site-functions/_hamkor",
}
_PAGES: Final = ("README.md", "CHANGELOG.md", "CONTRIBUTING.md", "LICENSE", "protocol/SPEC.md")
_LICENCE_WORDS: Final = ("licen", "copying", "notice", "authors")
_RULE: Final = "=" * 79


def write_share(source: Path, share: Path, command: Path, lib: Path) -> None:
    """Fill the folder `share` from the repository `source`. Pages keep their paths, so that their links work.

    `command` is a hamkor that runs on this machine, and `lib` is the folder of the packages that are installed with it.
    """
    for name in _PAGES:
        copyfile(source / name, _with_parents(share / DOCS / name))
    for path in filter(is_file, (source / "docs").rglob("*")):
        copyfile(path, _with_parents(share / DOCS / path.relative_to(source)))
    _with_parents(share / MAN_PAGE).write_bytes(gzip.compress((source / "docs/hamkor.1").read_bytes(), mtime=0))
    for shell, name in COMPLETIONS.items():
        _with_parents(share / name).write_text(_completion_script(command, shell))
    (share / NOTICES).write_text(licence_notices(lib))


def _with_parents(path: Path) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    return path


def _completion_script(command: Path, shell: str) -> str:
    script = subprocess.run([command, "completion", shell], stdout=subprocess.PIPE, text=True, check=True).stdout
    if shell == "zsh":  # zsh finds the file by its first line, and runs it as the function at the first Tab
        return f'#compdef hamkor\n{script}_hamkor "$@"\n'
    return script


def licence_notices(lib: Path) -> str:
    """Return the name, version, licence and licence texts of every package in `lib` other than hamkor."""
    sections = ["hamkor is distributed with the packages below. Each has its own licence.\n"]
    for folder in sorted([*lib.glob("*.dist-info"), *lib.glob(f"{BUNDLE_FOLDER}/*.dist-info")]):
        metadata = Distribution.at(folder).metadata
        if metadata["Name"] != "hamkor":
            sections.append("\n".join([_RULE, *_heading(metadata), _RULE, "", *_licence_texts(folder)]))
    return "\n".join(sections)


def _heading(metadata: PackageMetadata) -> Iterator[str]:
    """Yield what a package says about itself. For the few that ship no licence file, this is the whole notice."""
    yield f"{metadata['Name']} {metadata['Version']}"
    for field in ("License-Expression", "License", "Author", "Home-page"):
        yield from (f"{field}: {value}" for value in metadata.get_all(field, []))
    yield from (value for value in metadata.get_all("Classifier", []) if value.startswith("License ::"))


def _licence_texts(folder: Path) -> Iterator[str]:
    for path in sorted(folder.rglob("*")):
        name = path.relative_to(folder).as_posix()
        if is_file(path) and any(word in name.lower() for word in _LICENCE_WORDS):
            yield f"--- {name} ---\n{path.read_text(errors='replace').strip()}\n"
