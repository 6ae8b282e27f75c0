"""`hamkor erase`: erase texts that may no longer be kept; needs two keys of the agency."""

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any, cast

from keys.errors import UsageError
from keys.keyfile import KeyOwner
from keys.unlocked_key import OpenedKey
from node.cli.arguments import Parser, add_key, list_of, runs
from node.commands.access.erasure_reason import without_names
from node.commands.access.erasure_state import STATES, erasure_rows, lost_node_lines, others_steps, tell_old_nodes
from node.i18n import _, spoken
from node.render import hanging, note, print_json, say, say_lines, say_row, when, who_of
from node.session import Session
from node.session.misuse import misuse
from node.session.prompt import confirmed
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.limits import ERASED_AT_ONCE_MAX
from protocol.sentences import GROUNDS_TOLD


def declare(parser: Parser) -> None:
    """The arguments of `erase`."""
    runs(parser, erase, "hamkor erase 3fa9c1d --reason 'five years have passed' --ground expired")
    list_of(parser, "ids", str, "ID", nargs="*")
    parser.add_argument("--void", metavar="NAME", help=_("all void entries of a revoked key"))
    parser.add_argument(
        "--reason", required=True, metavar="TEXT", help=_("the reason; it is kept for ever, so do not quote the text")
    )
    parser.add_argument(
        "--ground",
        choices=("expired", "unfounded", "court", "person"),
        default="expired",
        help=_("on what ground (default: expired)"),
    )
    parser.add_argument(
        "--undo", action="store_true", help=_("cancel this key's order to erase, while the text is still here")
    )
    parser.add_argument("--yes", action="store_true", help=_("do not ask"))
    add_key(parser)


def erase(session: Session, *, ids: list[str], void: str | None, reason: str, ground: str, undo: bool) -> int:
    """`erase`: one key closes the texts, a second one of the same agency erases them. Exit 1 when not confirmed."""
    if bool(ids) == bool(void):
        raise UsageError(_("give ids, or with --void a key that was revoked"))
    path, owner = session.key
    return (
        _erase_void(session, path, owner, void=void, undo=undo, ground=ground, reason=reason)
        if void
        else _erase_these(session, path, owner, ids=ids, undo=undo, ground=ground, reason=reason)
    )


def _erase_these(
    session: Session, path: Path, owner: KeyOwner, *, ids: list[str], reason: str, ground: str, undo: bool
) -> int:
    rows = erasure_rows(session, ids, owner.public)
    for row in rows:
        if row["kind"] in ("grant", "keys"):
            raise UsageError(
                _("{id} holds keys and no text; others need these keys to open their texts").format(id=row["short"])
            )
        if not row["can_go"]:
            raise UsageError(_("{id} decides or attests something; it cannot be erased").format(id=row["short"]))
        if not row["may"]:
            whose = _("only coordinators and admins of {agency}, or its root key, can erase {id}")
            raise UsageError(whose.format(id=row["short"], agency=row["author"]["agency"] or "–"))
    if not session.json:
        for row in rows:
            _tell(row)
        tell_old_nodes(rows[0])
        for line in dict.fromkeys(line for row in rows for line in lost_node_lines(row)):
            note(line)
        if not undo:
            say(_("ground: {ground}; for another, give --ground").format(ground=spoken(GROUNDS_TOLD[ground])))
        note(_("copies saved elsewhere are not erased: pages, tables, bundles, backups"))
    known = _sign(session, path, _orders(session, owner, rows), rows, undo=undo, ground=ground, reason=reason)
    if known is None:
        return 1
    after = erasure_rows(session, ids)
    if session.json:
        print_json({"id": known, "rows": after})
        return 0
    for row in after:
        say_row(f"{row['short']}  {STATES[row['state']]()}")
    return 0


def _orders(session: Session, owner: KeyOwner, rows: Sequence[dict[str, Any]]) -> list[list[bytes]]:
    """The ids to name, by order: these texts, and what of the agency's goes with them, which is said."""
    steps = [step for row in rows for step in row.get("sealed_steps") or ()]
    mine = [step for step in steps if step["agency"] == owner.agency]
    theirs = sorted({step["agency"] or "–" for step in steps} - {owner.agency})
    for is_hit, text in (
        (False, _("your agency's sealed steps are erased with it: {names}")),
        (True, _("its targets and the desk's questions are erased with it: {names}")),
    ):
        names = ", ".join(step["id"][:7] for step in mine if step.get("hit", False) == is_hit)
        if names and not session.json:
            say(text.format(names=names))
    if theirs:
        message = _("sealed steps by others stay until they erase them: {agencies}")
        note(message.format(agencies=", ".join(theirs)))
    orders = [
        [bytes.fromhex(one["id"]) for one in (row, *(row.get("sealed_steps") or ())) if one is row or one in mine]
        for row in rows
    ]
    if not any(step.get("hit") for step in mine):  # else one for each: by that the second key knows what goes together
        orders = [[known for order in orders for known in order]]
    return orders


