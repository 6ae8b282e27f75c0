"""`hamkor invite`: invite a new node: by a code for the telephone, or by a file or text.

A code is valid for one machine and ten minutes. The running node answers the machine on which it is typed
(`hamkor setup`). This command shows who that is, and certifies it with the agency's key (SPEC.md 19.3).
"""

import io
import shlex
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from keys.errors import BusyError, HamkorError, UsageError
from keys.keyfile import KeyOwner
from keys.signing import SigningKey
from node.api.calls.members import VisitAnswer, VisitorFile, VisitRequest
from node.api.request import send
from node.app.core.files import numbered_paths, read_card, rewrite, write_new
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import agreed, can_ask
from node.app.core.session import Session
from node.app.enrolment.new_home import import_invitation
from node.app.reading.store import open_reader, write_bundle
from node.cli.commands.enrol.cards import card_text
from node.cli.commands.enrol.certify import certificate
from node.cli.commands.enrol.namesakes import with_own_names
from node.cli.commands.enrol.reachability import warn_if_unreachable
from node.cli.parsing.arguments import Parser, add_signing, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.views.bundles import print_admitted
from node.client import Node, open_node
from node.client.sealed_access import fetch_people
from node.home import Home
from node.home.addresses import announced, as_typed, host_and_port, reachable_at
from node.home.layout import peer_id, refuse_copy, whole_address
from node.system.interfaces import machine_hosts
from node.text.i18n import _
from protocol.acts import encode_act
from protocol.card import decode_card_file
from protocol.invitation import Invitation, decode_invitation, encode_invitation
from protocol.limits import INVITATION_ADDRESSES_MAX
from protocol.spoken_words import to_words
from protocol.text_form import to_text

_POLL_S: Final = 0.5


def declare(parser: Parser) -> None:
    runs(parser, invite, "hamkor invite --key scc.key")
    one_of = parser.add_mutually_exclusive_group()
    one_of.add_argument(
        "-o", "--output", type=Path, metavar="FILE", help=_("write the invitation to a file, instead of showing a code")
    )
    one_of.add_argument("--text", action="store_true", help=_("print the invitation as text to send by mail"))
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("use this key to certify the new node"))
    parser.add_argument("--yes", action="store_true", help=_("certify the new node without asking for confirmation"))
    add_signing(parser)


def invite(session: Session, *, output: Path | None, text: bool, key: Path | None) -> int:
    """Run `hamkor invite`, which makes a file (-o), a text (--text) or a code. Return 1 if nobody used the code."""
    home = session.home
    refuse_copy(home)
    _warn_of_foreign_address(home)
    if output is None and not text:
        return invite_by_code(session, home, key=key)
    invitation, logs = invitation_of(home)
    content = encode_invitation(invitation)
    if output is not None:
        rewrite(output, content)
    _warn_if_unreachable(home, invitation.addresses)
    about = {"bytes": len(content), "logs": logs, "addresses": list(invitation.addresses)}
    if output is None:
        if session.json:
            print_json({"text": to_text(content), **about})
        else:
            say(to_text(content).rstrip("\n"))
            note(_("send this text to the new node's admin, who runs: hamkor setup -"))
        return 0
    if session.json:
        print_json({"file": str(output), **about})
    else:
        summary = _("{file}: {size} bytes, {logs} logs, {addresses} addresses")
        say(summary.format(file=output, size=len(content), logs=logs, addresses=len(invitation.addresses)))
        say(_("give the file to the new node's admin, who runs: hamkor setup FILE"))
    return 0


def invitation_of(home: Home) -> tuple[Invitation, int]:
    """Build an invitation from the charter, the logs of certifiers and nodes, and the known addresses.

    Returns it together with the number of logs in it.
    """
    with open_reader(home) as ledger:
        logs = {act.key for act in ledger.acts} | set(ledger.addresses())
        buffer = io.BytesIO()
        write_bundle(ledger, buffer.write, dict.fromkeys(logs, 0))
        published, authority = ledger.addresses(), ledger.authority
    unpublished_ids = tuple(
        peer_id(key) for key in authority.standings if authority.is_node(key) and not published.get(key)
    )
    own = read_card(home.card_path).key
    addresses = [whole_address(address, own) for address in own_addresses(home) or published.get(own, ())]
    addresses += [
        whole_address(address, key)
        for key, node_addresses in published.items()
        if key != own
        for address in node_addresses
    ]
    addresses += [address for address in home.settings.peers if address.endswith(unpublished_ids)]
    chosen = tuple(sorted(set(addresses[:INVITATION_ADDRESSES_MAX])))
    return Invitation(home.charter_file(), buffer.getvalue(), chosen), len(logs)


