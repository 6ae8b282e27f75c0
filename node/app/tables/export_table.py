"""Exports the current state of records to a file. `export_formats.py` lists the formats."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import chain
from pathlib import Path

from keys.errors import LocalError
from keys.files import written_file
from ledger.search.query import parse_query
from node.api.arguments import MATCHES_MAX
from node.api.calls.states import StateRow
from node.api.incomplete import Claim
from node.app.core.files import check_target
from node.app.core.interaction import count_on, progress
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.reading.store import damage_notices
from node.app.records.empty_answer import explain_empty_figures, explain_empty_search
from node.app.records.find import read_search
from node.app.tables.export_formats import FORMATS, ExportOptions, WrittenTable
from node.app.tables.export_rows import ExportedState, SealedPart, count_sealed, export_row, read_sealed
from node.app.tables.export_sources import NodeExport, StoreExport
from node.app.tables.write_workbook import Rows
from node.home.layout import is_closed
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.notices import Notice
from node.text.queries import query_notice
from protocol.entry import EntryId


@dataclass(frozen=True, slots=True)
class TableExport:
    """What went into an exported file."""

    records: int
    without_position: int  # records that a map leaves out
    sealed_left_out: int  # matching sealed records that could be read here, but were not asked for
    notices: tuple[Notice, ...]  # about records that were left out on purpose
    warnings: tuple[Notice, ...]  # the file is incomplete: there are too many records, or the store is damaged
    is_store_damaged: bool


def export_records(
    session: Session,
    file: Path,
    query_text: str,
    format_: str,
    *,
    sealed: bool = False,
    released: bool = False,
    only: Sequence[EntryId] | None = None,
) -> TableExport:
    """Write the current state of the records that match a query, or of all records if it is empty.

    `format_` is a key of `FORMATS`. `sealed` includes the sealed records that can be read here. `released` leaves out
    the columns that versions 0.1 and 0.2 cannot import. Marked records have no content unless a purpose is given. With
    one, the node first logs the reading. `only` names unsealed records to export in place of those that match.
    """
    check_target(file)
    export_format, now_ms, has_purpose = FORMATS[format_], wall_ms(), bool(session.purpose())
    counted = export_format.counts_seizures
    words = query_text
    if words:
        with open_reading(session) as node:
            words = read_search(session, node, words, for_figures=counted, with_phrases=True, may_have_handles=True)
    query = replace(parse_query(words, now_ms), marked=has_purpose)
    source = NodeExport(session, sealed) if is_closed(session.home) else StoreExport(session, now_ms, sealed)
    selection = source.select(words, query, counted=counted) if only is None else source.take(only)
    if not selection.has_sealed_entries:
        sealed_part = SealedPart({"rows": [], "marked_left_out": 0})
    elif sealed:
        sealed_part = read_sealed(session, words, selection.alerts, counted=counted)
    else:
        sealed_part = count_sealed(session, words, counted=counted)
    gone_counts = Counter[str]()
    exercise = session.home.charter().exercise or ""
    with source.reading(selection, sealed_part) as read_states:

        def read_rows(records: Iterable[bytes], more: Iterable[StateRow], *, are_selected: bool) -> Rows:
            gone = gone_counts if are_selected else Counter[str]()
            listed = _drop_gone(chain(read_states(records, are_selected), more), gone, keeps_unreviewed=counted)
            return (export_row(state, exercise) for state in listed)

        options = ExportOptions(
            folder=file.resolve().parent,
            is_workbook=file.suffix.lower() == ".xlsx",
            with_state=not released,
            substances=query.substances,
            look_up=lambda ids: read_rows(map(bytes.fromhex, ids), (), are_selected=False),
        )
        mode = 0o600 if selection.marked or sealed_part.rows else 0o666
        try:
            with written_file(file, mode=mode) as stream, progress(_("records")) as bar:
                records = count_on(bar, selection.records, len(selection.records))
                table = export_format.write(read_rows(records, sealed_part.rows, are_selected=True), stream, options)
        except OSError as error:
            raise LocalError("{file} cannot be written: {why}", file=file, why=error) from None
    sealed_left_out = 0 if sealed else len(sealed_part.listing["rows"])
    marked_left_out = 0 if has_purpose else selection.marked_searched
    marked_left_out += sealed_part.listing["marked_left_out"] if sealed else 0
    session.coverage.marked, session.coverage.unreviewed = marked_left_out, gone_counts["unreviewed"]
    session.coverage.claims(Claim.ALL)
    notices = _describe_omissions(table, sealed_part, sealed_left_out)
    if words != query_text or (words and not table.records):
        notices = (query_notice(words, now_ms), *notices)
    if words and not (selection.records or sealed_part.listing["rows"]):
        notices += tuple(_explain_empty(session, words, counted=counted, sealed=sealed))
    warnings = damage_notices(source.damage, file)
    counts = (table.records, table.without_position, sealed_left_out)
    return TableExport(*counts, notices, tuple(warnings), is_store_damaged=bool(source.damage))


def _explain_empty(session: Session, words: str, *, counted: bool, sealed: bool) -> list[Notice]:
    with open_reading(session) as node:
        if counted:
            return explain_empty_figures(session, node, words, plain=not sealed)
        return explain_empty_search(session, node, words, limit=MATCHES_MAX, earlier=False, plain=not sealed)


def _drop_gone(
    states: Iterable[ExportedState], gone: Counter[str], *, keeps_unreviewed: bool
) -> Iterator[ExportedState]:
    """Yield the records that are not gone, and count the others by their cause.

    A record that is closed to searches still counts in statistics (SPEC.md 10.3), hence `keeps_unreviewed`.
    """
    for state in states:
        if state["state"] != "gone" or (keeps_unreviewed and state["cause"] == "unreviewed"):
            yield state
        else:
            gone[state["cause"]] += 1


def _describe_omissions(table: WrittenTable, sealed_part: SealedPart, sealed_count: int) -> tuple[Notice, ...]:
    """Say which records are not in the file, and that it holds sealed ones if it does."""
    notices = [*table.notices]
    if sealed_count:
        text = _("sealed records left out: {count}")
        notices.append(Notice(text.format(count=sealed_count), _("--sealed includes them")))
    if not sealed_part.is_counted:
        notices.append(Notice(_("Sealed records are not included.")))
    if sealed_part.rows:
        text = _("The file is not encrypted. Give it only to those who may read every sealed record in it.")
        notices.append(Notice(text))
    return tuple(notices)
