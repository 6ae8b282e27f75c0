"""`hamkor status`: whether this node is well."""

from collections.abc import Iterator, Mapping
from typing import Any, Final

from keys.translatable import joined
from keys.unlocked_key import opened
from node.cli.arguments import Parser, runs
from node.commands.checking.checkpoints import is_alarmed, status_rows
from node.commands.membership.unlock import opened_rows, opened_view
from node.commands.membership.who import team_rows
from node.errors import not_understood
from node.i18n import _, noted, spoken
from node.render import last_heard, print_json, room, say, wrapped
from node.requests.clock_doubts import clock_rows
from node.session import Session
from protocol.codec import Value

_MISSING_SHOWN: Final = 5
_PARTS = {
    "disk": noted("disk"), "store": noted("store"), "index": noted("search index"), "own log": noted("signing"),
    "peers": noted("peers"),
}  # fmt: skip


def declare(parser: Parser) -> None:
    """The arguments of `status`."""
    runs(parser, status, "hamkor status")
    parser.add_argument("-v", "--verbose", action="store_true", help=_("what it holds, too"))


def status(session: Session, *, verbose: bool) -> int:
    """`status`: exit 1 when nodes disagree, or a part of this one does not work."""
    answer = session.ask("status", settle=True)
    if not isinstance(answer, dict):
        raise not_understood()
    open_key = opened_view(opened())
    if session.json:
        print_json(answer | {"unlocked": open_key or None})
        return int(needs_somebody(answer))
    answer["unlocked"] = open_key
    session.used_home = None  # what is wrong with its disk is told below
    needed = needs_somebody(answer)
    rows = [row for row in troubles(answer) if needed or verbose or row[0] != _("behind")]
    rows += [*notes(answer), *(details(answer) if verbose else ())]
    for part in wrapped(sentence(answer) + (":" if needed else ""), room()):
        say(part)
    width = max((len(label) + 2 for label, _text in rows), default=0)
    for label, text in rows:
        for at, part in enumerate(wrapped(text, room() - width - 2)):
            say("  " + ("" if at else label).ljust(width) + part)
    return int(needed)


def needs_somebody(answer: Mapping[str, Value]) -> bool:
    """Whether nodes disagree, or a part of this one does not work: `hamkor status` ends with 1."""
    return is_alarmed(answer) or is_unwell(answer) or bool(answer.get("crowded") or answer.get("acts_unknown"))


def sentence(answer: Mapping[str, Value]) -> str:
    """How the node is, in one line."""
    me: Any = answer.get("node")
    if not (isinstance(me, dict) and me.get("name")):
        if any(row.get("part") == "store" for row in _parts(answer)):
            return _("this node lost its store, and gets it back from the others")
        return _("this node is not certified yet: send its card (node.card) to its agency")
    name = f"{me['name']} ({me['agency']})"
    if needs_somebody(answer):
        return _("{node} NEEDS YOU").format(node=name)
    if not answer["running"]:
        return _("{node} is stopped, and hears nothing new; start it with: hamkor run").format(node=name)
    if answer.get("offline"):
        return _("{node} is offline until: hamkor online").format(node=name)
    linked, others = links(answer)
    if others and not linked:
        return _("{node} is running, and no other node is linked").format(node=name)
    told = _("{node} is well: running, linked to {linked} of {all}").format(node=name, linked=linked, all=others)
    return told + (_(", all hold the same") if _all_agree(answer) else "")


def _parts(answer: Mapping[str, Value]) -> list[dict[str, Value]]:
    listed = answer.get("unwell")
    return [row for row in listed if isinstance(row, dict)] if isinstance(listed, list) else []


def links(answer: Mapping[str, Value]) -> tuple[int, int]:
    """How many other nodes are linked now, and how many there are."""
    missing = answer.get("not_heard")
    linked = int(str(answer["peers"]))
    return linked, linked + (len(missing) if isinstance(missing, list) else 0)


def _all_agree(answer: Mapping[str, Value]) -> bool:
    found: Any = answer.get("checkpoints")
    nodes = [row for row in found["nodes"] if not row["me"]] if isinstance(found, dict) else []
    return bool(nodes) and all(
        row["checkpoint"] and row["checkpoint"]["verdict"] == "agrees" and not row["behind"]["entries"] for row in nodes
    )


