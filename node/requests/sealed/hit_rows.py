"""Targets as rows for people: the answer to "hits", at a node or from an officer's own key."""

from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from typing import Final, cast

from keys.errors import UsageError
from keys.signing import PublicKey
from ledger.hits.clerk import Clerk
from ledger.hits.forms import read_selector
from ledger.hits.papers import OwnTarget, Papers
from ledger.hits.standing import TargetStanding, standing_of, standings
from node.api.arguments import Request, ids_in
from node.api.calls.hits import HitAgencyRow, HitApprovalRow, HitAskerRow, HitsAnswer, HitTargetRow
from node.requests.views.rows import author_row
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.hit import Selector
from protocol.spoken_words import from_words, to_words

PROGRESS: Final = ("none", "waits", "partly", "done")
MODES: Final = {"once": "once", "keep": "keep", "mute": "silent"}
_LIMIT: Final = 500
_ID_DIGITS_MIN: Final = 6


def hits_view(clerk: Clerk, key: PublicKey, request: Request, now_ms: int) -> dict[str, Value]:
    """The targets that a key reads, by what happened last, the latest last. The clerk has compared all.

    "ids": only these; with "news" also those that were hit or asked about. "words": only those with this id, selector
    or telephone words. "limit": of rows; "total" counts all. At the desk, "waiting" has what a person may agree to.
    """
    papers, ids = clerk.papers, [*map(EntryId, ids_in(request, "ids"))] if "ids" in request else None
    mine = set(papers.who.grantees(key))
    at_desk = key in papers.desk.members
    if ids is not None and not request.get("news"):
        found = [standing_of(papers, papers.targets[known]) for known in ids if known in papers.targets]
    else:
        found = standings(papers, clerk.reporter.inquiries(now_ms) if at_desk else ())
    found = [one for one in found if not mine.isdisjoint(one.target.readers)]
    if request.get("news"):
        awaited = set(ids or ())
        found = [one for one in found if one.askers or one.calls or one.target.id in awaited]
    if isinstance(words := request.get("words"), str) and words:
        found = _with_words(found, words)
    found.sort(key=_last_ms)
    limit = request.get("limit")
    shown = found[max(0, len(found) - (limit if type(limit) is int else _LIMIT)) :]
    answer: HitsAnswer = {
        "rows": [_row(papers, one) for one in shown],
        "total": len(found),
        "at_desk": at_desk,
        "now_ms": now_ms,
        "more": sum(more for readers, (_, more) in papers.overflow.items() if not mine.isdisjoint(readers)),
        "waiting": _waiting(clerk, key, now_ms) if at_desk else [],
        "no_desk": sorted(papers.who.authority.council.members.keys() - papers.desks.keys()),
    }
    return cast("dict[str, Value]", answer)


def _last_ms(one: TargetStanding) -> int:
    return max(one.target.from_ms, *(asker.time_ms for asker in one.askers), 0)


def _with_words(found: Iterable[TargetStanding], words: str) -> list[TargetStanding]:
    forms, spoken, digits = set[str](), b"", words.lower() if len(words) >= _ID_DIGITS_MIN else "-"
    with suppress(UsageError):
        forms = set(read_selector(words).forms)
    with suppress(UsageError):
        spoken = from_words(words)
    return [
        one
        for one in found
        if not forms.isdisjoint(one.target.masks)
        or any(asker.caller.words == spoken for asker in one.askers)
        or any(known.hex().startswith(digits) for known in (one.target.id, one.target.body.record or b""))
    ]


def _row(papers: Papers, one: TargetStanding) -> HitTargetRow:
    target, body = one.target, one.target.body
    answers: list[HitAgencyRow] = [
        {
            "agency": agency,
            "own": agency == papers.agency,
            "progress": PROGRESS[progress],
            "phone": papers.desks[agency].said.phone,
            "nodes": [key.hex() for key in sorted(papers.desks[agency].nodes)],
            "calls": [
                {"selectors": [*call.selectors], "words": to_words(call.words)}
                for call in one.calls
                if call.agency == agency
            ],
        }
        for agency, progress in one.progress.items()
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
        for asker in one.askers
    ]
    return {
        "id": target.id.hex(),
        "author": author_row(papers.who.authority, target.author),
        "time_ms": target.from_ms,
        "until_ms": one.until_ms,
        "mode": MODES[body.mode],
        "why": body.why,
        "answers": answers,
        "askers": askers,
        "selectors": [_shown(selector) for selector in body.selectors],
        "record": None if body.record is None else body.record.hex(),
        "readers": [[reader.agency, reader.unit, reader.name] for reader in target.readers],
    }


def _shown(selector: Selector) -> str:
    """A selector's text; with its forms if they are not those of the text, since it is they that are asked about."""
    with suppress(UsageError):
        if read_selector(selector.text).forms == selector.forms:
            return selector.text
    return f"{selector.text} [{'; '.join(selector.forms)}]"


def _waiting(clerk: Clerk, key: PublicKey, now_ms: int) -> list[HitApprovalRow]:
    """What waits for a second person: each silent target, and what is beyond the measure by officer and by agency."""
    papers, rows = clerk.papers, list[HitApprovalRow]()
    groups: dict[tuple[str, bytes], list[OwnTarget]] = defaultdict(list)
    for target in clerk.sort_targets(now_ms)[1]:
        groups[papers.name_of(target.author), target.id if target.is_silent else b""].append(target)
    for (name, silent), targets in groups.items():
        selectors = [one for target in targets for one in target.body.selectors]
        rows.append(
            {
                "agency": papers.agency,
                "name": name,
                "own": name == papers.name_of(key),
                "silent": bool(silent),
                "ids": [target.id for target in targets],
                "count": len(selectors),
                "selectors": [_shown(one) for one in selectors[: None if silent else 3]],
                "why": "; ".join(list(dict.fromkeys(target.body.why for target in targets if target.body.why))[:3]),
            }
        )
    standing = [one for one in clerk.answerer.waiting() if now_ms < one.body.until_ms]
    for agency in sorted({one.agency for one in standing}):
        theirs = [one for one in standing if one.agency == agency and not papers.agreed.get(one.id)]
        count = sum(len(one.body.items) for one in theirs)
        if theirs:
            rows.append({"agency": agency, "name": "", "ids": [one.id for one in theirs], "count": count})
    return rows
