"""The program that each node runs, as stated in its log (SPEC.md 4.5), so that distant nodes are covered too.

    lacking(ledger, "sealed", keys)     # {} if each of these keys has a node with that capability

On a link the peer's `hello` counts: a node may have gone back to an older program.
"""

from collections.abc import Collection, Mapping
from contextlib import suppress

from keys.errors import FormatError, StorageError
from keys.signing import PublicKey
from ledger.authority import Standing
from ledger.entries.ledger import Ledger
from ledger.entries.rows import log_of, seqs_back
from ledger.storage import Reader
from ledger.storage.layout import PLACE
from protocol.codec import unpack_row
from protocol.version import RELEASED, THIS, UNKNOWN, Version, parse_version


def versions(ledger: Ledger) -> dict[PublicKey, Version]:
    """The version that each certified node last stated, by key.

    It is UNKNOWN if the node's log is empty here, and RELEASED if the log has entries but states no version.
    Cost: O(addresses that each has published since), because a `version` entry directly precedes an address.
    """
    authority = ledger.authority
    with ledger.storage.read() as view:
        sizes = {key: ledger.heads.get(key).size for key in sorted(authority.standings) if authority.is_node(key)}
        return {key: (_last_version(view, key, size) or RELEASED) if size else UNKNOWN for key, size in sizes.items()}


def lacking(
    ledger: Ledger, word: str, keys: Collection[PublicKey], said: Mapping[PublicKey, Version] | None = None
) -> dict[PublicKey, Version]:
    """The nodes that lack capability `word`, among `keys` and the nodes where those people serve.

    said: in place of `versions(ledger)`, where links have told more.
    """
    standings = ledger.authority.standings
    places = {_place(standings[key]) for key in keys if key in standings and standings[key].rank != "node"}
    return {
        node: version
        for node, version in (said or versions(ledger)).items()
        if word not in version.can and (node in keys or _place(standings[node]) in places)
    }


def cannot_read(
    ledger: Ledger, words: Collection[str], me: PublicKey | None, said: Mapping[PublicKey, Version] | None = None
) -> dict[PublicKey, Version]:
    """The certified nodes that lack one of these capabilities. me: this node, known to run this program."""
    said = {**(said or versions(ledger)), **({} if me is None else {me: THIS})}
    return {node: version for node, version in said.items() if not set(words) <= set(version.can)}


def _place(standing: Standing) -> str:
    return standing.unit or standing.agency


def _last_version(view: Reader, key: PublicKey, size: int) -> Version | None:
    """The last `version` entry that counts and can be read."""
    log = log_of(view, key)
    if log is None:
        return None
    for seq in seqs_back(view, log, "address", size):
        with suppress(FormatError, StorageError):  # `hamkor log` shows the one, an audit tells of the other
            row = view.get("rows", PLACE.pack(log.number, seq - 1)) if seq else None
            if row is not None:
                kind, _, _, space, body, _ = unpack_row(row[32:])
                if kind == "version" and space is None and isinstance(body, bytes):
                    return parse_version(body)
    return None
