"""Keeps a register that was last imported sealed or stamped from being published because somebody forgot that.

It is judged by its latest records, as far as the officer can read them. The node also notes how a named register was
imported there, and whether the last table with each header was sealed.
"""

from typing import Final

from ledger.records.handling import handling_level, is_weaker, strictest
from node.api.calls.tables import ImportProtection
from node.api.source_ids import list_source_ids
from node.app.core.interaction import QuestionKind, YesOrNo, insist, notify
from node.app.core.session import Session
from node.app.tables.column_formats import same_name
from node.app.tables.importing.checked_rows import CheckedRow
from node.app.tables.importing.complete_map import mark_of_all_rows
from node.app.tables.importing.plan import ImportPlan
from node.app.tables.importing.refused_rows import was_to_be_sealed
from node.app.tables.rows.header_columns import FROM, WHY
from node.app.tables.table_rows import Table
from node.app.writing.protection import Protector
from node.text.i18n import _
from node.text.notices import Notice

_OPEN: Final[ImportProtection] = {"is_sealed": False, "mark": ""}
_SEALED: Final[ImportProtection] = {"is_sealed": True, "mark": ""}
_LATEST_RECORDS_MAX: Final = 50


def keep_register_protected(session: Session, plan: ImportPlan) -> None:
    """Note how a plan protects its register. Raises UsageError if it would publish new rows, and nobody has said so.

    A dry run only warns.
    """
    is_confirmed = _check_register(session, plan) or QuestionKind.PUBLISH in session.allowed
    if plan.table is not None:
        _check_columns(session, plan, plan.table, is_confirmed=is_confirmed)


def _check_columns(session: Session, plan: ImportPlan, table: Table, *, is_confirmed: bool) -> None:
    """Ask before publishing a table like one that was sealed. A named register that exists has its own protection.

    Columns come and go, so once a table of a type was sealed, an unknown header counts as sealed too.
    """
    options, notes, names = (
        plan.options,
        plan.notes,
        [same_name(name) for name in table.names if name not in (WHY, FROM)],
    )
    header, any_header = ["header", *names], ["any header"]
    noted = notes.protection_of(session, header)
    was_sealed = (noted or (None if plan.register.members else notes.protection_of(session, any_header))) == _SEALED
    is_remainder = was_to_be_sealed(table)
    is_doubtful = is_remainder or (was_sealed and not (options.source and plan.register.members))
    if is_doubtful and not (options.readers or is_confirmed) and (count := _count_published(session, plan, _SEALED)):
        text = _("the last table with these columns was sealed, but every agency can read the rows of this one")
        if noted is None:
            text = _("an earlier table of this type was sealed, but every agency can read the rows of this one")
        warning = Notice(text, _("name their readers with --to, or add --publish"), is_alarm=True)
        _confirm_publishing(session, plan, _warn_of_publishing(_SEALED, count) if is_remainder else warning)
        is_confirmed = True
    is_sealed = bool(options.readers) or ((was_sealed or plan.has_sealed_rows) and not is_confirmed)
    if (noted is None or is_sealed != was_sealed) and not options.dry_run:
        for origin in (header, any_header)[: 1 + is_sealed]:
            notes.protect(session, origin, is_sealed=is_sealed)


def _check_register(session: Session, plan: ImportPlan) -> bool:
    """Return whether publishing had to be confirmed."""
    options, origin, count = plan.options, ["source", plan.register.name], 0
    present: ImportProtection = {
        "is_sealed": bool(options.readers),
        "mark": mark_of_all_rows(plan.table) if plan.table else "",
    }
    noted = plan.notes.protection_of(session, origin) or _OPEN
    if not (QuestionKind.PUBLISH in session.allowed or options.readers):
        judged = _judge_latest_records(plan)
        last: ImportProtection = {
            "is_sealed": noted["is_sealed"] or judged["is_sealed"],
            "mark": strictest(noted["mark"], judged["mark"]),
        }
        is_weakened = last["is_sealed"] or is_weaker(present["mark"], last["mark"])
        if is_weakened and (count := _count_published(session, plan, last)):
            _confirm_publishing(session, plan, _warn_of_publishing(last, count))
        elif is_weakened:  # nobody has decided to publish, so the next import must not either
            present = last
    if present != noted and not options.dry_run:
        plan.notes.protect(session, origin, **present)
    return count > 0


def _judge_latest_records(plan: ImportPlan) -> ImportProtection:
    """Return the protection that the register's latest records share, unless they took it from other records."""
    reader = plan.reader
    members = sorted(plan.register.members, key=lambda record: -reader.rows[record]["time_ms"])
    if not (members and len(plan.new_rows)):
        return _OPEN
    latest = reader.load(members[:_LATEST_RECORDS_MAX], with_fields=True)
    if list_source_ids(plan.options.type or "", latest[0]["fields"]):
        return _OPEN
    # A program's rows have no stamp. And if rows have marks of their own, a few of them prove none.
    sources = plan.table.map.sources if plan.table else ()
    has_own_marks = any(source.field.startswith("handling") and source.columns for source in sources)
    stamped = [row for row in latest if plan.table and (has_own_marks or row["edition"] == latest[0]["edition"])]
    marks = [handling_level(reader.imported_fields(row["record"]).get("handling")) for row in stamped] or [""]
    shared_words = [word for word in marks[0].split() if not any(is_weaker(mark, word) for mark in marks)]
    return {"is_sealed": latest[0]["record"] in reader.sealed, "mark": " ".join(shared_words)}


def _count_published(session: Session, plan: ImportPlan, last: ImportProtection) -> int:
    """Count the new rows that would be less protected than the last import was."""
    protector = Protector(session)

    def is_published(row: CheckedRow) -> bool:
        protection = protector.plan(row.type, row.fields, None)
        if protection.is_sealed:
            return False
        return last["is_sealed"] or is_weaker(handling_level(protection.fields.get("handling")), last["mark"])

    return sum(is_published(new.row) for new in plan.new_rows)


def _warn_of_publishing(last: ImportProtection, count: int) -> Notice:
    if last["is_sealed"]:
        text = _("the last import of this source was sealed, and this one would publish {count} new rows")
        return Notice(text.format(count=count), _("name their readers with --to, or add --publish"), is_alarm=True)
    text = _(
        "the last import of this source was stamped {mark}, and this one would publish {count} new rows without that"
    )
    advice = _("stamp the table again, or add --publish")
    return Notice(text.format(mark=last["mark"], count=count), advice, is_alarm=True)


def _confirm_publishing(session: Session, plan: ImportPlan, warning: Notice) -> None:
    if plan.options.dry_run:
        notify(warning)
    else:
        insist(session, QuestionKind.PUBLISH, warning, YesOrNo(_("Publish them?"), _("Let every agency read them")))
