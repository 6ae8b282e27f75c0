"""The lines of `status` about what other nodes attest."""

from collections.abc import Iterator, Mapping
from typing import Any, Final

from node.system.clock import wall_ms
from node.text.formatting import span, when
from node.text.i18n import _, noted
from protocol.codec import Value
from protocol.version import CHECKPOINT_S

HELD_BACK_MS: Final = 60_000  # entries still in transit do not count as held back
BEHIND_MS: Final = 600_000  # no node is late sooner
_ALARMS_SHOWN: Final = 5
_VERDICTS: Final = {
    "agrees": noted("agrees"),
    "differs": noted("DIFFERS"),
    "parts": noted("has another branch"),
    "malformed": noted("malformed"),
    None: noted("not all of it is here"),
}


def verdict_text(found: Mapping[str, Any]) -> str:
    """How a checkpoint compares with what this node holds."""
    known = _VERDICTS[found["verdict"]]
    return _(known)


def status_rows(answer: Mapping[str, Value]) -> list[tuple[str, str]]:
    """(label, text) of all that checkpoints show: a summary, and a line for each node that disagrees or is late."""
    if not isinstance(answer.get("checkpoints"), dict):
        return []
    return [*agreement(answer), *mismatches(answer), *disagreeing(answer), *late_nodes(answer)]


