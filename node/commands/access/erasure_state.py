"""Whether a text is here, closed or erased: what `erase` and `erased` both show."""

from contextlib import suppress
from typing import Any, cast

from keys.errors import UsageError
from node.client import Node
from node.i18n import _
from node.render import note, when
from node.session import Session
from node.session.leftovers import drop_leftovers
from node.session.misuse import digits
from protocol.codec import Value
from protocol.entry import EntryId

STATES = {
    "kept": lambda: _("is here"),
    "closed": lambda: _("closed; a second key of the agency erases it by the same command"),
    "erased": lambda: _("erased"),
}


def erasure_rows(session: Session, ids: list[str], key: bytes | None = None) -> list[dict[str, Any]]:
    """The node's erasure facts for each of these texts. Raises UsageError for an unknown id."""
    with session.node() as node:
        drop_leftovers(session, node)
        found = [(known, _with_sealed_steps(session, node, digits(known), key)) for known in ids]
    for known, row in found:
        if row is None:
            raise UsageError(_("there is no entry {id} here").format(id=known))
    return [cast("dict[str, Any]", row) for _known, row in found]


def _with_sealed_steps(session: Session, node: Node, prefix: str, key: bytes | None) -> Value:
    """A text's erasure facts, plus the sealed steps on it that the caller's key opens."""
    request: dict[str, Value] = {"op": "erasure", "prefix": prefix, "key": key}
    row = node.ask("erasure", prefix=prefix, key=key)
    if key is None or not isinstance(row, dict) or row["kind"] != "sealed":
        return row
    from node.commands.hits.asking import own_companions  # imported late: most erased texts are plain
    from node.session.sealed import with_mine

    facts = cast("dict[str, Any]", with_mine(session, node, request, row))
    with suppress(UsageError):  # the node still runs the program before an upgrade
        more = own_companions(session, node, EntryId(bytes.fromhex(facts["id"])))
        facts["sealed_steps"] += [one for one in more if one not in facts["sealed_steps"]]
    return facts


def tell_old_nodes(row: dict[str, Any]) -> None:
    """Name the nodes whose program is too old to erase the text."""
    old = ", ".join(one["node"]["name"] for one in row["nodes"] if one["state"] == "keeps")
    if old:
        keeps = _("{names}: runs 0.1. It keeps the text if it has it; if not, it gets nothing more by that author")
        note(keeps.format(names=old))


def others_steps(row: dict[str, Any]) -> str:
    """How many steps of which other agencies go with a record, as in "scc 2, sss 1"; empty if none do."""
    return ", ".join(f"{agency} {count}" for agency, count in row.get("steps_by_others", {}).items())


def lost_node_lines(row: dict[str, Any]) -> list[str]:
    """A line for each revoked or removed node that no erasure reaches."""
    text = _("{node} was shut out on {day}: it never hears of this, and keeps the text if it had it")
    return [text.format(node=one["node"]["name"], day=when(one["ended_ms"])[:10]) for one in row.get("lost_nodes", ())]
