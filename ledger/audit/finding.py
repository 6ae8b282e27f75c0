"""An audit's findings, and the report on one source.

The texts of a finding are translatable: English in JSON, the user's language elsewhere.
"""

from collections.abc import Callable, Container, Mapping
from dataclasses import dataclass, replace
from typing import Final, Literal

from keys.translatable import TranslatableMessage, translatable
from ledger.audit.reach import AgencyReach

LISTED_MAX: Final = 10_000  # the most faults that are listed, and the most notes; further ones are only counted

# "altered": it shows that the source was changed after it was signed. "follows": that change may be its only cause.
# "incomplete": it shows that the source lacks entries. "unchecked": those entries may be its only cause.
type FindingCause = Literal["altered", "follows", "incomplete", "unchecked"]
type Owners = Callable[[bytes | None], tuple[str | None, str | None]]  # key -> name and agency

_SHOW_A_LACK: Final = frozenset({"held-back", "gap"})  # the kinds of faults that name entries which the source lacks
# Findings which rest on what was not found. A certificate could explain the first, and anybody's entry the second.
_NEED_ALL_CERTIFICATES: Final = frozenset({"uncertified", "stand-in"})
_NEED_ALL_ENTRIES: Final = frozenset({"given", "foreign", "hit"})


@dataclass(frozen=True, slots=True)
class Finding:
    """One fault or note. `key`, `seq` and `id` locate it, and `owner` and `agency` say whose log it is, if known."""

    kind: str
    key: bytes | None
    seq: int | None
    id: bytes | None
    found: str
    expected: str  # "" if nothing specific is expected
    means: str  # an explanation of the consequences, for the reader
    owner: str | None = None  # the name in the certificate, or for a root key the agency's title
    agency: str | None = None
    source: str | None = None  # which of several files or homes; None if it concerns all, or there is only one
    cause: FindingCause | None = None  # if it is set, the finding is no evidence against the owner of the log

    @property
    def detail(self) -> str:
        """The finding as one sentence."""
        if not self.expected:
            return translatable("{found}: {means}", found=self.found, means=self.means)
        return translatable(
            "{found}, expected {expected}: {means}", found=self.found, expected=self.expected, means=self.means
        )

    def to_json(self) -> dict[str, str | int | None]:
        """Return the finding as a JSON map, with bytes in hexadecimal."""
        key, entry_id = (None if raw is None else raw.hex() for raw in (self.key, self.id))
        return {
            "kind": self.kind,
            "key": key,
            "owner": self.owner,
            "agency": self.agency,
            "seq": self.seq,
            "id": entry_id,
            "found": self.found,
            "expected": self.expected,
            "means": self.means,
            "detail": self.detail,
            "source": self.source,
            "cause": self.cause,
        }


@dataclass(frozen=True, slots=True)
class Report:
    """The result of an audit. `faults` and `notes` list at most LISTED_MAX each; the counts are complete."""

    network: bytes
    root: bytes  # the ledger root over everything that counts
    logs: int
    entries: int  # readable rows, including those that do not count
    # valid signatures of entries, plus two per fork proof; includes those checked before an interruption
    signatures: int
    checkpoints: int  # checkpoints whose whole state is in the source and has the attested root
    faults: tuple[Finding, ...]
    notes: tuple[Finding, ...]
    fault_count: int
    note_count: int
    # the inventory of sealed entries and their readers; None if nothing is sealed
    sealed: Mapping[str, object] | None = None
    altered: bool = False  # the source was changed after its entries were signed
    reach: tuple[AgencyReach, ...] | None = None  # None if the source is altered, or of another network

    @property
    def lacks_certificates(self) -> bool:
        """True if some entries are unchecked, because their author's certificate is not in the source."""
        return any(fault.kind == "uncertified" and fault.cause == "unchecked" for fault in self.faults)

    @property
    def sound(self) -> bool:
        """True if the audit found no fault."""
        return self.fault_count == 0

    def to_json(self) -> dict[str, object]:
        """Return the report as a JSON map."""
        faults = [fault.to_json() for fault in self.faults]
        notes = [note.to_json() for note in self.notes]
        report: dict[str, object] = {
            "verdict": "sound" if self.sound else "faulty",
            "network": self.network.hex(),
            "root": self.root.hex(),
            "logs": self.logs,
            "entries": self.entries,
            "signatures": self.signatures,
            "checkpoints": self.checkpoints,
            "faults": faults,
            "fault_count": self.fault_count,
            "notes": notes,
            "note_count": self.note_count,
            "altered": self.altered,
            "lacks_certificates": self.lacks_certificates,
            "reach": None if self.reach is None else [agency.to_json() for agency in self.reach],
        }
        if self.sealed is not None:
            report["sealed"] = self.sealed
        return report


