"""Puts into sentences what each agency has answered about a target."""

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from node.api.calls.hits import PROGRESS, HitAgencyRow, HitAskerRow, HitCallRow, HitsAnswer, HitTargetRow
from node.text.formatting import abbreviate_list, moment, when
from node.text.i18n import _
from node.text.notices import Notice

_APPROVE_COMMAND: Final = "hamkor hits --agree"


class AgencyAnswer(NamedTuple):
    """One sentence about one agency's answer."""

    agency: str
    text: str
    is_call: bool = False  # the agency says "call us"
    command: str = ""  # what to type about it at a terminal


class TargetText(NamedTuple):
    """The sentences about a target that are shown with its `agency_answers`."""

    head: str
    askers: list[str]
    all_clear: str  # empty unless all have answered and nobody says "call us"


class _JointAnswer(NamedTuple):
    """One agency's answers to all targets of a question, taken together."""

    agency: str
    phone: str
    is_own: bool
    progress: str  # that of the least advanced target
    calls: list[HitCallRow]
    time_fault: str


def review_notices(answer: HitsAnswer) -> list[Notice]:
    """Name the kept targets that an earlier version has misread, and say how to keep them again."""
    text = _("{id}: this watched target was misread, and will not match what you meant: {what}")
    return [
        Notice(
            text.format(id=row["id"][:7], what=", ".join(row["selectors"])),
            _("watch it again with `hamkor hit --keep`, or remove it with `hamkor hits --drop`"),
        )
        for row in answer.get("misread", ())
    ]


def is_answered(row: HitTargetRow) -> bool:
    """Return whether every desk has compared a target with all that it keeps."""
    return all(answer["progress"] == "done" for answer in row["answers"])


def list_time_faults(row: HitTargetRow) -> set[str]:
    """Return the reasons why some answers are about another day than the one on which they were given."""
    return {answer["time_fault"] for answer in row["answers"] if "time_fault" in answer}


def has_call(row: HitTargetRow) -> bool:
    """Return whether a target had a hit, so that some agency says "call us"."""
    return any(answer["calls"] for answer in row["answers"])


def is_kept_by_colleague(row: HitTargetRow) -> bool:
    """Return whether another officer of the same unit keeps some of a target."""
    return any(keeper["author"]["key"] != row["author"]["key"] for keeper in row.get("kept_here", ()))


def approval_notice() -> Notice:
    """Say that something waits at the desk for this officer's approval."""
    return Notice(_("waiting for a second person's approval"), command=_APPROVE_COMMAND)


def agency_answers(
    rows: Sequence[HitTargetRow], now_ms: int, last_heard_ms: Mapping[str, int] | None = None, *, briefly: bool = False
) -> list[AgencyAnswer]:
    """Return what each agency says about the targets of one question, with the calls first.

    `last_heard_ms` says, by agency, when a desk that is not linked was last heard from. With `briefly`, agencies that
    have answered without a call are left out.
    """
    calls, states = list[AgencyAnswer](), list[AgencyAnswer]()
    question = rows[0]  # the targets of one question share their mode and times
    has_one_selector = sum(len(row["selectors"]) for row in rows) == 1
    own_progress = {answer["progress"] for row in rows for answer in row["answers"] if answer["own"]}
    has_left_desk = not own_progress.isdisjoint(("partly", "done"))
    for answers in zip(*(row["answers"] for row in rows), strict=True):  # one agency's answers to all the targets
        joint = _join_answers(answers)
        for call in joint.calls:
            text = _("call its desk, {phone}, and say: {words}").format(phone=joint.phone, words=call["words"])
            about = "" if has_one_selector else ", ".join(call["selectors"]) + ": "
            calls.append(AgencyAnswer(joint.agency, about + text, is_call=True))
        was_reached = has_left_desk or joint.is_own
        if _shows_time_fault(question, joint):
            states.append(AgencyAnswer(joint.agency, _describe_time_fault(joint.time_fault, question["time_ms"])))
        elif was_reached and _shows_state(question, joint, now_ms, briefly=briefly):
            states.append(_describe_state(question, joint, now_ms, last_heard_ms or {}))
    return [*calls, *_describe_keepers(rows), *states]


def _join_answers(answers: Sequence[HitAgencyRow]) -> _JointAnswer:
    progress = min((answer["progress"] for answer in answers), key=PROGRESS.index)
    calls = [call for answer in answers for call in answer["calls"]]
    time_fault = min((answer["time_fault"] for answer in answers if "time_fault" in answer), default="")
    return _JointAnswer(answers[0]["agency"], answers[0]["phone"], answers[0]["own"], progress, calls, time_fault)


def _reads_as_no_match(question: HitTargetRow, joint: _JointAnswer) -> bool:
    """Return whether another agency has answered in full without a call, where it could have asked for one."""
    could_call = not joint.is_own and question["mode"] != "silent"
    return joint.progress == "done" and could_call and not joint.calls


def _shows_time_fault(question: HitTargetRow, joint: _JointAnswer) -> bool:
    """Return whether to warn of the answer's time. A late answer misleads only if it reads as "no match"."""
    if joint.time_fault == "late":
        return _reads_as_no_match(question, joint)
    return bool(joint.time_fault)


