"""`hamkor audit`: check every signature chain, trusting only the charter."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from time import perf_counter
from typing import Final

from keys.errors import HamkorError, KeyFileError, LocalError
from keys.files import replace_file
from keys.keyfile import load_key_file, read_owner
from keys.paths import exists, is_file
from keys.signing import SigningKey
from keys.translatable import translatable
from ledger.audit.compare import Compared, Comparison
from ledger.audit.earlier_audit import CheckpointName
from ledger.audit.finding import Finding
from ledger.audit.resume_file import JOURNAL_BYTES_MAX, Journal, read_journal
from ledger.audit.resume_file import MAGIC as JOURNAL_MAGIC
from ledger.audit.state import Options
from node.app.auditing.given_files import read_charter
from node.app.auditing.sources import audit_sources
from node.app.core.file_input import read_file
from node.app.core.files import write_new
from node.cli.commands.audit.worker_processes import on_all_cores
from node.cli.parsing.arguments import Parser, add_passphrase, list_of, runs
from node.cli.terminal.output import note, print_json
from node.cli.terminal.session import TerminalSession
from node.cli.views.audit import print_audit
from node.reports.audit import audit_csv, audit_page, explain_older_sources
from node.text.i18n import _, translate
from protocol.charter import Charter
from protocol.checkpoint import NOTE_BYTES_MAX, read_note

UNREADABLE: Final = 2
INTERRUPTED: Final = 130
_SAVE_EVERY_S: Final = 30.0


def declare(parser: Parser) -> None:
    runs(parser, audit, "hamkor audit ledger.bundle --charter charter")
    list_of(
        parser,
        "sources",
        Path,
        "FILE_OR_HOME",
        text=_("bundles or node folders; several are audited one by one, then compared"),
    )
    parser.add_argument("--charter", type=Path, required=True, metavar="FILE")
    parser.add_argument(
        "--since",
        metavar="CHECKPOINT",
        help=_("the checkpoint of an earlier audit: its id, or the file with its signed note"),
    )
    parser.add_argument(
        "--answers",
        action="store_true",
        help=_("also derive every record's state, compare it with the search index, and print its digest"),
    )
    parser.add_argument("--resume", metavar="FILE", type=Path, help=_("resume an interrupted audit"))
    parser.add_argument("--csv", metavar="FILE", type=Path, help=_("write the findings as a table"))
    parser.add_argument("--html", metavar="FILE", type=Path, help=_("write a printable page"))
    parser.add_argument(
        "--key",
        metavar="FILE",
        type=Path,
        help=_("a reader's key file: decrypt that reader's sealed entries, and report any that fail"),
    )
    add_passphrase(parser)


def audit(
    session: TerminalSession,
    *,
    sources: list[Path],
    charter: Path,
    since: str | None,
    resume: Path | None,
    csv: Path | None,
    html: Path | None,
    key: Path | None,
    answers: bool = False,
) -> int:
    """Run `hamkor audit`. Return 0 if the ledger is sound, 1 if faulty, 2 if unreadable, and 130 if interrupted."""
    try:
        trusted, charter_file = read_charter(charter)
        for path in (csv, html):
            if path is not None and exists(path):
                raise LocalError("{path} exists already; nothing was changed", path=path)
        audit_run = _AuditRun(session, trusted, sources=sources, resume=resume, key=key, since=since)
    except HamkorError as error:
        return _report_unreadable(session, error)
    try:
        report = audit_run.run(charter_file if answers else None)
        explanation = explain_older_sources(report, audit_run.missing, charter)
        if csv is not None:
            write_new(csv, audit_csv(report))
        if html is not None:
            write_new(html, audit_page(report, trusted.network, explanation))
    except KeyboardInterrupt:
        return audit_run.interrupted()
    except HamkorError as error:
        audit_run.save()
        return _report_unreadable(session, error)
    if session.json:
        print_json(report)
    else:
        print_audit(report, trusted.network, explanation)
    return 0 if report["verdict"] == "sound" else 1


def _report_unreadable(session: TerminalSession, error: HamkorError) -> int:
    if session.json:
        print_json({"verdict": "unreadable", "why": str(error)})
    note(f"hamkor: {_('unreadable: {why}').format(why=' '.join(translate(error.told).split()))}")
    return UNREADABLE


class _AuditRun:
    """One audit of one or several sources, which can be interrupted and resumed."""

    def __init__(
        self,
        session: TerminalSession,
        charter: Charter,
        *,
        sources: list[Path],
        since: str | None,
        resume: Path | None,
        key: Path | None,
    ) -> None:
        self._sources: list[Path] = sources
        self._resume: Path = resume or Path(f"{sources[0].name or 'ledger'}.resume")
        self._charter = charter
        self._journal = Journal(charter.network_id)
        if resume is not None and exists(resume):
            self._journal = read_journal(
                read_file(resume, JOURNAL_BYTES_MAX, "the progress file of an audit"), charter.network_id
            )
        self.missing: Mapping[str, int] = {}  # as in `AuditResult`
        self._saved = perf_counter()
        reader = None if key is None else _unlock_reader_key(session, key=key)
        self._options = Options(on_all_cores, self._journal, _parse_since(since), self._save_regularly, reader)

    def run(self, charter_file: bytes | None) -> dict[str, object]:
        """Audit each source, compare them, and return the report as --json prints it.

        With `charter_file`, the answers are checked too.
        """
        result = audit_sources(self._sources, self._charter, self._options, charter_file=charter_file)
        self.missing = result.missing
        if self._is_own_resume_file():
            with suppress(OSError):
                self._resume.unlink(missing_ok=True)  # the audit is complete
        summary = _as_json(result.sources, result.together, self._resume_notes())
        lacks_only = {(fault.kind, fault.source in result.delays_ms) for fault in result.together.faults}
        if lacks_only == {("held-back", True)} and set(result.missing) == set(result.delays_ms):
            summary["behind_ms"] = dict(result.delays_ms)
        reports = summary["sources"] if len(result.sources) > 1 else [summary]
        assert isinstance(reports, list)
        for report in reports:
            report.update(result.answers.get(report["source"], {}))
            if report["source"] in result.damaged:
                report["damaged"] = result.damaged[report["source"]]
        return summary

    def interrupted(self) -> int:
        """Save the progress, say how to resume, and return the exit status."""
        if self.save():
            message = _("interrupted; progress is saved: to continue, add --resume {file}")
            note(f"hamkor: {message.format(file=self._resume)}")
        return INTERRUPTED

    def save(self) -> bool:
        """Save the progress in the resume file, and return whether that worked. A full disk does not stop the audit."""
        if not self._journal.met:
            return False
        if exists(self._resume) and not self._is_own_resume_file():
            note(
                "hamkor: "
                + _("{file} is not this audit's progress file, and was not overwritten").format(file=self._resume)
            )
            return False
        try:
            replace_file(self._resume, self._journal.encode())
        except OSError as error:
            message = _("{file} cannot be written: {why}").format(file=self._resume, why=error.strerror)
            note(f"hamkor: {message}")
            return False
        return True

    def _is_own_resume_file(self) -> bool:
        with suppress(OSError), self._resume.open("rb") as file:
            return file.read(len(JOURNAL_MAGIC)) == JOURNAL_MAGIC
        return False

    def _save_regularly(self, _entries: int, _part: float) -> None:
        if perf_counter() - self._saved > _SAVE_EVERY_S:
            self._saved = perf_counter()
            self.save()

    def _resume_notes(self) -> tuple[Finding, ...]:
        """Return a note if stretches that were checked before the interruption have changed since."""
        lost = self._journal.lost()
        if not lost:
            return ()
        description = translatable(
            "{lost} of the {count} log ranges that were checked earlier are now different or missing",
            lost=lost,
            count=len(self._journal.known),
        )
        meaning = translatable("the source has grown or was changed since then; its current content was checked again")
        return (Finding("resumed", None, None, None, description, "", meaning),)


def _unlock_reader_key(session: TerminalSession, *, key: Path) -> SigningKey:
    """Unlock the key in --key. A node's key may have no passphrase, and then none is asked for."""
    if read_owner(key).rank == "node" and session.passphrase_fd is None:
        with suppress(KeyFileError):
            return load_key_file(key, b"")[0]
    return session.unlock(key, "officer", "node", "admin")[0]


def _parse_since(since: str | None) -> CheckpointName | None:
    """Parse --since: the beginning of an id, or a file with a signed note."""
    if since is None or (not is_file(Path(since)) and set(since) <= set("0123456789abcdef")):
        return since
    return read_note(read_file(Path(since), NOTE_BYTES_MAX, "a signed note"))


def _as_json(compared: Sequence[Compared], together: Comparison, more: tuple[Finding, ...]) -> dict[str, object]:
    """Return one source's report as JSON values, or each source's report and the findings of their comparison."""
    if len(compared) == 1:
        report = compared[0].audited.report
        report = replace(report, notes=(*report.notes, *more), note_count=report.note_count + len(more))
        return {"source": compared[0].name, **report.to_json()}
    reports = [source.audited.report for source in compared]
    sound = all(report.sound for report in reports) and together.fault_count == 0
    notes = (*together.notes, *more)
    return {
        "verdict": "sound" if sound else "faulty",
        "network": reports[0].network.hex(),
        "sources": [{"source": source.name, **source.audited.report.to_json()} for source in compared],
        "faults": [fault.to_json() for fault in together.faults],
        "fault_count": together.fault_count,
        "notes": [finding.to_json() for finding in notes],
        "note_count": together.note_count + len(more),
    }
