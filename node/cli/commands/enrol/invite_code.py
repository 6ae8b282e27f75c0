"""Shows a code for the telephone, waits for the machine on which it is typed, and certifies that (SPEC.md 19.3)."""

import shlex
import time
from contextlib import suppress
from pathlib import Path
from typing import Final

from keys.errors import BusyError, HamkorError, UsageError
from keys.keyfile import KeyOwner
from keys.paths import exists
from node.api.calls.members import VisitAnswer, VisitorFile, VisitRequest
from node.api.request import send
from node.app.admin.acts import sign_acts, unlock_certifier
from node.app.admin.certify import draft_certificates, find_needed
from node.app.core.files import numbered_paths, write_new
from node.app.core.interaction import agreed, can_ask, new_action
from node.app.enrolment.invitation import invitation_of, own_addresses, own_hosts
from node.app.enrolment.new_home import import_invitation
from node.cli.commands.enrol.key_cards import card_text
from node.cli.commands.enrol.namesakes import with_own_names
from node.cli.commands.enrol.reachability import warn_if_invitation_is_useless
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.cli.views.bundles import print_admitted
from node.client import Node, open_node
from node.client.sealed_access import fetch_people
from node.home import Home
from node.text.i18n import _
from protocol.card import decode_card_file
from protocol.invitation import decode_invitation, encode_invitation
from protocol.spoken_words import to_words

_POLL_S: Final = 0.5


def invite_by_code(session: TerminalSession, home: Home, *, key: Path | None, for_officer: bool = False) -> int:
    """Show a code, and wait for the machine that types it. The key is unlocked before anybody is called."""
    with open_node(home) as node:
        if not node.running:
            raise BusyError(
                "to invite by code, start the node first: hamkor run; or write a file instead: hamkor invite -o FILE"
            )
        certifier = None
        if key is not None:
            unlock_certifier(session, key, node=node)
            certifier = session.key_owner(key, "agency", "admin")
        invitation, _log_count = invitation_of(home, for_code=True)
        meeting = send(node, VisitRequest(state="open", file=encode_invitation(invitation)))
        try:
            if not for_officer:
                warn_if_invitation_is_useless(home, own_addresses(home)[:1])
            _print_code(session, home, meeting, for_officer=for_officer)
            delivery = _wait_for_guest(node, meeting["secret"])
            if delivery is None:
                note(_("nobody connected; the code has expired"))
                return 1
            if delivery["file"].startswith(b"hamkor invitation "):
                return _take_certificate(session, home, node, meeting["secret"], delivery)
            status = _decide_on_guest(session, home, node, meeting["secret"], delivery, certifier, key=key)
        except BaseException:
            with suppress(HamkorError):
                send(node, VisitRequest(secret=meeting["secret"], state="refused"))
            raise
    card = decode_card_file(delivery["file"])
    is_new_node = not status and card.rank == "node" and certifier is not None and certifier.agency == card.agency
    if is_new_node and session.is_answering:
        with suppress(EOFError, KeyboardInterrupt), new_action():  # the node stays certified
            if agreed(_("Stay on the telephone. Create a second code, for an officer's key?")):
                invite_by_code(session, home, key=key, for_officer=True)
    return status


