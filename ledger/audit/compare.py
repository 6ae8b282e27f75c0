"""Compares several sources for `hamkor audit`, to find which one lacks entries and who signed two versions.

Each source is audited alone first. Only proved entries are compared: the unbroken part of each log, up to its last
valid signature. An id covers all earlier entries, so one id per log shows whether two sources agree. The first
difference is searched for only if they do not.

A fault is `held-back` (a source lacks entries that another has and that would count) or `fork` (two sources have two
signed versions of an entry, which neither shows alone). A missing entry that would not count is a note, and so is a
fork that a cutoff has settled; a source with the wrong branch then lacks the endorsed one. A source that is
altered or damaged is searched only for forks, because the damage may be why it lacks something.

Cost: a few reads per log. A bundle takes one pass, and about 20 more if any log diverges.
"""

from collections.abc import Callable, Container, Sequence
from dataclasses import dataclass
from itertools import combinations

from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.audit.finding import Finding, Findings, short
from ledger.audit.state import Audited, VerifiedLog
from protocol.acts import Cutoff
from protocol.entry import EntryId

type Places = set[tuple[PublicKey, int]]
type IdsAt = Callable[[Places], dict[tuple[PublicKey, int], EntryId]]

_EMPTY_LOG = VerifiedLog(0, None, None, None)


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
class _Divergence:
    """A log that differs between two sources. The first difference is within low <= seq <= high."""

    key: PublicKey
    first: Compared
    second: Compared
    low: int
    high: int


def compare(sources: Sequence[Compared], damaged: Container[str] = ()) -> Comparison:
    """Compare audited sources, and return the entries that one lacks and the forks that none shows alone.

    `damaged` has the names of the sources that were damaged in transit.
    """
    intact = [source for source in _drop_altered(sources) if source.name not in damaged]
    findings = Findings()
    divergences: list[_Divergence] = []
    for longest, others in _group_by_longest(intact).values():
        divergences += _compare_with(longest, others, findings)
    for divergence in _bisect(divergences):
        cutoff = _find_cutoff(divergence)
        if cutoff is not None:
            _report_settled_fork(divergence, cutoff, findings)
        elif not _is_reported(divergence.key, divergence.low, divergence.first, divergence.second):
            _report_fork(divergence, findings)
    _report_forks_despite_damage(sources, intact, divergences, findings)

    def find_owner(key: bytes | None) -> tuple[str | None, str | None]:
        candidates = (source.audited.owners(key) for source in sources)
        return next((owner for owner in candidates if owner != (None, None)), (None, None))

    faults, notes = findings.named(find_owner)
    return Comparison(faults, notes, findings.fault_count, findings.note_count)


def count_missing(sources: Sequence[Compared]) -> dict[str, int]:
    """Return how many entries each source lacks that another has. Complete sources are left out."""
    sources = _drop_altered(sources)
    missing = dict.fromkeys((source.name for source in sources), 0)
    for key in {key for source in sources for key in source.audited.held}:
        sizes = {source.name: _get_verified_log(source, key).size for source in sources}
        for name, size in sizes.items():
            missing[name] += max(sizes.values()) - size
    return {name: count for name, count in missing.items() if count}


def _drop_altered(sources: Sequence[Compared]) -> list[Compared]:
    return [source for source in sources if not source.audited.report.altered]


def _report_forks_despite_damage(
    sources: Sequence[Compared], intact: Sequence[Compared], reported: Sequence[_Divergence], findings: Findings
) -> None:
    """Report the further forks that a source shows which is not `intact`, in the parts of its logs that verify."""
    intact_ids = set(map(id, intact))
    pairs = [pair for pair in combinations(sources, 2) if not intact_ids.issuperset(map(id, pair))]
    divergences: list[_Divergence] = []
    for pair in pairs:
        for longest, logs in _group_by_longest(pair).values():
            divergences += _compare_with(longest, logs, Findings())  # what one of them lacks is not reported
    places = {(divergence.key, divergence.low) for divergence in reported}
    for divergence in _bisect(divergences):
        place = divergence.key, divergence.low
        if place in places or _is_reported(*place, *sources):
            continue
        places.add(place)
        if _find_cutoff(divergence) is None:
            _report_fork(divergence, findings)
        else:
            _note_settled_fork(divergence, findings)


def _group_by_longest(
    sources: Sequence[Compared],
) -> dict[int, tuple[Compared, list[tuple[PublicKey, list[Compared]]]]]:
    """Group the logs by the source that has the longest copy of each.

    Returns {index of the source: (the source, [(a log's key, the other sources), ...])}, with the logs in key order.
    """
    keys = sorted({key for source in sources for key in source.audited.held})
    groups: dict[int, tuple[Compared, list[tuple[PublicKey, list[Compared]]]]] = {}
    for key in keys:
        sizes = [_get_verified_log(source, key).size for source in sources]
        index = sizes.index(max(sizes))
        others = [source for source in sources if source is not sources[index]]
        groups.setdefault(index, (sources[index], []))[1].append((key, others))
    return groups


def _get_verified_log(source: Compared, key: PublicKey) -> VerifiedLog:
    """Return the verified part of `key`'s log in a source, which is empty if the source lacks the log."""
    return source.audited.held.get(key, _EMPTY_LOG)


