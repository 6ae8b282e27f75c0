"""`hamkor status`: whether this node is well. Its facts are the rows of `node/requests/status_facts.py`."""

from collections.abc import Iterator, Mapping
from typing import Any, Final

from keys.unlocked_key import opened
from node.cli.arguments import Parser, runs
from node.client import open_node
from node.commands.membership.unlock import opened_rows, opened_view
from node.errors import not_understood
from node.i18n import _
from node.link_text import coming_text
from node.render import print_json, room, say, wrapped
from node.requests.status_facts import always_fails, lines, needs_somebody, passes_check
from node.service import start_command
from node.session import Session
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
    with open_node(session.home, _ANSWER_S) as node:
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


def sentence(answer: Mapping[str, Value], start: str = "hamkor run") -> str:
    """How the node is, in one line. start: the command that would start it."""
    me: Any = answer.get("node")
    if not (isinstance(me, dict) and me.get("name")):
        if any(row.get("part") == "store" for row in _parts(answer)):
            return _("this node lost its store, and gets it back from the others")
        return _("this node is not certified yet: send its card (node.card) to its agency")
    name = f"{me['name']} ({me['agency']})"
    if needs_somebody(answer):
        return _("{node} NEEDS YOU").format(node=name)
    if not answer["running"]:
        return _("{node} is stopped, and hears nothing new; start it with: {command}").format(node=name, command=start)
    if answer.get("offline"):
        return _("{node} is offline until: hamkor online").format(node=name)
    if isinstance(coming := answer.get("coming"), dict):
        return _("{node} is catching up: {coming}").format(node=name, coming=coming_text(coming))
    linked, others = links(answer)
    if others and not linked:
        return _("{node} is running, and no other node is linked").format(node=name)
    message = _("{node} is well: running, linked to {linked} of {all}").format(node=name, linked=linked, all=others)
    if answer.get("far"):
        message += _(", and reaches {count} more through them").format(count=answer["far"])
    return message + (_(", all hold the same") if _all_agree(answer) else "")


def _parts(answer: Mapping[str, Value]) -> list[dict[str, Value]]:
    listed = answer.get("unwell")
    return [row for row in listed if isinstance(row, dict)] if isinstance(listed, list) else []


def links(answer: Mapping[str, Value]) -> tuple[int, int]:
    """How many other nodes are linked now, and how many there are."""
    missing = answer.get("not_heard")
    linked = int(str(answer["peers"]))
    return linked, linked + int(str(answer.get("far") or 0)) + (len(missing) if isinstance(missing, list) else 0)


def _all_agree(answer: Mapping[str, Value]) -> bool:
    found: Any = answer.get("checkpoints")
    nodes = [row for row in found["nodes"] if not row["me"]] if isinstance(found, dict) else []
    return bool(nodes) and all(
        row["checkpoint"] and row["checkpoint"]["verdict"] == "agrees" and not row["behind"]["entries"] for row in nodes
    )


def troubles(answer: Mapping[str, Value]) -> Iterator[tuple[str, str]]:
    """(label, text) of what somebody has to look at, the gravest first."""
    yield from lines(answer, "trouble")
    yield from lines(answer, "lag")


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