def _shows_state(question: HitTargetRow, joint: _JointAnswer, now_ms: int, *, briefly: bool) -> bool:
    """Return whether the agency's progress is worth a sentence."""
    if joint.progress == "done":
        return not briefly and _reads_as_no_match(question, joint)
    was_dropped_unasked = joint.progress == "none" and question["mode"] != "once" and question["until_ms"] <= now_ms
    return not was_dropped_unasked


def _describe_state(
    question: HitTargetRow, joint: _JointAnswer, now_ms: int, last_heard_ms: Mapping[str, int]
) -> AgencyAnswer:
    """Say how far an agency has got with the question."""
    if joint.progress == "waits" and question["until_ms"] <= now_ms:
        return AgencyAnswer(joint.agency, _("expired while waiting for approval, and was not compared"))
    text = _describe_progress(joint.progress, is_own=joint.is_own, is_silent=question["mode"] == "silent")
    if joint.progress == "none" and (heard_ms := last_heard_ms.get(joint.agency)):
        text += "; " + _("last heard from {time}").format(time=moment(heard_ms, now_ms))
    waits_at_own_desk = joint.progress == "waits" and joint.is_own
    return AgencyAnswer(joint.agency, text, command=_APPROVE_COMMAND if waits_at_own_desk else "")


def target_text(row: HitTargetRow, now_ms: int) -> TargetText:
    """Describe a target, and everybody who has asked about it."""
    day = when(row["until_ms"])[:10]
    if row["mode"] == "once":
        state = _("asked {time}").format(time=moment(row["time_ms"], now_ms))
    elif row.get("renewed"):
        state = _("renewed")
    elif row["until_ms"] <= now_ms:
        state = _("not watched since {day}").format(day=day)
    else:
        state = (_("watched silently until {day}") if row["mode"] == "silent" else _("watched until {day}")).format(
            day=day
        )
    why = f"«{row['why']}»"
    if row["record"]:
        why = " ".join(filter(None, (_("record {id}").format(id=row["record"][:7]), row.get("marked"))))
    head = f"{abbreviate_list(row['selectors'])} — {state}; {row['author']['name']}, {why}"
    askers = [_describe_asker(row, asker, now_ms) for asker in row["askers"]]
    is_clear = row["mode"] == "once" and is_answered(row) and not has_call(row) and not row.get("kept_here")
    is_clear = is_clear and not list_time_faults(row)
    return TargetText(head, askers, _("all have answered; no agency reported a match") if is_clear else "")


def _describe_keepers(rows: Sequence[HitTargetRow]) -> list[AgencyAnswer]:
    """Say who in the unit that has asked keeps the same targets. Its desk does not report those."""
    keepers, own_ids = list[AgencyAnswer](), {row["id"] for row in rows}
    for row in rows:
        for keeper in (keeper for keeper in row.get("kept_here", ()) if keeper["id"] not in own_ids):
            text = _("{name} of your unit keeps {what} on the watch list until {day}").format(
                name=keeper["author"]["name"],
                what=abbreviate_list(keeper["selectors"]),
                day=when(keeper["until_ms"])[:10],
            )
            why = f"«{keeper['why']}»" if keeper["why"] else _("has a sealed record on it")
            keepers.append(AgencyAnswer(keeper["author"]["agency"], f"{text}: {why}", is_call=True))
    return keepers


def _describe_progress(progress: str, *, is_own: bool, is_silent: bool) -> str:
    """Say how far a desk has got with a target. `is_own` means the desk of the officer's agency."""
    if progress == "none":
        return _("your own desk has not picked it up yet") if is_own else _("has not answered")
    if progress == "waits" and is_own:
        reason = _("silent") if is_silent else _("over the daily limit")
        return _("{reason}: waiting for a second person at your desk to approve").format(reason=reason)
    if progress == "waits":
        return _("over your agency's daily limit: waiting for approval at that desk")
    return _("has not finished comparing") if progress == "partly" else _("reported no match")


def _describe_time_fault(fault: str, asked_ms: int) -> str:
    """Say that a desk has compared a target only with those of the day that the question claims."""
    texts = {
        "behind": _("not all compared: this computer's clock is behind the desk's, and dated the question {day}"),
        "ahead": _("not all compared: the question is dated {day}, which is ahead of the desk's clock"),
        "late": _("reported no match as of {day}; ask again for a current answer"),
    }
    return texts[fault].format(day=when(asked_ms)[:10])


def _describe_asker(row: HitTargetRow, asker: HitAskerRow, now_ms: int) -> str:
    """Say who asked about a target, when and why, and which words they will say on the telephone."""
    who = ", ".join(filter(None, (asker["agency"], asker["name"], asker["unit"], asker["phone"])))
    why = f"«{asker['why']}»" if asker["why"] else _("has a sealed record on it")
    about = "" if len(row["selectors"]) == 1 else ", ".join(asker["selectors"]) + ": "
    says = _("was told nothing") if row["mode"] == "silent" else _("will say {words}").format(words=asker["words"])
    keeps = f" ({_('also watches it')})" if asker["keeps"] and asker["why"] else ""
    return f"{moment(asker['time_ms'], now_ms)}  {about}{who}: {why}{keeps}; {says}"
