"""Gives a record's new mark to the records that repeat it, such as a seizure's exhibits or an alert's updates."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from ledger.records.case_words import CONTINUES
from ledger.records.causes import ENDING_RELATIONS
from ledger.records.field_values import request_kind
from ledger.records.handling import handling_level, is_weaker, with_mark
from node.api.calls.search import SearchMatch
from node.api.calls.states import StateRow
from node.api.calls.status import WRITTEN_AGAIN
from node.api.row_state import is_in_force
from node.app.core.interaction import QuestionKind, YesOrNo, insist, notify, protects
from node.app.core.session import Session
from node.app.reading.case_links import PART_OF
from node.app.reading.linked import load_states_by_id
from node.app.reading.reader import ReadingNode
from node.app.writing.change import RecordChange
from node.app.writing.gate.reading import find_naming, load_targets, open_all_records
from node.app.writing.read import read_correction
from node.app.writing.target import Target
from node.text.i18n import _
from node.text.labels import type_label
from node.text.notices import Notice
from node.text.prompter import id_and_name
from node.text.summaries import row_text

# A form that is begun on a record copies its plates and names, and links the new record to it with "mentions".
_REPEATING_RELATIONS: Final = (*ENDING_RELATIONS, WRITTEN_AGAIN, CONTINUES, "mentions")


type _Row = SearchMatch | StateRow


class _Repeat(NamedTuple):
    row: _Row
    is_same_search: bool  # an earlier or later version of an alert that is newly marked


def mark_repeats(session: Session, markings: Sequence[RecordChange]) -> list[RecordChange]:
    """Return the corrections that pass these new marks on, unless somebody declines them. Raises UsageError."""
    corrections = []
    by_mark: dict[str, list[Target]] = {}
    for marking in markings:
        assert marking.target is not None, "a correction has a record"
        by_mark.setdefault(handling_level(marking.assigned.get("handling")), []).append(marking.target)
    for mark, records in by_mark.items():
        repeats = [repeat for repeat in _find_repeats(session, records) if is_weaker(repeat.row["marked"], mark)]
        # A marked alert is on no list that a camera reads without a purpose, so that is nobody's decision by default.
        searches = [row for row, is_same_search in repeats if is_in_force(row) and not is_same_search]
        if searches:
            warning = _list_records(
                session, _("These alerts repeat it, and stay without the mark {mark}:"), mark, searches
            )
            question = YesOrNo(_("Leave them unmarked?"), _("Leave them unmarked"))
            insist(session, QuestionKind.WEAKER_MARK, warning, question)
        corrections += _offer(session, mark, [row for row, _is_same_search in repeats if row not in searches])
    return corrections


def _offer(session: Session, mark: str, rows: Sequence[_Row]) -> list[RecordChange]:
    if not rows:
        return []
    notify(_list_records(session, _("These records repeat it, and are not marked {mark}:"), mark, rows))
    if others := sorted({row["author"]["agency"] for row in rows} - {session.key[1].agency}):
        notify(Notice(_("For the records of {agencies}, this is only a proposal.").format(agencies=", ".join(others))))
    question = _("Mark these records ({count}) {mark} too?").format(count=len(rows), mark=mark)
    if not protects(session, QuestionKind.WEAKER_MARK, YesOrNo(question, _("Mark them too"), _("Leave them unmarked"))):
        return []
    return [
        read_correction(session, target, {"handling": with_mark(target.values.get("handling"), mark)})
        for target in load_targets(session, [row["id"] for row in rows])
    ]


def _find_repeats(session: Session, records: Sequence[Target]) -> list[_Repeat]:
    """Return what was made from these records, and from that in turn."""
    found: list[_Repeat] = []
    is_sealed = {record.record.hex(): record.mine is not None for record in records}
    search_ids = {record.record.hex() for record in records if record.type == "alert"}
    with open_all_records(session) as (reading, node):
        new_ids = [*is_sealed]
        while new_ids:
            neighbours = [*_list_later(reading, node, new_ids), *_list_earlier(reading, node, search_ids & {*new_ids})]
            new_ids = []
            for source_id, relation, row in neighbours:
                # What is plain says nothing that was first said in a sealed record.
                if row["id"] in is_sealed or (is_sealed[source_id] and not row.get("sealed")):
                    continue
                if source_id in search_ids and relation in ENDING_RELATIONS:
                    search_ids.add(row["id"])
                found.append(_Repeat(row, row["id"] in search_ids))
                is_sealed[row["id"]] = bool(row.get("sealed"))
                new_ids.append(row["id"])
    return found


def _list_later(reading: Session, node: ReadingNode, ids: Sequence[str]) -> Iterator[tuple[str, str, _Row]]:
    """Yield the records that were made from one of these, each after the id of that one and their relation."""
    source_ids = {*ids}
    for row in find_naming(reading, node, "", [*map(bytes.fromhex, ids)]):
        is_task = row["type"] == "rfi" and request_kind(row["fields"]) == "task"  # it takes the mark of its case
        relations = (*_REPEATING_RELATIONS, PART_OF) if is_task else _REPEATING_RELATIONS
        ties = [(link["to"], link["relation"]) for link in row.get("links", ()) if link["relation"] in relations]
        ties += [(str(row["fields"].get("record")), "")] * (row["type"] == "evidence")
        yield from ((id_, relation, row) for id_, relation in ties if id_ in source_ids)


def _list_earlier(reading: Session, node: ReadingNode, alert_ids: set[str]) -> Iterator[tuple[str, str, _Row]]:
    """Do the same for the alerts of their own agency that these replace, since an update keeps most of its alert."""
    for update in load_states_by_id(node, sorted(alert_ids), reading.purpose(), is_shown=False).values():
        ids = [link["to"] for link in update.get("links", ()) if link["relation"] == "updates"]
        for row in load_states_by_id(node, ids, reading.purpose(), is_shown=False).values():
            if row["state"] != "gone" and row["author"]["agency"] == update["author"]["agency"]:
                yield update["id"], "updates", row


def _list_records(session: Session, heading: str, mark: str, rows: Sequence[_Row]) -> Notice:
    """The list is never cut, since it is what the person agrees to. A marked record is named only for a purpose."""
    lines = [heading.format(mark=mark)]
    for row in rows:
        name = row["marked"] if row["marked"] and not session.purpose() else row_text(row)
        lines.append(f"  {id_and_name(row['short'], f'{type_label(row["type"])}: {name}')}")
    return Notice("\n".join(lines), is_alarm=True, kind="unmarked", records=tuple(row["id"] for row in rows))
