"""After `add --to`: keeps what a sealed record names as targets, so that asking is nothing that one can forget."""

from collections import defaultdict
from collections.abc import Mapping, Sequence

from keys.errors import HamkorError, UsageError
from ledger.hits.forms import named_in
from node.app.core.interaction import can_ask
from node.app.core.plain_text_rules import never_plain
from node.app.core.session import Session
from node.app.hits.news import own_phone
from node.app.hits.queries import desks_at, targets_of, write_targets
from node.app.hits.summaries import listed
from node.client import Node
from node.client.sealed_access import fetch
from node.text.i18n import _, spoken
from protocol.codec import Value
from protocol.compartment import Definition
from protocol.entry import EntryId
from protocol.hit import KEEP, SILENT, TargetBody


def keep_named(
    session: Session, node: Node, type_name: str, written: Sequence[tuple[EntryId, Definition, Mapping[str, Value]]]
) -> None:
    """Write the targets of these records, and leave a sentence on it. The records are written, so nothing is raised.

    Unless an option says so, that is done only at a terminal, where there is a desk, and not for TLP RED.
    """
    is_told, mode = session.hit != "auto", SILENT if session.hit == SILENT else KEEP
    targets: dict[Definition, list[TargetBody]] = defaultdict(list)
    for known, where, fields in written:
        if is_told or (can_ask() and never_plain(fields) != "RED"):
            targets[where] += targets_of(named_in(type_name, fields), mode, "", own_phone(session), known)
    texts = [one.text for found in targets.values() for target in found for one in target.selectors]
    say = session.memory.last_words.append
    if not texts:
        if is_told:
            say(_("It names no plate, phone, paper, or person with a year of birth."))
        return
    try:
        if not is_told and not _has_desk(session, node):
            return
        for where in filter(targets.get, targets):
            write_targets(session, node, targets[where], where)
    except HamkorError as error:
        say(_("The record is written, but nobody was asked about it: {why}").format(why=spoken(error.told)))
        return
    if mode == SILENT:
        text = _("Once a second person at your desk agrees, you are told of who asks for {what}, and they are not.")
    else:
        text = _("Who asks for {what} is told to call your desk, and you are told of them: hamkor hits")
    say(text.format(what=listed(texts)))


def _has_desk(session: Session, node: Node) -> bool:
    try:
        return bool(node.ask("desks")) and session.key[1].agency in desks_at(node, fetch(session.home, node, ()))
    except UsageError:  # the node still runs the program before an upgrade
        return False
