"""Shows and changes named lists of readers (SPEC.md 13.9)."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Final, TypedDict

from keys.errors import LocalError, UsageError
from keys.signing import PublicKey
from keys.translatable import translatable, with_advice
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.holders import Holders, envelope_of
from ledger.compartments.key_repair import state
from ledger.compartments.lists import change_list, find_named_lists, members_of
from ledger.compartments.scope import belongs_to_owner, list_all_time_readers, may_remove_reader
from ledger.compartments.shared_node import find_hidden_spaces
from node.api.calls.rows import FormerReader, ReaderRow
from node.api.calls.sealed import CrossedListChange
from node.api.calls.writing import PrepareRequest
from node.api.request import send
from node.app.core.files import read_card
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import can_ask, confirmed, notify
from node.app.core.results import WriteResult
from node.app.core.sealed_signing import help_newcomers
from node.app.core.session import Session
from node.app.sealing.parse_readers import Directory, build_directory, find_lists_by_name
from node.app.sealing.reader_text import grantees_text
from node.app.sealing.seal import clarify_typed_names, unconfirmed_readers_error
from node.client.sealed_access import fetch, fetch_keys
from node.requests.sealed.key_reports import crossing_rows
from node.requests.sealed.reader_names import compartment_text, former_rows, grantee_rows, list_text, reader_text
from node.text.i18n import _
from node.text.notices import Notice
from protocol.compartment import Definition, Grantee, list_definition
from protocol.limits import COMPARTMENT_READERS_MAX

_LIST_NAME: Final = re.compile(r"\w[\w'‘’-]{0,39}")
NO_SUCH_LIST: Final = with_advice(
    translatable("this node knows no reader list with that name"),
    translatable("to create one: hamkor readers NAME --add WHO"),
)


class ReaderListRow(TypedDict):
    """One list of readers as it stands now."""

    readers: list[ReaderRow]
    former: list[FormerReader]
    waiting: list[str]  # the names of readers who lack some of its keys
    crossed: list[CrossedListChange]
    list: str


class UnreadableCount(TypedDict):
    """How many entries that this node cannot open are sealed for the same readers."""

    count: int
    readers: str


@dataclass(frozen=True, slots=True)
class ListChangeResult(WriteResult):
    """The outcome of changing a list. `lists` has the list as it is afterwards, unless the person declined."""

    lists: tuple[ReaderListRow, ...] = ()


def find_reader_lists(session: Session, name: str | None = None) -> list[ReaderListRow]:
    """Return the lists of all agencies that have this name, or every list."""
    with session.node() as node:
        catalogue = fetch_keys(session.home, node).held
    return _describe_lists(catalogue, find_lists_by_name(catalogue, name) if name else find_named_lists(catalogue))


def count_unreadable_entries(session: Session) -> list[UnreadableCount]:
    """Count the sealed entries that this node does not open by their readers, who can be asked to search them."""
    with session.node() as node:
        sealed = fetch(session.home, node)
    catalogue, node_key = sealed.held, read_card(session.home.card_path).key
    holders, hidden_spaces = Holders(catalogue), find_hidden_spaces(catalogue, node_key)
    envelopes = [envelope_of(stored.entry) for stored in sealed.entries if stored.entry.space in catalogue.definitions]
    counts = Counter(
        envelope.space
        for envelope in envelopes
        if envelope.space in hidden_spaces or node_key not in holders.of_entry(envelope)
    )
    return [
        {"count": count, "readers": compartment_text(catalogue, catalogue.definitions[space])}
        for space, count in counts.most_common()
    ]


def change_reader_list(session: Session, name: str, *, add: Sequence[str], remove: Sequence[str]) -> ListChangeResult:
    """Add and remove readers, after a confirmation. A list that does not exist is created, with the officer on it."""
    with session.node() as node:
        path, owner = session.key
        send(node, PrepareRequest(key=owner.public, kind="readers"))  # fails early if the key may not write
        directory = build_directory(fetch_keys(session.home, node), node, owner.public)
        catalogue, existing = directory.catalogue, directory.find_list(name, prefer_own=bool(add))
        if existing is None and not add:
            raise UsageError(NO_SUCH_LIST)
        reader_list = existing or _define_list(directory, name)
        added, nested_lists = directory.resolve(clarify_typed_names(session, node, directory, add))
        if nested_lists:
            raise UsageError("a reader list cannot contain another list; add that list's readers by name")
        removed = directory.select_members(list_all_time_readers(catalogue, reader_list), remove)
        if set(added) & set(removed):
            raise UsageError("the same reader is both added and removed; nothing was written")
        if existing is None:
            added += [grantee for grantee in catalogue.people.grantees(owner.public) if grantee.name]
        _check_change(catalogue, reader_list, owner.public, added, removed)
        if not _confirm_change(session, catalogue, reader_list, added, removed):
            return ListChangeResult(notices=(Notice(_("nothing was signed")),), is_declined=True)
        if owner.rank == "admin":
            session.memory.unlocked[path] = session.unlock(path, "admin", signs="readers", node=node)
        signer = session.signer(path)[0]
        with as_usage_error():
            definitions = [(draft.kind, draft.body, ()) for draft in state(catalogue, reader_list)]
            drafts = [*definitions, *change_list(catalogue, reader_list, added, removed)]
        ids = session.sign(node, signer, path, "readers", drafts)
        help_newcomers(session, node, fetch_keys(session.home, node).open(signer))
        lists = _describe_lists(fetch_keys(session.home, node).held, [reader_list])
    return ListChangeResult(tuple(ids), lists=tuple(lists))


def _define_list(directory: Directory, typed_name: str) -> Definition:
    """Return the definition of a new list of the writer's agency, and warn that its name is public."""
    people = directory.catalogue.people
    agency = people.agency(directory.key)
    assert agency is not None, "the node has said that this key may write"
    name = typed_name.strip().casefold().removeprefix(f"{reader_text(people, Grantee(agency))}:")
    if not _LIST_NAME.fullmatch(name):
        raise UsageError("a list name must be one word of at most 40 letters and digits, such as shamol")
    if directory.is_taken(name):
        raise UsageError("{name} is the name of a unit, an agency or a person; choose another", name=name)
    template = _("{name} is a new reader list of your agency. Every agency can see its name and members.")
    notify(Notice(template.format(name=name)))
    with as_usage_error():
        return list_definition(agency, name)


