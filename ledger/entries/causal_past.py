"""The causal past of an entry, and the acts in it: what its writer could know about authority.

The past of an entry is the earlier part of its log, the entries in its `refs`, and their pasts in turn. To make this
useful, writers name the newest acts that they hold (`acts_to_name`).
"""

from collections.abc import Mapping
from typing import Final

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import Authority, evaluate
from ledger.entries.ledger import Ledger
from protocol.acts import Act, Certify, Propose, Rekey, Remove, Revoke, parse_act
from protocol.entry import Entry, EntryId

NAMED_MAX: Final = 8  # acts that one entry names in its `refs`
_LOOK_BACK_ENTRIES: Final = 64  # how many of a log's last entries are searched for acts that they named already
_PAGE_ENTRIES: Final = 1000


def acts_to_name(ledger: Ledger, key: PublicKey) -> list[EntryId]:
    """Return the ids of the acts that the next entry of `key` should name in its `refs` (SPEC.md 4.3).

    These are the newest valid act of each other log, unless a recent entry of `key` named it already. The acts of the
    key's certifiers come first. At most NAMED_MAX are returned. Cost: O(acts), and 64 entries read.
    """
    newest: dict[PublicKey, ActEntry] = {}
    for act in ledger.acts:
        newest_so_far = newest.get(act.key)
        if (
            act.key != key
            and act.seq < ledger.heads.get(act.key).size
            and (newest_so_far is None or act.seq > newest_so_far.seq)
        ):
            newest[act.key] = act
    size = ledger.heads.get(key).size
    named_ids = ledger.refs_named(key, max(0, size - _LOOK_BACK_ENTRIES), size) if newest else set()
    certifier_keys = [standing.key for standing in ledger.authority.chain(key)[1:]]
    ordered_keys = [*certifier_keys, *sorted(newest.keys() - set(certifier_keys))]
    return [newest[author].id for author in ordered_keys if author in newest and newest[author].id not in named_ids][
        :NAMED_MAX
    ]


def certificate_to_name(ledger: Ledger, key: PublicKey) -> EntryId | None:
    """Return the id of the key's present certificate, which decides the unit of what it writes next (SPEC.md 11.3)."""
    standing = ledger.authority.of(key)
    return None if standing is None else standing.act


def causal_past(ledger: Ledger, entry: Entry) -> dict[PublicKey, int]:
    """Return, by key, how many entries of each log the writer of `entry` knew. The entry itself is not counted.

    Refs to entries that are not stored are ignored. Cost: O(entries in the past), about 20 us each.
    """
    past: dict[PublicKey, int] = {}
    pending_sizes: dict[PublicKey, int] = {entry.key: entry.seq}
    pending_refs = list(entry.refs)
    while pending_sizes or pending_refs:
        for ref in {*pending_refs}:  # most entries of a log name the same few
            referenced = ledger.entry(ref)
            if referenced is not None and referenced.seq >= past.get(referenced.key, 0):
                pending_sizes[referenced.key] = max(pending_sizes.get(referenced.key, 0), referenced.seq + 1)
        pending_refs = []
        if pending_sizes:
            key, size = pending_sizes.popitem()
            first = past.get(key, 0)
            past[key] = max(first, size)
            while first < size:
                page = ledger.log_entries(key, first, min(_PAGE_ENTRIES, size - first))
                if not page:
                    break
                pending_refs += [ref for arrived in page for ref in arrived.entry.refs]
                first += len(page)
    return {key: size for key, size in past.items() if size}


def known_acts(ledger: Ledger, past: Mapping[PublicKey, int]) -> list[ActEntry]:
    """Return the stored acts that are within `past`, a result of `causal_past`."""
    return [act for act in ledger.acts if act.seq < past.get(act.key, 0)]


def known_authority(ledger: Ledger, past: Mapping[PublicKey, int]) -> Authority:
    """Return the authority that follows from the acts within `past`, a result of `causal_past`."""
    return evaluate(ledger.charter, known_acts(ledger, past))


def unknown_acts(ledger: Ledger, past: Mapping[PublicKey, int], key: PublicKey) -> list[ActEntry]:
    """Return the acts outside a causal past that concern `key` or its certifiers, then or now."""
    chain = [*known_authority(ledger, past).chain(key), *ledger.authority.chain(key)]
    keys = {key, *(standing.key for standing in chain)}
    agencies = {standing.agency for standing in chain}
    relevant_acts = []
    for act in ledger.acts:
        parsed_act = read(act)
        if act.seq >= past.get(act.key, 0) and parsed_act is not None and _concerns(parsed_act, keys, agencies):
            relevant_acts.append(act)
    return sorted(relevant_acts, key=lambda act: (act.key, act.seq))


def _concerns(act: Act, keys: set[PublicKey], agencies: set[str]) -> bool:
    """Return True if the act certifies or revokes one of `keys`, or proposes to remove or rekey one of `agencies`."""
    match act:
        case Revoke() | Certify():
            return act.subject in keys
        case Propose(change=Remove() | Rekey() as change):
            return change.name in agencies
        case _:
            return False


def read(act: ActEntry) -> Act | None:
    """Parse an act's body. Return None if it is missing or malformed."""
    try:
        return None if act.body is None else parse_act(act.body)
    except FormatError:
        return None
