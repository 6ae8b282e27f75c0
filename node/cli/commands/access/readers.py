"""`hamkor readers`: named lists of readers, which change (SPEC.md 13.9). `--to NAME` writes for one."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Any, Final

from keys.errors import LocalError, UsageError
from keys.signing import PublicKey
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.holders import Holders, envelope_of
from ledger.compartments.key_repair import state
from ledger.compartments.lists import change_list, members_of, named_lists
from ledger.compartments.scope import grantees_ever, is_of_owner, may_leave
from ledger.compartments.shared_node import unshown_spaces
from node.app.core.files import read_card
from node.app.core.input_errors import misuse
from node.app.core.interaction import can_ask, confirmed
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.sealed import grantees_text, help_newcomers
from node.app.sealing.parse_readers import Directory, directory_of, lists_called
from node.cli.parsing.arguments import Parser, add_key, runs
from node.cli.terminal.output import alarm, bold, note, print_json, say, say_row
from node.cli.views.written import print_delivery
from node.client import Node
from node.client.sealed_access import fetch
from node.requests.sealed.key_reports import crossing_rows
from node.requests.views.reader_names import compartment_text, former_rows, grantee_rows, list_text, reader_text
from node.text.access import crossing_text, reader_lines
from node.text.i18n import _
from protocol.compartment import Definition, Grantee, list_definition
from protocol.limits import COMPARTMENT_READERS_MAX

_NAME: Final = re.compile(r"\w[\w'‘’-]{0,39}")


def declare(parser: Parser) -> None:
    """The arguments of `readers`."""
    runs(parser, readers, "hamkor readers shamol --add Tosheva,imt-4")
    parser.add_argument("name", nargs="?", metavar="LIST", help=_("without it, all lists are shown"))
    parser.add_argument("--add", action="append", metavar="NAME,...", help=_("they read all of it, from the start"))
    parser.add_argument("--remove", action="append", metavar="NAME,...", help=_("they read nothing new"))
    parser.add_argument("--unread", action="store_true", help=_("whom to ask about what this node cannot open"))
    parser.add_argument("--yes", action="store_true", help=_("do not ask whether these are the right readers"))
    add_key(parser)


def readers(
    session: Session, *, name: str | None, add: list[str] | None, remove: list[str] | None, unread: bool
) -> int:
    """`readers`: show lists, or change one. Exit 1 where there is none, or the change is not confirmed."""
    with session.node() as node:
        if add or remove:
            if not name:
                raise UsageError("which list? For example: hamkor readers shamol --add Tosheva")
            return _change(session, node, name, add or [], remove or [])
        if unread:
            return _unread(session, node)
        held = fetch(session.home, node).held
    lists = lists_called(held, name) if name else named_lists(held)
    _show(session, held, lists)
    if not lists:
        note(_("no such list is known here; to begin one: hamkor readers NAME --add WHO"))
    return 0 if lists else 1


def _unread(session: Session, node: Node) -> int:
    """For whom the entries are sealed that this node does not open: they can search them."""
    sealed, me = fetch(session.home, node), read_card(session.home.card_path).key
    held, holders, unshown = sealed.held, Holders(sealed.held), unshown_spaces(sealed.held, me)
    envelopes = [envelope_of(item.entry) for item in sealed.entries if item.entry.space in held.definitions]
    counts = Counter(one.space for one in envelopes if one.space in unshown or me not in holders.of_entry(one))
    rows = [(count, compartment_text(held, held.definitions[space])) for space, count in counts.most_common()]
    if session.json:
        print_json({"unread": [{"count": count, "readers": names} for count, names in rows]})
    else:
        for count, names in rows:
            say_row(_("{entries} for {readers}").format(entries=count, readers=names))
    return 0 if rows else 1


def _change(session: Session, node: Node, name: str, add: Sequence[str], remove: Sequence[str]) -> int:
    path, owner = session.key
    node.ask("prepare", key=owner.public, kind="readers")
    directory = directory_of(fetch(session.home, node, ()), node, owner.public)
    held, existing = directory.held, directory.own_list(name, changing=bool(add))
    if existing is None and not add:
        raise UsageError("no such list is known here; to begin one: hamkor readers NAME --add WHO")
    chosen = existing or _new_list(directory, name)
    added, nested = directory.resolve(add)
    if nested:
        raise UsageError("a list cannot be put on a list; name its readers")
    removed = directory.among(grantees_ever(held, chosen), remove)
    if set(added) & set(removed):
        raise UsageError("the same reader is both added and removed; nothing was written")
    if existing is None:
        added += [one for one in held.people.grantees(owner.public) if one.name]
    _check(held, chosen, owner.public, added, removed)
    if not _confirm(session, held, chosen, added, removed):
        note(_("nothing was signed"))
        return 1
    if owner.rank == "admin":
        session.memory.unlocked[path] = session.unlock(path, "admin")
    signer = session.signer(path)[0]
    with misuse():
        drafts = [
            *((one.kind, one.body, ()) for one in state(held, chosen)),
            *change_list(held, chosen, added, removed),
        ]
    ids = session.sign(node, signer, path, "readers", drafts)
    help_newcomers(session, node, fetch(session.home, node).open(signer))
    _show(session, fetch(session.home, node).held, [chosen])
    print_delivery(session, WriteResult(tuple(ids)), node)
    return 0


def _new_list(directory: Directory, typed: str) -> Definition:
    who = directory.held.people
    agency = who.agency(directory.key)
    assert agency is not None, "the node has said that this key may write"
    name = typed.strip().casefold().removeprefix(f"{reader_text(who, Grantee(agency))}:")
    if not _NAME.fullmatch(name):
        raise UsageError("a list's name is one word of at most 40 letters and digits, such as shamol")
    if directory.is_taken(name):
        raise UsageError("{name} is the name of a unit, an agency or a person; choose another", name=name)
    note(_("{name} is a new list of your agency. Every agency sees its name and who is on it.").format(name=name))
    with misuse():
        return list_definition(agency, name)


def _check(
    held: Catalogue, chosen: Definition, key: PublicKey, added: Sequence[Grantee], removed: Sequence[Grantee]
) -> None:
    """Raise where the change would not count, or would make the list too long."""
    if not is_of_owner(held, chosen, key) and (added or not all(may_leave(held, key, one) for one in removed)):
        raise LocalError(
            "only the agency that owns {list} changes it; you can take your own name off it",
            list=list_text(held.people, chosen),
        )
    if added and len({*members_of(held, chosen), *added} - set(removed)) > COMPARTMENT_READERS_MAX:
        raise UsageError("a list has at most {count} readers; name units", count=COMPARTMENT_READERS_MAX)


def _confirm(
    session: Session, held: Catalogue, chosen: Definition, added: Sequence[Grantee], removed: Sequence[Grantee]
) -> bool:
    name, who = list_text(held.people, chosen), held.people
    if added:
        text = _("Will read all that was written for {list}, from the start: {readers}")
        note(text.format(list=name, readers=grantees_text(held, added)))
    if removed:
        text = _("Will keep what they had, and read nothing new by those who have heard of this: {readers}")
        note(text.format(readers=grantees_text(held, removed)))
        leaving = {key for one in removed for key in who.of(one)}
        staying = {*members_of(held, chosen), *added} - set(removed)
        if through := [one for one in staying if not leaving.isdisjoint(who.of(one))]:
            alarm(_("Some of them go on reading as: {readers}").format(readers=grantees_text(held, through)))
        if not any(map(who.of, staying)):
            alarm(_("Nobody will be left on it. Only a former reader who is added again can pass its keys on."))
    if added and not session.yes and not can_ask():
        raise UsageError("nothing was written: confirm these readers once, at the prompt or with --yes")
    return confirmed(yes=session.yes)


def _show(session: Session, held: Catalogue, lists: Iterable[Definition]) -> None:
    holders = Holders(held)
    views = [_view(holders, one) for one in lists]
    if session.json:
        print_json({"lists": views})
        return
    for view in views:
        say_row(bold(view["list"]))
        for line in reader_lines({**view, "readers": [row | {"list": ""} for row in view["readers"]]}):
            say_row("  " + line)
        if view["waiting"]:
            text = _("wait for its keys, which the next reader's program gives them: {names}")
            say("  " + text.format(names=", ".join(view["waiting"])))
        for row in view["crossed"]:
            alarm(crossing_text(row))


def _view(holders: Holders, chosen: Definition) -> dict[str, Any]:
    held = holders.held
    space = chosen.space(held.network_id)
    now, epochs = holders.readers(space), [holders.of_epoch(space, epoch) for epoch in held.used.get(space, ())]
    return {
        "list": list_text(held.people, chosen),
        "readers": grantee_rows(held, chosen),
        "former": former_rows(held.people, {key for keys in epochs for key in keys} - now),
        "waiting": sorted({held.people.authority.standings[key].name for keys in epochs for key in now - keys}),
        "crossed": crossing_rows(held, chosen),
    }
