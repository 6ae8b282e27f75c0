"""The logs of admins, nodes and officers that a proposal of the council has limited (SPEC.md 4.4.4).

A key that is proposed as a root key becomes a council key, of whose log only ROOT_ENTRIES_MAX entries count. One
agency's proposal is enough, and released nodes count the same way. So the limit stays, and users get a warning.
"""

from typing import NamedTuple

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import Standing
from ledger.entries.ledger import Ledger
from ledger.entries.what_counts import end_of
from protocol.acts import Admit, Propose, Rekey, parse_act
from protocol.charter import Agency
from protocol.limits import ROOT_ENTRIES_MAX


class CappedLog(NamedTuple):
    """The log of a certified key that was proposed as a root key, and whose length is therefore limited."""

    standing: Standing
    proposal: ActEntry
    room: int  # entries that the key can still write
    lost: int  # entries that are stored here and would count without the limit


def find_capped_logs(ledger: Ledger) -> list[CappedLog]:
    """Return the logs of certified keys that were proposed as root keys, ordered by key.

    Cost: O(council keys), and O(acts) for each log returned.
    """
    authority, capped = ledger.authority, []
    for key in sorted(authority.council.speakers):
        standing = authority.of(key)
        if standing is None or standing.certifier is None:
            continue
        proposals = [act for act in ledger.all_acts if authority.speaks(act.key) and _proposes(act, key)]
        log = ledger.log(key)
        stored_count = 0 if log is None else min(log.held, end_of(authority.cutoff(key)))
        proposal = min(proposals, key=lambda act: act.id)
        capped.append(
            CappedLog(
                standing, proposal, max(0, ROOT_ENTRIES_MAX - stored_count), max(0, stored_count - ROOT_ENTRIES_MAX)
            )
        )
    return capped


def _proposes(entry: ActEntry, key: PublicKey) -> bool:
    """Return True if the entry proposes `key` as a root key, in an `admit` or a `rekey`."""
    try:
        act = parse_act(entry.body) if entry.body is not None and bytes(key) in entry.body else None
    except FormatError:
        return False
    match act:
        case Propose(Admit(Agency(key=proposed_key)) | Rekey(key=proposed_key)):
            return proposed_key == key
        case _:
            return False