def _print_code(session: TerminalSession, home: Home, meeting: VisitAnswer, *, for_officer: bool) -> None:
    words = to_words(meeting["secret"])
    hosts = list(own_hosts(home))
    if session.json:
        print_json({"code": words, "hosts": hosts, "left_s": meeting["left_s"]})
        return
    text = _("On the new machine, type within {minutes} minutes:")
    if for_officer:
        text = _("The officer types this when asked for it, within {minutes} minutes:")
    say(text.format(minutes=-(-meeting["left_s"] // 60)))
    say()
    say(f"  {'' if for_officer else 'hamkor setup '}{(hosts or ['ADDRESS'])[0]} {words}")
    say()
    if not for_officer and can_ask():
        text = _("For an officer's key, type {command} there, and then this address and these words.")
        say(text.format(command="hamkor officer new"))
    if len(hosts) > 1:
        say(_("This machine has other addresses too: {hosts}").format(hosts=", ".join(hosts[1:])))
    say(_("Waiting for the other machine ..."))


def _wait_for_guest(node: Node, secret: bytes) -> VisitorFile | None:
    """Wait for the guest's file and return it, or None if the code expires. Attempts with a wrong code are reported."""
    wrong = None
    while True:
        try:
            meeting = send(node, VisitRequest(secret=secret))
        except BusyError:
            raise
        except HamkorError:
            return None
        if meeting["brought"]:
            return meeting["brought"][0]
        if wrong is not None and meeting["wrong"] > wrong:
            note(_("somebody typed a wrong code: check the words with them"))
        wrong = meeting["wrong"]
        time.sleep(_POLL_S)


def _decide_on_guest(
    session: TerminalSession,
    home: Home,
    node: Node,
    secret: bytes,
    delivery: VisitorFile,
    certifier: KeyOwner | None,
    *,
    key: Path | None,
) -> int:
    """Show who came, and certify them if that is wanted and possible here. Return the exit status."""
    card = decode_card_file(delivery["file"])
    if not session.json:
        say(_("Connection from {host}: {card}").format(host=delivery["from"], card=card_text(card)))
    if key is None or certifier is None or certifier.agency != card.agency:
        return _save_card_for_agency(session, node, secret, delivery["file"], certifier)
    if card.rank != "node" and session.yes:
        raise UsageError("--yes certifies only nodes, and this is a person's card; repeat the command without --yes")
    if not session.yes:
        if not can_ask():
            raise UsageError("cannot ask to confirm the new node without a terminal: add --yes")
        if not agreed(_("Certify it?"), default=set(card.roles) <= {"officer"} and card.rank in ("node", "officer")):
            send(node, VisitRequest(secret=secret, state="refused"))
            return 1
    people = fetch_people(home.charter(), node)
    acts = draft_certificates(people.authority, certifier, [card])
    (act,) = with_own_names(session, people, certifier.public, acts, same_person=False)
    ids = sign_acts(session, key, [act], node) if find_needed(home.charter(), people, certifier.public, [act]) else []
    with suppress(HamkorError):  # the code may have expired meanwhile, but the certificate is valid
        send(node, VisitRequest(secret=secret, state="done", file=encode_invitation(invitation_of(home)[0])))
    if session.json:
        print_json({"certified": card.key, "name": card.name, "ids": ids})
    elif card.rank != "node":
        say(_("{agency} has certified the key of {name}.").format(agency=card.agency, name=act.name))
    else:
        say(
            _("{agency} has certified {name}; it can connect as soon as it is started").format(
                agency=card.agency, name=card.name
            )
        )
    return 0


def _take_certificate(session: TerminalSession, home: Home, node: Node, secret: bytes, delivery: VisitorFile) -> int:
    """Import the certificate of a guest that certified itself with its agency's key (`setup --key`)."""
    imported = import_invitation(home, decode_invitation(delivery["file"]))
    send(node, VisitRequest(secret=secret, state="done"))
    if session.json:
        print_json({"imported": imported})
    else:
        say(_("A node connected from {host}, with a certificate from its own agency.").format(host=delivery["from"]))
        print_admitted(imported)
    return 0


def _save_card_for_agency(
    session: TerminalSession, node: Node, secret: bytes, card_file: bytes, certifier: KeyOwner | None
) -> int:
    """Save a guest's card in a new file, for its agency to certify elsewhere, and say why it was not certified here."""
    card = decode_card_file(card_file)
    path = next(path for path in numbered_paths(Path(card.name.replace("/", "-")), ".card") if not exists(path))
    write_new(path, card_file)
    send(node, VisitRequest(secret=secret, state="waits"))
    if session.json:
        print_json({"card": str(path), "name": card.name, "agency": card.agency})
    else:
        if certifier is None:
            say(_("{name} is not certified yet, because this command was run without --key.").format(name=card.name))
        else:
            text = _("{name} belongs to {agency}; {own} can certify only its own people and nodes")
            say(text.format(name=card.name, agency=card.agency, own=certifier.agency))
        say(_("{agency} must certify it, on the machine that has the agency's key:").format(agency=card.agency))
        say("  " + shlex.join(["hamkor", "certify", str(path), "--key", f"{card.agency}.key"]))
    return 0
