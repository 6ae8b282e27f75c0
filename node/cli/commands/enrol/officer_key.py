"""Creates an officer's key interactively, and sends its card to the agency with a code (SPEC.md 19.3)."""

from contextlib import suppress
from pathlib import Path

from keys.errors import HamkorError, LocalError
from keys.paths import exists
from node.app.core.files import card_path, read_card
from node.app.core.interaction import agreed
from node.app.core.typed_text import text_of
from node.app.enrolment.new_home import authority_in, import_invitation
from node.app.enrolment.new_key import new_key_path, node_place, roles_of
from node.app.enrolment.visit import Visit, inviting_agency, why_not_certified
from node.cli.commands.enrol.key_cards import make_key, say_card
from node.cli.terminal.output import alarm, note, say
from node.cli.terminal.prompt import line
from node.cli.terminal.session import TerminalSession
from node.client.sealed_access import fetch_people
from node.text.i18n import _, translate
from protocol.card import decode_card_file
from protocol.charter import decode_charter_file, verify_charter
from protocol.invitation import decode_invitation


def ask_for_key(
    session: TerminalSession,
    agency: str,
    unit: str,
    *,
    kdf: str,
    name: str | None = None,
    roles: tuple[str, ...] = (),
    in_call: bool = False,
) -> int:
    """Ask for the officer's name, create their key, and get it certified with `send_card`. Return the exit status."""
    note(_("The key will belong to {agency}, unit {unit}.").format(agency=agency, unit=unit or "-"))
    name = text_of([] if name is None else [name], _("Your name?"))
    path, rank = new_key_path(name), "admin" if "admin" in roles else "officer"
    make_key(session, path, rank, name, agency, unit, roles_of(rank, roles), kdf=kdf)
    return send_card(session, path, in_call=in_call)


def waiting_key(session: TerminalSession, name: str | None) -> Path | None:
    """Return an uncertified key of this account, and of this name if one is given, whose card is to be sent now."""
    try:
        with session.node() as node:
            authority = fetch_people(session.home.charter(), node).authority
    except HamkorError:  # no node here
        return None
    for path, owner in session.found_keys().items():
        question = _("The key of {name} already exists, but is not certified yet. Send its card now?")
        is_waiting = authority.of(owner.public) is None and exists(card_path(path))
        if is_waiting and name in (None, owner.name) and agreed(question.format(name=owner.name)):
            return path
    return None


def send_card(session: TerminalSession, key_path: Path, *, in_call: bool = False) -> int:
    """Send a key's card to its agency with a code, or else print it as text. Return 1 if the agency refuses.

    `in_call` means that the agency is already on the telephone.
    """
    card = read_card(card_path(key_path))
    if in_call:
        text = _("Now {agency} must certify the key. Ask them for the second code. If they have none, they run:")
    else:
        text = _("Now {agency} must certify the key. Call them, and ask them to run:")
    note(text.format(agency=card.agency))
    note(f"  hamkor invite --key {card.agency}.key")
    note(_("Type the address and the five words that they tell you, or just press Enter to send a text instead."))
    state = _send_card_by_code(session, card_path(key_path).read_bytes())
    if state == "done":
        say(
            _("{agency} has certified the key of {name}. You can use it in any window of this account.").format(
                agency=card.agency, name=card.name
            )
        )
    elif state == "refused":
        alarm(_("The other side refused: the key is NOT certified. To try again: hamkor officer new"))
    else:
        say_card(key_path)
    return int(state == "refused")


def _send_card_by_code(session: TerminalSession, card_file: bytes) -> str:
    """Ask for a code until one works. Return how the visit ended, or "" if the user has no code."""
    typed = proxy = ""
    with suppress(HamkorError):  # an officer's machine may have no node
        proxy = session.home.settings.proxy
    with suppress(EOFError):
        while typed := line("  > ", typed):
            try:
                words = typed.removeprefix("hamkor setup").split() or [typed]
                return _deliver_card(session, Visit(words, proxy), card_file)
            except HamkorError as error:
                alarm(translate(error.told))
    return ""


def _deliver_card(session: TerminalSession, visit: Visit, card_file: bytes) -> str:
    """Check that the code is for this network, send the card, and return the state in which the visit ended."""
    offered = visit.ask().file
    if offered is None or not offered.startswith(b"hamkor invitation "):
        raise LocalError("this code is for founding a network: hamkor found")
    invitation = decode_invitation(offered)
    network_id = verify_charter(decode_charter_file(invitation.charter_file)).network_id
    if node_place(session)[0] and network_id != session.home.charter().network_id:
        raise LocalError("this code is for a different network than the node on this computer")
    say(_("Waiting for {host} to confirm ...").format(host=visit.host))
    answer = visit.wait(card_file)
    inviting = inviting_agency(authority_in(invitation), answer.node)
    if reason := why_not_certified(answer.state, decode_card_file(card_file).agency, inviting):
        alarm(reason)
    if answer.state == "done" and answer.file is not None:
        with suppress(HamkorError, OSError):  # if the node is another account's, sync brings it the certificate
            import_invitation(session.home, decode_invitation(answer.file))
    return answer.state
