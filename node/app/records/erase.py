"""Order the erasure of texts, and report how far it has got."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, Final, cast

from keys.errors import FormatError, HamkorError, UsageError
from keys.keyfile import KeyOwner
from keys.signing import SigningKey
from keys.unlocked_key import OpenedKey
from ledger.entries.ledger import Ledger
from ledger.entries.rows import said_at
from ledger.search.index import HISTORY_MAX
from ledger.search.personal_words import personal_spans
from node.app.core.input_errors import digits, misuse
from node.app.core.interaction import confirmed
from node.app.core.session import Session
from node.app.reading.local_cleanup import drop_leftovers
from node.app.reading.store import open_reader
from node.cli.terminal.output import hanging, note, print_json, say, say_lines, say_row
from node.client import Node
from node.client.offline import up_to_date
from node.client.sealed_access import fetch
from node.text.formatting import when, who_of
from node.text.i18n import _, spoken
from protocol.codec import Value, decode
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.limits import BODY_BYTES_MAX, ERASED_AT_ONCE_MAX
from protocol.sentences import GROUNDS_TOLD

_GAP: Final = "[…]"
STATES = {
    "kept": lambda: _("is here"),
    "closed": lambda: _("closed; a second key of the agency erases it by the same command"),
    "erased": lambda: _("erased"),
}


def erase(session: Session, *, ids: list[str], void: str | None, reason: str, ground: str, undo: bool) -> int:
    """`erase`: one key closes the texts, a second one of the same agency erases them. Exit 1 when not confirmed."""
    if bool(ids) == bool(void):
        raise UsageError("give ids, or with --void a key that was revoked")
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
            raise UsageError("{id} holds keys and no text; others need these keys to open their texts", id=row["short"])
        if not row["can_go"]:
            raise UsageError("{id} decides or attests something; it cannot be erased", id=row["short"])
        if not row["may"]:
            raise UsageError(
                "only coordinators and admins of {agency}, or its root key, can erase {id}",
                id=row["short"],
                agency=row["author"]["agency"] or "–",
            )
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


def without_names(session: Session, signer: SigningKey, rows: Sequence[Mapping[str, Any]], reason: str) -> str:
    """The reason, less the names, plates and phones of the texts that go. rows: the node's facts about these.

    Call it only when the erasure is about to be signed: it tells a little of marked and closed texts.
    """
    bodies = _bodies(session, signer, rows)
    spans = personal_spans(reason, [value for texts in bodies.values() for value in _decoded(texts)])
    if spans:
        text = _("{words} would stay in the ledger for ever, so the reason is signed without that")
        note(text.format(words=", ".join(reason[start:stop] for start, stop in spans)))
    for start, stop in reversed(spans):
        reason = reason[:start] + _GAP + reason[stop:]
    unread = [row for row in rows if not bodies.get(row["id"])]
    earlier = [word["reason"] for row in unread for word in row["words"] if word["counts"] and _GAP in word["reason"]]
    if earlier:
        note(
            _("names were taken out of the first key's reason, so that one is signed again: {text}").format(
                text=earlier[0]
            )
        )
        return str(earlier[0])
    if unread:
        note(_("this key cannot open the text, so the reason was not compared with the names in it"))
    return reason


def _bodies(session: Session, signer: SigningKey, rows: Sequence[Mapping[str, Any]]) -> dict[str, list[bytes]]:
    """For each id the bodies of that entry and of the steps on it, as far as they can be read."""
    bodies: dict[str, list[bytes]] = {}
    if sealed := [EntryId(bytes.fromhex(row["id"])) for row in rows if row["kind"] == "sealed"]:
        with session.node() as node:
            records = fetch(session.home, node, with_hits=True).open(signer).opened.records
        for known in records.items.keys() & sealed:
            bodies[known.hex()] = [item.entry.body or b"" for item in records.thread(known) or [records.items[known]]]
    try:
        with open_reader(session.home) as ledger:
            index = up_to_date(session.home, ledger)
            for plain in (bytes.fromhex(row["id"]) for row in rows if row["kind"] != "sealed"):
                entries = [plain, *index.steps_of(plain, HISTORY_MAX)]
                bodies[plain.hex()] = [body for one in entries if (body := _stored_body(ledger, one))]
    except HamkorError as error:  # the store may be another account's; that must not stop an erasure
        note(spoken(error.told))
    return bodies


def _stored_body(ledger: Ledger, known: bytes) -> bytes | None:
    """The body of an entry, even if the first key has closed it."""
    entry = ledger.entry(known)
    if entry is None or entry.body is not None:
        return None if entry is None else entry.body
    log = ledger.log(entry.key)
    with ledger.storage.read() as view:
        return said_at(view, log, entry.seq).body if log is not None and entry.seq < log.held else None


def _decoded(bodies: Sequence[bytes]) -> Iterator[Value]:
    for body in bodies:
        with suppress(FormatError):  # a malformed body has no fields
            yield decode(body, size_max=BODY_BYTES_MAX)


def erasure_rows(session: Session, ids: list[str], key: bytes | None = None) -> list[dict[str, Any]]:
    """The node's erasure facts for each of these texts. Raises UsageError for an unknown id."""
    with session.node() as node:
        drop_leftovers(session, node)
        found = [(known, _with_sealed_steps(session, node, digits(known), key)) for known in ids]
    for known, row in found:
        if row is None:
            raise UsageError("there is no entry {id} here", id=known)
    return [cast("dict[str, Any]", row) for _known, row in found]


def _with_sealed_steps(session: Session, node: Node, prefix: str, key: bytes | None) -> Value:
    """A text's erasure facts, plus the sealed steps on it that the caller's key opens."""
    request: dict[str, Value] = {"op": "erasure", "prefix": prefix, "key": key}
    row = node.ask("erasure", prefix=prefix, key=key)
    if key is None or not isinstance(row, dict) or row["kind"] != "sealed":
        return row
    from node.app.hits.queries import own_companions  # imported late: most erased texts are plain
    from node.app.reading.sealed import with_mine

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