def _compare_with(
    longest: Compared, logs: list[tuple[PublicKey, list[Compared]]], findings: Findings
) -> list[_Divergence]:
    """Report what the other sources lack of these logs compared with `longest`, and return the logs that diverge."""
    head_places = {
        (key, _get_verified_log(other, key).size - 1)
        for key, others in logs
        for other in others
        if _get_verified_log(other, key).size
    }
    ids = longest.ids_at(head_places)
    divergences: list[_Divergence] = []
    for key, others in logs:
        longest_log = _get_verified_log(longest, key)
        for other in others:
            other_log = _get_verified_log(other, key)
            if other_log.size and ids.get((key, other_log.size - 1)) != other_log.id:
                divergences.append(_Divergence(key, longest, other, 0, other_log.size - 1))
            elif other_log.size < longest_log.size:
                _report_missing(key, longest, other, findings)
    return divergences


def _report_missing(key: PublicKey, longest: Compared, other: Compared, findings: Findings) -> None:
    """Report that `other` has less of a log than `longest`: a fault if the missing entries would count, else a note."""
    other_log, longest_log = _get_verified_log(other, key), _get_verified_log(longest, key)
    limits = [limit for limit in (other_log.limit, longest_log.limit) if limit is not None]
    counting_size = min([longest_log.size, *limits])
    observed = translatable(
        "{source} lacks {count} entries from seq {seq} on, which {other} has",
        source=other.name,
        count=longest_log.size - other_log.size,
        seq=other_log.size,
        other=longest.name,
    )
    if counting_size > other_log.size:
        means = translatable("the entries were left out, withheld, or had not arrived when that source was made")
        expected = translatable("{count} entries", count=longest_log.size)
        findings.fault("held-back", key, other_log.size, None, observed, expected, means, source=other.name)
    else:
        means = translatable("they would not be valid, and are not forwarded")
        findings.note("held-back", key, other_log.size, None, observed, means, source=other.name)


def _is_reported(key: PublicKey, seq: int, *sources: Compared) -> bool:
    """Return True if one of `sources` proves a fork at or below `seq`, which its own audit has already reported."""
    forks = (_get_verified_log(source, key).forked_at for source in sources)
    return any(fork is not None and fork <= seq for fork in forks)


def _bisect(divergences: list[_Divergence]) -> list[_Divergence]:
    """Narrow each divergence in place to the first seq that differs, by a binary search of all logs at once."""
    while any(divergence.low < divergence.high for divergence in divergences):
        lookups: dict[int, tuple[Compared, Places]] = {}
        for divergence in divergences:
            for source in (divergence.first, divergence.second):
                lookups.setdefault(id(source), (source, set()))[1].add((divergence.key, _compute_midpoint(divergence)))
        ids = {source_id: source.ids_at(places) for source_id, (source, places) in lookups.items()}
        for divergence in divergences:
            place = divergence.key, _compute_midpoint(divergence)
            if ids[id(divergence.first)].get(place) == ids[id(divergence.second)].get(place):
                divergence.low = min(_compute_midpoint(divergence) + 1, divergence.high)
            else:
                divergence.high = _compute_midpoint(divergence)
    return divergences


def _compute_midpoint(divergence: _Divergence) -> int:
    return (divergence.low + divergence.high) // 2


def _find_cutoff(divergence: _Divergence) -> Cutoff | None:
    """Return the lower of the cutoffs that the two sources know for the diverging log, or None if neither has one."""
    cutoffs = [_get_verified_log(source, divergence.key).cutoff for source in (divergence.first, divergence.second)]
    return min(
        (cutoff for cutoff in cutoffs if cutoff is not None),
        key=lambda cutoff: (cutoff.id is not None, cutoff.seq),
        default=None,
    )


def _report_settled_fork(divergence: _Divergence, cutoff: Cutoff, findings: Findings) -> None:
    """Note a fork that `cutoff` has settled, and report a fault if only one source has the endorsed branch."""
    key, seq = divergence.key, divergence.low
    if not _is_reported(key, seq, divergence.first, divergence.second):
        _note_settled_fork(divergence, findings)
    if cutoff.id is None or cutoff.seq < seq:
        return
    place = key, cutoff.seq
    has_endorsed = [source.ids_at({place}).get(place) == cutoff.id for source in (divergence.first, divergence.second)]
    if has_endorsed[0] != has_endorsed[1]:
        complete, incomplete = (
            (divergence.first, divergence.second) if has_endorsed[0] else (divergence.second, divergence.first)
        )
        observed = translatable(
            "{source} lacks the branch that the cutoff endorses, from seq {seq} on, which {other} has",
            source=incomplete.name,
            seq=seq,
            other=complete.name,
        )
        means = translatable("that branch is the valid one, and replaces the other on each node that receives it")
        findings.fault(
            "held-back",
            key,
            seq,
            None,
            observed,
            translatable("{count} entries", count=cutoff.seq + 1),
            means,
            source=incomplete.name,
        )


def _note_settled_fork(divergence: _Divergence, findings: Findings) -> None:
    observed = translatable(
        "{source} and {other} hold two versions of this entry",
        source=divergence.first.name,
        other=divergence.second.name,
    )
    means = translatable("the author signed both; the key's cutoff decides which is valid")
    findings.note("fork", divergence.key, divergence.low, None, observed, means)


def _report_fork(divergence: _Divergence, findings: Findings) -> None:
    """Report as a fault an unsettled fork of which each source shows only one side."""
    key, seq = divergence.key, divergence.low
    first_id, second_id = (
        source.ids_at({(key, seq)}).get((key, seq)) for source in (divergence.first, divergence.second)
    )
    observed = translatable(
        "{source} has {id} at seq {seq}, {other} has {other_id}",
        source=divergence.first.name,
        id=short(first_id),
        seq=seq,
        other=divergence.second.name,
        other_id=short(second_id),
    )
    means = translatable(
        "the author signed two versions, and each source shows only one: entries from there on are disputed"
    )
    findings.fault("fork", key, seq, first_id, observed, translatable("one entry"), means)
