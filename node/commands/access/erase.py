"""Letting texts go that may be kept no longer, and asking where they are gone."""

import argparse
from collections.abc import Iterable
from pathlib import Path
from typing import Any, cast

from keys.errors import UsageError
from keys.keyfile import KeyOwner
from keys.signing import SigningKey
from keys.unlocked_key import OpenedKey
from node.client import Node, open_node, write
from node.i18n import _, spoken
from node.render import entry_head, note, print_json, say, say_row, when, who_of
from node.session import digits, home_of, key_of, misuse, unlock
from node.session.officer_files import clean_mark
from node.session.prompt import confirmed
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.limits import ERASED_AT_ONCE_MAX
from protocol.sentences import GROUNDS_TOLD


def erase(args: argparse.Namespace) -> int:
    """`erase`: one key closes the texts, a second one of the same agency erases them. Exit 1 when not confirmed."""
    if bool(args.ids) == bool(args.void):
        raise UsageError(_("give ids, or with --void a key that was revoked"))
    path, owner = key_of(args)
    return _erase_void(args, path, owner) if args.void else _erase_these(args, path, owner)


def _erase_these(args: argparse.Namespace, path: Path, owner: KeyOwner) -> int:
    rows = _asked(args, args.ids, owner.public)
    for row in rows:
        if row["kind"] == "keys":
            raise UsageError(_("{id} holds keys and no text; without them others could not open theirs").format(
                id=row["short"]))  # fmt: skip
        if not row["can_go"]:
            raise UsageError(_("{id} decides or attests something; it cannot go").format(id=row["short"]))
        if not row["may"]:
            whose = _("{id} goes by the word of coordinators and admins of {agency}, or of its root key")
            raise UsageError(whose.format(id=row["short"], agency=row["author"]["agency"] or "–"))
    if not args.json:
        for row in rows:
            _tell(row)
        _tell_old(rows[0])
        note(_("what people have saved elsewhere stays there: pages, tables, bundles, backups"))
    steps = [step for row in rows for step in row.get("sealed_steps") or ()]
    mine = [step["id"] for step in steps if step["agency"] == owner.agency]
    theirs = sorted({step["agency"] or "–" for step in steps} - {owner.agency})
    if mine and not args.json:
        names = ", ".join(known[:7] for known in mine)
        say(_("with it go sealed steps by your agency: {names}").format(names=names))
    if theirs:
        told = _("sealed steps by others stay until they erase them: {agencies}")
        note(told.format(agencies=", ".join(theirs)))
    known = _sign(args, path, [*(bytes.fromhex(row["id"]) for row in rows), *map(bytes.fromhex, mine)])
    if known is None:
        return 1
    after = _asked(args, args.ids)
    if args.json:
        print_json({"id": known, "rows": after})
        return 0
    for row in after:
        say_row(f"{row['short']}  {_STATES[row['state']]()}")
    return 0


def _erase_void(args: argparse.Namespace, path: Path, owner: KeyOwner) -> int:
    """All that a revoked key wrote after what counts, as far as it is held here."""
    found = _void(args, owner)
    author, kinds = found["author"], ", ".join(f"{count} {_(kind)}" for kind, count in found["kinds"].items())
    if not found["ids"]:
        note(_("of that key nothing void is here that has a text"))
        return 1
    if not found["may"]:
        whose = _("what {name} wrote goes by the word of coordinators and admins of {agency}, or of its root key")
        agencies = ", ".join(found["agencies"]) or "–"
        raise UsageError(whose.format(name=author["name"] or author["key"][:12], agency=agencies))
    if not args.json:
        say(_("void, by {who}: {kinds}").format(who=who_of(found), kinds=kinds))
    known = _sign(args, path, found["ids"])
    if known is None:
        return 1
    after = _void(args, owner)
    if args.json:
        print_json({"id": known, "closed": after["closed"], "erased": len(found["ids"]) - len(after["ids"])})
    else:
        say(_STATES["closed" if after["ids"] else "erased"]())
    return 0


def _void(args: argparse.Namespace, owner: KeyOwner) -> dict[str, Any]:
    with open_node(home_of(args)) as node:
        return cast("dict[str, Any]", node.ask("void", name=args.void, key=owner.public))


