"""Imports rows that have been read from a file: plans what becomes of each, shows that, and signs it."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from itertools import islice, starmap
from typing import Final

from keys.errors import HamkorError, UsageError
from node.api.calls.imports import ImportedByOldVersionRequest
from node.api.request import send
from node.app.core.interaction import QuestionKind, Unranked, can_ask, choose, insist, notify
from node.app.core.session import Session
from node.app.tables.importing.complete_map import check_markings_read
from node.app.tables.importing.guards import check_changes, import_turn
from node.app.tables.importing.last_protection import keep_source_protected
from node.app.tables.importing.options import ImportOptions, ImportResult
from node.app.tables.importing.plan import ImportPlan, RowSource
from node.app.tables.importing.preview import ImportPreview, PreviewBuilder
from node.app.tables.importing.preview_text import (
    left_out_notices,
    list_table_risks,
    preview_notices,
    problem_notice,
    set_aside_notice,
    total_notice,
    warning_notices,
    with_rest,
)
from node.app.tables.importing.refused_rows import save_refused_rows, was_to_be_sealed
from node.app.tables.importing.signing import carry_out
from node.app.tables.importing.updated_alerts import (
    describe_extended_alerts,
    describe_updated_alerts,
    warn_of_ended_alerts,
)
from node.app.tables.limits import ROWS_MAX
from node.app.tables.sheet import Sheet
from node.text.i18n import _
from node.text.labels import label
from node.text.notices import Notice

_NOTICES_MAX: Final = 20  # about refused rows, and about those that are withheld or changed
_LEFT_OUT_SHOWN_MAX: Final = 8  # at a terminal, where the rest of the preview must stay in sight
_BLOCK_BYTES: Final = 1 << 20
_TITLE_ROWS_MAX: Final = 100  # rows that are not records, such as a title and the header
_SAMPLES: Final = 3  # records that are shown before anything is signed


def import_source(session: Session, source: RowSource, options: ImportOptions) -> ImportResult:
    """Import rows without asking for a confirmation. A dry run shows the preview; otherwise only warnings are shown."""
    plan, preview = plan_rows(session, source, options, with_values=options.dry_run)
    show_preview(preview, is_whole=options.dry_run)
    return sign_plan(session, plan, preview)


def plan_rows(
    session: Session, source: RowSource, options: ImportOptions, *, may_ask: bool = True, with_values: bool = True
) -> tuple[ImportPlan, ImportPreview]:
    """Decide what becomes of each row, and describe that. See `ImportPlan` and `PreviewBuilder` for the options."""
    if source.row_count > ROWS_MAX:
        raise _too_many_rows(source.file_name)
    if options.whole and not source.row_count:
        raise UsageError(
            "nothing was written: {file} has no rows, so it is not the whole source", file=source.file_name
        )
    if source.table is not None:
        check_markings_read(source.table)
    builder = PreviewBuilder(session, source.table, with_values=with_values)
    options = replace(options, type=source.table.type) if source.table else options
    plan = ImportPlan(session, source, options, builder.observe, may_ask=may_ask)
    return plan, builder.build(plan)


def show_preview(preview: ImportPreview, *, is_whole: bool = True) -> None:
    """Show the warnings of a preview, and with `is_whole` all the rest before them."""
    sample_count = 1 if can_ask() else _SAMPLES  # more would push the columns off the screen
    for notice in [
        *(preview_notices(preview, sample_count=sample_count) if is_whole else ()),
        *left_out_notices(preview, rows_max=_LEFT_OUT_SHOWN_MAX if can_ask() else _NOTICES_MAX),
        *warning_notices(preview),
    ]:
        notify(notice)


def sign_plan(
    session: Session, plan: ImportPlan, preview: ImportPreview, *, are_reasons_shown: bool = False
) -> ImportResult:
    """Carry out a plan whose preview has been shown. A person is first asked about changed rows and retractions.

    With `are_reasons_shown`, the refused rows have just been listed, and are not named again.
    """
    options = plan.options
    for kind, warning in list_table_risks(preview):
        if options.dry_run:
            notify(warning)
        else:
            insist(session, kind, warning, _("Import it all the same?"))
    if not options.dry_run:
        _ask_about_lookalikes(session, plan)
        check_changes(plan)
    keep_source_protected(session, plan)
    if options.refused is not None:
        is_secret = bool(
            options.readers
            or (plan.table and was_to_be_sealed(plan.table) and QuestionKind.PUBLISH not in session.allowed)
        )
        save_refused_rows(options.refused, plan.table, plan.refused_rows, is_secret=is_secret)
    with import_turn(session, is_needed=can_ask() and not options.dry_run):  # a script has had it from the start
        written, counts = carry_out(session, plan), plan.counts()
    if not options.dry_run:  # another import may have written some rows meanwhile
        counts = replace(counts, new=written, known=counts.known + counts.new - written)
    reasons = [] if are_reasons_shown else reason_notices(plan.problems, counts.refused)
    notices = [*_set_aside_notices(plan), *reasons, *_refused_file_notices(plan)]
    notices += describe_updated_alerts(plan.updates_of_gone, plan.updates_of_changed)
    notices += describe_extended_alerts(plan.extended_alerts)
    if options.type in ("alert", None) and len(plan.restorations):
        notices += warn_of_ended_alerts(session, [record for record, _draft in plan.restorations])
    notices += [total_notice(row.line) for row in preview.left_out if row.kind == "total"][-1:]
    return ImportResult(
        written=written,
        problems=tuple((line, reason.with_advice()) for line, reason in plan.problems),
        notices=tuple(notices),
        counts=counts,
        set_aside=plan.rows_set_aside(),
        left_out=preview.left_out,
        left_out_counts=preview.left_out_counts,
        warnings=(*(warning for _kind, warning in list_table_risks(preview)), *warning_notices(preview)),
    )


def _ask_about_lookalikes(session: Session, plan: ImportPlan) -> None:
    """Ask whether rows without a key that look like changed ones correct their records."""
    if not plan.lookalikes or not session.is_answering:
        return
    for row in map(plan.describe, plan.lookalikes):
        notify(set_aside_notice(replace(row, changes=row.changes or (", ".join(map(label, row.fields)),))))
    question = _("Rows that seem to have been changed: {count}.").format(count=len(plan.lookalikes))
    options = [_("correct their records"), *[_("write them as new records")] * (not plan.has_edits)]
    if (choice := choose(question, Unranked([*options, _("leave them out")]))) < len(options):
        plan.decide_lookalikes(are_corrections=choice == 0)


def _set_aside_notices(plan: ImportPlan) -> list[Notice]:
    """Name the first rows that were withheld or have changed, and say what to do about changed ones."""
    counts = plan.counts()
    notices = with_rest(map(set_aside_notice, plan.rows_set_aside()[:_NOTICES_MAX]), counts.withheld + counts.changed)
    if counts.changed > len(plan.lookalikes) and not plan.options.source:
        notices.append(Notice("", _("to correct records from changed rows, give a key column and --source NAME")))
    elif plan.lookalikes:
        notices.append(Notice("", _("correct such a record with hamkor fix, or import the file at a terminal")))
    return notices


def reason_notices(problems: Sequence[tuple[int, Notice]], refused_count: int) -> list[Notice]:
    """Say why the first rows are refused, and how many more there are."""
    return with_rest(starmap(problem_notice, problems[:_NOTICES_MAX]), refused_count)


def _refused_file_notices(plan: ImportPlan) -> list[Notice]:
    """Say that refused rows may hold a wanted target, and where to find them all or how to save them."""
    if not plan.counts().refused:
        return []
    notices = []
    if plan.counts().refused > plan.compared_refusals:
        notices.append(Notice(_("refused rows were NOT compared with the wanted list"), kind="not_compared"))
    if plan.options.refused is not None:
        return [*notices, Notice(_("the refused rows are in {file}").format(file=plan.options.refused))]
    advice = _("to save the refused rows as a table that you can fix, add: --refused refused.xlsx")
    return [*notices, Notice("", advice)] if can_ask() else notices


def check_rows(sheet: Sheet) -> None:
    """Raise UsageError if a CSV file has over ROWS_MAX rows, before any slower work is done."""
    if sheet.sheet:  # a workbook's extent has been checked
        return
    with sheet.path.open("rb") as file:  # few files have that many lines, and these are counted much faster than rows
        blocks = iter(partial(file.read, _BLOCK_BYTES), b"")
        if sum(block.count(b"\n") + block.count(b"\r") for block in blocks) < ROWS_MAX:
            return
    if next(islice(sheet.rows(), ROWS_MAX + _TITLE_ROWS_MAX, None), None) is not None:
        raise _too_many_rows(sheet.name)


def _too_many_rows(file_name: str) -> UsageError:
    return UsageError("{file} has over {count} rows; split it into smaller files", file=file_name, count=ROWS_MAX)


def has_rows_of_0_1(session: Session) -> bool:
    """Return whether rows must also be looked up by the import ids that version 0.1 gave them."""
    try:
        return send(session, ImportedByOldVersionRequest())
    except HamkorError:  # an older node; any other error comes up again later, after the table's own errors
        return True
