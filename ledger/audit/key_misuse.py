"""Finds entries that a reader sealed so that outsiders can open them (SPEC.md 13.5).

There are two ways: the author used a key that an outsider offered, or sealed for a key that they knew had ended.
Authors name the acts that they know, so this check needs no key. Entries signed together with the author's first
mention of an act prove nothing: the act may have arrived during the sealing.
"""

from collections.abc import Iterable, Mapping
from functools import cache

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import told
from ledger.audit.facts import Hidden
from ledger.audit.finding import Findings, Owners
from ledger.audit.sealed_inventory import SealedInventory
from protocol.compartment import Space
from protocol.entry import EntryId
from protocol.sealed_body import epoch_of


def note_late(
    sealing: SealedInventory,
    rows: Iterable[Hidden],
    named: Mapping[PublicKey, set[EntryId]],
    owners: Owners,
    findings: Findings,
) -> None:
    """Note both for each entry. rows, named: see `hidden_rows`. Cost: O(boxes) for each key in use, 2 us an entry."""
    places = {act.id: (act.key, act.seq) for act in sealing.people.acts}
    ended = {
        key: places[by]
        for key, by in sealing.people.judgement.settled_by.items()
        if by in places and key in sealing.people.judgement.cutoffs
    }

    @cache
    def others(space: Space, epoch: bytes) -> list[PublicKey]:
        return sorted(sealing.holders(space, (epoch,)) & ended.keys()) if space in sealing.definitions else []

    heard: dict[PublicKey, tuple[int, dict[PublicKey, int]]] = {}  # when it last wrote; how far it knew which logs
    for row in rows:
        fact = row.fact
        if heard.get(row.author, (-1, {}))[0] != fact.time_ms:  # entries signed together share a time
            known: dict[PublicKey, int] = {}
            for act in named.get(row.author, set()) - set(fact.refs):
                log, seq = places.get(act, (row.author, -1))
                known[log] = max(seq, known.get(log, -1))
            heard[row.author] = fact.time_ms, known
        if fact.kind != "sealed" or fact.body is None or not row.counts:
            continue
        space = Space(fact.space or b"")
        try:
            epoch = epoch_of(fact.body)
        except FormatError:
            continue  # noted as malformed
        if (space, epoch) in sealing.foreign and row.author in sealing.keys_of(sealing.ever(space)):
            found = told("it is sealed under a key that nobody made who reads there")
            findings.note("foreign", row.author, row.seq, fact.id, found, told("whoever made that key can read it"))
        holding = others(space, epoch)
        known = heard[row.author][1]
        late = [key for key in holding if known.get(ended[key][0], -1) >= ended[key][1]]
        if late:
            name, agency = owners(late[0])
            found = told(
                "it opens with {count} keys that had ended, as its author had heard; one is that of {name} ({agency})",
                count=len(late),
                name=name,
                agency=agency,
            )
            findings.note("late", row.author, row.seq, fact.id, found, told("whoever has such a key can read it"))
