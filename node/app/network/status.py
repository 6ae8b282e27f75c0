"""Describe the node's state and its problems in sentences."""

from collections.abc import Iterator
from shlex import join

from keys.paths import exists, is_file
from keys.translatable import split_advice
from node.api.calls.status import StatusAnswer
from node.home.command_lines import command_for, start_command
from node.home.layout import Home, is_closed, is_copy
from node.requests.status.checkpoint_lines import held_back_entries
from node.requests.status.facts import requires_attention, status_notices
from node.text.i18n import _
from node.text.notices import Notice
from node.text.transfers import describe_download


def status_notice(answer: StatusAnswer, start: str = "hamkor run") -> Notice:
    """Say in one line how the node is. `start` is the command that would start it; a bundle has none."""
    owner = answer.get("node")
    if not start:
        return Notice(_("this is a bundle, not a node"), _("to check it: hamkor audit FILE --charter FILE"))
    if owner is None:
        return Notice(
            _("this folder has no node key, so it cannot run"), _("to make it a node: {command}").format(command=start)
        )
    if not owner.get("name"):
        if any(failure.get("part") == "store" for failure in answer.get("unwell") or ()):
            return Notice(_("this node lost its store, and is restoring it from other nodes"))
        return Notice(_("this node is not certified yet: send its card (node.card) to its agency"))
    name = f"{owner['name']} ({owner['agency']})"
    if requires_attention(answer):
        return Notice(_("{node} NEEDS ATTENTION").format(node=name))
    if not answer["running"]:
        advice = _("start it with: {command}").format(command=start)
        return Notice(_("{node} is stopped, and receives nothing").format(node=name), advice)
    if answer.get("offline"):
        return Notice(_("{node} is offline").format(node=name), _("to reconnect: hamkor online"))
    if coming := answer.get("coming"):
        return Notice(_("{node} is catching up: {coming}").format(node=name, coming=describe_download(coming)))
    linked, others = links(answer)
    if others and not linked:
        return Notice(_("{node} is running, but no other node is connected").format(node=name))
    if missing := held_back_entries(answer):
        text = _("{node} is running, but lacks entries that other nodes have: {count}")
        return Notice(text.format(node=name, count=missing))
    text = _("{node} is healthy: running, linked to {linked} of {all}").format(node=name, linked=linked, all=others)
    if answer.get("far"):
        text += _(", and reaches {count} more through them").format(count=answer["far"])
    return Notice(text + (_(", all in sync") if _all_nodes_agree(answer) else ""))


def next_command(home: Home) -> str:
    """Return the command that brings a home closer to running: it starts the node, or gives the home a key.

    A bundle cannot run, and gets "".
    """
    home = home if home.source is None else Home(home.source)
    if is_file(home.path):
        return ""
    if is_copy(home):
        return join(["hamkor", "restore", str(home.path)])
    return start_command(home.path) if is_closed(home) or exists(home.key_path) else command_for(home.path, "rekey")


def sentence(answer: StatusAnswer, start: str = "hamkor run") -> str:
    """Return `status_notice` as a terminal shows it."""
    return status_notice(answer, start).with_advice()


def links(answer: StatusAnswer) -> tuple[int, int]:
    """Return how many other nodes are linked now, and how many there are."""
    linked = answer["peers"]
    return linked, linked + (answer.get("far") or 0) + len(answer.get("not_heard") or ())


def _all_nodes_agree(answer: StatusAnswer) -> bool:
    """Return whether every other node's last checkpoint agrees with this node and covers all its entries."""
    checkpoints = answer.get("checkpoints")
    nodes = [row for row in checkpoints["nodes"] if not row["me"]] if checkpoints else []
    if not nodes:
        return False
    return all(
        row["checkpoint"] and row["checkpoint"]["verdict"] == "agrees" and not row["behind"]["entries"] for row in nodes
    )


def troubles(answer: StatusAnswer) -> Iterator[tuple[str, str]]:
    """Yield the label and text of each problem that somebody has to look at, the gravest first."""
    return ((label, notice.with_advice()) for label, notice in _list_problems(answer))


def trouble_notices(answer: StatusAnswer) -> Iterator[Notice]:
    """Yield `troubles` as alarms, each beginning with its label."""
    for label, notice in _list_problems(answer):
        text, advice = split_advice(notice.text)  # `clock_rows` is plain text in `--json`, so it joins the two
        yield Notice(f"{label}: {text}", advice or notice.advice, notice.command, is_alarm=True)


def _list_problems(answer: StatusAnswer) -> Iterator[tuple[str, Notice]]:
    yield from status_notices(answer, "trouble")
    yield from status_notices(answer, "lag")
