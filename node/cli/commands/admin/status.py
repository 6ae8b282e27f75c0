"""`hamkor status`: whether this node is well. Its facts are the rows of `node/requests/status/facts.py`."""

from collections.abc import Iterator, Mapping
from typing import Final

from keys.unlocked_key import opened
from node.api.errors import not_understood
from node.app.core.session import Session
from node.app.reading.status import sentence, troubles
from node.cli.commands.trust.unlock import opened_rows, opened_view
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, room, say, wrapped
from node.client import open_node
from node.requests.status.facts import always_fails, lines, needs_somebody, passes_check
from node.system.systemd import start_command
from node.text.i18n import _
from protocol.codec import Value

_ANSWER_S: Final = 8.0  # with the command's own start, a node that hangs is reported within ten seconds


def declare(parser: Parser) -> None:
    """The arguments of `status`."""
    runs(parser, status, "hamkor status")
    parser.add_argument("-v", "--verbose", action="store_true", help=_("what it holds, too"))
    parser.add_argument("--check", action="store_true", help=_("end with 0 only if the node runs and needs nobody"))


def status(session: Session, *, verbose: bool, check: bool = False) -> int:
    """`status`: exit 1 when nodes disagree, or a part of this one does not work. check: whenever somebody is needed."""
    strict = check or session.found_machine_home
    with open_node(session.home, _ANSWER_S, coverage=session.coverage) as node:
        answer = node.ask("status", settle=True, brief=strict)
    if not isinstance(answer, dict):
        raise not_understood()
    fails = not passes_check(answer) if strict else always_fails(answer)
    open_key = opened_view(opened())
    if session.json:
        print_json(answer | {"unlocked": open_key or None, "well": passes_check(answer)})
        return int(fails)
    answer["unlocked"] = open_key
    session.used_home = None  # disk trouble is reported below
    needed = needs_somebody(answer)
    rows = [*(troubles(answer) if needed or verbose else lines(answer, "trouble"))]
    rows += [*notes(answer), *(details(answer) if verbose else ())]
    for part in wrapped(sentence(answer, start_command(session.home_path)) + (":" if needed else ""), room()):
        say(part)
    width = max((len(label) + 2 for label, _text in rows), default=0)
    for label, text in rows:
        for at, part in enumerate(wrapped(text, room() - width - 2)):
            say("  " + ("" if at else label).ljust(width) + part)
    return int(fails)


def notes(answer: Mapping[str, Value]) -> Iterator[tuple[str, str]]:
    """(label, text) of what is good to know: the key that this account has open, and the node's notes."""
    open_key = answer.get("unlocked")
    yield from opened_rows(open_key if isinstance(open_key, dict) else {})
    yield from lines(answer, "note")


def details(answer: Mapping[str, Value]) -> Iterator[tuple[str, str]]:
    """(label, text) of what the node holds, for `status -v`."""
    return lines(answer, "detail")


def is_unwell(answer: Mapping[str, Value]) -> bool:
    """Whether a part of the node does not work."""
    return bool(answer.get("unwell") or answer.get("failure"))


def unwell_rows(answer: Mapping[str, Value]) -> list[tuple[str, str]]:
    """(label, text) of the parts that do not work, and of what the node cannot search or read."""
    keys = ("arrived", "unwell", "sealed_unread", "swapped", "lacking_keys")
    return [line for key in keys for line in lines(answer, "trouble", key)]
