"""Finds entries that a reader sealed so that outsiders can decrypt them (SPEC.md 13.5).

There are two ways: the author used a key that an outsider offered, or sealed for a key that they knew had ended.
Authors name the acts that they know, so this check needs no key. Entries signed together with the author's first
mention of an act prove nothing, because the act may have arrived during the sealing.
"""

from collections.abc import Iterable, Mapping
from functools import cache

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.audit.facts import SealingEntry
from ledger.audit.finding import Findings, Owners
from ledger.audit.sealed_inventory import SealedInventory
from protocol.compartment import Space
from protocol.entry import EntryId
from protocol.sealed_body import epoch_of


def note_late(
    sealing: SealedInventory,
    rows: Iterable[SealingEntry],
    named: Mapping[PublicKey, set[EntryId]],
    owners: Owners,
    findings: Findings,
) -> None:
    """Note each entry sealed under an outsider's key (`foreign`), or for a key that its author knew had ended (`late`).

    `rows` is the iterator from `read_sealing_entries`, which fills `named` while it runs. Cost: O(boxes) for each key
    in use, and 2 us per entry.
    """
    act_places = {act.id: (act.key, act.seq) for act in sealing.people.acts}
    ending_places = {key: act_places[act_id] for key, act_id in sealing.people.judgement.settled_by.items()}

    @cache
    def find_ended_holders(space: Space, epoch: bytes) -> list[PublicKey]:
        return sorted(sealing.holders(space, (epoch,)) & ending_places.keys()) if space in sealing.definitions else []

    # author -> (the time of their latest entry, the highest seq that they knew of each log)
    knowledge: dict[PublicKey, tuple[int, dict[PublicKey, int]]] = {}
    for row in rows:
        fact = row.fact
        if knowledge.get(row.author, (-1, {}))[0] != fact.time_ms:  # entries signed together share a time
            known_seqs: dict[PublicKey, int] = {}
            for act_id in named.get(row.author, set()) - set(fact.refs):
                log_key, seq = act_places.get(act_id, (row.author, -1))
                known_seqs[log_key] = max(seq, known_seqs.get(log_key, -1))
            knowledge[row.author] = fact.time_ms, known_seqs
        if fact.kind != "sealed" or fact.body is None or not row.counts:
            continue
        space = Space(fact.space or b"")
        try:
            epoch = epoch_of(fact.body)
        except FormatError:
            continue  # noted as malformed
        if (space, epoch) in sealing.foreign and row.author in sealing.keys_of(sealing.ever(space)):
            observed = translatable(
                "this entry is sealed with a key that, by the entries in this copy, none of its readers created"
            )
            findings.note(
                "foreign",
                row.author,
                row.seq,
                fact.id,
                observed,
                translatable("the person who created that key can read the entry"),
            )
        ended_holders = find_ended_holders(space, epoch)
        known_seqs = knowledge[row.author][1]
        known_ended = [
            key for key in ended_holders if known_seqs.get(ending_places[key][0], -1) >= ending_places[key][1]
        ]
        if known_ended:
            name, agency = owners(known_ended[0])
            observed = translatable(
                "this entry can be decrypted with {count} keys that its author knew were no longer valid; one belongs "
                "to {name} ({agency})",
                count=len(known_ended),
                name=name,
                agency=agency,
            )
            findings.note(
                "late",
                row.author,
                row.seq,
                fact.id,
                observed,
                translatable("anyone who has one of these keys can read the entry"),
            )