def agreement(answer: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """How many other nodes agree."""
    found, nodes, apart = answer["checkpoints"], _others(answer), answer.get("disagreements") or ()
    silent = {row["key"] for row in apart} | {row["key"] for row in nodes if row["checkpoint"] is None}
    agreeing = [
        row for row in nodes if row["key"] not in silent and not any(_node_warnings(answer, row)) and not _is_late(row)
    ]
    times = [row["checkpoint"]["time_ms"] for row in found["nodes"] if row["checkpoint"] is not None]
    said = _("{count} of {all} other nodes agree, the last one is of {time}")
    yield _("checkpoints"), said.format(count=len(agreeing), all=len(nodes), time=when(max(times, default=None)))


def mismatches(answer: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """The alarms that nodes raised, and what is wrong with each node's checkpoints."""
    found = answer["checkpoints"]
    for alarm in found["alarms"][:_ALARMS_SHOWN]:
        about = alarm["about"]["name"] if alarm["about"] is not None else "?"
        message = _("{by} on checkpoint {id} of {node}, {time} (hamkor checkpoint show {id})")
        by, known = alarm["by"]["name"], alarm["checkpoint"][:12]
        yield _("ALARM"), message.format(by=by, id=known, node=about, time=when(alarm["time_ms"]))
    if len(found["alarms"]) > _ALARMS_SHOWN:
        yield _("ALARM"), _("and {count} more (--json)").format(count=len(found["alarms"]) - _ALARMS_SHOWN)
    for row in _others(answer):
        yield from _node_warnings(answer, row)


def late_nodes(answer: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """The nodes whose next checkpoint is overdue."""
    for row in filter(_is_late, _others(answer)):
        name, last, behind = row["name"], row["checkpoint"], row["behind"]
        if last is None:
            yield _("behind"), _("{node} has attested nothing yet").format(node=name)
        else:
            message = _("{node} has not attested {entries} entries; its last checkpoint is of {time}")
            yield _("behind"), message.format(node=name, entries=behind["entries"], time=when(last["time_ms"]))


def _is_late(row: Mapping[str, Any]) -> bool:
    """Whether an entry has waited for two of the node's intervals. A node that signs no checkpoints is never late."""
    behind, interval_s = row["behind"], row.get("checkpoint_s", CHECKPOINT_S)
    waited_ms = wall_ms() - (behind["since_ms"] or 0)
    return bool(behind["entries"] and interval_s and waited_ms >= max(BEHIND_MS, 2 * 1000 * interval_s))


def _others(answer: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    return [row for row in answer["checkpoints"]["nodes"] if not row["me"]]


def _node_warnings(answer: Mapping[str, Value], row: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Yield the warnings about one node."""
    name, now_ms, last = row["name"], wall_ms(), row["checkpoint"]
    if row["differing"]:
        message = _("checkpoint {id} of {node} contradicts what {me} holds, since {time} (hamkor checkpoint show {id})")
        since = when(row.get("differs_since_ms"))
        yield _("DIFFERS"), message.format(id=row["differing"][0][:12], node=name, me=own_name(answer), time=since)
    yield from otherwise(answer, row)
    if row["malformed"]:
        message = _("{node} wrote a malformed checkpoint (hamkor checkpoint show {id})")
        yield _("MALFORMED"), message.format(id=row["malformed"][0][:12], node=name)
    if last is not None and last["verdict"] == "parts":
        yield _("PARTS"), _("{node} has another branch of a forked log (hamkor forks)").format(node=name)
    held = row["held_back"]
    if held["entries"] and not answer.get("coming") and now_ms - held["since_ms"] >= HELD_BACK_MS:
        whose = ", ".join(log["name"] or log["key"][:12] for log in held["logs"][:3])
        message = _("{entries} entries that {node} attests are not here, for {span}: of {logs}")
        values = {"entries": held["entries"], "node": name, "span": span(now_ms - held["since_ms"]), "logs": whose}
        yield _("HELD BACK"), message.format(**values)


_LOGS_SHOWN: Final = 3


def own_name(answer: Mapping[str, Value]) -> str:
    """The name of the node that answers."""
    me: Any = answer.get("node")
    return str(me["name"]) if isinstance(me, dict) and me.get("name") else _("this node")


def disagreeing(answer: Mapping[str, Value]) -> Iterator[tuple[str, str]]:
    """(label, text) for each node that has exchanged everything with this one and still differs."""
    found: Any = answer.get("disagreements")
    for row in found or ():
        message = _("{me} and {node} have exchanged everything and still differ, since {time}")
        line = message.format(me=own_name(answer), node=_name(row), time=when(row["since_ms"]))
        yield _("ALARM"), line + _which(row)
        yield "", what_to_do(row)


def otherwise(answer: Mapping[str, Value], row: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """(label, text) for a node whose last checkpoint has the same acts as here, and counts other entries."""
    mismatch = row.get("otherwise")  # a node that was not started again since the upgrade has none
    if mismatch is not None:
        message = _("{me} and {node} know the same acts but count different entries, by checkpoint {id} of {time}")
        last = row["checkpoint"]
        line = message.format(me=own_name(answer), node=_name(row), id=last["id"][:12], time=when(last["time_ms"]))
        yield _("ALARM"), line + _which(mismatch)
        yield "", what_to_do(row | mismatch)


def _name(row: Mapping[str, Any]) -> str:
    return str(row["name"] or row["key"][:12])


def _which(found: Mapping[str, Any]) -> str:
    """A clause naming the logs that differ, if they are known."""
    if not found["logs"]:
        return ""
    logs = ", ".join(map(_name, found["logs"][:_LOGS_SHOWN])) + (", …" if found["differing"] > _LOGS_SHOWN else "")
    return "; " + _("the logs that differ: {logs}").format(logs=logs)


def what_to_do(row: Mapping[str, Any]) -> str:
    """The next step about a node that disagrees."""
    if row["released"]:
        return _("{node} runs hamkor 0.1, which reads void certificates: upgrade it").format(node=_name(row))
    return _("on each of them: hamkor export NAME.bundle; then: hamkor audit ONE.bundle OTHER.bundle --charter CHARTER")


def is_alarmed(answer: Mapping[str, Value]) -> bool:
    """Whether nodes disagree now: `hamkor status` ends with 1. An alarm on an older checkpoint is shown, and over."""
    found: Any = answer.get("checkpoints")
    nodes = found["nodes"] if isinstance(found, dict) else []
    last = {row["checkpoint"]["id"]: row["checkpoint"] for row in nodes if row["checkpoint"] is not None}
    accused = isinstance(found, dict) and any(alarm["checkpoint"] in last for alarm in found["alarms"])
    differs = any(one["verdict"] == "differs" for one in last.values())
    return bool(answer.get("disagreements")) or accused or differs or any(row.get("otherwise") for row in nodes)
