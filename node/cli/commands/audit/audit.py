"""`hamkor audit`: check every signature chain, trusting only the charter."""

import subprocess
from collections.abc import Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import replace
from pathlib import Path
from time import perf_counter
from typing import Final

from keys.errors import FormatError, HamkorError, HomeError, KeyFileError, LocalError, StorageError
from keys.files import replace_file
from keys.keyfile import load_key_file, read_owner
from keys.signing import SigningKey
from keys.translatable import translatable
from ledger.audit import audit_source
from ledger.audit.compare import Compared, Comparison, compare, count_missing
from ledger.audit.earlier_audit import CheckpointName
from ledger.audit.finding import Finding
from ledger.audit.resume_file import JOURNAL_BYTES_MAX, Journal, read_journal
from ledger.audit.resume_file import MAGIC as JOURNAL_MAGIC
from ledger.audit.source import BundleSource, StoreSource
from ledger.audit.state import Options
from ledger.entries.ledger import other_layout
from ledger.storage import Reader
from ledger.storage.layout import FORMAT, FORMAT_ERASED
from ledger.storage.lmdb_store import open_lmdb, open_untouched, was_copied_open
from node.app.auditing.answers import can_check_answers, prepare_check
from node.app.core.file_input import handed, read_file
from node.app.core.files import write_new
from node.app.reading.settled_store import settled_view
from node.cli.commands.audit.worker_processes import on_all_cores
from node.cli.parsing.arguments import Parser, add_passphrase, list_of, runs
from node.cli.terminal.output import note, print_json
from node.cli.terminal.progress import ProgressBar
from node.cli.terminal.session import TerminalSession
from node.cli.views.audit import print_audit
from node.home import Home
from node.home.bundle_import import DAMAGED
from node.home.copies import newest_backup
from node.home.layout import SETTINGS, is_untrusted
from node.reports.audit import audit_csv, audit_page, explain_older_sources
from node.system.subprocesses import python
from node.text.i18n import _, noted, translate
from protocol.bundle import is_bundle, is_damaged
from protocol.charter import Charter, decode_charter_file, verify_charter
from protocol.checkpoint import NOTE_BYTES_MAX, read_note

