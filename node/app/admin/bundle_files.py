"""Imports and exports bundles, and the heads files with which a node says what a bundle for it may leave out."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from keys.errors import FormatError, LocalError, NetworkMismatchError
from keys.paths import is_file
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.entries.late_bodies import find_first_missing
from node.api.calls.tables import ImportAnswer, ImportRequest
from node.api.request import send
from node.app.admin.logged_export import logged_export
from node.app.core.file_input import read_file
from node.app.core.files import check_own, rewrite
from node.app.core.session import Session
from node.app.core.store import damage_notices, open_reader, write_bundle_file
from node.client import open_node
from node.client.holdings import count_missing_from
from node.home import Home
from node.home.lost_store import renew
from node.text.notices import Notice
from node.text.transfers import warn_of_missing
from protocol.container import pack_file, unpack_file

HEADS_BYTES_MAX: Final = 64 * 1024 * 1024
_HEAD_BYTES: Final = 40  # a log's key (32) and its size (u64, big-endian)


@dataclass(frozen=True, slots=True)
class BundleExport:
    """What went into an exported bundle."""

    entries: int
    size_bytes: int
    root: bytes  # of the whole ledger
    damage: str  # why part of the store could not be read; "" if all could
    warnings: tuple[Notice, ...]


def admit_bundle(session: Session, file: Path) -> ImportAnswer:
    """Have the node admit the entries in a bundle. If the node's store was lost, a new one is created first."""
    if not is_file(file):
        raise LocalError("there is no file {path}", path=file)
    home = session.home
    check_own(home)
    renew(home)
    with open_node(home) as node:
        return send(node, ImportRequest(path=str(file.resolve())))


def export_bundle(session: Session, file: Path, *, heads_file: Path | None) -> BundleExport:
    """Write the ledger to a bundle; with a heads file, only the entries that its node lacks."""
    home = session.home
    with open_reader(home) as ledger:
        peer_sizes = read_heads(heads_file, ledger.network_id) if heads_file else {}
        first_seqs = {head.key: peer_sizes.get(head.key, 0) for head in ledger.heads}
    with logged_export(session, first_seqs), open_reader(home, settled=True) as ledger:
        count = write_bundle_file(ledger, file, first_seqs)
        warnings = (*damage_notices(ledger.damage, file), *warn_of_missing(count_missing_from(ledger, home)))
        return BundleExport(count, file.stat().st_size, ledger.root(), ledger.damage, warnings)


def write_heads(home: Home, path: Path) -> int:
    """Write a heads file with the size of each log in this home, and return the number of logs.

    A log counts only up to its first missing body, so that the bundle brings what an invitation has withheld.
    """
    with open_reader(home) as ledger:
        missing = find_first_missing(ledger)
        sizes = {head.key: min(head.size, missing.get(head.key, head.size)) for head in ledger.heads}
        heads = [key + size.to_bytes(8, "big") for key, size in sizes.items()]
        rewrite(path, pack_file("heads", {"heads": b"".join(heads), "network": ledger.network_id}))
    return len(heads)


def read_heads(path: Path, network_id: bytes) -> Mapping[PublicKey, int]:
    """Return the size of each log in a heads file. Raises FormatError or NetworkMismatchError."""
    match unpack_file(read_file(path, HEADS_BYTES_MAX, "a heads file"), "heads", size_max=HEADS_BYTES_MAX):
        case {"heads": bytes() as packed, "network": bytes() as network} if len(packed) % _HEAD_BYTES == 0:
            if network != network_id:
                raise NetworkMismatchError(
                    "{path} belongs to network {network}, but this node folder to {network_id}",
                    path=path,
                    network=network.hex()[:12],
                    network_id=network_id.hex()[:12],
                )
            heads = [packed[start : start + _HEAD_BYTES] for start in range(0, len(packed), _HEAD_BYTES)]
            return {PublicKey(head[:32]): int.from_bytes(head[32:], "big") for head in heads}
        case _:
            raise FormatError(
                "{path} is damaged", hint=translatable("write it again with: hamkor heads -o FILE"), path=path
            )