class Findings:
    """Collects faults and notes. It keeps the first LISTED_MAX of each, and counts all."""

    def __init__(self) -> None:
        self.faults: list[Finding] = []
        self.notes: list[Finding] = []
        self.fault_count = 0
        self.note_count = 0
        self.is_other_network = False  # then no signature holds, although nothing was altered
        self._altered_logs: set[bytes | None] = set()

    @property
    def is_altered(self) -> bool:
        """True if the source holds something that no node would have admitted, or lacks something in between."""
        return bool(self._altered_logs) and not self.is_other_network

    def fault(
        self,
        kind: str,
        key: bytes | None,
        seq: int | None,
        known: bytes | None,
        found: str,
        expected: str,
        means: str,
        *,
        source: str | None = None,
    ) -> None:
        """Record a fault at the entry with `key`, `seq` and id `known`. `Finding` describes the other arguments."""
        self.fault_count += 1
        if len(self.faults) < LISTED_MAX:
            self.faults.append(Finding(kind, key, seq, known, found, expected, means, source=source))

    def alteration(
        self,
        kind: str,
        key: bytes | None,
        seq: int | None,
        known: bytes | None,
        found: str,
        expected: str,
        means: str,
    ) -> None:
        """Record a fault which shows that the source itself was changed. The first one is listed in any case."""
        if not self._altered_logs:
            del self.faults[LISTED_MAX - 1 :]
        self._altered_logs.add(key)
        self.fault_count += 1
        if len(self.faults) < LISTED_MAX:
            cause: FindingCause | None = None if self.is_other_network else "altered"
            self.faults.append(Finding(kind, key, seq, known, found, expected, means, cause=cause))

    def note(
        self,
        kind: str,
        key: bytes | None,
        seq: int | None,
        known: bytes | None,
        found: str,
        means: str,
        *,
        source: str | None = None,
    ) -> None:
        """Record a note, which is no fault but must be shown, at the entry with `key`, `seq` and id `known`."""
        self.note_count += 1
        if len(self.notes) < LISTED_MAX:
            self.notes.append(Finding(kind, key, seq, known, found, "", means, source=source))

    def more_faults(self, count: int) -> None:
        """Add `count` faults to the total without listing them."""
        self.fault_count += count

    def blame_alterations(self) -> None:
        """If the source is altered, list that first, and charge no key with what may only follow from it.

        One changed certificate leaves honest officers uncertified, and one changed id makes true checkpoints false.
        Only a fork still stands, because two valid signatures prove it. Call this after all checks.
        """
        if not self.is_altered:
            return
        means = translatable("this may only follow from the change to this copy, so it is no evidence against anybody")

        def excuse(finding: Finding) -> Finding:
            if finding.cause is not None or finding.kind == "fork":
                return finding
            return replace(finding, means=means, cause="follows")

        self.faults = sorted(map(excuse, self.faults), key=lambda fault: fault.cause != "altered")
        self.notes = [excuse(note) if self._may_follow(note) else note for note in self.notes]

    def _may_follow(self, note: Finding) -> bool:
        """Return whether a note is about an altered log, or may rest on a certificate or checkpoint in one."""
        return note.key in self._altered_logs or note.kind not in ("erased", "void", "since")

    def blame_missing_entries(self, certifying_keys: Container[bytes | None]) -> None:
        """If the source lacks entries that could explain a finding, list that first, and call the finding unchecked.

        No node admits an author without a certificate, so such a log shows a defect of the copy, whether or not a
        checkpoint attests what is missing. Call this after all checks.
        """
        if self.is_altered or self.is_other_network:
            return
        lacks = [fault for fault in self.faults if fault.kind in _SHOW_A_LACK]
        lacks_of_acts = [fault for fault in lacks if fault.key in certifying_keys]
        if lacks_of_acts or any(fault.kind == "uncertified" for fault in self.faults):
            doubtful_kinds = _NEED_ALL_CERTIFICATES | _NEED_ALL_ENTRIES
        else:
            doubtful_kinds = _NEED_ALL_ENTRIES if lacks else frozenset()
        accusing_notes = (note for note in self.notes if note.kind != "hit")  # that one already says what is absent
        unchecked = {finding for finding in (*self.faults, *accusing_notes) if finding.kind in doubtful_kinds}
        if not unchecked:
            return
        needs_any_entry = any(finding.kind in _NEED_ALL_ENTRIES for finding in unchecked)
        causes = set(lacks if needs_any_entry else lacks_of_acts)
        means = translatable(
            "this is unchecked, and no evidence against the author: the copy may lack what explains it"
        )

        def excuse(finding: Finding) -> Finding:
            if finding in causes:
                return replace(finding, cause="incomplete")
            return replace(finding, means=means, cause="unchecked") if finding in unchecked else finding

        self.faults = sorted(map(excuse, self.faults), key=lambda fault: fault.cause != "incomplete")
        self.notes = [*map(excuse, self.notes)]

    def named(self, owners: Owners) -> tuple[tuple[Finding, ...], tuple[Finding, ...]]:
        """Return the faults and the notes, with the owner and agency of each filled in from `owners`."""

        def add_owner(finding: Finding) -> Finding:
            owner, agency = owners(finding.key)
            return replace(finding, owner=owner, agency=agency)

        return tuple(map(add_owner, self.faults)), tuple(map(add_owner, self.notes))


def lasting(time_ms: int) -> TranslatableMessage:
    """Format a duration for a message: in minutes, or in days if it is two days or more."""
    minutes = time_ms // 60_000
    return (
        translatable("{days} days", days=minutes // 1440)
        if minutes >= 2880
        else translatable("{minutes} minutes", minutes=minutes)
    )


def short(known: bytes | None) -> str:
    """Return the first 12 hexadecimal digits of an id or key for a message, or "none" for None."""
    return translatable("none") if known is None else known.hex()[:12]
