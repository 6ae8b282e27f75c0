"""Builds the answer to "hits", at a node or from the entries that an officer's own key decrypts."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from functools import cached_property
from typing import Final, cast

from keys.errors import UsageError
from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from ledger.hits.clerk import OFFICER_QUOTA, DeskWorker
from ledger.hits.forms import forms_of, list_texts
from ledger.hits.keeping import list_standing
from ledger.hits.papers import HitMessages, OwnTarget
from ledger.hits.standing import TargetStatus, find_time_fault, get_target_status, list_target_statuses
from ledger.records.view import describe_author
from ledger.search.query_limits import check_query
from ledger.search.reviews import MONTH_MS
from node.api.arguments import Request, ids_in
from node.api.calls.hits import (
    ID_DIGITS_MIN,
    PROGRESS,
    EndingWatchRow,
    HitAgencyRow,
    HitApprovalRow,
    HitAskerRow,
    HitKeeperRow,
    HitsAnswer,
    HitTargetRow,
    MisreadRow,
)
from node.api.calls.rows import Author
from node.requests.sealed.hit_records import SourceRecords
from protocol import list_limits
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.spoken_words import from_words, to_words

MODES: Final = {"once": "once", "keep": "keep", "mute": "silent"}
MASK: Final = "•••"

type FindAuthor = Callable[[PublicKey, EntryId], Standing | None]  # as `Ledger.author_of`


def hits_view(
    clerk: DeskWorker,
    key: PublicKey,
    request: Request,
    now_ms: int,
    records: SourceRecords,
    author_of: FindAuthor,
    *,
    reveal: bool = False,
) -> dict[str, Value]:
    """Return the targets that a key may read, with the most recent activity last. The clerk must have compared all.

    `request` has the arguments of `HitsRequest`. "total" counts the targets beyond its limit too. For a member of the
    desk, "waiting" lists what needs a second person's agreement. The words of marked records are masked, and are not
    searched, unless the caller asks to `reveal` them and logs that reading.
    """
    papers = clerk.papers
    ids = [*map(EntryId, ids_in(request, "ids"))] if "ids" in request else None
    view = _TargetView(papers, key, records, author_of, now_ms, reveal=reveal)
    at_desk, left_out = key in papers.desk.members, 0
    if ids is not None and not request.get("news"):
        targets = [
            get_target_status(papers, papers.targets[target_id]) for target_id in ids if target_id in papers.targets
        ]
    else:
        targets = list_target_statuses(papers, clerk.reporter.inquiries(now_ms) if at_desk else ())
    targets = [standing for standing in targets if view.is_readable(standing.target)]
    if request.get("news"):
        awaited = set(ids or ())
        targets = [standing for standing in targets if _is_news(standing, awaited)]
    words = request.get("words")
    if isinstance(words, str) and words:
        check_query(words)
        targets, left_out = view.filter_by_words(targets, words)
    targets.sort(key=_last_activity_ms)
    limit = request.get("limit")
    latest = targets[max(0, len(targets) - limit) :] if type(limit) is int else targets
    overflow_count = sum(
        more for readers, (_, more) in papers.overflow.items() if not view.grantees.isdisjoint(readers)
    )
    answer: HitsAnswer = {
        "rows": [view.target_row(standing) for standing in latest],
        "total": len(targets),
        "at_desk": at_desk,
        "now_ms": now_ms,
        "more": overflow_count,
        "waiting": _approval_rows(clerk, view, now_ms) if at_desk else [],
        "no_desk": sorted(papers.who.authority.council.members.keys() - papers.desks.keys()),
        "marked_left_out": left_out,
    }
    if request.get("review"):
        answer["misread"], answer["outdated"] = view.list_misread(), view.list_outdated()
        answer["ending"] = view.list_ending()
        if ends_ms := [*(row["until_ms"] for row in answer["ending"]), *map(papers.until_ms, view.standing)]:
            answer["first_end_ms"] = min(ends_ms)
    return cast("dict[str, Value]", answer)


def _is_news(standing: TargetStatus, awaited: set[EntryId]) -> bool:
    """Return whether a target has a hit in either direction, or the caller waits for its answers."""
    return bool(standing.askers or standing.calls) or standing.target.id in awaited


class _TargetView:
    """Shows targets to one key."""

    def __init__(
        self,
        papers: HitMessages,
        key: PublicKey,
        records: SourceRecords,
        author_of: FindAuthor,
        now_ms: int,
        *,
        reveal: bool,
    ) -> None:
        self.key, self.records, self.grantees = key, records, set(papers.who.grantees(key))
        self._papers, self._author_of, self._now_ms, self._reveal = papers, author_of, now_ms, reveal
        self.standing = [target for target in list_standing(papers, now_ms) if self.is_readable(target)]

    @cached_property
    def _kept_forms(self) -> set[tuple[EntryId | None, str]]:
        """The forms that are kept now, each with its record. No target tells what another record names."""
        return {(target.body.record, form) for target in self.standing for form in target.masks}

    def is_readable(self, target: OwnTarget) -> bool:
        return not self.grantees.isdisjoint(target.readers)

    def author(self, target: OwnTarget) -> Author:
        """Return who wrote a target, with the unit in which they did."""
        certificate = self._author_of(target.author, target.id)
        return cast("Author", describe_author(self._papers.who.authority, target.author, certificate))

    def is_masked(self, target: OwnTarget) -> bool:
        return not self._reveal and bool(self.records.mark(target))

    def texts(self, target: OwnTarget) -> list[str]:
        """Return the texts of a target's selectors. Forms that do not follow from a text are added to it."""
        if self.is_masked(target):
            return [MASK] * len(list_texts(target.body.selectors))
        misread = self.records.misread(target)
        texts = (
            f"{selector.text} [{'; '.join(selector.forms)}]" if selector in misread else selector.text
            for selector in target.body.selectors
        )
        return [*dict.fromkeys(texts)]

    def filter_by_words(self, targets: Iterable[TargetStatus], words: str) -> tuple[list[TargetStatus], int]:
        """Return the targets for which `words` is a selector, the telephone words of an asker, or the start of an id.

        Also return how many others were not compared with the words, because they are masked.
        """
        forms, phone_words, id_prefix = forms_of(words), b"", words.lower() if len(words) >= ID_DIGITS_MIN else "-"
        with suppress(UsageError):
            phone_words = from_words(words)
        matching, left_out = [], 0
        for standing in targets:
            target = standing.target
            is_named = any(entry_id.hex().startswith(id_prefix) for entry_id in (target.id, target.body.record or b""))
            if is_named or any(asker.caller.words == phone_words for asker in standing.askers):
                matching.append(standing)
            elif self.is_masked(target):
                left_out += bool(forms)
            elif not forms.isdisjoint(target.masks) or any(
                selector.text == words for selector in target.body.selectors
            ):
                matching.append(standing)
        return matching, left_out

    def target_row(self, standing: TargetStatus) -> HitTargetRow:
        target = standing.target
        row = _target_row(self._papers, standing, self.author(target), self.texts(target), self.records.mark(target))
        for answer in row["answers"]:
            if fault := find_time_fault(self._papers, target, answer["agency"], self._now_ms):
                answer["time_fault"] = fault
                answer["progress"] = "done" if fault == "late" else "partly"
        has_ended = target.is_kept and standing.until_ms <= self._now_ms
        if has_ended and all((target.body.record, form) in self._kept_forms for form in target.masks):
            row["renewed"] = True
        if not self.is_masked(target):
            if target.body.record is None and not has_ended:
                row["kept_here"] = self._list_keepers(target)
            return row
        row["masked"] = True
        for call in (call for answer in row["answers"] for call in answer["calls"]):
            call["selectors"] = [MASK] * len(call["selectors"])
        for asker in row["askers"]:  # their reason may repeat the plate
            asker["selectors"], asker["why"] = [MASK] * len(asker["selectors"]), asker["why"] and MASK
        return row

    def list_misread(self) -> list[MisreadRow]:
        """Return the standing targets that would miss what their text means, unless it has been kept again."""
        rows: list[MisreadRow] = []
        for target in self.standing:
            misread = [] if target.body.record else self.records.misread(target)  # a record's are replaced
            if not misread:
                continue
            neighbours = [other for other in self.standing if other.readers == target.readers and not other.body.record]
            watched_texts = {
                selector.text
                for other in neighbours
                for selector in other.body.selectors
                if selector not in self.records.misread(other)
            }
            if texts := [selector.text for selector in misread if selector.text not in watched_texts]:
                rows.append({"id": target.id.hex(), "selectors": texts})
        return rows

    def list_outdated(self) -> list[str]:
        """Return the records for which targets must be written or dropped now."""
        targets = [target for target in self._papers.targets.values() if self.is_readable(target)]
        plans = self.records.plan_changes(self._papers, targets, OFFICER_QUOTA, self._now_ms)
        return [record.hex() for record, changes in plans if changes.write or changes.drop]

    def list_ending(self) -> list[EndingWatchRow]:
        """Return the targets that end within a month or have ended, unless somebody has decided about them."""
        papers = self._papers
        ending = (target for target in papers.targets.values() if papers.until_ms(target) <= self._now_ms + MONTH_MS)
        return [
            {
                "id": target.id.hex(),
                "record": None if target.body.record is None else target.body.record.hex(),
                "until_ms": papers.until_ms(target),
                "selectors": [MASK if self.records.mark(target) else text for text in list_texts(selectors)],
            }
            for target, selectors in self.records.list_undecided(papers, filter(self._answers_for, ending))
        ]

    def _answers_for(self, target: OwnTarget) -> bool:
        """Return whether a target is for this key to decide. The desk reads all, but decides only for who has left."""
        people, owners = self._papers.who, {*target.readers} - {self._papers.desk.circle}
        author = people.authority.of(target.author)
        has_officer = any(people.is_officer(key) for owner in owners for key in people.of(owner))
        is_abandoned = not has_officer or author is None or author.ended is not None
        return self.is_readable(target) and (is_abandoned or not self.grantees.isdisjoint(owners))

    def _list_keepers(self, target: OwnTarget) -> list[HitKeeperRow]:
        """Return the other targets of the same readers that keep one of this target's selectors.

        A marked record's target is shown only to the officer who has asked, whose reason is in the ledger. Like
        another desk's "call us", it says whom to call and nothing of the record.
        """
        rows: list[HitKeeperRow] = []
        for other in self.standing:
            if other is target or other.readers != target.readers or other.masks.keys().isdisjoint(target.masks):
                continue
            if target.author == self.key or not self.records.mark(other):
                texts = list_texts(
                    selector for selector in target.body.selectors if not other.masks.keys().isdisjoint(selector.forms)
                )
                rows.append(
                    {
                        "id": other.id.hex(),
                        "author": self.author(other),
                        "until_ms": self._papers.until_ms(other),
                        "why": "" if other.body.record else other.body.why,
                        "selectors": texts,
                    }
                )
        return rows


