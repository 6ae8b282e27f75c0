"""Compares several sources for `hamkor audit`: which one lacks entries, and who signed two versions.

Each source was audited alone first. Only proved entries are compared: the unbroken part of each log, up to its last
valid signature. An id covers all earlier entries, so one id per log shows whether two sources agree. Only if they
differ does a search for the first difference follow.

A fault is `held-back` (a source lacks entries that another has, and that would count) or `fork` (two sources hold two
versions of an entry, both signed: neither alone shows it). A missing entry that would not count is a note, and so is a
fork that a cutoff has settled; a source with the wrong branch then lacks the endorsed one.
Cost: a few reads a log; of a bundle one pass, and about 20 more where any log parts.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TypeAlias

from keys.signing import PublicKey
from keys.translatable import told
from ledger.audit.finding import Finding, Findings, short
from ledger.audit.state import Audited, VerifiedLog
from protocol.acts import Cutoff
from protocol.entry import EntryId

Places: TypeAlias = set[tuple[PublicKey, int]]
IdsAt: TypeAlias = Callable[[Places], dict[tuple[PublicKey, int], EntryId]]

_NOTHING = VerifiedLog(0, None, None, None)


@dataclass(frozen=True, slots=True)
class Compared:
    """A source to compare: its display name, its audit, and a lookup of its ids."""

    name: str
    audited: Audited
    ids_at: IdsAt


@dataclass(frozen=True, slots=True)
class Comparison:
    """Findings that appear only when sources are compared. Each names its source."""

    faults: tuple[Finding, ...]
    notes: tuple[Finding, ...]
    fault_count: int
    note_count: int


@dataclass(slots=True)
class _Parting:
    """A log that differs between two sources. The first difference is within low <= seq <= high."""

    key: PublicKey
    one: Compared
    other: Compared
    low: int
    high: int


def compare(sources: Sequence[Compared]) -> Comparison:
    """Lay audited sources side by side."""
    findings = Findings()
    partings: list[_Parting] = []
    for longest, others in _by_longest(sources).values():
        partings += _compare_with(longest, others, findings)
    for parting in _bisect(partings):
        cutoff = _cutoff(parting)
        if cutoff is not None:
            _say_settled(parting, cutoff, findings)
        elif not _is_reported(parting.key, parting.low, parting.one, parting.other):
            _say_parting(parting, findings)

    def owners(key: bytes | None) -> tuple[str | None, str | None]:
        found = (source.audited.owners(key) for source in sources)
        return next((owner for owner in found if owner != (None, None)), (None, None))

    faults, notes = findings.named(owners)
    return Comparison(faults, notes, findings.fault_count, findings.note_count)


def _by_longest(sources: Sequence[Compared]) -> dict[int, tuple[Compared, list[tuple[PublicKey, list[Compared]]]]]:
    """Group the logs, in key order, by the source with the longest copy; list the other sources for each."""
    keys = sorted({key for source in sources for key in source.audited.held})
    found: dict[int, tuple[Compared, list[tuple[PublicKey, list[Compared]]]]] = {}
    for key in keys:
        sizes = [_held(source, key).size for source in sources]
        at = sizes.index(max(sizes))
        others = [source for source in sources if source is not sources[at]]
        found.setdefault(at, (sources[at], []))[1].append((key, others))
    return found


def _held(source: Compared, key: PublicKey) -> VerifiedLog:
    return source.audited.held.get(key, _NOTHING)


def _compare_with(
    longest: Compared, logs: list[tuple[PublicKey, list[Compared]]], findings: Findings
) -> list[_Parting]:
    """Report what other sources lack of these logs, and return the logs whose ids differ."""
    asked = {(key, _held(other, key).size - 1) for key, others in logs for other in others if _held(other, key).size}
    ids = longest.ids_at(asked)
    partings: list[_Parting] = []
    for key, others in logs:
        most = _held(longest, key)
        for other in others:
            held = _held(other, key)
            if held.size and ids.get((key, held.size - 1)) != held.id:
                partings.append(_Parting(key, longest, other, 0, held.size - 1))
            elif held.size < most.size:
                _say_lacking(key, longest, other, findings)
    return partings


def _say_lacking(key: PublicKey, longest: Compared, other: Compared, findings: Findings) -> None:
    held, most = _held(other, key), _held(longest, key)
    limits = [limit for limit in (held.limit, most.limit) if limit is not None]
    counting = min([most.size, *limits])
    found = told(
        "{source} lacks {count} entries from seq {seq} on, which {other} has",
        source=other.name,
        count=most.size - held.size,
        seq=held.size,
        other=longest.name,
    )
    if counting > held.size:
        means = told("they were left out, held back, or had not come there when it was made")
        expected = told("{count} entries", count=most.size)
        findings.fault("held-back", key, held.size, None, found, expected, means, source=other.name)
    else:
        means = told("they would not count, and are not passed on")
        findings.note("held-back", key, held.size, None, found, means, source=other.name)


def _is_reported(key: PublicKey, seq: int, *sources: Compared) -> bool:
    """Whether a source proves a fork at or below `seq`; if so, it is already reported."""
    forks = (_held(source, key).forked_at for source in sources)
    return any(fork is not None and fork <= seq for fork in forks)


def _bisect(partings: list[_Parting]) -> list[_Parting]:
    """Look for the first entry that differs, in all logs at once, by halves."""
    while any(parting.low < parting.high for parting in partings):
        asked: dict[int, tuple[Compared, Places]] = {}
        for parting in partings:
            for source in (parting.one, parting.other):
                asked.setdefault(id(source), (source, set()))[1].add((parting.key, _middle(parting)))
        ids = {at: source.ids_at(places) for at, (source, places) in asked.items()}
        for parting in partings:
            place = parting.key, _middle(parting)
            if ids[id(parting.one)].get(place) == ids[id(parting.other)].get(place):
                parting.low = min(_middle(parting) + 1, parting.high)
            else:
                parting.high = _middle(parting)
    return partings


def _middle(parting: _Parting) -> int:
    return (parting.low + parting.high) // 2


def _cutoff(parting: _Parting) -> Cutoff | None:
    """The cutoff of the log's key, as far as either source knows of one; the lower of two."""
    cutoffs = [_held(source, parting.key).cutoff for source in (parting.one, parting.other)]
    return min((one for one in cutoffs if one is not None), key=lambda one: (one.id is not None, one.seq), default=None)


