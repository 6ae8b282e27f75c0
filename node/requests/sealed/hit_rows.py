"""Builds the answer to "hits", at a node or from the entries that an officer's own key decrypts."""

from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from typing import Final, cast

from keys.errors import UsageError
from keys.signing import PublicKey
from ledger.hits.clerk import DeskWorker
from ledger.hits.forms import forms_of, list_compared
from ledger.hits.papers import HitMessages, OwnTarget
from ledger.hits.standing import TargetStatus, get_target_status, list_target_statuses
from node.api.arguments import Request, ids_in
from node.api.calls.hits import HitAgencyRow, HitApprovalRow, HitAskerRow, HitsAnswer, HitTargetRow
from node.requests.views.rows import author_row
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.hit import Selector
from protocol.spoken_words import from_words, to_words

PROGRESS: Final = ("none", "waits", "partly", "done")
MODES: Final = {"once": "once", "keep": "keep", "mute": "silent"}
_DEFAULT_LIMIT: Final = 500
_ID_DIGITS_MIN: Final = 6


def hits_view(clerk: DeskWorker, key: PublicKey, request: Request, now_ms: int) -> dict[str, Value]:
    """Return the targets that a key may read, with the most recent activity last. The clerk must have compared all.

    `request` has the arguments of `HitsRequest`. "total" counts the targets beyond its limit too. For a member of the
    desk, "waiting" lists what needs a second person's agreement.
    """
    papers, ids = clerk.papers, [*map(EntryId, ids_in(request, "ids"))] if "ids" in request else None
    own_grantees = set(papers.who.grantees(key))
    at_desk = key in papers.desk.members
    if ids is not None and not request.get("news"):
        targets = [
            get_target_status(papers, papers.targets[target_id]) for target_id in ids if target_id in papers.targets
        ]
    else:
        targets = list_target_statuses(papers, clerk.reporter.inquiries(now_ms) if at_desk else ())
    targets = [standing for standing in targets if not own_grantees.isdisjoint(standing.target.readers)]
    if request.get("news"):
        awaited = set(ids or ())
        targets = [
            standing for standing in targets if standing.askers or standing.calls or standing.target.id in awaited
        ]
    if isinstance(words := request.get("words"), str) and words:
        targets = _filter_by_words(targets, words)
    targets.sort(key=_last_activity_ms)
    limit = request.get("limit")
    latest = targets[max(0, len(targets) - (limit if type(limit) is int else _DEFAULT_LIMIT)) :]
    answer: HitsAnswer = {
        "rows": [_target_row(papers, standing) for standing in latest],
        "total": len(targets),
        "at_desk": at_desk,
        "now_ms": now_ms,
        "more": sum(more for readers, (_, more) in papers.overflow.items() if not own_grantees.isdisjoint(readers)),
        "waiting": _approval_rows(clerk, key, now_ms) if at_desk else [],
        "no_desk": sorted(papers.who.authority.council.members.keys() - papers.desks.keys()),
    }
    return cast("dict[str, Value]", answer)


def _last_activity_ms(standing: TargetStatus) -> int:
    """Return when a target was written or last asked about, whichever is later."""
    return max(standing.target.from_ms, *(asker.time_ms for asker in standing.askers), 0)


def _filter_by_words(targets: Iterable[TargetStatus], words: str) -> list[TargetStatus]:
    """Return the targets for which `words` is a selector, the telephone words of an asker, or the start of an id."""
    forms, phone_words, id_prefix = forms_of(words), b"", words.lower() if len(words) >= _ID_DIGITS_MIN else "-"
    with suppress(UsageError):
        phone_words = from_words(words)
    return [
        standing
        for standing in targets
        if not forms.isdisjoint(standing.target.masks)
        or any(asker.caller.words == phone_words for asker in standing.askers)
        or any(
            entry_id.hex().startswith(id_prefix)
            for entry_id in (standing.target.id, standing.target.body.record or b"")
        )
    ]


def _target_row(papers: HitMessages, standing: TargetStatus) -> HitTargetRow:
    target, body = standing.target, standing.target.body
    answers: list[HitAgencyRow] = [
        {
            "agency": agency,
            "own": agency == papers.agency,
            "progress": PROGRESS[progress],
            "phone": papers.desks[agency].said.phone,
            "nodes": [key.hex() for key in sorted(papers.desks[agency].nodes)],
            "calls": [
                {"selectors": [*call.selectors], "words": to_words(call.words)}
                for call in standing.calls
                if call.agency == agency
            ],
        }
        for agency, progress in standing.progress.items()
    ]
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
        "author": author_row(papers.who.authority, target.author),
        "time_ms": target.from_ms,
        "until_ms": standing.until_ms,
        "mode": MODES[body.mode],
        "why": body.why,
        "answers": answers,
        "askers": askers,
        "selectors": [_describe_selector(selector) for selector in body.selectors],
        "record": None if body.record is None else body.record.hex(),
        "readers": [[reader.agency, reader.unit, reader.name] for reader in target.readers],
    }


def _describe_selector(selector: Selector) -> str:
    """Return a selector's text.

    If its forms do not follow from that text, add them, since they are what is compared.
    """
    if list_compared(selector) is not None:
        return selector.text
    return f"{selector.text} [{'; '.join(selector.forms)}]"


def _approval_rows(clerk: DeskWorker, key: PublicKey, now_ms: int) -> list[HitApprovalRow]:
    """Return what waits for a second person: each silent target, and what exceeds the quota of an officer or agency."""
    papers, rows = clerk.papers, list[HitApprovalRow]()
    groups: dict[tuple[str, bytes], list[OwnTarget]] = defaultdict(list)
    for target in clerk.partition_targets(now_ms)[1]:
        groups[papers.name_of(target.author), target.id if target.is_silent else b""].append(target)
    for (name, silent), targets in groups.items():
        selectors = [selector for target in targets for selector in target.body.selectors]
        rows.append(
            {
                "agency": papers.agency,
                "name": name,
                "own": name == papers.name_of(key),
                "silent": bool(silent),
                "ids": [target.id for target in targets],
                "count": len(selectors),
                "selectors": [_describe_selector(selector) for selector in selectors[: None if silent else 3]],
                "why": "; ".join(list(dict.fromkeys(target.body.why for target in targets if target.body.why))[:3]),
            }
        )
    open_questions = [question for question in clerk.answerer.waiting() if now_ms < question.body.until_ms]
    for agency in sorted({question.agency for question in open_questions}):
        unapproved = [
            question for question in open_questions if question.agency == agency and not papers.agreed.get(question.id)
        ]
        count = sum(len(question.body.items) for question in unapproved)
        if unapproved:
            rows.append({"agency": agency, "name": "", "ids": [question.id for question in unapproved], "count": count})
    return rows