def _check_change(
    catalogue: Catalogue, reader_list: Definition, key: PublicKey, added: Sequence[Grantee], removed: Sequence[Grantee]
) -> None:
    """Check that `key` may make this change, and that the list does not become too long."""
    only_leaves = not added and all(may_remove_reader(catalogue, key, reader) for reader in removed)
    if not belongs_to_owner(catalogue, reader_list, key) and not only_leaves:
        raise LocalError(
            "only the agency that owns {list} can change it; you can only remove yourself from the list",
            list=list_text(catalogue.people, reader_list),
        )
    if added and len({*members_of(catalogue, reader_list), *added} - set(removed)) > COMPARTMENT_READERS_MAX:
        raise UsageError(
            "a list can have at most {count} readers; add units instead of people", count=COMPARTMENT_READERS_MAX
        )


def _confirm_change(
    session: Session,
    catalogue: Catalogue,
    reader_list: Definition,
    added: Sequence[Grantee],
    removed: Sequence[Grantee],
) -> bool:
    """Explain what the change means for each reader, and return whether the person agrees."""
    people = catalogue.people
    if added:
        text = _("These readers can then read everything for {list}, including earlier records: {readers}")
        notify(Notice(text.format(list=list_text(people, reader_list), readers=grantees_text(catalogue, added))))
        if catalogue.used.get(reader_list.space(catalogue.network_id)):  # something was sealed for the list
            text = _("That includes any records marked TLP RED or AMBER+STRICT. If there are any, ask their authors.")
            notify(Notice(text, is_alarm=True))
    if removed:
        text = _(
            "These readers keep what they have, but cannot read new entries from nodes that know of the removal: "
            "{readers}"
        )
        notify(Notice(text.format(readers=grantees_text(catalogue, removed))))
        text = _(
            "They can then no longer write on this list's alerts, tasks, exhibits and cases, even their own, and "
            "will not learn that an alert has ended. First share with them what they still work on."
        )
        notify(Notice(text, command="hamkor tell ID --to WHO", is_alarm=True))
        leaving_keys = {key for reader in removed for key in people.of(reader)}
        staying = {*members_of(catalogue, reader_list), *added} - set(removed)
        if overlapping := [reader for reader in staying if not leaving_keys.isdisjoint(people.of(reader))]:
            text = _("Some of them can still read as members of: {readers}")
            notify(Notice(text.format(readers=grantees_text(catalogue, overlapping)), is_alarm=True))
        if not any(map(people.of, staying)):
            text = _("The list will be empty. Only a former reader who is added again can share its keys.")
            notify(Notice(text, is_alarm=True))
    if added and not session.yes and not can_ask():
        raise unconfirmed_readers_error()
    return confirmed(yes=session.yes)


def _describe_lists(catalogue: Catalogue, lists: Iterable[Definition]) -> list[ReaderListRow]:
    holders, people = Holders(catalogue), catalogue.people
    rows: list[ReaderListRow] = []
    for reader_list in lists:
        space = reader_list.space(catalogue.network_id)
        current_keys = holders.readers(space)
        keys_by_epoch = [holders.of_epoch(space, epoch) for epoch in catalogue.used.get(space, ())]
        former_keys = {key for keys in keys_by_epoch for key in keys - current_keys}
        waiting_keys = {key for keys in keys_by_epoch for key in current_keys - keys}
        crossings: list[Any] = crossing_rows(catalogue, reader_list)
        rows.append(
            {
                "list": list_text(people, reader_list),
                "readers": grantee_rows(catalogue, reader_list),
                "former": former_rows(people, former_keys),
                "waiting": sorted({people.authority.standings[key].name for key in waiting_keys}),
                "crossed": crossings,
            }
        )
    return rows
