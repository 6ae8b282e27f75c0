"""What all acts have in common: finding a key or a cutoff, predicting the effect on logs, and signing."""

import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from pathlib import Path

from keys.errors import LocalError, UsageError
from keys.keyfile import read_owner
from keys.signing import PublicKey, SigningKey
from keys.translatable import translatable
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import Authority, Standing, evaluate
from ledger.compartments.people import People
from ledger.entries.ledger import Ledger
from ledger.entries.what_if import LogChange, make_hypothetical_id, moved, returning
from node.api.calls.rows import Author
from node.app.core.input_errors import as_usage_error
from node.app.core.session import Session
from node.client import Node
from node.client.connection import open_node
from node.client.sealed_access import fetch_people
from node.home import Home
from node.home.sureness import is_unsure, note_witnessed
from node.requests.core.key_lookup import one_standing
from node.requests.core.rows import author_row
from protocol.acts import Act, Certify, encode_act
from protocol.charter import Charter
from protocol.entry import Entry, EntryId
from protocol.frame import Draft


class NoEffectError(LocalError):
    """The requested act would change nothing."""


class ChangedLogRow(Author):
    """What an act would do to one key's log."""

    counts: int  # how many of its entries count now
    stays: int  # how many would still count
    void: int
    ended: bool
    certified: bool  # its certificate would still be valid


def moved_view(ledger: Ledger, row: LogChange) -> ChangedLogRow:
    """Describe a log in which the number of entries that count would change."""
    return {
        **author_row(ledger.authority, row.standing.key),
        "counts": row.now,
        "stays": row.then,
        "void": row.void,
        "ended": row.cutoff is not None,
        "certified": row.certified,
    }


def returning_view(ledger: Ledger, after: Authority) -> list[Author]:
    """Return the owners of the revoked keys that could read again under the authority `after`."""
    return [author_row(after, standing.key) for standing in returning(ledger, after)]


def entry_of(ledger: Ledger, key: PublicKey, prefix: str) -> Entry:
    """Return the entry of this key's log whose id begins with `prefix`.

    Raises UsageError unless there is exactly one.
    """
    with as_usage_error():
        candidates = map(ledger.entry, ledger.ids_with(prefix))
        matches = [entry for entry in candidates if entry and entry.key == key]
    if len(matches) != 1:
        raise UsageError(
            "{digits} is not an entry of log {key} on this node",
            digits=prefix,
            key=key.hex()[:12],
            hint=translatable("see: hamkor log --key {key}", key=key.hex()[:12]),
        )
    return matches[0]


def find_last_entry(ledger: Ledger, key: PublicKey, prefix: str | None) -> tuple[int, EntryId | None]:
    """Return (seq, id) of the last entry of a log that is to count.

    That is the entry whose id begins with `prefix`, no entry for "none", or by default the last one that counts here.
    An entry that has not arrived is named by its seq, a colon and its whole id.
    """
    if prefix == "none":
        return 0, None
    if prefix is not None and (awaited := re.fullmatch(r"(\d{1,15}):([0-9a-f]{64})", prefix)):
        seq, entry_id = int(awaited[1]), EntryId(bytes.fromhex(awaited[2]))
        if not ledger.ids_at(key, [seq]):
            return seq, entry_id
        prefix = awaited[2]
    if prefix is not None:
        entry = entry_of(ledger, key, prefix)
        return entry.seq, entry.id
    log = ledger.log(key)
    return (log.size - 1, log.id) if log is not None and log.size else (0, None)


def find_key_by_name(ledger: Ledger, name: str) -> Standing:
    """Return the key that has this name or these digits.

    Of several with one name, return the one that is not revoked.
    """
    return one_standing(ledger.authority, name, prefer_open=True)


@dataclass(frozen=True, slots=True)
class LogEffects:
    """What acts would do to the keys' logs."""

    losses: list[ChangedLogRow]  # the logs that would end, or lose entries
    reinstated: list[Author]  # the revoked keys that would be valid again


def effects_on_logs(ledger: Ledger, after: Authority) -> LogEffects:
    """Return what would change if the ledger came under the authority `after`."""
    return LogEffects([moved_view(ledger, row) for row in moved(ledger, after)], returning_view(ledger, after))


def unlock_certifier(session: Session, key: Path, kind: str = "act", node: Node | None = None) -> SigningKey:
    """Return the root key or admin's key in a file, to sign entries of `kind`. Its passphrase is asked for once."""
    unlocked = session.memory.unlocked
    if key not in unlocked:
        unlocked[key] = session.unlock(key, "agency", "admin", signs=kind, node=node)
    return unlocked[key][0]


def sign_as_certifier(session: Session, key: Path, drafts: Sequence[Draft], node: Node | None = None) -> list[EntryId]:
    """Sign entries of one kind with a root key or an admin's key. Pass `node` if one is open already."""
    kind = drafts[0][0]
    signer = unlock_certifier(session, key, kind, node)
    with session.node() if node is None else nullcontext(node) as open_node:
        return session.sign(open_node, signer, key, kind, drafts)


def sign_acts(session: Session, key: Path, acts: Sequence[Act], node: Node | None = None) -> list[EntryId]:
    """Sign acts as `sign_as_certifier` does. Raises UsageError if one of them has an invalid field."""
    with as_usage_error():
        drafts = [("act", encode_act(act), ()) for act in acts]
    with witnessing(session.home, read_owner(key).public, acts):
        return sign_as_certifier(session, key, drafts, node)


@contextmanager
def witnessing(home: Home, signer: PublicKey, acts: Sequence[Act]) -> Iterator[None]:
    """Make an unsure home sure of the keys that a block certifies for the first time, and of a root key that begins."""
    new_keys = []
    if is_unsure(home):
        with open_node(home) as node:
            people = fetch_people(home.charter(), node)
        subjects = (act.subject for act in acts if isinstance(act, Certify))
        new_keys = [key for key in subjects if key not in people.authority.standings]
        if signer in people.roots and signer not in people.last:
            new_keys.append(signer)
    yield
    note_witnessed(home, new_keys)


def with_next_acts(charter: Charter, people: People, signer: PublicKey, acts: Sequence[Act]) -> Authority:
    """Return the authority that would result if `signer` wrote `acts` next."""
    first_seq = people.last.get(signer, -1) + 1
    with as_usage_error():
        supposed = [
            ActEntry(make_hypothetical_id(signer, seq, act), signer, seq, (), encode_act(act))
            for seq, act in enumerate(acts, first_seq)
        ]
    earlier = [act for act in people.acts if not act.beyond or people.authority.standings[act.key].counts(act.seq)]
    return evaluate(charter, [*earlier, *supposed])
