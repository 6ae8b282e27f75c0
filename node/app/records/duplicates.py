"""Asks whether a seizure is one that another unit has reported: before it is signed, and then at the other agency.

The answer is a link, `same_event` or `other_event`. A new record carries it, so it costs no second signature.
"""

from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Final, cast

from keys.errors import HamkorError
from keys.keyfile import KeyOwner
from ledger.records.field_values import time_ms
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT, SeizureFacts, SeizurePool, added_amounts, day_number
from ledger.search.sqlite.index_rows import doc_row, seizure_plates
from node.api.arguments import LIMIT_MAX
from node.api.calls.rows import FieldValue
from node.api.calls.seizures import SeizureBrief, SeizureBriefsRequest, SeizureFactsRequest
from node.api.request import send
from node.app.core.interaction import Unranked, can_ask, choose, notify
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.session import Session
from node.text.i18n import _
from node.text.labels import page_lines, value_text
from node.text.notices import Notice, notice_of
from protocol.body import encode_record
from protocol.codec import Value
from protocol.frame import Draft
from protocol.schema import happened

_DAYS_AT_ONCE: Final = 31
_HELD_MAX: Final = 100_000  # reports of others, about 100 MB
_LISTED: Final = 4  # pairs that are shown before one question is asked about all
_LINKS_MAX: Final = 100  # as the schema has it
NewRecord = tuple[Mapping[str, Value], Draft]


def seizure_text(fields: Mapping[str, Value]) -> str:
    """When, where, in what and what: enough to recognise a seizure."""
    time = value_text(fields.get("seized_at", "")).removesuffix(" 00:00")
    place = fields.get("place") or page_lines("region", fields.get("region", ""))
    return ", ".join(value_text(part) for part in (time, place, fields.get("vehicles"), fields.get("items")) if part)


def report_text(brief: SeizureBrief) -> str:
    """The same with its id and unit."""
    author = brief["author"]
    return f"{brief['short']} {author['unit'] or author['agency']}: {seizure_text(brief['fields'])}"


def show_pair(pair: tuple[str, str]) -> None:
    """Two reports, one under the other."""
    for mark, text in zip(("   ", " ≈ "), pair, strict=True):  # a terminal wraps indented lines further in
        notify(Notice(mark + " ".join(text.split())))


def ask_same(pairs: Sequence[tuple[str, str]]) -> list[str]:
    """For each pair of reports the relation that the person chooses; "" for "I do not know"."""
    if len(pairs) > 1:
        _show_first(pairs)
        options = Unranked((_("all the same"), _("ask about each"), _("I do not know")))
        chosen = choose(_("The same seizures?"), options)
        if chosen != 1:
            return ["" if chosen else SAME_EVENT] * len(pairs)
    relations = []
    for pair in pairs:
        show_pair(pair)
        options = Unranked((_("yes, count it once"), _("no, another one"), _("I do not know")))
        relations.append((SAME_EVENT, OTHER_EVENT, "")[choose(_("The same seizure?"), options)])
    return relations


def _show_first(pairs: Sequence[tuple[str, str]]) -> None:
    for pair in pairs[:_LISTED]:
        show_pair(pair)
    if len(pairs) > _LISTED:
        notify(Notice(_("and {count} more").format(count=len(pairs) - _LISTED)))


