"""Summarize what each agency has answered about a target."""

from collections.abc import Mapping, Sequence
from typing import Any, Final, NamedTuple

from node.cli.terminal.output import bold, hanging
from node.text.formatting import moment, when
from node.text.i18n import _

_Row = Mapping[str, Any]
_LISTED_MAX: Final = 3
_ORDER: Final = ("none", "waits", "partly", "done")


class AgencyAnswer(NamedTuple):
    """One sentence on what an agency says. is_call: it says "call us"."""

    agency: str
    text: str
    is_call: bool = False


def listed(texts: Sequence[str]) -> str:
    """A few texts, and how many more there are."""
    more = len(texts) - _LISTED_MAX
    return ", ".join(texts[:_LISTED_MAX]) + (" " + _("and {count} more").format(count=more) if more > 0 else "")


def answer_lines(
    rows: Sequence[_Row], now_ms: int, heard: Mapping[str, int] | None = None, *, indent: int = 2, briefly: bool = False
) -> list[str]:
    """`agency_answers` as lines."""
    width, lines = max(len(answer["agency"]) for answer in rows[0]["answers"]), list[str]()
    for agency, text, is_call in agency_answers(rows, now_ms, heard, briefly=briefly):
        start = " " * indent + f"{agency:<{width}}  "
        lines += hanging(start, text, len(start), bold) if is_call else hanging(start, text, len(start))
    return lines


def agency_answers(
    rows: Sequence[_Row], now_ms: int, heard: Mapping[str, int] | None = None, *, briefly: bool = False
) -> list[AgencyAnswer]:
    """What each agency says of these targets, calls first.

    heard: when the desks that are not linked were last. briefly: nothing of those that say nothing.
    """
    calls, others, is_silent = list[AgencyAnswer](), list[AgencyAnswer](), rows[0]["mode"] == "silent"
    is_single = sum(len(row["selectors"]) for row in rows) == 1
    is_asked = any(answer["own"] and answer["progress"] == "done" for row in rows for answer in row["answers"])
    for answers in zip(*(row["answers"] for row in rows), strict=True):
        first, progress = answers[0], min((one["progress"] for one in answers), key=_ORDER.index)
        found = [call for answer in answers for call in answer["calls"]]
        for call in found:
            text = _("call its desk, {phone}, and say: {words}").format(phone=first["phone"], words=call["words"])
            about = "" if is_single else ", ".join(call["selectors"]) + ": "
            calls.append(AgencyAnswer(first["agency"], about + text, is_call=True))
        is_quiet = progress == "done" and (found or briefly or first["own"] or is_silent)
        if not is_quiet and (is_asked or first["own"]):
            text = _state(progress, own=first["own"], silent=is_silent)
            if progress == "waits" and rows[0]["until_ms"] <= now_ms:
                text = _("it waited until it ended, and was not compared")
            elif progress == "none" and (heard_ms := (heard or {}).get(first["agency"])):
                text += "; " + _("last heard {time}").format(time=moment(heard_ms, now_ms))
            others.append(AgencyAnswer(first["agency"], text))
    return calls + others


class TargetText(NamedTuple):
    """A target in sentences. all_clear: empty unless all have answered, and nobody says "call us"."""

    head: str
    askers: list[str]
    all_clear: str


def target_text(row: _Row, now_ms: int) -> TargetText:
    """What `target_lines` and the page say beside `agency_answers`."""
    day = when(row["until_ms"])[:10]
    if row["mode"] == "once":
        state = _("asked {time}").format(time=moment(row["time_ms"], now_ms))
    elif row["until_ms"] <= now_ms:
        state = _("kept no longer, since {day}").format(day=day)
    else:
        state = (_("silent until {day}") if row["mode"] == "silent" else _("kept until {day}")).format(day=day)
    why = f"«{row['why']}»" if row["why"] else _("record {id}").format(id=(row["record"] or "")[:7])
    head = f"{listed(row['selectors'])} — {state}; {row['author']['name']}, {why}"
    askers = [_asker_text(row, asker, now_ms) for asker in row["askers"]]
    is_clear = row["mode"] == "once" and all(one["progress"] == "done" and not one["calls"] for one in row["answers"])
    return TargetText(head, askers, _("all have answered; nobody says: call us") if is_clear else "")


def _state(progress: str, *, own: bool, silent: bool) -> str:
    if progress == "none":
        return _("your own desk has not taken it yet") if own else _("has not answered")
    if progress == "waits" and own:
        reason = _("silent") if silent else _("beyond a day's measure")
        return _("{reason}: waits for a second person at your desk (hamkor hits --agree)").format(reason=reason)
    if progress == "waits":
        return _("beyond your agency's measure for today: waits for a person at that desk")
    return _("has not compared all yet") if progress == "partly" else _("says nothing")


def _asker_text(row: _Row, asker: _Row, now_ms: int) -> str:
    who = ", ".join(filter(None, (asker["agency"], asker["name"], asker["unit"], asker["phone"])))
    why = f"«{asker['why']}»" if asker["why"] else _("has a sealed record on it")
    about = "" if len(row["selectors"]) == 1 else ", ".join(asker["selectors"]) + ": "
    says = _("was told nothing") if row["mode"] == "silent" else _("will say {words}").format(words=asker["words"])
    keeps = f" ({_('keeps it too')})" if asker["keeps"] and asker["why"] else ""
    return f"{moment(asker['time_ms'], now_ms)}  {about}{who}: {why}{keeps}; {says}"