def _last_activity_ms(standing: TargetStatus) -> int:
    """Return when a target was written or last asked about, whichever is later."""
    return max(standing.target.from_ms, *(asker.time_ms for asker in standing.askers), 0)


def _target_row(
    papers: HitMessages, standing: TargetStatus, author: Author, texts: Sequence[str], mark: str
) -> HitTargetRow:
    target, body = standing.target, standing.target.body
    answers: list[HitAgencyRow] = []
    for agency, progress in standing.progress.items():
        desk = papers.desks[agency]
        calls = [call for call in standing.calls if call.agency == agency]
        answers.append(
            {
                "agency": agency,
                "own": agency == papers.agency,
                "progress": PROGRESS[progress],
                "phone": desk.body.phone,
                "nodes": [key.hex() for key in sorted(desk.nodes)],
                "calls": [{"selectors": [*call.selectors], "words": to_words(call.words)} for call in calls],
            }
        )
    askers: list[HitAskerRow] = [
        {
            "name": asker.caller.name,
            "unit": asker.caller.unit,
            "phone": asker.caller.phone,
            "why": asker.caller.why,
            "words": to_words(asker.caller.words),
            "agency": asker.agency,
            "time_ms": asker.time_ms,
            "selectors": [*asker.selectors],
            "keeps": asker.keeps,
        }
        for asker in standing.askers
    ]
    return {
        "id": target.id.hex(),
        "author": author,
        "time_ms": target.from_ms,
        "until_ms": standing.until_ms,
        "mode": MODES[body.mode],
        "why": body.why,
        "answers": answers,
        "askers": askers,
        "kept_here": [],
        "marked": mark,
        "selectors": [*texts],
        "record": None if body.record is None else body.record.hex(),
        "readers": [[reader.agency, reader.unit, reader.name] for reader in target.readers],
    }