UNREADABLE: Final = 2
INTERRUPTED: Final = 130
_SAVE_EVERY_S: Final = 30.0
_COPIED: Final = noted(
    "this node folder was copied while the node was writing to it, so the copy is inconsistent. This is not a sign of "
    "tampering: copy it again with hamkor copy"
)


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
        charter_file = handed(charter, "charter")
        trusted = verify_charter(decode_charter_file(charter_file))
        for path in (csv, html):
            if path is not None and path.exists():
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
        if resume is not None and resume.exists():
            self._journal = read_journal(
                read_file(resume, JOURNAL_BYTES_MAX, "the progress file of an audit"), charter.network_id
            )
        self._bar, self._name = ProgressBar(), ""
        self._damaged: dict[str, str] = {}  # source -> the cause of its damage, if that is nobody's fault
        self._answers: dict[str, dict[str, object]] = {}  # source -> what its report says of answers and its index
        self.missing: dict[str, int] = {}  # source -> how many entries it lacks that another source has
        self._saved = perf_counter()
        reader = None if key is None else _unlock_reader_key(session, key=key)
        self._options = Options(on_all_cores, self._journal, _parse_since(since), self._show_progress, reader)

    def run(self, charter_file: bytes | None) -> dict[str, object]:
        """Audit each source, compare them, and return the report as --json prints it.

        With `charter_file`, the answers are checked too.
        """
        with ExitStack() as stack:
            compared = [self._audit_one(path, charter_file, stack) for path in self._sources]
            # what a damaged source lacks is not a fault
            intact = [source for source in compared if source.name not in self._damaged]
            together = compare(intact) if len(intact) > 1 else Comparison((), (), 0, 0)
            self.missing = count_missing(intact)
        self._bar.clear()
        if self._is_own_resume_file():
            with suppress(OSError):
                self._resume.unlink(missing_ok=True)  # the audit is complete
        summary = _as_json(compared, together, self._resume_notes())
        reports = summary["sources"] if len(compared) > 1 else [summary]
        assert isinstance(reports, list)
        for report in reports:
            report.update(self._answers.get(report["source"], {}))
            if report["source"] in self._damaged:
                report["damaged"] = self._damaged[report["source"]]
        return summary

    def _audit_one(self, path: Path, charter_file: bytes | None, stack: ExitStack) -> Compared:
        """Audit one source, which stays open on `stack` for the comparison."""
        self._bar.clear()
        self._bar, self._name = ProgressBar(), f"{path.name}: " if len(self._sources) > 1 else ""
        if path.is_dir() and was_copied_open(_store_path(path)) and not _can_be_read(_store_path(path)):
            raise StorageError(_COPIED)
        with ProgressBar(_("indexed")) as bar, ExitStack() as until_checked:
            check = charter_file and until_checked.enter_context(prepare_check(path, self._charter, bar.count))
            source, view = _open_source(path, self._charter, stack)
            try:
                audited = audit_source(source, self._charter, self._options)
            except OSError as error:
                raise LocalError("{path} cannot be read: {strerror}", path=path, strerror=error) from None
            self._bar.clear()
            if not audited.report.sound and (why := _why_damaged(path)):
                self._damaged[str(path)] = why
            elif check and charter_file and can_check_answers(audited.report):
                checked = check.of_bundle(charter_file) if view is None else check.of_store(view)
                self._answers[str(path)] = checked.to_json()
                audited = replace(audited, report=checked.added_to(audited.report))
            elif check:
                self._answers[str(path)] = {"answers": None}
            elif path.is_dir() and Home(path).search_path.exists():
                self._answers[str(path)] = {"index": "unchecked"}
        return Compared(str(path), audited, source.ids_at)

    def interrupted(self) -> int:
        """Save the progress, say how to resume, and return the exit status."""
        self._bar.clear()
        if self.save():
            message = _("interrupted; progress is saved: to continue, add --resume {file}")
            note(f"hamkor: {message.format(file=self._resume)}")
        return INTERRUPTED

    def save(self) -> bool:
        """Save the progress in the resume file, and return whether that worked. A full disk does not stop the audit."""
        if not self._journal.met:
            return False
        if self._resume.exists() and not self._is_own_resume_file():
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

    def _show_progress(self, entries: int, part: float) -> None:
        """Update the progress bar, and save the progress every 30 seconds."""
        self._bar.show(part, self._name + _("{count} entries").format(count=entries))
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
    if since is None or (not Path(since).is_file() and set(since) <= set("0123456789abcdef")):
        return since
    return read_note(read_file(Path(since), NOTE_BYTES_MAX, "a signed note"))


def _store_path(path: Path) -> Path:
    """Return the store of a home, or `path` itself if it is not a home."""
    return path / "store" if (path / SETTINGS).exists() else path


def _can_be_read(store: Path) -> bool:
    """Return whether a store can be read in full. A child process tries, since a torn store can crash LMDB."""
    command, environment = python("ledger.storage.read_check", str(store))
    process = subprocess.run(
        command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False
    )
    return process.returncode == 0


def _why_damaged(path: Path) -> str:
    """Return a known innocent cause of a source's faults, such as a bad copy, or "" if there is none."""
    if path.is_dir():
        return _COPIED if was_copied_open(_store_path(path)) else ""
    with path.open("rb") as file:
        return DAMAGED if is_damaged(file) else ""


def _open_source(path: Path, charter: Charter, stack: ExitStack) -> tuple[BundleSource | StoreSource, Reader | None]:
    """Open a home, a store's folder or a bundle for auditing. Also return a store's view.

    Raises LocalError, FormatError or HomeError.
    """
    if path.is_dir():
        if newest := newest_backup(path):
            raise HomeError(
                "{path} contains dated copies; audit one of them, such as the newest: {newest}",
                path=path,
                newest=newest,
            )
        store = _store_path(path)  # a node must be able to start while it is audited
        storage = stack.enter_context(
            open_untouched(store) if is_untrusted(path) else closing(open_lmdb(store, readonly=True))
        )
        view, _settled = stack.enter_context(settled_view(Home(path), storage))  # a home whose node runs may be behind
        layout = view.get("meta", b"format") or b""
        if layout.isdigit() and layout not in (FORMAT, FORMAT_ERASED):
            raise other_layout(layout)  # it would look damaged
        return StoreSource(view, charter), view
    try:
        file = stack.enter_context(path.open("rb"))
        is_bundle_file = is_bundle(file)
        file.seek(0)
    except OSError as error:
        raise LocalError("{path} cannot be read: {strerror}", path=path, strerror=error) from None
    if not is_bundle_file:
        raise FormatError("{path} is neither a hamkor bundle nor a node folder", path=path)
    return BundleSource(file, charter), None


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
