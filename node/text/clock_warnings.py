"""Warnings and refusals for a clock that contradicts the ledger (`ledger/entries/clock_check.py`)."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from keys import translatable
from keys.errors import ClockError
from node.system.suggested_commands import for_this_node
from node.text.formatting import span, when
from node.text.i18n import _, noted, translate
from node.text.notices import Notice
from node.text.prompter import current_prompter
from protocol.limits import CLOCK_FIRST_MS, CLOCK_OFF_MS, CLOCK_WRONG_MS

if TYPE_CHECKING:
    from node.api.calls.status import ClockStatus, StatusAnswer, WrongClockNode
    from node.api.calls.writing import ClockDoubt

_CONTRADICTIONS: Final = {
    "charter": noted("this machine's clock says {now}, but this network was founded on {known}"),
    "others": noted(
        "this machine's clock says {now}, but several agencies have written later entries, the latest at about {known}"
    ),
    "certificate": noted("this machine's clock says {now}, but this key was certified on {known}"),
    "own": noted("this machine's clock says {now}, but the last entry by this key is dated {known}"),
    "quiet": noted("this machine's clock says {now}, but the newest entry on this node is dated {known}"),
}


def describe_clock_doubt(doubt: "ClockDoubt", now_ms: int) -> str:
    """Say why the clock seems wrong, with both times."""
    return translate(_describe_doubt(doubt, now_ms))


def _describe_doubt(doubt: "ClockDoubt", now_ms: int) -> str:
    """Return the reason to distrust the clock as a message that is not translated yet."""
    template = _CONTRADICTIONS.get(doubt["why"], _CONTRADICTIONS["quiet"])
    return translatable.translatable(template, now=when(now_ms), known=when(doubt["known_ms"]))


def check_clock(doubt: "ClockDoubt | None", now_ms: int, *, insisted: bool) -> None:
    """Check the clock before a person signs, and warn them if it is merely suspicious.

    `doubt` is None if the node has none. `insisted` means that the person vouches for
    the clock.

    Raises:
        ClockError: the clock cannot be right.
    """
    if not isinstance(doubt, dict) or insisted:
        return
    if doubt["wrong"]:
        raise _refusal(_describe_doubt(doubt, now_ms))
    current_prompter().notify(Notice(describe_clock_doubt(doubt, now_ms)))


def check_founding_date(founded_ms: int, now_ms: int, *, insisted: bool) -> None:
    """Check a charter's date against this clock before drafting or signing it: later dates are checked against it.

    Raises:
        ClockError: one of the two must be wrong.
    """
    if insisted:
        return
    if founded_ms < CLOCK_FIRST_MS:
        template = noted("this charter is dated {known}, which is too early to be correct")
        raise _refusal(translatable.translatable(template, known=when(founded_ms)))
    if founded_ms > now_ms + CLOCK_WRONG_MS:
        template = noted("this machine's clock says {now}, but this charter is dated {known}")
        raise _refusal(translatable.translatable(template, now=when(now_ms), known=when(founded_ms)))


def _refusal(reason: str) -> ClockError:
    hint = translatable.translatable("correct the clock, or add --clock-is-right if it is right")
    return ClockError("{why}; nothing was signed", why=reason, hint=hint)


def is_clock_wrong(clock: "ClockStatus") -> bool:
    """Return whether the ledger or the linked nodes contradict this machine's clock."""
    return bool(clock["waits"] or clock["alone"] or clock.get("outvoted"))


def clock_rows(answer: "StatusAnswer") -> Iterator[tuple[str, str]]:
    """Yield the label and text of each line of `status` about a wrong clock."""
    clock = answer.get("clock")
    if not clock:
        return
    doubt, ahead_ms = clock["doubt"], clock["alone"]
    if doubt and clock["waits"]:
        text = (
            describe_clock_doubt(doubt, clock["now_ms"])
            + "; "
            + _("this node signs nothing until the clock is corrected")
        )
        yield _("CLOCK"), translatable.with_advice(text, _("or run it with --clock-is-right"))
    elif doubt:
        yield _("CLOCK"), describe_clock_doubt(doubt, clock["now_ms"])
    elif ahead_ms is not None:
        ahead = _("this machine's clock is {span} ahead of the connected nodes")
        behind = _("this machine's clock is {span} behind the connected nodes")
        yield _("CLOCK"), (ahead if ahead_ms > 0 else behind).format(span=span(abs(ahead_ms)))
    is_own_clock_wrong = bool(clock["waits"]) or ahead_ms is not None
    for node in clock["nodes"]:
        if text := _describe_node_clock(node, is_own_clock_wrong=is_own_clock_wrong):
            yield _("CLOCK"), text


def _describe_node_clock(node: "WrongClockNode", *, is_own_clock_wrong: bool) -> str:
    """Say what is wrong with a node's clock or with the dates in its log; "" if our own wrong clock explains it."""
    ahead_ms, log_lead = node["ahead_ms"], span(node["log_ahead_ms"])
    if ahead_ms is not None and abs(ahead_ms) > CLOCK_OFF_MS:
        ahead = _("the clock of {name} is {span} ahead of this machine's")
        behind = _("the clock of {name} is {span} behind this machine's")
        text = (ahead if ahead_ms > 0 else behind).format(name=node["name"], span=span(abs(ahead_ms)))
    elif node["own"] or ahead_ms is not None:
        text = _(
            "{name} signed entries while its clock was ahead; its entries will be dated in the future for another "
            "{span}"
        )
        advice = _("or give it a new key: {command}").format(
            command=for_this_node("hamkor rekey") if node["own"] else "hamkor rekey"
        )
        return translatable.with_advice(text.format(name=node["name"], span=log_lead), advice)
    else:
        text = _("{name} dates its entries {span} in the future").format(name=node["name"], span=log_lead)
    return "" if is_own_clock_wrong else text
