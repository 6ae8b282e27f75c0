"""The lines of `status` about what other nodes attest."""

from collections.abc import Iterator
from typing import Final

from node.api.calls.checkpoints import CheckpointAnswer, CheckpointRow, CountMismatch, EntryBacklog, NodeCheckpoints
from node.api.calls.rows import Author
from node.api.calls.status import DisagreeingNode, StatusAnswer
from node.system.clock import wall_ms
from node.text.cut_list import CutList
from node.text.formatting import span, when
from node.text.i18n import _, noted
from node.text.notices import Notice
from protocol import list_limits
from protocol.version import CHECKPOINT_S

HELD_BACK_MS: Final = 60_000  # for this long, missing entries count as still in transit
BEHIND_MS: Final = 600_000  # no node counts as late sooner than this
_VERDICTS: Final = {
    "agrees": noted("agrees"),
    "differs": noted("DIFFERS"),
    "parts": noted("has another branch"),
    "malformed": noted("malformed"),
    None: noted("some entries have not arrived"),
}

type _Lines = Iterator[tuple[str, Notice]]  # a label, and a sentence


def verdict_text(checkpoint: CheckpointRow | CheckpointAnswer) -> str:
    """Say how a checkpoint compares with what this node holds."""
    return _(_VERDICTS[checkpoint["verdict"]])


def agreement(answer: StatusAnswer) -> _Lines:
    """Yield a line that says how many other nodes agree with this one."""
    others = _other_nodes(answer)
    disagreeing_keys = {node["key"] for node in answer.get("disagreements") or ()}
    unopposed = [node for node in others if node["checkpoint"] is not None and node["key"] not in disagreeing_keys]
    agreeing = [node for node in unopposed if not any(_node_warnings(answer, node)) and not _is_late(node)]
    last_ms = max((checkpoint["time_ms"] for checkpoint in _last_checkpoints(answer)), default=None)
    text = _("{count} of {all} other nodes agree; latest checkpoint: {time}")
    yield _("checkpoints"), Notice(text.format(count=len(agreeing), all=len(others), time=when(last_ms)))


def mismatches(answer: StatusAnswer) -> _Lines:
    """Yield the alarms that nodes have raised, and what is wrong with each node's checkpoints."""
    alarms = answer["checkpoints"]["alarms"] if answer["checkpoints"] else []
    total = answer["checkpoints"].get("alarms_total", len(alarms)) if answer["checkpoints"] else 0
    listed = CutList(alarms[: list_limits.STATUS_ROWS], total, "--json")
    for alarm in listed.rows:
        accused = alarm["about"]["name"] if alarm["about"] is not None else "?"
        text = _("{by} disputes checkpoint {id} of {node}, {time}").format(
            by=alarm["by"]["name"], id=alarm["checkpoint"][:12], node=accused, time=when(alarm["time_ms"])
        )
        yield _("ALARM"), _about_checkpoint(text, alarm["checkpoint"])
    yield from ((_("ALARM"), notice) for notice in listed.notices())
    for node in _other_nodes(answer):
        yield from _node_warnings(answer, node)


def late_nodes(answer: StatusAnswer) -> _Lines:
    """Yield a line for each node whose next checkpoint is overdue."""
    for node in filter(_is_late, _other_nodes(answer)):
        last = node["checkpoint"]
        if last is None:
            text = _("no checkpoint of {node} has arrived here").format(node=node["name"])
        else:
            text = _("{node} has not attested {entries} entries; its last checkpoint is from {time}").format(
                node=node["name"], entries=node["behind"]["entries"], time=when(last["time_ms"])
            )
        yield _("behind"), Notice(text)


def disagreeing_nodes(answer: StatusAnswer) -> _Lines:
    """Yield two lines for each node that has exchanged everything with this one and still differs."""
    for node in answer.get("disagreements") or ():
        text = _("{me} and {node} are fully synced but still differ, since {time}").format(
            me=own_name(answer), node=_name_or_digits(node), time=when(node["since_ms"])
        )
        yield from _disagreement_lines(text, node, node)


def counting_otherwise(answer: StatusAnswer, node: NodeCheckpoints) -> _Lines:
    """Yield two lines if a node's last checkpoint has the same acts as this node, but counts other entries."""
    mismatch = node.get("otherwise")
    last = node["checkpoint"]
    if mismatch is not None and last is not None:
        template = _(
            "{me} and {node} have the same acts but disagree on which entries are valid (checkpoint {id} of {time})"
        )
        text = template.format(
            me=own_name(answer), node=_name_or_digits(node), id=last["id"][:12], time=when(last["time_ms"])
        )
        yield from _disagreement_lines(text, node, mismatch)


