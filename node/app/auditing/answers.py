"""Derives the state of every record from an audited source, and compares it with the index that came with it.

Unlike the rest of the audit, this runs the node's own code for merging and indexing. It finds an index that was edited
or has gone wrong, and not a mistake in that code.
"""

from collections.abc import Iterator
from contextlib import AbstractContextManager, closing, contextmanager, nullcontext
from dataclasses import dataclass, replace
from pathlib import Path
from shutil import copyfile
from typing import Final, cast

from keys.errors import FormatError, LocalError, StorageError
from keys.paths import exists, is_file
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.audit.finding import LISTED_MAX, Finding, Findings, Report
from ledger.entries.closed_texts import find_wrongly_closed
from ledger.entries.ledger import Ledger, create, load
from ledger.search.operations import entry_at
from ledger.search.sqlite.index_check import copy_live_index, find_damage, find_differences, is_current_index
from ledger.search.state_digest import compute_digest
from ledger.storage import Reader, Storage
from node.home import Home
from node.home.bundle_import import commit_bundle
from node.home.derived import ShowProgress, build_index, scratch_folder
from node.home.layout import is_alive
from protocol.charter import Charter
from protocol.entry import EntryId
from protocol.release import RECORD_RULES_VERSION

KIND: Final = "answers"  # of the findings
_HARMLESS: Final = frozenset(  # faults in spite of which a node would hold these entries
    {"fork", "held-back", "differs", "parts", "missing", "alarm", "checkpoint", "checkpoint-note", "since"}
    | {"given", "foreign", "hit", "late", "boxes", "sealed"}
)


@dataclass(frozen=True, slots=True)
class CheckedAnswers:
    """The digest of a source's records, and what is wrong with its index."""

    digest: bytes
    records: int
    index: str  # "agrees", "differs", "none", or "outdated" if this program would build it again before using it
    faults: tuple[Finding, ...]
    fault_count: int

    def added_to(self, report: Report) -> Report:
        """Return the report on the source with these faults, too."""
        faults = (*report.faults, *self.faults)[:LISTED_MAX]
        return replace(report, faults=faults, fault_count=report.fault_count + self.fault_count)

    def to_json(self) -> dict[str, object]:
        answers = {"digest": self.digest.hex(), "rules": RECORD_RULES_VERSION, "records": self.records}
        return {"answers": answers, "index": self.index}


class AnswerCheck:
    """The check of one source. Create it with `prepare_check`."""

    def __init__(self, source: Path, scratch: Home, show_progress: ShowProgress) -> None:
        self._source = source
        self._scratch = scratch
        self._found = scratch.path / "found.db"
        self._show_progress = show_progress

    def copy_index(self) -> None:
        """Copy the source's index, if it has one, without changing it."""
        home = Home(self._source)
        if not is_file(home.search_path):
            return
        if is_alive(home):
            copy_live_index(home.search_path, self._found)
            return
        try:
            copyfile(home.search_path, self._found)
            if is_file(log := Path(f"{home.search_path}-wal")):
                copyfile(log, f"{self._found}-wal")
        except OSError as error:
            raise LocalError("{path} cannot be read: {strerror}", path=home.search_path, strerror=error) from None

    def of_bundle(self, charter_file: bytes) -> CheckedAnswers:
        """Check a bundle, which has no index."""
        with closing(self._scratch.open_store()) as storage:
            ledger = create(storage, charter_file)
            ledger.apply(commit_bundle(ledger, str(self._source)))
            return self._check(ledger)

    def of_store(self, view: Reader) -> CheckedAnswers:
        """Check a node folder, given the view of its store that the audit has verified."""
        return self._check(load(cast("Storage", _FrozenStore(view))))

    def _check(self, ledger: Ledger) -> CheckedAnswers:
        with closing(build_index(self._scratch.search_path, ledger, self._show_progress)) as derived:
            digest, record_count = compute_digest(ledger, derived)
        findings, index = Findings(), "none"
        if exists(self._found):
            index = "outdated" if not is_current_index(self._found) else self._compare(ledger, findings)
        for entry_id in find_wrongly_closed(ledger):
            finding_text = translatable("whether this text is closed does not follow from the orders to erase")
            _report(findings, ledger, entry_id, finding_text, translatable("the node's internal tables are wrong"))
        faults, _notes = findings.named(lambda key: _name_owner(ledger, key))
        return CheckedAnswers(digest, record_count, index, faults, findings.fault_count)

    def _compare(self, ledger: Ledger, findings: Findings) -> str:
        """Let the index that was found catch up, as it would before an answer, and report how it differs then."""
        derived, means = self._scratch.search_path, translatable("its answers may be false; run: hamkor reindex")
        if not (damage := find_damage(derived, self._found)):
            try:
                build_index(self._found, ledger, self._show_progress).close()
            except (StorageError, FormatError, TypeError) as error:  # the last: a row that must exist is missing
                damage = str(error)
        if damage:
            finding_text = translatable("the structure of the search index is wrong ({detail})", detail=damage[:200])
            _report(findings, ledger, None, finding_text, means)
            return "differs"
        tables_by_entry: dict[EntryId | None, set[str]] = {}
        for table, entry_id in find_differences(derived, self._found):
            tables_by_entry.setdefault(entry_id, set()).add(table)
        for entry_id, tables in tables_by_entry.items():
            finding_text = translatable(
                "the index differs from the entries ({tables})", tables=", ".join(sorted(tables))
            )
            _report(findings, ledger, entry_id, finding_text, means)
        return "differs" if tables_by_entry else "agrees"


def can_check_answers(report: Report) -> bool:
    """Return whether an audit has found the entries authentic and readable, so that it can derive records."""
    return report.fault_count == len(report.faults) and all(fault.kind in _HARMLESS for fault in report.faults)


@contextmanager
def prepare_check(source: Path, charter: Charter, show_progress: ShowProgress) -> Iterator[AnswerCheck]:
    """Begin the check of a source. Do so before opening its store, so that a running node's index is not ahead."""
    with scratch_folder(charter.network_id) as folder:
        check = AnswerCheck(source, Home(folder), show_progress)
        check.copy_index()
        yield check


def _report(findings: Findings, ledger: Ledger, entry_id: EntryId | None, found: str, means: str) -> None:
    entry = None if entry_id is None else entry_at(ledger, entry_id)
    key, seq = (None, None) if entry is None else (entry.key, entry.seq)
    findings.fault(KIND, key, seq, entry_id, found, "", means)


def _name_owner(ledger: Ledger, key: bytes | None) -> tuple[str | None, str | None]:
    standing = None if key is None else ledger.authority.of(PublicKey(key))
    return (None, None) if standing is None else (standing.name, standing.agency)


class _FrozenStore:
    """The reading part of a `Storage` that always shows one view, however its node goes on."""

    def __init__(self, view: Reader) -> None:
        self._view = view

    def read(self) -> AbstractContextManager[Reader]:
        return nullcontext(self._view)