def _approval_rows(clerk: DeskWorker, view: _TargetView, now_ms: int) -> list[HitApprovalRow]:
    """Return what waits for a second person: each silent target, and what exceeds the quota of an officer or agency."""
    return [*_own_approval_rows(clerk, view, now_ms), *_foreign_approval_rows(clerk, now_ms)]


def _own_approval_rows(clerk: DeskWorker, view: _TargetView, now_ms: int) -> list[HitApprovalRow]:
    """Return a row for each silent target that waits, and one for the other waiting targets of each officer."""
    papers, rows = clerk.papers, list[HitApprovalRow]()
    groups: dict[tuple[str, bytes], list[OwnTarget]] = defaultdict(list)
    for target in clerk.partition_targets(now_ms)[1]:
        groups[papers.name_of(target.author), target.id if target.is_silent else b""].append(target)
    for (name, silent), targets in groups.items():
        examples = targets[: list_limits.HIT_EXAMPLES]
        texts = [text for target in examples for text in view.texts(target)]
        marked_records = [(example.body.record or b"").hex() for example in examples if view.records.mark(example)]
        reasons = list(dict.fromkeys(target.body.why for target in targets if target.body.why))
        selector_count = sum(len(target.body.selectors) for target in targets)
        rows.append(
            {
                "agency": papers.agency,
                "name": name,
                "own": name == papers.name_of(view.key),
                "silent": bool(silent),
                "ids": [target.id for target in targets],
                "count": selector_count,
                "selectors": texts[: None if silent else list_limits.HIT_EXAMPLES],
                "marked_records": marked_records,
                "why": "; ".join(reasons[: list_limits.HIT_EXAMPLES]),
            }
        )
    return rows


def _foreign_approval_rows(clerk: DeskWorker, now_ms: int) -> list[HitApprovalRow]:
    """Return a row for each agency whose questions wait because they exceed its quota."""
    papers, rows = clerk.papers, list[HitApprovalRow]()
    open_questions = [question for question in clerk.answerer.waiting() if now_ms < question.body.until_ms]
    for agency in sorted({question.agency for question in open_questions}):
        unapproved = [
            question for question in open_questions if question.agency == agency and not papers.agreed.get(question.id)
        ]
        count = sum(len(question.body.items) for question in unapproved)
        if unapproved:
            rows.append({"agency": agency, "name": "", "ids": [question.id for question in unapproved], "count": count})
    return rows
