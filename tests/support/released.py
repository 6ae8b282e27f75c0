"""The last release, from the repository's history, for tests that run it beside today's program.

released = released_program(tmp_path_factory.getbasetemp())     # skips the test where there is no git, no history
cluster.nodes[1].program = released                             # a node of a cluster that runs it
"""

import io
import os
import shutil
import socket
import subprocess
import sys
import zipfile
from contextlib import suppress
from pathlib import Path

import pytest

from keys.errors import BusyError
from node.api.errors import error_from_value
from node.api.framing import framed, read_message
from node.home import Home
from node.home.layout import socket_address
from node.package.bundle import BUNDLE_FOLDER
from tests.support.paths import ROOT

RELEASES = {
    "0.1.0": "b68b5eb",
    "0.1.9": "3799082",  # a preview that calls itself 0.2.0
    "0.2.0": "7219bace",
    "0.3.0": "e7bafbae",
    "0.4.0": "70a128e7",
    "0.5.0": "38131e16",
    "0.6.0": "3ac64ff4",
    "0.7.0": "77da6ddc",
    "0.8.0": "9ccbe448",
    "0.9.0": "f52945c3",
    "0.10.0": "5c8767e5",
}
LAST_RELEASE = [*RELEASES.values()][-1]


def is_released(program: Path | None) -> bool:
    return program is not None and program.name.startswith("released-")


def released_program(folder: Path, commit: str = LAST_RELEASE) -> Path:
    """A folder that holds the released program's source, made in `folder` when it is first asked for.

    To run it: this Python, `-m node.cli`, with that folder as working directory or alone on PYTHONPATH.
    """
    if folder.name.startswith("popen-gw"):  # xdist's workers share it, because compiling it takes seconds
        folder = folder.parent
    program = folder / f"released-{commit}"
    if program.exists():
        return program
    command = ["git", "-C", str(ROOT), "archive", "--format=zip", "-0", commit]
    try:
        done = subprocess.run(command, capture_output=True, check=False)
    except FileNotFoundError:
        pytest.skip("git is not here, and with it the released program")
    if done.returncode:
        pytest.skip(f"the history has no commit {commit}, the released program: {done.stderr.decode().strip()}")
    with zipfile.ZipFile(io.BytesIO(done.stdout)) as archive:
        archive.extractall(unpacked := program.with_suffix(f".{os.getpid()}"))
    for part in (ROOT / BUNDLE_FOLDER).iterdir():  # 0.10.0 expects libp2p to be installed
        (unpacked / part.name).symlink_to(part)
    with suppress(OSError):  # another worker was quicker
        unpacked.rename(program)
    return program


def ask_released_node(home: Home, op: str, **fields):
    """Ask a running node of the last release, which refuses today's client."""
    with socket.socket(socket.AF_UNIX) as stream, socket_address(home.socket_path) as address:
        try:
            stream.connect(address)
            stream.sendall(framed({"op": op, **fields}))
            answer = read_message(stream.recv)
        except (OSError, EOFError) as error:
            raise BusyError("the released node does not answer") from error
    if "error" in answer:
        raise error_from_value(answer["error"])
    return answer["ok"]


def released_store(program: Path, home: Home, *bundles: Path) -> None:
    """Make a home's store anew with the released program, and let that import these bundles, one after another."""
    shutil.rmtree(home.store_path)
    home.search_path.unlink(missing_ok=True)
    _run(program, "-c", _CREATE, str(home.path))
    for bundle in bundles:
        _run(program, "-m", "node.cli", "--home", str(home.path), "import", str(bundle))


def without_additions(today, then):
    """Today's answer less the keys that the release did not have."""
    if isinstance(today, dict) and isinstance(then, dict):
        return {name: without_additions(value, then[name]) for name, value in today.items() if name in then}
    if isinstance(today, list) and isinstance(then, list) and len(today) == len(then):
        return list(map(without_additions, today, then, strict=False))
    return today


def _run(program: Path, *words: str) -> None:
    env = os.environ | {"PYTHONPATH": str(program)}
    done = subprocess.run([sys.executable, *words], cwd=program, env=env, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


_CREATE = """
import sys
from pathlib import Path
from ledger.storage.lmdb_store import open_lmdb
from ledger.entries.ledger import create
home = Path(sys.argv[1])
storage = open_lmdb(home / "store")
create(storage, (home / "charter").read_bytes())
storage.close()
"""