def troubles(answer: Mapping[str, Value]) -> Iterator[tuple[str, str]]:
    """(label, text) of what somebody has to look at, the gravest first."""
    if answer.get("failure"):
        yield _("FAILURE"), str(answer["failure"])
    crowded = answer.get("crowded")
    if isinstance(crowded, list) and crowded:
        told = _(
            "the disk is nearly full: what people of {agencies} write elsewhere is not taken in; free some space, or "
            "raise store_mib_max; if a key floods, end it (hamkor revoke)"
        )
        yield _("ROOM"), told.format(agencies=", ".join(map(str, crowded)))
    yield from unwell_rows(answer)
    unknown = answer.get("acts_unknown")
    if isinstance(unknown, list) and unknown:  # then it may be this node that is wrong, and nobody else
        told = _(
            "upgrade this node: it does not know act {ids}, so other entries may count here than elsewhere, and it "
            "attests nothing until then; if no newer hamkor knows that act, end the key that signed it (hamkor log)"
        )
        yield _("UPGRADE"), told.format(ids=", ".join(str(known)[:12] for known in unknown[:5]))
    else:
        yield from status_rows(answer)[1:]
    if answer.get("forks"):
        yield _("FORKS"), f"{answer['forks']} (hamkor forks)"
    apart = answer.get("acts_not_for_all")
    if isinstance(apart, list) and apart:
        told = _("{ids}: written for a compartment, so without effect; write them again, for all (hamkor council list)")
        yield _("ACTS"), told.format(ids=", ".join(str(known)[:12] for known in apart[:5]))
    yield from clock_rows(answer)


def notes(answer: Mapping[str, Value]) -> Iterator[tuple[str, str]]:
    """(label, text) of what is good to know, and no trouble."""
    unlinked = answer.get("unlinked")
    for agency in unlinked if isinstance(unlinked, list) else ():
        yield _("no links"), _("with the nodes of {agency} until: hamkor unlink {agency} --undo").format(agency=agency)
    open_key = answer.get("unlocked")
    yield from opened_rows(open_key if isinstance(open_key, dict) else {})
    if answer.get("conflicts"):
        yield _("unsettled"), f"{answer['conflicts']} (hamkor conflicts)"
    if answer.get("review_due"):
        yield _("to review"), f"{answer['review_due']} (hamkor review)"
    missing = answer.get("not_heard")
    rows = [item for item in missing if isinstance(item, dict)] if isinstance(missing, list) else []
    for item in rows[:_MISSING_SHOWN]:
        yield _("no link"), last_heard(item)
    if len(rows) > _MISSING_SHOWN:
        yield _("no link"), _("and {count} more").format(count=len(rows) - _MISSING_SHOWN)


def details(answer: Mapping[str, Value]) -> Iterator[tuple[str, str]]:
    """(label, text) of what the node holds, for `status -v`."""
    held = _("{entries} entries in {logs} logs, {records} records")
    yield _("network"), f"{answer['network']}, {str(answer['network_id'])[:16]}"
    yield _("holds"), held.format(entries=answer["entries"], logs=answer["logs"], records=answer["records"])
    yield _("root"), str(answer["root"])
    yield _("links"), str(answer["peers"])
    programs = answer.get("programs")
    if isinstance(programs, dict) and len(programs) > 1:
        counts = ", ".join(f"{program}: {count}" for program, count in programs.items())
        yield _("programs"), f"{counts} (hamkor peers)"
    yield from status_rows(answer)[:1]
    yield from team_rows(answer)


def is_unwell(answer: Mapping[str, Value]) -> bool:
    """Whether something of what a node's status tells needs somebody."""
    return bool(answer.get("unwell") or answer.get("failure"))


def unwell_rows(answer: Mapping[str, Value]) -> list[tuple[str, str]]:
    """(label, text) of each part that does not work, and of how much is not searched."""
    rows = []
    arrived, projected = answer.get("arrived"), answer.get("projected")
    if isinstance(arrived, int) and isinstance(projected, int) and projected < arrived:
        told = _("lacks {count} entries of what is held here")
        rows.append((_("search index"), told.format(count=arrived - projected)))
    listed = answer.get("unwell")
    for item in listed if isinstance(listed, list) else []:
        if isinstance(item, dict):
            part = str(item.get("part"))
            why = spoken(joined(item.get("told")) or str(item.get("why")))
            rows.append((_("NOT WELL"), f"{_(_PARTS.get(part, part))}: {why}"))
    return rows + _sealed_rows(answer)


def _sealed_rows(answer: Mapping[str, Value]) -> list[tuple[str, str]]:
    """The same of what is sealed and cannot be read here, and of who lacks keys to read what is for them."""
    rows = []
    if answer.get("sealed_unread"):
        told = _("{count} sealed entries are here that this node cannot read")
        rows.append((_("sealed"), told.format(count=answer["sealed_unread"])))
    if answer.get("swapped"):
        told = _(
            "what is sealed for this node may come to this disk in plain when memory runs short: encrypt its swap, or"
            " start the node with MemorySwapMax=0 (systemd)"
        )
        rows.append((_("WARNING"), told))
    lacking = answer.get("lacking_keys")
    for item in lacking if isinstance(lacking, list) else []:
        if isinstance(item, dict) and isinstance(helpers := item.get("helpers"), list):
            told = _("{name} ({agency}) cannot read yet what is for them; one of these nodes has to run: {nodes}")
            nodes = ", ".join(str(node) for node in helpers) or "-"
            rows.append((_("lacks keys"), told.format(name=item["name"], agency=item["agency"], nodes=nodes)))
    return rows
