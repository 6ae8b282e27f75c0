"""Share a sealed record with more readers."""

from collections.abc import Sequence

from keys.entropy import system_entropy
from keys.errors import LocalError, UsageError
from keys.locked_memory import close_to_others
from ledger.compartments.audiences import Audiences, hand_over
from ledger.compartments.encryption import prepare_any
from ledger.compartments.lists import members_of
from ledger.compartments.scope import compartment
from ledger.records.view import author_view
from node.app.core.input_errors import digits, misuse
from node.app.core.interaction import can_ask, confirmed
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.reader import answer_map
from node.app.reading.sealed import closed, hand_on_steps, sign_drafts, told_readers
from node.app.reading.suggestions import no_such
from node.app.sealing.parse_readers import directory_of
from node.app.sealing.seal import warn_of_old_nodes
from node.cli.terminal.output import note, print_json, say
from node.cli.views.written import print_delivery
from node.client import Node
from node.client.sealed_access import Mine, fetch
from node.requests.views.reader_names import compartment_text
from node.text.formatting import who_of
from node.text.i18n import _
from node.text.labels import type_label
from protocol.body import encode_step
from protocol.compartment import Definition, definition
from protocol.entry import EntryId
from protocol.sealed_body import contents


def tell(session: Session, *, ids: list[str], to: list[str]) -> int:
    """`tell`: say who will read, ask once, sign. Nothing is signed if one of the records may not be handed on."""
    path, owner = session.key
    with session.node() as node:
        node.ask("prepare", key=owner.public, kind="sealed")
        entries = [_sealed_entry(node, prefix) for prefix in ids]
        sealed = fetch(session.home, node)
        grantees, lists = directory_of(sealed, node, owner.public).resolve(to)
        with misuse():
            audiences = [*([definition(grantees)] if grantees else []), *lists]
        close_to_others()
        mine = sealed.open(session.signer(path)[0])
        records = {one.record: one for one in (_tellable(mine, entry) for entry in entries)}
        work = {audience: [one for one in records.values() if _is_news(one, audience)] for audience in audiences}
        if not any(work.values()):
            note(_("they read it already; nothing was written"))
            return _report(session, mine, [], audiences)
        for audience in audiences:
            if not compartment(sealed.held, audience).people:
                raise UsageError(
                    "nobody reads as {readers} now; nothing was written",
                    readers=compartment_text(sealed.held, audience),
                )
            warn_of_old_nodes(node, sealed, audience, "grant")
        if not _confirm(session, mine, list(records), audiences):
            note(_("nothing was signed"))
            return 1
        signed: list[EntryId] = []
        for audience, told in work.items():  # fetched again, because the question took time
            signed += _sign(session, node, Mine(fetch(session.home, node), mine.ring), told, audience)
        hand_on_steps(session, node, mine.ring)
    _report(session, mine, list(records), audiences)
    print_delivery(session, WriteResult(tuple(signed)))
    return 0


def _sealed_entry(node: Node, prefix: str) -> EntryId:
    answer = node.ask("record", prefix=digits(prefix))
    if not isinstance(answer, dict):
        raise no_such(node, digits(prefix))
    if "sealed" not in answer:
        raise UsageError("{id} is in plain: every agency reads it already", id=prefix)
    return EntryId(bytes.fromhex(str(answer["sealed"])))


def _tellable(mine: Mine, entry: EntryId) -> Audiences:
    """Who reads the record that an entry is, or is a step on. Raises where this officer may not hand it on."""
    records, who = mine.opened.records, mine.sealed.held.people
    if entry not in records.items:
        raise closed(entry.hex())
    record = records.record_of(entry)
    audiences, short = mine.courier.audiences(record), record.hex()[:7]
    if audiences is None or not records.thread(record):
        raise UsageError("{id} is no sealed record that counts, so it is not handed on", id=short)
    if records.is_withdrawn(who.authority, record):
        raise UsageError("{id} was taken back by its agency, so it is not handed on", id=short)
    if not audiences.admits(mine.ring.public):
        raise LocalError("you no longer read {id}; one of its readers can hand it on: hamkor show {id}", id=short)
    if mine.courier.restricted_to(record) not in (None, who.agency(mine.ring.public)):
        author = author_view(who.authority, records.items[record].entry.key)
        raise LocalError(
            "{id} is marked {mark}: only {agency} may hand it on. Ask {name}: hamkor comment {id}",
            id=short,
            mark=mine.opened.mark(record),
            agency=author["agency"],
            name=who_of({"author": author}),
        )
    return audiences


def _is_news(record: Audiences, audience: Definition) -> bool:
    """Whether a tell could add a reader, now or when a list changes. An earlier tell may be repeated."""
    fixed = record.home.owner is None and audience.owner is None
    return audience != record.home and not (
        fixed and set(members_of(record.held, audience)) <= set(record.home.readers)
    )


def _confirm(session: Session, mine: Mine, records: Sequence[EntryId], audiences: Sequence[Definition]) -> bool:
    for record in records:
        view = answer_map(mine.desk.look_up({"op": "show", "prefix": record.hex()}))
        about = view["marked"] or view.get("summary", "")  # the text of a marked record is shown for a purpose only
        note(" ".join(f"{record.hex()[:7]} {type_label(str(view['type']))}: {about}".split()))
    readers = "; ".join(told_readers(mine.sealed, audience) for audience in audiences)
    note(_("who will be able to read it: {readers}").format(readers=readers))
    note(_("They get its comments and files, and all that is added later. This cannot be taken back."))
    if not session.yes and not can_ask():
        raise UsageError("nothing was written: confirm these readers once, at the prompt or with --yes")
    return confirmed(yes=session.yes)


def _sign(
    session: Session, node: Node, mine: Mine, records: Sequence[Audiences], audience: Definition
) -> list[EntryId]:
    """For each record a step that tells its readers of this, and the grant for the new ones."""
    if not records:
        return []
    held = mine.sealed.held
    places = dict.fromkeys([audience, *(one.home for one in records)])
    pens = {place: prepare_any(held, mine.ring, place, system_entropy) for place in places}
    drafts = [draft for pen in pens.values() for draft in pen.drafts]
    for one in records:
        _tellable(mine, one.record)
        step = encode_step(one.record, "tell", {"readers": compartment_text(held, audience)})
        drafts.append(pens[one.home].seal(contents("step", (one.record,), step)))
        keys = mine.courier.keys(mine.courier.entries(one.record, mine.ring.public))
        drafts += hand_over(pens[audience], one.record, keys)
    return sign_drafts(session, node, drafts)


def _report(session: Session, mine: Mine, records: Sequence[EntryId], audiences: Sequence[Definition]) -> int:
    readers = [compartment_text(mine.sealed.held, audience) for audience in audiences]
    if session.json:
        print_json({"records": list(records), "readers": readers})
    else:
        for record in records:
            say(_("{id} is handed on to {readers}").format(id=record.hex()[:7], readers=", ".join(readers)))
    return 0
