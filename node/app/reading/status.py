"""Describe the node's state and its problems in sentences."""

from collections.abc import Iterator, Mapping
from typing import Any

from node.requests.status.facts import lines, needs_somebody
from node.text.i18n import _
from node.text.transfers import coming_text
from protocol.codec import Value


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