class TwinCheck:
    """Compares the new seizures of one command with those of other units. The node learns only their days."""

    def __init__(self, session: Session, *, ask: bool = True, readers: Readers = None) -> None:
        self._session, self._readers = session, readers
        self._ask = ask and can_ask() and not session.yes
        self._pool = SeizurePool()
        self._days: set[int] = set()
        self._held = 0
        self._warned = False

    def linked(self, records: Sequence[NewRecord]) -> list[NewRecord]:
        """The records, each with the person's answer about its twin. If nobody is asked, the twins are only named."""
        result = list(records)
        try:
            twins = {} if self._session.json else self._twins([fields for fields, _draft in records])
        except HamkorError as error:  # a broken index must not keep anybody from writing
            self._warn(notice_of(error))
            return result
        if not twins:
            return result
        notify(Notice(_("Perhaps reported by another unit already: {count}").format(count=len(twins))))
        pairs = [(seizure_text(records[at][0]), report_text(twin)) for at, twin in twins.items()]
        if not self._ask:
            _show_first(pairs)
            notify(Notice("", _("They count twice until both sides answer: hamkor same")))
            return result
        for (at, twin), relation in zip(twins.items(), ask_same(pairs), strict=True):
            if relation:
                links: list[Value] = [*_links(records[at][0]), {"to": twin["id"], "relation": relation}]
                fields = {**records[at][0], "links": links}
                result[at] = fields, ("record", encode_record("seizure", fields), ())
        return result

    def twin_of(self, fields: Mapping[str, Value]) -> SeizureBrief | None:
        """Another unit's report that resembles this seizure and is not among its links."""
        return self._twins([fields]).get(0)

    def _twins(self, records: Sequence[Mapping[str, Value]]) -> dict[int, SeizureBrief]:
        """The twin of each record that has one, by its place in `records`."""
        days = {
            at: day_number(time_ms(happened(fields)) or 0)
            for at, fields in enumerate(records)
            if "seized_at" in fields
            and len(_links(fields)) < _LINKS_MAX
            and not is_sealed(fields, readers=self._readers)  # even its day is no business of this node
        }
        self._fetch({day + step for day in set(days.values()) for step in (-1, 0, 1)})
        ids: dict[int, bytes] = {}
        for at in days if self._held else ():
            linked = {bytes.fromhex(link["to"]) for link in _links(records[at])}
            if twin := self._pool.take_twin(self._facts(records[at]), linked):
                ids[at] = twin.record
        briefs: list[SeizureBrief | None] = []
        for start in range(0, len(ids), LIMIT_MAX):
            part = list(ids.values())[start : start + LIMIT_MAX]
            part_briefs = send(self._session, SeizureBriefsRequest(records=part))
            briefs += part_briefs
        return {at: brief for at, brief in zip(ids, briefs, strict=True) if brief}

    @cached_property
    def _owner(self) -> KeyOwner:
        return self._session.key[1]

    def _facts(self, fields: Mapping[str, Value]) -> SeizureFacts:
        (at_ms, region, _counting), items, _place = doc_row(fields, 0, "")
        plates, amounts = (seizure_plates(fields) or "").split(), added_amounts(item[1:] for item in items)
        return SeizureFacts(b"", self._owner.agency, self._owner.unit, at_ms, region, plates, amounts)

    def _fetch(self, days: set[int]) -> None:
        new = sorted(days - self._days)
        if not new:
            return
        self._days |= days
        with self._session.node() as node:
            for start in range(0, len(new), _DAYS_AT_ONCE):
                if self._held >= _HELD_MAX:
                    self._warn(Notice(_("there are too many")))
                    return
                part, owner = new[start : start + _DAYS_AT_ONCE], self._owner
                answer = send(node, SeizureFactsRequest(days=part, agency=owner.agency, unit=owner.unit))
                for record, agency, unit, at_ms, region, plates, texts in answer["rows"]:
                    amounts = [(drug, measure, float(amount)) for drug, measure, amount in texts]
                    self._pool.add(SeizureFacts(record, agency, unit, at_ms, region, plates, amounts))
                    self._held += 1
                if answer["more"]:
                    self._warn(Notice(_("there are too many")))

    def _warn(self, reason: Notice) -> None:
        if not self._warned:
            text = _("not compared with all seizures of other units: {why}").format(why=reason.text)
            notify(Notice(text, reason.advice))
        self._warned = True


def _links(fields: Mapping[str, Value]) -> list[FieldValue]:
    return cast("list[FieldValue]", fields.get("links", []))
