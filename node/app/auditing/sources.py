"""Audits bundles and node folders, trusting only the charter, and compares them with one another."""

import subprocess
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from keys.errors import FormatError, HomeError, LocalError, StorageError
from keys.paths import exists, is_dir
from ledger.audit import audit_source
from ledger.audit.compare import Compared, Comparison, compare, count_missing
from ledger.audit.older_copies import measure_delays
from ledger.audit.source import BundleSource, StoreSource
from ledger.audit.source_contract import Source
from ledger.audit.state import Audited, Options
from ledger.entries.ledger import other_layout
from ledger.storage import Reader
from ledger.storage.layout import FORMAT, FORMAT_ERASED
from ledger.storage.lmdb_store import open_lmdb, open_untouched, was_copied_open
from node.app.auditing.answers import can_check_answers, prepare_check
from node.app.core.interaction import progress
from node.app.core.settled_store import settled_view
from node.home import Home
from node.home.bundle_import import DAMAGED
from node.home.copies import newest_backup
from node.home.layout import SETTINGS, is_untrusted
from node.system.subprocesses import python
from node.text.i18n import _, noted
from protocol.bundle import is_bundle, is_damaged
from protocol.charter import Charter

_COPIED: Final = noted(
    "this node folder was copied while the node was writing to it, so the copy is inconsistent. This is not a sign of "
    "tampering: copy it again with hamkor copy"
)


@dataclass(frozen=True, slots=True)
class AuditResult:
    """What an audit has found. The keys of the maps are the names of the sources."""

    sources: Sequence[Compared]
    together: Comparison
    damaged: Mapping[str, str]  # the cause of a source's damage, if that is nobody's fault
    answers: Mapping[str, Mapping[str, object]]  # what a source's report says of its answers and its index
    missing: Mapping[str, int]  # how many entries a source lacks that another one has
    delays_ms: Mapping[str, int]  # how far a source is behind, if all are sound and it is merely older


def audit_sources(
    paths: Sequence[Path], charter: Charter, options: Options, *, charter_file: bytes | None = None
) -> AuditResult:
    """Audit each source, and compare them. With `charter_file`, the answers are checked too.

    Raises HamkorError if a source cannot be read.
    """
    with ExitStack() as open_sources:
        auditor = _SourceAuditor(charter, options, charter_file, open_sources)
        compared = [auditor.audit(path, is_named=len(paths) > 1) for path in paths]
        intact = [source for source in compared if source.name not in auditor.damaged]  # what those lack is no fault
        together = compare(compared, auditor.damaged) if len(compared) > 1 else Comparison((), (), 0, 0)
        are_sound = all(source.audited.report.sound for source in compared)
        delays = measure_delays(compared, auditor.sources) if are_sound and together.fault_count else {}
        return AuditResult(compared, together, auditor.damaged, auditor.answers, count_missing(intact), delays)


class _SourceAuditor:
    """Audits sources one by one. Each stays open on `open_sources`, for the comparison."""

    def __init__(self, charter: Charter, options: Options, charter_file: bytes | None, open_sources: ExitStack) -> None:
        self._charter = charter
        self._options = options
        self._charter_file = charter_file
        self._open_sources = open_sources
        self.sources: dict[str, Source] = {}
        self.damaged: dict[str, str] = {}
        self.answers: dict[str, dict[str, object]] = {}

    def audit(self, path: Path, *, is_named: bool) -> Compared:
        """Audit one source. With `is_named`, the display of progress says which it is."""
        name, charter_file = str(path), self._charter_file
        if is_dir(path) and was_copied_open(_store_path(path)) and not _can_be_read(_store_path(path)):
            raise StorageError(_COPIED)
        with progress(_("indexed")) as bar, ExitStack() as until_checked:
            check = charter_file and until_checked.enter_context(prepare_check(path, self._charter, bar.count))
            source, view = _open_source(path, self._charter, self._open_sources)
            audited = self._check_entries(path, source, f"{path.name}: " if is_named else "")
            if not audited.report.sound and (why := _why_damaged(path)):
                self.damaged[name] = why
            elif check and charter_file and can_check_answers(audited.report):
                checked = check.of_bundle(charter_file) if view is None else check.of_store(view)
                self.answers[name] = checked.to_json()
                audited = replace(audited, report=checked.added_to(audited.report))
            elif check:
                self.answers[name] = {"answers": None}
            elif is_dir(path) and exists(Home(path).search_path):
                self.answers[name] = {"index": "unchecked"}
        self.sources[name] = source
        return Compared(name, audited, source.ids_at)

    def _check_entries(self, path: Path, source: BundleSource | StoreSource, heading: str) -> Audited:
        with progress() as bar:

            def show_progress(entries: int, part: float) -> None:
                bar.show(part, heading + _("{count} entries").format(count=entries))
                if self._options.tell is not None:
                    self._options.tell(entries, part)

            try:
                return audit_source(source, self._charter, replace(self._options, tell=show_progress))
            except OSError as error:
                raise LocalError("{path} cannot be read: {strerror}", path=path, strerror=error) from None


def _store_path(path: Path) -> Path:
    """Return the store of a home, or `path` itself if it is not a home."""
    return path / "store" if exists(path / SETTINGS) else path


def _can_be_read(store: Path) -> bool:
    """Return whether a store can be read in full. A child process tries, since a torn store can crash LMDB."""
    command, environment = python("ledger.storage.read_check", str(store))
    process = subprocess.run(
        command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False
    )
    return process.returncode == 0


def _why_damaged(path: Path) -> str:
    """Return a known innocent cause of a source's faults, such as a bad copy, or "" if there is none."""
    if is_dir(path):
        return _COPIED if was_copied_open(_store_path(path)) else ""
    with path.open("rb") as file:
        return DAMAGED if is_damaged(file) else ""


def _open_source(path: Path, charter: Charter, stack: ExitStack) -> tuple[BundleSource | StoreSource, Reader | None]:
    """Open a home, a store's folder or a bundle for auditing. Also return a store's view.

    Raises LocalError, FormatError or HomeError.
    """
    if is_dir(path):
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
