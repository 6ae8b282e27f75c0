"""Imports rows that have been read from a file: plans what becomes of each, shows that, and signs it."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import islice, starmap
from shlex import quote
from typing import Final

from keys.errors import UsageError
from node.api.calls.status import StatusRequest
from node.api.request import send
from node.app.core.interaction import DeclinedError, QuestionKind, accepts, can_ask, insist, notify
from node.app.core.session import Session
from node.app.tables.importing.complete_map import check_markings_read
from node.app.tables.importing.decisions import ask_for_decisions
from node.app.tables.importing.guards import check_changes, import_turn
from node.app.tables.importing.last_protection import keep_register_protected
from node.app.tables.importing.options import ImportOptions, ImportResult, PlanChangedError
from node.app.tables.importing.plan import ImportPlan
from node.app.tables.importing.planned_rows import describe_row
from node.app.tables.importing.preview import ImportPreview, PreviewBuilder
from node.app.tables.importing.preview_text import (
    describe_left_out_columns,
    edition_notices,
    left_out_notices,
    list_table_risks,
    outcome_notices,
    preview_notices,
    problem_notice,
    total_notice,
    warning_notices,
    with_rest,
)
from node.app.tables.importing.read_rows import ReadRows, RowSource
from node.app.tables.importing.refused_rows import save_refused_rows, was_to_be_sealed
from node.app.tables.importing.signing import carry_out, rehearse_import, review_import
from node.app.tables.importing.updated_alerts import (
    describe_extended_alerts,
    describe_restored_records,
    describe_updated_alerts,
)
from node.app.tables.limits import ROWS_MAX
from node.app.tables.sheet import Sheet
from node.text.i18n import _
from node.text.notices import Notice

_NOTICES_MAX: Final = 20  # about refused rows, and about those that are withheld or changed
_LEFT_OUT_SHOWN_MAX: Final = 8  # at a terminal, where the rest of the preview must stay in sight
_BLOCK_BYTES: Final = 1 << 20
_TITLE_ROWS_MAX: Final = 100  # rows that are not records, such as a title and the header
_SAMPLES: Final = 3  # records that are shown before anything is signed


class Planned:
    """A plan, and its description. See `ReadRows` and `PreviewBuilder` for the options."""

    def __init__(
        self,
        session: Session,
        source: RowSource,
        options: ImportOptions,
        *,
        may_ask: bool = True,
        with_values: bool = True,
    ) -> None:
        if source.row_count > ROWS_MAX:
            raise _too_many_rows(source.file_name)
        if options.whole and not source.row_count:
            raise UsageError(
                "nothing was written: {file} has no rows, so it is not the whole source", file=source.file_name
            )
        if source.table is not None:
            check_markings_read(source.table)
        self._session, self._builder = session, PreviewBuilder(session, source.table, with_values=with_values)
        options = replace(options, type=source.table.type) if source.table else options
        self._rows = ReadRows(session, source, options, self._builder.observe, may_ask=may_ask)
        self.plan_again(options)

    def plan_again(self, options: ImportOptions) -> None:
        self._entry_count = self._count_entries()
        self.plan = ImportPlan(self._session, self._rows, options)
        self.preview = self._builder.build(self.plan)

    def has_changed(self) -> bool:
        """Plan again if the ledger has grown while a person was reading, and return whether that changes the plan."""
        if self._count_entries() == self._entry_count:
            return False
        earlier, fingerprint = self.plan, self.preview.fingerprint
        self.plan_again(earlier.options)
        if self.preview.fingerprint == fingerprint:
            self.plan = earlier  # with the answers
        return self.plan is not earlier

    def _count_entries(self) -> int:
        """Return 0 for a script, which keeps other imports out from the start."""
        return send(self._session, StatusRequest(brief=True))["entries"] if can_ask() else 0


def import_source(session: Session, source: RowSource, options: ImportOptions) -> ImportResult:
    """Import rows without asking whether they are read correctly. Only a dry run shows how they are."""
    planned = Planned(session, source, options, with_values=options.dry_run)
    if options.shown_plan is None:
        show_preview(planned.preview, is_whole=options.dry_run)
    return sign_plan(session, planned)


def show_preview(preview: ImportPreview, *, is_whole: bool = True) -> None:
    """Show what a plan changes and its warnings; with `is_whole`, also how the table is read."""
    sample_count = 1 if can_ask() else _SAMPLES  # more would push the columns off the screen
    for notice in [
        *(preview_notices(preview, sample_count=sample_count) if is_whole else ()),
        *describe_left_out_columns(preview),
        *edition_notices(preview),
        *(outcome_notices(preview) if is_whole else ()),
        *left_out_notices(preview, rows_max=_LEFT_OUT_SHOWN_MAX if can_ask() else _NOTICES_MAX),
        *warning_notices(preview),
    ]:
        notify(notice)


def sign_plan(session: Session, planned: Planned, *, are_reasons_shown: bool = False) -> ImportResult:
    """Settle what a plan that has been shown leaves open, and carry it out. Raises PlanChangedError.

    With `are_reasons_shown`, the refused rows have just been listed, and are not named again.
    """
    options = planned.plan.options
    while options.shown_plan in (None, planned.preview.fingerprint):
        _settle(session, planned)
        if options.dry_run:
            _save_refused(session, planned.plan)
            rehearse_import(session, planned.plan)
            return _describe_result(planned.plan, planned.preview, (), are_reasons_shown=are_reasons_shown)
        reviewed = review_import(session, planned.plan)
        with import_turn(session, is_needed=can_ask()):  # a script has had it from the start
            if not planned.has_changed():
                plan = planned.plan
                _save_refused(session, plan)
                carry_out(session, plan, reviewed)
                return _describe_result(plan, planned.preview, reviewed.shortfalls, are_reasons_shown=are_reasons_shown)
        if options.shown_plan is None:
            notify(Notice(_("The records have changed meanwhile. This is the plan now:"), is_alarm=True))
            _show_again(session, planned.preview)
    error = PlanChangedError("Nothing is signed yet, because the plan has changed. Check it again.")
    error.map = planned.preview.map
    raise error


def _show_again(session: Session, preview: ImportPreview) -> None:
    for notice in (*edition_notices(preview), *outcome_notices(preview)):
        notify(notice)
    if not accepts(session, QuestionKind.CONFIRMATION, _("Is this right?"), default=True):
        raise DeclinedError("nothing was changed; nothing was written")


def _settle(session: Session, planned: Planned) -> None:
    """Put every question that is left. Raises UsageError if the import must stop."""
    options = planned.plan.options
    for kind, warning in list_table_risks(planned.preview):
        if options.dry_run:
            notify(warning)
        else:
            insist(session, kind, warning, _("Import it all the same?"))
    is_asking = session.is_answering and not options.dry_run and options.shown_plan is None
    while is_asking and (register := ask_for_decisions(planned.plan, planned.preview)) is not None:
        planned.plan_again(replace(options, register=register))
        _show_again(session, planned.preview)
    if not options.dry_run:
        check_changes(session, planned.plan)
    keep_register_protected(session, planned.plan)


def _save_refused(session: Session, plan: ImportPlan) -> None:
    if plan.options.refused is not None:
        is_remainder = plan.table and was_to_be_sealed(plan.table) and QuestionKind.PUBLISH not in session.allowed
        is_secret = bool(plan.options.readers or is_remainder or plan.has_sealed_rows)
        save_refused_rows(plan.options.refused, plan.table, plan.refused_rows, is_secret=is_secret)


def _describe_result(
    plan: ImportPlan, preview: ImportPreview, shortfalls: Sequence[Notice], *, are_reasons_shown: bool
) -> ImportResult:
    shortfalls = [*shortfalls, *plan.describe_unwanted()]
    counts, is_dry_run = plan.counts(), plan.options.dry_run
    notices = with_rest(map(describe_row, plan.set_aside[:_NOTICES_MAX]), len(plan.set_aside))
    notices += _advise_on_undecided(plan)
    notices += [] if are_reasons_shown else reason_notices(plan.problems, counts.refused)
    notices += _refused_file_notices(plan)
    notices += describe_updated_alerts(plan.updates_of_gone, plan.updates_of_changed)
    notices += describe_extended_alerts(plan.extended_alerts)
    notices += describe_restored_records(plan.restored_by_officers)
    notices += [*plan.kept_for_work, *shortfalls]
    notices += [total_notice(row.line) for row in preview.left_out if row.kind == "total"][-1:]
    signs = counts.new or counts.corrected or counts.gone or counts.restored or plan.bookkeeping
    is_undecided = (counts.kept and not plan.keeps_on_purpose) or plan.missing_count
    return ImportResult(
        written=0 if is_dry_run else counts.new,
        problems=tuple((line, reason.with_advice()) for line, reason in plan.problems),
        notices=tuple(notices),
        counts=counts,
        set_aside=(*plan.set_aside, *(() if plan.corrected else preview.changes)),
        corrections=preview.changes if plan.corrected else (),
        gone=preview.gone,
        is_unsettled=bool(counts.refused or counts.changed or is_undecided or shortfalls),
        register=plan.register.name,
        edition=plan.rows.edition if signs and not is_dry_run else "",
        left_out_columns=preview.left_out_columns,
        left_out=preview.left_out,
        left_out_counts=preview.left_out_counts,
        warnings=(*(warning for _kind, warning in list_table_risks(preview)), *warning_notices(preview)),
    )


def _advise_on_undecided(plan: ImportPlan) -> Iterator[Notice]:
    """Say that changed or gone rows were left as they are, and how a script decides on them."""
    if plan.corrections and not (plan.corrects or can_ask()):
        option = f"--source {quote(plan.register.name)}" if plan.register.members else "--source NAME"
        yield Notice(
            _("the changed rows correct nothing"), _("to correct their records, add {option}").format(option=option)
        )
    if plan.undecided_count and not plan.keeps_on_purpose:
        text = (
            _("the gone rows are still wanted") if plan.options.type == "alert" else _("the gone rows stay on record")
        )
        advice = _("to retract their records, add {option}").format(option="--whole")
        yield Notice(text, advice, is_alarm=plan.options.type == "alert", kind="gone")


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