def is_alarmed(answer: StatusAnswer) -> bool:
    """Return whether nodes disagree now. An alarm about an older checkpoint is still shown, but it is over."""
    if answer.get("disagreements"):
        return True
    status, last_checkpoints = answer.get("checkpoints"), _last_checkpoints(answer)
    if status is None:
        return False
    last_ids = {checkpoint["id"] for checkpoint in last_checkpoints}
    if any(alarm["checkpoint"] in last_ids for alarm in status["alarms"]):
        return True
    if any(checkpoint["verdict"] == "differs" for checkpoint in last_checkpoints):
        return True
    return any(node.get("otherwise") for node in status["nodes"])


def _all_nodes(answer: StatusAnswer) -> list[NodeCheckpoints]:
    status = answer.get("checkpoints")
    return status["nodes"] if status else []


def _other_nodes(answer: StatusAnswer) -> list[NodeCheckpoints]:
    return [node for node in _all_nodes(answer) if not node["me"]]


def _last_checkpoints(answer: StatusAnswer) -> list[CheckpointRow]:
    return [node["checkpoint"] for node in _all_nodes(answer) if node["checkpoint"] is not None]


def late_from_ms(backlog: EntryBacklog, interval_s: int, not_before_ms: int = 0) -> int | None:
    """Return when the entries that a node has not attested will have waited for two of its intervals.

    The wait begins no earlier than `not_before_ms`. Returns None if there are none, or the node signs no checkpoints.
    """
    if not (backlog["entries"] and interval_s):
        return None
    return max(backlog["since_ms"] or 0, not_before_ms) + max(BEHIND_MS, 2 * 1000 * interval_s)


def _is_late(node: NodeCheckpoints) -> bool:
    late_ms = late_from_ms(node["behind"], node.get("checkpoint_s", CHECKPOINT_S))
    return late_ms is not None and wall_ms() >= late_ms


def held_back_entries(answer: StatusAnswer) -> int:
    """Return the most entries that any node attests and that have not arrived here for a while."""
    return max((node["held_back"]["entries"] for node in _other_nodes(answer) if _is_held_back(node)), default=0)


def _is_held_back(node: NodeCheckpoints) -> bool:
    held_back = node["held_back"]
    return bool(held_back["entries"]) and wall_ms() - (held_back["since_ms"] or 0) >= HELD_BACK_MS


def _node_warnings(answer: StatusAnswer, node: NodeCheckpoints) -> _Lines:
    """Yield everything that is wrong with one node's checkpoints."""
    name, last = node["name"], node["checkpoint"]
    if node["differing"]:
        text = _("checkpoint {id} of {node} contradicts what {me} holds, since {time}").format(
            id=node["differing"][0][:12], node=name, me=own_name(answer), time=when(node.get("differs_since_ms"))
        )
        yield _("DIFFERS"), _about_checkpoint(text, node["differing"][0])
    yield from counting_otherwise(answer, node)
    if node["malformed"]:
        text = _("{node} wrote a malformed checkpoint").format(node=name)
        yield _("MALFORMED"), _about_checkpoint(text, node["malformed"][0])
    if last is not None and last["verdict"] == "parts":
        text = _("{node} has another branch of a forked log").format(node=name)
        yield _("BRANCH"), Notice(text, command="hamkor forks")
    held_back = node["held_back"]
    waited_ms = wall_ms() - (held_back["since_ms"] or 0)
    if _is_held_back(node) and not answer.get("coming"):
        owners = ", ".join(map(_name_or_digits, held_back["logs"][: list_limits.NAMES]))
        text = _("{entries} entries that {node} attests have been missing for {span}, from the logs of {logs}").format(
            entries=held_back["entries"], node=name, span=span(waited_ms), logs=owners
        )
        yield _("HELD BACK"), Notice(text)


def _disagreement_lines(text: str, node: Author, difference: CountMismatch | DisagreeingNode) -> _Lines:
    """Yield an alarm that names the logs that differ, if they are known, and then a line with the next step."""
    if difference["logs"]:
        owners = ", ".join(map(_name_or_digits, difference["logs"][: list_limits.NAMES]))
        owners += ", …" if difference["differing"] > list_limits.NAMES else ""
        text += "; " + _("the logs that differ: {logs}").format(logs=owners)
    yield _("ALARM"), Notice(text)
    audit = _("on both nodes: {command}; then: hamkor audit ONE.bundle OTHER.bundle --charter CHARTER")
    yield "", Notice("", audit.format(command="hamkor export NAME.bundle"))


def _about_checkpoint(text: str, checkpoint_id: str) -> Notice:
    """Return a notice with the command that shows a checkpoint."""
    return Notice(text, command=f"hamkor checkpoint show {checkpoint_id[:12]}")


def own_name(answer: StatusAnswer) -> str:
    """Return the name of the node that answered."""
    node = answer.get("node")
    return node["name"] if node and node["name"] else _("this node")


def _name_or_digits(owner: Author) -> str:
    return owner["name"] or owner["key"][:12]