def _say_settled(parting: _Parting, cutoff: Cutoff, findings: Findings) -> None:
    key, seq = parting.key, parting.low
    if not _is_reported(key, seq, parting.one, parting.other):
        found = told(
            "{source} and {other} hold two versions of this entry", source=parting.one.name, other=parting.other.name
        )
        findings.note(
            "fork", key, seq, None, found, told("the author signed both; a cutoff of the key says what counts")
        )
    if cutoff.id is None or cutoff.seq < seq:
        return
    place = key, cutoff.seq
    holds = [source.ids_at({place}).get(place) == cutoff.id for source in (parting.one, parting.other)]
    if holds[0] != holds[1]:
        has, lacks = (parting.one, parting.other) if holds[0] else (parting.other, parting.one)
        found = told(
            "{source} lacks the branch that the cutoff endorses, from seq {seq} on, which {other} has",
            source=lacks.name,
            seq=seq,
            other=has.name,
        )
        means = told("it counts, and replaces the other where it comes")
        findings.fault(
            "held-back", key, seq, None, found, told("{count} entries", count=cutoff.seq + 1), means, source=lacks.name
        )


def _say_parting(parting: _Parting, findings: Findings) -> None:
    key, seq = parting.key, parting.low
    one, other = (source.ids_at({(key, seq)}).get((key, seq)) for source in (parting.one, parting.other))
    found = told(
        "{source} has {id} at seq {seq}, {other} has {other_id}",
        source=parting.one.name,
        id=short(one),
        seq=seq,
        other=parting.other.name,
        other_id=short(other),
    )
    means = told("the author signed two versions, and each source shows only one: entries from there on are disputed")
    findings.fault("fork", key, seq, one, found, told("one entry"), means)
