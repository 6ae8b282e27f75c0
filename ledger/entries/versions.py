"""The program that each node runs, as stated in its log (SPEC.md 4.5), so that distant nodes are covered too.

    lacking(ledger, "sealed", keys)     # {} if each of these keys has a node with that capability

For a connected peer, its `hello` takes precedence: a node may have gone back to an older program.
"""

from collections.abc import Collection, Mapping
from contextlib import suppress

from keys.errors import FormatError, StorageError
from keys.signing import PublicKey
from keys.workplace import workplace_of
from ledger.entries.ledger import Ledger
from ledger.entries.rows import log_of, seqs_back
from ledger.storage import Reader
from ledger.storage.layout import PLACE
from protocol.codec import unpack_row
from protocol.version import FIRST_RELEASE, THIS, UNKNOWN, Version, parse_version


def versions(ledger: Ledger) -> dict[PublicKey, Version]:
    """Return the version that each certified node last stated, by key.

    It is UNKNOWN if the node's log is empty here, and FIRST_RELEASE if the log has entries but states no version.
    Cost: O(addresses that each has published since), because a `version` entry directly precedes an address.
    """
    authority = ledger.authority
    with ledger.storage.read() as view:
        sizes = {key: ledger.heads.get(key).size for key in sorted(authority.standings) if authority.is_node(key)}
        return {
            key: (_read_last_version(view, key, size) or FIRST_RELEASE) if size else UNKNOWN
            for key, size in sizes.items()
        }


def lacking(
    ledger: Ledger, word: str, keys: Collection[PublicKey], node_versions: Mapping[PublicKey, Version] | None = None
) -> dict[PublicKey, Version]:
    """Return the nodes that lack the capability `word`, among `keys` and the nodes where those people serve.

    `node_versions` replaces `versions(ledger)`, for a caller that has newer information from its peers.
    """
    standings = ledger.authority.standings
    workplaces = {workplace_of(standings[key]) for key in keys if key in standings and standings[key].rank != "node"}

    def is_concerned(node: PublicKey) -> bool:
        return node in keys or workplace_of(standings[node]) in workplaces

    stated = node_versions or versions(ledger)
    return {node: version for node, version in stated.items() if word not in version.can and is_concerned(node)}


def find_nodes_lacking_any(
    ledger: Ledger,
    capabilities: Collection[str],
    own_key: PublicKey | None,
    node_versions: Mapping[PublicKey, Version] | None = None,
) -> dict[PublicKey, Version]:
    """Return the certified nodes that lack one of the capabilities, with their versions.

    `own_key` is this node, which is known to run this program. `node_versions` replaces `versions(ledger)`.
    """
    node_versions = {**(node_versions or versions(ledger)), **({} if own_key is None else {own_key: THIS})}
    return {node: version for node, version in node_versions.items() if not set(capabilities) <= set(version.can)}


def _read_last_version(view: Reader, key: PublicKey, size: int) -> Version | None:
    """Return the last readable version that a node stated in the first `size` entries of its log, or None."""
    log = log_of(view, key)
    if log is None:
        return None
    for seq in seqs_back(view, log, "address", size):
        with suppress(FormatError, StorageError):  # `hamkor log` shows a malformed entry, and an audit reports damage
            row = view.get("rows", PLACE.pack(log.number, seq - 1)) if seq else None
            if row is not None:
                kind, _, _, space, body, _ = unpack_row(row[32:])
                if kind == "version" and space is None and isinstance(body, bytes):
                    return parse_version(body)
    return None
