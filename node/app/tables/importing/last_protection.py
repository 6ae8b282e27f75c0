"""Keeps a source that was last imported sealed or stamped from being published because somebody forgot that.

The node notes how each source was imported there. An import at another node of the agency, or by an earlier release, is
judged by the records that it wrote, as far as the officer can read them. A table that is imported without a source's
name counts as a source if it comes again with some of its rows. Its refused rows do too, and so does
the next table with the same columns.
"""

from collections.abc import Sequence
from typing import Final

from ledger.records.handling import handling_level, is_weaker
from ledger.search.language.folding import fold, words_of
from node.api.calls.imports import ImportProtection
from node.api.calls.search import FindRequest, SearchMatch
from node.api.request import as_value, send
from node.api.source_ids import list_source_ids
from node.app.core.interaction import QuestionKind, YesOrNo, insist, notify
from node.app.core.session import Session
from node.app.reading.discreet_search import open_search_for_writing
from node.app.reading.purpose import to_write
from node.app.tables.column_formats import same_name
from node.app.tables.importing.checked_rows import CheckedRow
from node.app.tables.importing.complete_map import mark_of_all_rows
from node.app.tables.importing.plan import ImportPlan
from node.app.tables.importing.record_facts import RecordReader
from node.app.tables.importing.refused_rows import was_to_be_sealed
from node.app.tables.importing.signing import BATCH_ROWS
from node.app.tables.limits import batches
from node.app.tables.rows.header_columns import FROM, WHY
from node.app.tables.table_rows import Table
from node.app.writing.protection import Protector
from node.app.writing.sources import RecordFinder
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value

_OPEN: Final[ImportProtection] = {"is_sealed": False, "mark": ""}
_SEALED: Final[ImportProtection] = {"is_sealed": True, "mark": ""}
_LATEST_RECORDS_MAX: Final = 50  # by which an import that is not noted here is judged


def keep_source_protected(session: Session, plan: ImportPlan) -> None:
    """Note how a plan protects its source. Raises UsageError if it would publish new rows, and nobody has said so.

    A dry run only warns.
    """
    is_confirmed = _check_origin(session, plan)
    if plan.table is not None:
        _check_columns(session, plan, plan.table, is_confirmed=is_confirmed or QuestionKind.PUBLISH in session.allowed)


def _check_columns(session: Session, plan: ImportPlan, table: Table, *, is_confirmed: bool) -> None:
    """Ask before publishing a table like one that was sealed."""
    options = plan.options
    origin = ["header", *(same_name(name) for name in table.names if name not in (WHY, FROM))]
    was_sealed, is_remainder = plan.notes.protection_of(session, origin) == _SEALED, was_to_be_sealed(table)
    is_doubtful = (is_remainder or (was_sealed and not options.source)) and not (options.readers or is_confirmed)
    if is_doubtful and (count := _count_published(session, plan, _SEALED)):
        text = _("the last table with these columns was sealed, but every agency can read the rows of this one")
        warning = Notice(text, _("name their readers with --to, or add --publish"), is_alarm=True)
        _confirm_publishing(session, plan, _warn_of_publishing(_SEALED, count) if is_remainder else warning)
        is_confirmed = True
    is_sealed = bool(options.readers) or (was_sealed and not is_confirmed)
    if is_sealed != was_sealed and not options.dry_run:
        plan.notes.protect(session, origin, _SEALED if is_sealed else _OPEN)


def _check_origin(session: Session, plan: ImportPlan) -> bool:
    """Do `keep_source_protected` for a source or a file's name. Return whether publishing had to be confirmed."""
    options, count = plan.options, 0
    origin = ["source", options.source] if options.source else plan.sheet_origin
    if not origin:
        return False
    present: ImportProtection = {
        "is_sealed": bool(options.readers),
        "mark": mark_of_all_rows(plan.table) if plan.table else "",
    }
    noted_protection = plan.notes.protection_of(session, origin)
    if not (QuestionKind.PUBLISH in session.allowed or options.readers):
        last = _find_last_protection(session, plan, noted_protection)
        is_weakened = last["is_sealed"] or is_weaker(present["mark"], last["mark"])
        if is_weakened and (count := _count_published(session, plan, last)):
            _confirm_publishing(session, plan, _warn_of_publishing(last, count))
        elif is_weakened:  # nobody has decided to publish, so the next import must not either
            present = last
    # An open table is noted only to end its protection. An open source is, so that its records need not be judged.
    is_worth_noting = options.source or noted_protection is not None or present != _OPEN
    if is_worth_noting and present != noted_protection and not options.dry_run:
        plan.notes.protect(session, origin, present)
    return count > 0