def invite_by_code(session: Session, home: Home, *, key: Path | None, for_officer: bool = False) -> int:
    """Show a code, and wait for the machine that types it. The key is unlocked before anybody is called."""
    with open_node(home) as node:
        if not node.running:
            raise BusyError(
                "to invite by code, start the node first: hamkor run; or write a file instead: hamkor invite -o FILE"
            )
        certifier = None
        if key is not None:
            unlocked = session.memory.unlocked
            certifier = unlocked[key] = unlocked.get(key) or session.unlock(
                key, "agency", "admin", signs="act", node=node
            )
        meeting = send(node, VisitRequest(state="open", file=encode_invitation(invitation_of(home)[0])))
        try:
            if not for_officer:
                _warn_if_unreachable(home, own_addresses(home)[:1])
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
    is_new_node = not status and card.rank == "node" and certifier is not None and certifier[1].agency == card.agency
    if is_new_node and can_ask() and not (session.yes or session.json):
        with suppress(EOFError, KeyboardInterrupt):  # the node stays certified
            if agreed(_("Stay on the telephone. Create a second code, for an officer's key?")):
                invite_by_code(session, home, key=key, for_officer=True)
    return status


def _print_code(session: Session, home: Home, meeting: VisitAnswer, *, for_officer: bool) -> None:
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
    session: Session,
    home: Home,
    node: Node,
    secret: bytes,
    delivery: VisitorFile,
    certifier: tuple[SigningKey, KeyOwner] | None,
    *,
    key: Path | None,
) -> int:
    """Show who came, and certify them if that is wanted and possible here. Return the exit status."""
    card = decode_card_file(delivery["file"])
    if not session.json:
        say(_("Connection from {host}: {card}").format(host=delivery["from"], card=card_text(card)))
    if key is None or certifier is None or certifier[1].agency != card.agency:
        return _save_card_for_agency(session, node, secret, delivery["file"], certifier[1] if certifier else None)
    signer, owner = certifier
    if card.rank != "node" and session.yes:
        raise UsageError("--yes certifies only nodes, and this is a person's card; repeat the command without --yes")
    if not session.yes:
        if not can_ask():
            raise UsageError("cannot ask to confirm the new node without a terminal: add --yes")
        if not agreed(_("Certify it?"), default=set(card.roles) <= {"officer"} and card.rank in ("node", "officer")):
            send(node, VisitRequest(secret=secret, state="refused"))
            return 1
    act = certificate(card, owner)
    (act,) = with_own_names(fetch_people(home.charter(), node), owner.public, [act], same_person=False)
    with as_usage_error():
        body = encode_act(act)
    ids = session.sign(node, signer, key, "act", [("act", body, ())])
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


def _take_certificate(session: Session, home: Home, node: Node, secret: bytes, delivery: VisitorFile) -> int:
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
    session: Session, node: Node, secret: bytes, card_file: bytes, certifier: KeyOwner | None
) -> int:
    """Save a guest's card in a new file, for its agency to certify elsewhere, and say why it was not certified here."""
    card = decode_card_file(card_file)
    path = next(path for path in numbered_paths(Path(card.name.replace("/", "-")), ".card") if not path.exists())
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


def own_addresses(home: Home) -> list[str]:
    """Return where this machine's node can be reached now, without its id. What it last published may be older."""
    hosts = machine_hosts()
    configured = announced(home, hosts)
    return (
        [address for address in configured if host_and_port(address)[1]]
        if configured
        else reachable_at(home.settings.listen, hosts)
    )


def own_hosts(home: Home) -> Iterator[str]:
    """Return `own_addresses` in the form that people type."""
    return map(as_typed, own_addresses(home))


def _warn_if_unreachable(home: Home, addresses: Sequence[str]) -> None:
    """Warn if a new node elsewhere could probably dial none of the addresses that it is given, and say what helps."""
    dialable = [address for address in addresses if _is_valid(address)]
    own = () if home.settings.announce else tuple(f"{address}/" for address in own_addresses(home))
    are_all_own = all(f"{address}/".startswith(own) for address in dialable)
    if warn_if_unreachable(dialable, is_behind_proxy=bool(home.settings.proxy) and are_all_own):
        text = _(
            "If the new machine is on another network, invite it from a node that it can reach, or forward a port to "
            "this machine and set announce in {path}"
        )
        note(text.format(path=home.settings_path))


def _is_valid(address: str) -> bool:
    """Return whether an address has a host and a port. Other nodes may publish anything."""
    try:
        host_and_port(address)
    except UsageError:
        return False
    return True


def _warn_of_foreign_address(home: Home) -> None:
    hosts = machine_hosts()
    for address in announced(home, hosts):
        host = host_and_port(address)[0]
        if hosts and address.startswith("/ip") and host not in hosts:
            text = _(
                "announce in {path} is set to {host}, but this machine's address is {own}. Unless a router forwards "
                "connections from there, clear announce and restart the node"
            )
            note(text.format(path=home.settings_path, host=host, own=hosts[0]))


def interfaces() -> Iterator[str]:
    """Return the IPv4 addresses at which other machines may reach this one."""
    return (host for host in machine_hosts() if ":" not in host)