def _erase_void(
    session: Session, path: Path, owner: KeyOwner, *, void: str | None, reason: str, ground: str, undo: bool
) -> int:
    """Erase all of a revoked key's void texts that are held here."""
    texts = _void(session, owner, void=void)
    author, kinds = texts["author"], ", ".join(f"{count} {_(kind)}" for kind, count in texts["kinds"].items())
    if not texts["ids"]:
        note(_("that key has no void entries with a text here"))
        return 1
    if not texts["may"]:
        whose = _("only coordinators and admins of {agency}, or its root key, can erase what {name} wrote")
        agencies = ", ".join(texts["agencies"]) or "–"
        raise UsageError(whose.format(name=author["name"] or author["key"][:12], agency=agencies))
    if not session.json:
        say(_("void, by {who}: {kinds}").format(who=who_of(texts), kinds=kinds))
    known = _sign(session, path, [texts["ids"]], (), undo=undo, ground=ground, reason=reason)
    if known is None:
        return 1
    after = _void(session, owner, void=void)
    if session.json:
        print_json({"id": known, "closed": after["closed"], "erased": len(texts["ids"]) - len(after["ids"])})
    else:
        say(STATES["closed" if after["ids"] else "erased"]())
    return 0


def _void(session: Session, owner: KeyOwner, *, void: str | None) -> dict[str, Any]:
    return cast("dict[str, Any]", session.ask("void", name=void, key=owner.public))


def _sign(
    session: Session,
    path: Path,
    orders: Iterable[Iterable[bytes]],
    rows: Sequence[dict[str, Any]],
    *,
    reason: str,
    ground: str,
    undo: bool,
) -> EntryId | None:
    """Sign the erasure of these texts. Returns the last entry's id, or None if the user did not confirm."""
    each = [sorted(set(map(EntryId, ids))) for ids in orders]
    parts = [texts[at : at + ERASED_AT_ONCE_MAX] for texts in each for at in range(0, len(texts), ERASED_AT_ONCE_MAX)]
    basis = None if undo else ground
    with misuse():
        encode_erasure(Erasure(tuple(parts[0]), basis, reason))  # refuses a bad reason before anything is asked
    if not confirmed(yes=session.yes):
        note(_("nothing was signed"))
        return None
    before = session.memory.unlocked
    signer = before[path][0] if path in before else None
    if signer is None or isinstance(signer, OpenedKey):  # an open key may read; to destroy, a passphrase is typed
        signer, _owner = session.unlock(path, "officer", "admin", "agency")
    reason = without_names(session, signer, rows, reason)
    with misuse():
        drafts = [("erasure", encode_erasure(Erasure(tuple(part), basis, reason)), ()) for part in parts]
    with session.node() as node:
        return session.sign(node, signer, path, "erasure", drafts)[-1]


def _tell(row: dict[str, Any]) -> None:
    """Print the text's entry, its steps, the records that link to it, and its readers."""
    say_row(f"{row['short']}  {_(row['kind'])}  {who_of(row)}  {when(row['time_ms'])}")
    if row["steps"]:
        say("  " + _("{count} steps are erased with it; receipts stay").format(count=row["steps"]))
    if others := others_steps(row):
        text = _("other agencies lose their steps on it, with attached files: {agencies}. Tell them first")
        say_lines(hanging("  ", text.format(agencies=others), 2))
    if row["links"]:
        names = ", ".join(f"{one['short']} ({one['relation']})" for one in row["links"])
        say("  " + _("these refer to it, and stay: {names}").format(names=names))
    if row["read_by"]:
        names = ", ".join(dict.fromkeys((one["officer"] or {}).get("name") or one["user"] for one in row["read_by"]))
        say("  " + _("read by {names}").format(names=names))
        say("  " + _("the purposes that they gave stay: hamkor consultations {id}").format(id=row["short"]))
