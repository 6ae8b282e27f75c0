"""Exports the current state of records to a file. `export_formats.py` lists the formats."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import chain
from pathlib import Path

from keys.errors import LocalError
from keys.files import written_file
from ledger.search.query import parse_query
from node.api.arguments import MATCHES_MAX
from node.app.core.files import check_target
from node.app.core.interaction import count_on, progress
from node.app.core.session import Session
from node.app.core.store import damage_notices
from node.app.reading.doubts import claim_all_records
from node.app.reading.reader import ReadingNode, open_reading
from node.app.records.empty_answer import explain_empty_figures, explain_empty_search
from node.app.records.find import read_search
from node.app.records.selection import (
    RowRemarks,
    SealedOmissions,
    count_sealed_omissions,
    describe_alike,
    fetch_states,
    keep_listed,
    select_by_id,
    select_records,
)
from node.app.records.stats import warn_of_sums
from node.app.subjects.unfollowed_names import warn_of_unfollowed_names
from node.app.tables.export_custody import load_custody
from node.app.tables.export_formats import FORMATS, ExportOptions
from node.app.tables.export_rows import ExportedState, export_row
from node.app.tables.export_sources import open_source
from node.app.tables.write_workbook import Rows
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.notices import Notice
from node.text.queries import query_notice
from protocol.entry import EntryId


@dataclass(frozen=True, slots=True)
class TableExport:
    """What went into an exported file. The session's coverage counts the marked and the unreviewed records."""

    records: int
    without_position: int  # records that a map leaves out
    sealed_omissions: SealedOmissions  # what could be read here, but was not asked for
    alike: int  # seizures in the file that statistics do not count, because only a similar spelling matches
    notices: tuple[Notice, ...]  # about records that were left out on purpose
    warnings: tuple[Notice, ...]  # the file is incomplete: the store is damaged
    is_store_damaged: bool


def export_records(
    session: Session,
    file: Path,
    query_text: str,
    format_: str,
    *,
    sealed: bool = False,
    only: Sequence[EntryId] | None = None,
) -> TableExport:
    """Write the current state of the records that a query selects, or of all records if it is empty.

    `format_` is a key of `FORMATS`. `sealed` includes the sealed records that can be read here. Marked records have
    no content unless a purpose is given. With one, the node first logs the reading.
    `only` names unsealed records to export in place of those that match.
    """
    session.memory.purpose_use.is_about_sealed |= sealed
    check_target(file)
    own_session, session = session, session if sealed else session.without_sealed()
    export_format, source = FORMATS[format_], open_source(session)
    counted, omissions = export_format.counts_seizures, SealedOmissions()
    with open_reading(session) as node:
        words = read_search(session, node, query_text, for_figures=counted, with_phrases=True, may_have_handles=True)
        if only is not None:
            selection, marked_left_out = select_by_id(session, node, only), 0
        else:
            in_store = source.selects_in_store
            selection = select_records(session, node, words, counted=counted, in_store=in_store)
            marked_left_out = session.coverage.marked
            if not sealed:
                omissions = count_sealed_omissions(
                    own_session, ReadingNode(own_session, node), words, counted=counted, in_store=in_store
                )
        sealed_states = [*fetch_states(node, selection.sealed, session.purpose())]
        query_notices = warn_of_unfollowed_names(session, node, words) if only is None else []
        query = parse_query(words, wall_ms())
        has_type = {name: not counted and name in (query.types or (name,)) for name in ("seizure", "evidence")}
        custody = load_custody(session, node, [*selection.plain, *selection.sealed]) if has_type["evidence"] else {}
        if only is None and (counted or has_type["seizure"]):
            query_notices += warn_of_sums(session, node, words, has_second_reports=not counted)
    wants_retracted = any("retracted" in statuses.split(",") for statuses in query.statuses)
    retracted_ids: list[str] = []
    remarks, exercise = RowRemarks(), session.home.charter().exercise or ""

    def make_rows(states: Iterable[ExportedState], row_remarks: RowRemarks) -> Rows:
        for state in keep_listed(states, selection, row_remarks, counted=counted):
            if state["state"] == "retracted" and row_remarks is remarks and not wants_retracted:
                retracted_ids.append(state["id"])
            else:
                yield export_row(state, exercise, custody.get(state["id"]))

    with source.reading(selection) as read_states:
        options = ExportOptions(
            folder=file.resolve().parent,
            is_workbook=file.suffix.lower() == ".xlsx",
            substances=query.substances,
            look_up=lambda ids: make_rows(read_states(map(bytes.fromhex, ids), False), RowRemarks()),  # noqa: FBT003
        )
        mode = 0o600 if selection.marked or sealed_states else 0o666
        try:
            with written_file(file, mode=mode) as stream, progress(_("records")) as bar:
                plain_states = read_states(count_on(bar, selection.plain, len(selection.plain)), True)  # noqa: FBT003
                table = export_format.write(make_rows(chain(plain_states, sealed_states), remarks), stream, options)
        except OSError as error:
            raise LocalError("{file} cannot be written: {why}", file=file, why=error) from None
    session.coverage.unreviewed += remarks.unreviewed
    claim_all_records(session, max(marked_left_out, remarks.masked))
    if export_format.lists_masked:
        session.coverage.masked = remarks.masked
    notices = [*table.notices, *_describe_differences(omissions, remarks.alike, has_sealed=bool(sealed_states))]
    notices += [*_describe_retracted(len(retracted_ids)), *query_notices]
    if words != query_text or (words and not table.records):
        notices.insert(0, query_notice(words, wall_ms()))
    if words and not (selection.plain or selection.sealed or omissions.sealed or omissions.plain):
        notices += _explain_empty(session, words, counted=counted)
    return TableExport(
        records=table.records,
        without_position=table.without_position,
        sealed_omissions=omissions,
        alike=len(remarks.alike),
        notices=tuple(notices),
        warnings=tuple(damage_notices(source.damage, file)),
        is_store_damaged=bool(source.damage),
    )


def _describe_retracted(count: int) -> list[Notice]:
    text = _("retracted records left out: {count}").format(count=count)
    return [Notice(text, _("to export those, search for status:retracted"))] if count else []


def _explain_empty(session: Session, words: str, *, counted: bool) -> list[Notice]:
    with open_reading(session) as node:
        if counted:
            return explain_empty_figures(session, node, words)
        return explain_empty_search(session, node, words, limit=MATCHES_MAX, earlier=False)


def _describe_differences(omissions: SealedOmissions, alike: Sequence[str], *, has_sealed: bool) -> list[Notice]:
    """Say why the file does not add up to the statistics, and that it holds sealed records if it does."""
    notices = [describe_alike(alike)] if alike else []
    if omissions.sealed:
        text = _("sealed records left out: {count}")
        notices.append(Notice(text.format(count=omissions.sealed), _("--sealed includes them")))
    if omissions.plain:
        text = _("records left out because only a sealed report or comment matches: {count}")
        notices.append(Notice(text.format(count=omissions.plain), _("--sealed includes them")))
    if not (omissions.is_complete or omissions.sealed):
        notices.append(Notice(_("Sealed records are not included.")))
    if has_sealed:
        text = _("The file is not encrypted. Give it only to those who may read every sealed record in it.")
        notices.append(Notice(text))
    return notices
