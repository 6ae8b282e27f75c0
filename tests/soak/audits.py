"""`hamkor audit` of homes, and of copies that are made while a node writes."""

import json
import shutil
import subprocess
import sys
import time
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path

from tests.support.cluster import Node

_COPIED = "copied while the node was writing to it"
_WRITES_S = 1.0  # between the halves of a store that is copied by hand


class Auditor:
    """meant: the findings that the run's crimes bring about, as (kind, key in hex)."""

    def __init__(self, charter: Path, meant: Collection[tuple[str, str]]) -> None:
        self._charter, self._meant = charter, meant

    def audit(self, home: Path, name: str) -> tuple[str, list[str]]:
        """What the audit of a home says in short, and what is wrong with that."""
        done = _hamkor("audit", str(home), "--charter", str(self._charter), "--json")
        if _COPIED in done.stdout + done.stderr:
            return _COPIED, []
        if done.returncode not in (0, 1):
            return "", [f"the audit of {name} could not be made: {done.stderr[-300:]}"]
        found = json.loads(done.stdout)
        problems = [
            f"the audit of {name} finds {finding['kind']}: {finding['detail']}"
            for finding in (*found["faults"], *found["notes"])
            if (finding["kind"], finding["key"]) not in self._meant
        ]
        told = (
            f"{found['signatures']} signatures, {found['fault_count']} faults, {found['note_count']} notes, all meant"
        )
        return told, problems

    def try_copies(self, node: Node, folder: Path) -> list[str]:
        """What is wrong with two copies of a running node's home: one by `hamkor copy`, one by hand."""
        folder.mkdir()
        try:
            done = _hamkor("--home", str(node.home.path), "copy", str(folder / "whole"))
            if done.returncode != 0:
                return [f"{node.name} cannot be copied: {done.stderr[-300:]}"]
            told, problems = self.audit(folder / "whole", f"a copy of {node.name}")
            if told == _COPIED:
                problems.append(f"a copy of {node.name} by hamkor copy is judged as one made by hand")
            _copy_by_hand(node, folder / "torn")
            return problems + self.audit(folder / "torn", f"a copy of {node.name} by hand")[1]
        finally:
            shutil.rmtree(folder)


def _copy_by_hand(node: Node, folder: Path) -> None:
    """As `cp -r` does it, and slowly: the second half of the store is of a later moment."""
    with suppress(shutil.Error):  # files that are gone when their turn comes
        shutil.copytree(node.home.path, folder, ignore=shutil.ignore_patterns("control.sock", "data.mdb", "files"))
    path = node.home.store_path / "data.mdb"
    with path.open("rb") as file, (folder / "store" / "data.mdb").open("wb") as copy:
        copy.write(file.read(path.stat().st_size // 2))
        time.sleep(_WRITES_S)
        copy.write(file.read())


def _hamkor(*words: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([sys.executable, "-m", "node.cli", *words], check=False, capture_output=True, text=True)