def _sign(args: argparse.Namespace, path: Path, ids: Iterable[bytes]) -> EntryId | None:
    """Sign that these texts are to go; the id of the last entry that says so, or None where nobody confirmed."""
    texts = sorted({EntryId(known) for known in ids})
    parts = [texts[at : at + ERASED_AT_ONCE_MAX] for at in range(0, len(texts), ERASED_AT_ONCE_MAX)]
    ground = None if args.undo else args.ground
    with misuse():
        drafts = [("erasure", encode_erasure(Erasure(tuple(part), ground, args.reason)), ()) for part in parts]
    if not confirmed(args):
        note(_("nothing was signed"))
        return None
    before: dict[Path, tuple[SigningKey, KeyOwner]] = getattr(args, "unlocked", {})
    signer = before[path][0] if path in before else None
    if signer is None or isinstance(signer, OpenedKey):  # an open key may read; to destroy, a passphrase is typed
        signer, _owner = unlock(args, path, "officer", "admin", "agency")
    with open_node(home_of(args)) as node:
        return write(node, signer, path, "erasure", drafts, clock_is_right=args.clock_is_right)[-1]


def gone_page(found: dict[str, Any]) -> None:
    """`show` of a text that was erased, or is closed until it is: what is left of it, and who said so."""
    state = found["gone"]["state"]
    entry_head({**found, "status": state, "sealed": None} | ({"told": None, "note": ""} if state == "closed" else {}))
    _say_words(found["gone"]["words"])
    if state == "erased":
        say("  " + _("that it stood there can be proved: hamkor prove {id} -o FILE").format(id=found["short"]))


def _say_words(words: Iterable[dict[str, Any]]) -> None:
    """By whom and why a text goes."""
    for word in words:
        ground = spoken(GROUNDS_TOLD[word["ground"]]) if word["ground"] else _("taken back")
        say_row(f"  {when(word['time_ms'])}  {who_of(word)}  {ground}: {word['reason']}")


def erased(args: argparse.Namespace) -> int:
    """`erased`: by whom and why a text went, and from which nodes. Exit 1 where it is here."""
    (row,) = _asked(args, [args.id])
    if args.json:
        print_json(row)
        return 0 if row["state"] == "erased" else 1
    say_row(f"{row['short']}  {_STATES[row['state']]()}")
    _say_words(row["words"])
    nodes = row["nodes"]
    if row["state"] == "erased":
        gone = sum(one["state"] == "gone" for one in nodes)
        say(_("gone on {gone} of {count} nodes").format(gone=gone, count=len(nodes)))
        for one in nodes:
            if one["state"] == "unheard" and one["last_ms"] is None:
                say("  " + _("{node} has said nothing yet").format(node=one["node"]["name"]))
            elif one["state"] == "unheard":
                told = _("{node} has not said yet that it is gone there; it last wrote {time}")
                say("  " + told.format(node=one["node"]["name"], time=when(one["last_ms"])))
    _tell_old(row)
    return 0 if row["state"] == "erased" else 1


_STATES = {
    "kept": lambda: _("is here"),
    "closed": lambda: _("closed; a second key of the agency erases it by the same command"),
    "erased": lambda: _("erased"),
}


def _asked(args: argparse.Namespace, ids: list[str], key: bytes | None = None) -> list[dict[str, Any]]:
    with open_node(home_of(args)) as node:
        clean_mark(args, node)
        found = [(known, _with_sealed_steps(args, node, digits(known), key)) for known in ids]
    for known, row in found:
        if row is None:
            raise UsageError(_("there is no entry {id} here").format(id=known))
    return [cast("dict[str, Any]", row) for _known, row in found]


def _with_sealed_steps(args: argparse.Namespace, node: Node, prefix: str, key: bytes | None) -> Value:
    """What stands around a text; whoever lets it go also learns which sealed steps on it their key opens."""
    request: dict[str, Value] = {"op": "erasure", "prefix": prefix, "key": key}
    row = node.ask("erasure", prefix=prefix, key=key)
    if key is None or not isinstance(row, dict) or row["kind"] != "sealed":
        return row
    from node.session.sealed import with_mine  # not above: most of what goes is in plain

    return with_mine(args, node, request, row)


def _tell(row: dict[str, Any]) -> None:
    """What goes, what refers to it, who read it."""
    say_row(f"{row['short']}  {_(row['kind'])}  {who_of(row)}  {when(row['time_ms'])}")
    if row["steps"]:
        say("  " + _("with it go {count} steps, but for receipts").format(count=row["steps"]))
    if row["links"]:
        names = ", ".join(f"{one['short']} ({one['relation']})" for one in row["links"])
        say("  " + _("these refer to it, and stay: {names}").format(names=names))
    if row["read_by"]:
        names = ", ".join(dict.fromkeys((one["officer"] or {}).get("name") or one["user"] for one in row["read_by"]))
        say("  " + _("read by {names}").format(names=names))


def _tell_old(row: dict[str, Any]) -> None:
    old = ", ".join(one["node"]["name"] for one in row["nodes"] if one["state"] == "keeps")
    if old:
        keeps = _("{names}: runs 0.1. It keeps the text if it has it; if not, it gets nothing more by that author")
        note(keeps.format(names=old))
