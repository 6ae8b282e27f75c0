"""Takes a newcomer from an invitation code to a certified node and key, one step at a time (SPEC.md 19.3).

A code carries one card, so a new machine needs two: the first for its node, the second for the officer's key. What is
still to be done is read from the disk, so the steps can be taken up again after the program was closed.
"""

from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from keys.errors import HamkorError, LocalError, UsageError
from keys.paths import exists
from ledger.authority.evaluate import Authority
from node.app.core.files import card_path, read_card
from node.app.core.input_errors import as_usage_error
from node.app.core.officer_keys import officer_keys
from node.app.core.passphrase import check_new_passphrase
from node.app.core.session import Session
from node.app.enrolment.new_home import (
    NodePlan,
    authority_in,
    import_invitation,
    new_home,
    node_named,
    refuse_home,
    take_in,
)
from node.app.enrolment.new_key import create_key, new_key_path, node_place, roles_of
from node.app.enrolment.visit import Visit, inviting_agency
from node.app.forms.unit_match import unit_code
from node.app.network.start import can_start, start_node
from node.client.sealed_access import fetch_people
from node.home.layout import SETTINGS, is_closed
from protocol.card import Card
from protocol.charter import decode_charter_file, verify_charter
from protocol.invitation import Invitation, decode_invitation
from protocol.shape import code

_KDF: Final = "moderate"


@dataclass(frozen=True, slots=True)
class OpenCode:
    """A code that its host has accepted, with the invitation that came for it."""

    visit: Visit
    invitation: Invitation
    network: str
    authority: Authority
    agency: str  # of the host; "" if that is not known

    @property
    def agency_titles(self) -> dict[str, str]:
        return {code: agency.title or code for code, agency in sorted(self.authority.council.members.items())}

    @property
    def unit_titles(self) -> dict[str, str]:
        """The titles of the units that the invitation knows, by code; "" for a unit that has none."""
        served = {standing.unit: "" for standing in self.authority.standings.values() if standing.unit}
        return dict(sorted((served | {code: unit.title for code, unit in self.authority.units.items()}).items()))


@dataclass(frozen=True, slots=True)
class Newcomer:
    """What a newcomer says of themselves. Agency and unit count only if the machine has no node yet."""

    name: str
    passphrase: bytes = field(repr=False)
    agency: str = ""
    unit: str = ""
    node_name: str = ""
    is_metered: bool = False


class _NewcomerSession(Session):
    """A session that gives every new key the passphrase which was typed beforehand."""

    def __init__(self, session: Session, passphrase: bytes) -> None:
        super().__init__(command=session.command, home_option=session.home_option)
        self._passphrase = passphrase

    def passphrase(self, what: str, *, new: bool = False, is_optional: bool = False) -> bytes:
        return self._passphrase


def has_node(session: Session) -> bool:
    """Return whether this account has a node, or uses that of the machine."""
    return session.home_path != session.new_home_path or _is_made_or_closed(session.home_path)


def _is_made_or_closed(path: Path) -> bool:
    try:
        return exists(path / SETTINGS)
    except PermissionError:  # another account's home
        return True


def find_waiting_key_card(session: Session) -> tuple[Path, Card] | None:
    """Return the first card here that is not certified yet, the node's before any officer's, and its file."""
    if not has_node(session):
        return None
    home = session.home
    paths = [] if is_closed(home) else [home.card_path]
    paths += [card_path(path) for path, _owner in officer_keys(session, None)]
    with session.node() as node:
        authority = fetch_people(home.charter(), node).authority
    cards = ((path, read_card(path)) for path in paths if exists(path))
    return next(((path, card) for path, card in cards if authority.of(card.key) is None), None)


def open_code(session: Session, typed: str) -> OpenCode:
    """Call the host whose address and five words were typed. Raises UsageError or LocalError."""
    is_member = has_node(session)
    visit = Visit(
        typed.strip().removeprefix("hamkor setup").split() or [""], session.home.settings.proxy if is_member else ""
    )
    answer = visit.ask()
    if answer.file is None or not answer.file.startswith(b"hamkor invitation "):
        raise UsageError("This code is for founding a network. Ask your agency for an invitation.")
    invitation = decode_invitation(answer.file)
    charter = verify_charter(decode_charter_file(invitation.charter_file))
    if is_member and charter.network_id != session.home.charter().network_id:
        raise LocalError("this code is for a different network than the node on this computer")
    authority = authority_in(invitation)
    return OpenCode(visit, invitation, charter.network, authority, inviting_agency(authority, answer.node))


def create_newcomer(session: Session, opened: OpenCode, newcomer: Newcomer) -> Path:
    """Create the officer's key, and the node if there is none, and return the card to send first.

    A new node's key gets the officer's passphrase. If anything is refused, nothing is created.
    """
    check_new_passphrase(newcomer.passphrase)
    session, path = _NewcomerSession(session, newcomer.passphrase), new_key_path(newcomer.name)
    roles = roles_of("officer", ())
    if has_node(session):
        agency, unit = node_place(session)
        create_key(session, path, "officer", newcomer.name, agency or opened.agency, unit, roles, kdf=_KDF)
        return card_path(path)
    agency, unit = newcomer.agency, unit_code(newcomer.unit, opened.unit_titles)
    with as_usage_error():
        code({"unit": unit}, "unit")
    plan = NodePlan(newcomer.node_name or unit, agency, unit, kdf=_KDF, metered=newcomer.is_metered)
    if node_named(opened.authority, agency, plan.name or ""):
        raise UsageError(
            "{agency} has a node called {name} already. Give this computer another name.",
            agency=opened.agency_titles.get(agency, agency),
            name=plan.name,
        )
    refuse_home(session, plan=plan)
    with new_home(
        session, opened.invitation.charter_file, plan, members=sorted(opened.authority.council.members)
    ) as home:
        take_in(home, opened.invitation, opened.visit.addresses())
        create_key(session, path, "officer", newcomer.name, agency, unit, roles, kdf=_KDF)
    return home.card_path


def send_card(session: Session, opened: OpenCode, card_file: Path) -> str:
    """Send a card, or ask again for the decision on it, and store its certificate if that has come.

    Returns "open" while the host decides, "done", "refused", or "waits" if the host passes the card on to its agency.
    """
    answer = opened.visit.ask(card_file.read_bytes())
    if answer.state == "done" and answer.file is not None:
        invitation = decode_invitation(answer.file)
        if read_card(card_file).rank == "node":
            take_in(session.home, invitation)
        else:
            with suppress(HamkorError, OSError):  # if the node is another account's, sync brings it the certificate
                import_invitation(session.home, invitation)
    return answer.state


def start_new_node(session: Session, passphrase: bytes) -> None:
    """Start the node that has just been certified, unless it is a service, which root starts. Raises LocalError."""
    if can_start(session.home):
        start_node(session.home, passphrase)
