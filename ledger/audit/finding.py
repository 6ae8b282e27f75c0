"""An audit's findings, and the report on one source.

The texts of a finding are translatable: English in JSON, the user's language elsewhere.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Final, TypeAlias

from keys.translatable import Told, told

LISTED_MAX: Final = 10_000  # faults, and notes, that are listed; more are counted

Owners: TypeAlias = "Callable[[bytes | None], tuple[str | None, str | None]]"  # key -> name and agency


@dataclass(frozen=True, slots=True)
class Finding:
    """One fault or note. key, seq and id say where, owner and agency whose log it is, as far as that is known."""

    kind: str
    key: bytes | None
    seq: int | None
    id: bytes | None
    found: str
    expected: str  # "" where nothing certain is expected
    means: str  # what follows from it, for a person
    owner: str | None = None  # the name in the certificate; of a root key, the agency's title
    agency: str | None = None
    source: str | None = None  # which of several files or homes; None: of all, or there is only one

    @property
    def detail(self) -> str:
        """The finding as one sentence."""
        if not self.expected:
            return told("{found}: {means}", found=self.found, means=self.means)
        return told("{found}, expected {expected}: {means}", found=self.found, expected=self.expected, means=self.means)

    def to_json(self) -> dict[str, str | int | None]:
        """The finding with bytes as hexadecimal."""
        key, known = (None if raw is None else raw.hex() for raw in (self.key, self.id))
        return {
            "kind": self.kind,
            "key": key,
            "owner": self.owner,
            "agency": self.agency,
            "seq": self.seq,
            "id": known,
            "found": self.found,
            "expected": self.expected,
            "means": self.means,
            "detail": self.detail,
            "source": self.source,
        }


@dataclass(frozen=True, slots=True)
class Report:
    """The result of an audit. `faults` and `notes` list at most LISTED_MAX each; the counts are complete."""

    network: bytes
    root: bytes  # the ledger root over everything that counts
    logs: int
    entries: int  # rows that could be read, those that do not count included
    signatures: int  # that hold: of entries, and two for each fork proof; those checked before an interruption included
    checkpoints: int  # whose state is held here and has the root that they attest
    faults: tuple[Finding, ...]
    notes: tuple[Finding, ...]
    fault_count: int
    note_count: int
    sealed: Mapping[str, object] | None = None  # what is sealed, and for whom; None: nothing is

    @property
    def sound(self) -> bool:
        """Whether there is no fault."""
        return self.fault_count == 0

    def to_json(self) -> dict[str, object]:
        """The report as plain values."""
        return {
            "verdict": "sound" if self.sound else "faulty",
            "network": self.network.hex(),
            "root": self.root.hex(),
            "logs": self.logs,
            "entries": self.entries,
            "signatures": self.signatures,
            "checkpoints": self.checkpoints,
            "faults": [fault.to_json() for fault in self.faults],
            "fault_count": self.fault_count,
            "notes": [note.to_json() for note in self.notes],
            "note_count": self.note_count,
        } | ({} if self.sealed is None else {"sealed": self.sealed})


class Findings:
    """Faults and notes as they come up: the first LISTED_MAX of each, and how many there are."""

    def __init__(self) -> None:
        self.faults: list[Finding] = []
        self.notes: list[Finding] = []
        self.fault_count = 0
        self.note_count = 0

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
        """Record a fault."""
        self.fault_count += 1
        if len(self.faults) < LISTED_MAX:
            self.faults.append(Finding(kind, key, seq, known, found, expected, means, source=source))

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
        """Record a note: not a fault, but the auditor must see it."""
        self.note_count += 1
        if len(self.notes) < LISTED_MAX:
            self.notes.append(Finding(kind, key, seq, known, found, "", means, source=source))

    def more_faults(self, count: int) -> None:
        """Count faults that are not listed one by one."""
        self.fault_count += count

    def named(self, owners: Owners) -> tuple[tuple[Finding, ...], tuple[Finding, ...]]:
        """Faults and notes, each with its owner."""
        faults, notes = (
            tuple(replace(item, owner=owner, agency=agency) for item in found for owner, agency in [owners(item.key)])
            for found in (self.faults, self.notes)
        )
        return faults, notes


def lasting(time_ms: int) -> Told:
    """A length of time: in minutes, of two days and more in days."""
    minutes = time_ms // 60_000
    return told("{days} days", days=minutes // 1440) if minutes >= 2880 else told("{minutes} minutes", minutes=minutes)


def short(known: bytes | None) -> str:
    """The beginning of an id or key, for a person."""
    return told("none") if known is None else known.hex()[:12]
