"""A store of which the disk does not give back a part, as after a bad sector. The node was stopped before."""

import os
from pathlib import Path

from node.app.core.store import open_reader, write_bundle_file
from tests.support.cluster import Node


def hand_over(node: Node, other: Node, folder: Path) -> None:
    """Bring all that a stopped node has to one that runs: what nobody else had would be lost. Raises HamkorError."""
    path = folder / f"{node.name}.bundle"
    with open_reader(node.home) as ledger:
        write_bundle_file(ledger, path, {head.key: 0 for head in ledger.heads})
    try:
        other.ask("import", path=str(path))
    finally:
        path.unlink()


def cut_short(node: Node) -> None:
    """Take away the second half of the store's file: what is read there ends a process by a signal."""
    path = node.home.store_path / "data.mdb"
    os.truncate(path, path.stat().st_size // 8192 * 4096)


def is_whole(node: Node) -> bool:
    """Whether a running node has got back what was lost. Raises HamkorError where it does not answer."""
    return "'part': 'store'" not in str(node.status()["unwell"])
