"""Warnings and refusals for a clock that contradicts the ledger (`ledger/entries/clock_check.py`)."""

from collections.abc import Iterator, Mapping
from typing import Final

from keys.errors import ClockError
from node.cli.terminal.output import note
from node.text.formatting import span, when
from node.text.i18n import _, noted
from protocol.codec import Value
from protocol.limits import CLOCK_FIRST_MS, CLOCK_OFF_MS, CLOCK_WRONG_MS

_AGAINST: Final = {
    "charter": noted("this machine's clock says {now}, but this network was founded on {known}"),
    "others": noted("this machine's clock says {now}, but several agencies have written since, last about {known}"),
    "certificate": noted("this machine's clock says {now}, but this key was certified on {known}"),
    "own": noted("this machine's clock says {now}, but the last entry by this key is dated {known}"),
    "quiet": noted("this machine's clock says {now}, but the newest entry here is dated {known}"),
}


def told(doubt: Mapping[str, Value], now_ms: int) -> str:
    """A sentence on why the clock is doubted, with both times."""
    return _(_AGAINST.get(str(doubt["why"]), _AGAINST["quiet"])).format(now=when(now_ms), known=when(doubt["known_ms"]))


def hold(doubt: Value, now_ms: int, *, insisted: bool) -> None:
    """Warn about a doubtful clock before a person signs.

    doubt: as the node answers; a node of an older program says nothing. insisted: the person says that it is right.
    Raises ClockError where it cannot be right.
    """
    if not isinstance(doubt, dict) or insisted:
        return
    if doubt["wrong"]:
        raise _refusal(told(doubt, now_ms))
    note("hamkor: " + told(doubt, now_ms))


def hold_founding(founded_ms: int, now_ms: int, *, insisted: bool) -> None:
    """Check a charter's date against this clock before drafting or signing it: later dates are checked against it.

    Raises ClockError where one of the two must be wrong.
    """
    if insisted:
        return
    if founded_ms < CLOCK_FIRST_MS:
        why = _("this charter is dated {known}, and no network is as old as that")
        raise _refusal(why.format(known=when(founded_ms)))
    if founded_ms > now_ms + CLOCK_WRONG_MS:
        why = _("this machine's clock says {now}, but this charter is dated {known}")
        raise _refusal(why.format(now=when(now_ms), known=when(founded_ms)))


def _refusal(why: str) -> ClockError:
    return ClockError(why + "; " + _("nothing was signed; set the clock, or add --clock-is-right if it is right"))


def is_off(clock: Mapping[str, object]) -> bool:
    """Whether the ledger, or the linked nodes, contradict this machine's clock. clock: see `clock_view`."""
    return bool(clock["waits"] or clock["alone"] or clock.get("outvoted"))


def clock_rows(answer: Mapping[str, Value]) -> Iterator[tuple[str, str]]:
    """The lines of `status` about clocks: none where all is well, or the node is of an older program."""
    clock = answer.get("clock")
    if not isinstance(clock, dict):
        return
    now_ms = int(str(clock["now_ms"]))
    against, ahead_ms, nodes = clock["doubt"], clock["alone"], clock["nodes"]
    if isinstance(against, dict):
        why = told(against, now_ms)
        if clock["waits"]:
            why += "; " + _("this node signs nothing until it is set, or run with --clock-is-right")
        yield _("CLOCK"), why
    elif isinstance(ahead_ms, int):
        yield (
            _("CLOCK"),
            _apart(
                ahead_ms,
                _("this machine's clock is {span} ahead of those of the linked nodes"),
                _("this machine's clock is {span} behind those of the linked nodes"),
            ),
        )
    own = clock["waits"] or isinstance(ahead_ms, int)  # then it is no wonder that others differ
    for node in nodes if isinstance(nodes, list) else []:
        if not isinstance(node, dict):
            continue
        off_ms, log_ms = node["ahead_ms"], int(str(node["log_ahead_ms"]))
        if isinstance(off_ms, int) and abs(off_ms) > CLOCK_OFF_MS:
            if not own:
                yield (
                    _("CLOCK"),
                    _apart(
                        off_ms,
                        _("the clock of {name} is {span} ahead of this machine's"),
                        _("the clock of {name} is {span} behind this machine's"),
                        node,
                    ),
                )
        elif node["own"] or isinstance(off_ms, int):
            what = _(
                "{name} signed by a clock that was ahead; its log stays so for {span}, or gets a new key: hamkor rekey"
            )
            yield _("CLOCK"), what.format(name=node["name"], span=span(log_ms))
        elif not own:
            yield _("CLOCK"), _("{name} dates what it writes {span} ahead").format(name=node["name"], span=span(log_ms))


def _apart(ahead_ms: int, ahead: str, behind: str, node: Mapping[str, Value] | None = None) -> str:
    name = "" if node is None else node["name"]
    return (ahead if ahead_ms > 0 else behind).format(name=name, span=span(abs(ahead_ms)))