def _find_last_protection(session: Session, plan: ImportPlan, noted: ImportProtection | None) -> ImportProtection:
    counts = plan.counts()
    is_same_table = counts.known + counts.corrected + counts.changed > 0
    if not plan.options.source:
        if noted is None or is_same_table or not counts.new:
            return noted or _OPEN
        return noted if noted["is_sealed"] and _has_sealed_rows(session, plan) else _OPEN
    if noted is None and is_same_table and plan.sheet_origin:  # the table has only now been given a source's name
        noted = plan.notes.protection_of(session, plan.sheet_origin)
    if noted is not None and not counts.new:
        return noted
    # A search of marked records is logged, so it needs a sign of an import that this node does not know of.
    latest = _find_latest_records(session, plan, reads_marked=noted is None or bool(plan.new_notes))
    if not latest or (noted is not None and _is_noted(session, plan, latest[0])):
        return noted or _OPEN
    judged = _judge_records(session, plan, latest)
    return noted if noted is not None and judged == _OPEN else judged


def _has_sealed_rows(session: Session, plan: ImportPlan) -> bool:
    """Return whether rows that seem new are sealed records. A colleague's notes on those cannot be read."""
    reader = RecordReader(session, includes_sealed=True)
    with session.node() as node:
        for batch in batches(plan.new_rows(), BATCH_ROWS):
            reader.with_import_ids(node, [new.row.ids.import_id for new in batch])
            if reader.sealed:
                return True
    return False


def _find_latest_records(session: Session, plan: ImportPlan, *, reads_marked: bool) -> list[SearchMatch]:
    """Return the agency's latest records from the plan's source, the newest first."""
    source, agency = plan.options.source or "", session.key[1].agency
    phrase = " ".join(words_of(fold(source)))
    words = f'type:{plan.options.type} agency:{agency} "{phrase}"'
    if not phrase or not plan.options.type:
        return []
    with open_search_for_writing(session, is_secret=False) as search:
        request = FindRequest(words=words, limit=_LATEST_RECORDS_MAX)
        answer = send(search.node, request)
        if reads_marked and answer["marked_left_out"]:
            answer = send(search.node, request.with_purpose(to_write(session)))
    own_records = (
        match for match in answer["hits"] if match["kind"] == "record" and match["author"]["agency"] == agency
    )
    records = [record for record in own_records if record["fields"].get("import_source") == source]
    return sorted(records, key=lambda record: -record["time_ms"])


def _is_noted(session: Session, plan: ImportPlan, record: SearchMatch) -> bool:
    """Return whether an import at this node has written or met a record."""
    import_id = str(record["fields"].get("import_id"))
    try:
        bytes.fromhex(import_id)
    except ValueError:  # no import wrote it
        return False
    return import_id in plan.notes.look_up(session, [(import_id, b"")])[0]


def _judge_records(session: Session, plan: ImportPlan, latest: Sequence[SearchMatch]) -> ImportProtection:
    """Return the protection that the latest records share, unless they took it from other records."""
    newest = latest[0]
    fields: dict[str, Value] = {name: as_value(value) for name, value in newest["fields"].items()}
    sources = RecordFinder(session).list_sources(list_source_ids(newest["type"], fields))
    is_sealed = bool(newest.get("sealed")) and all(source.view is None for source in sources)
    is_feed = fields.get("import_file") == fields.get("import_source")  # which has no stamp
    if is_feed or any(source.mark for source in sources):
        return {"is_sealed": is_sealed, "mark": ""}
    # One import's records are signed at one time. But if rows have marks of their own, a few of them prove no stamp.
    has_own_marks = plan.table is None or any(
        source.field.startswith("handling") and source.columns for source in plan.table.map.sources
    )
    marks = [record["marked"] for record in latest if has_own_marks or record["time_ms"] == newest["time_ms"]]
    shared_words = [word for word in newest["marked"].split() if not any(is_weaker(mark, word) for mark in marks)]
    return {"is_sealed": is_sealed, "mark": " ".join(shared_words)}


def _count_published(session: Session, plan: ImportPlan, last: ImportProtection) -> int:
    """Count the new rows that would be less protected than the last import was."""
    protector = Protector(session)

    def is_published(row: CheckedRow) -> bool:
        protection = protector.plan(row.type, row.fields, None)
        if protection.is_sealed:
            return False
        return last["is_sealed"] or is_weaker(handling_level(protection.fields.get("handling")), last["mark"])

    return sum(is_published(new.row) for new in plan.new_rows())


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
