"""Finds the key, charter or home that a set-up command would create, so that the command can be repeated.

Each function returns None if nothing is there, and raises LocalError if something different is. Only what the command
states is compared, and no passphrase is needed.
"""

from collections.abc import Mapping
from pathlib import Path

from keys.errors import HomeError, LocalError
from keys.keyfile import read_owner
from keys.paths import exists
from keys.translatable import translatable
from node.app.core.file_input import handed
from node.app.core.files import card_path, read_card
from node.app.core.session import Session
from node.app.enrolment.new_home import NodePlan, check_new_node
from node.home import Home, open_home
from node.home.health import has_passphrase
from node.home.layout import SETTINGS
from node.home.unfinished import is_unfinished
from node.system.proxy import parse_proxy
from protocol.card import Card
from protocol.charter import Charter, SignedCharter, decode_charter_file


def find_existing_key(path: Path, rank: str, name: str, agency: str, unit: str, roles: tuple[str, ...]) -> Card | None:
    """Return the card of the key at `path`. The card may be missing from the disk."""
    if not exists(path):
        return None
    owner = read_owner(path)
    name_option = "--title" if rank == "agency" else "--name"
    refuse_differences(
        path,
        {
            translatable("the rank"): (translatable(owner.rank), translatable(rank)),
            translatable("the agency"): (owner.agency, agency),
            name_option: (owner.name, name),
            "--unit": (owner.unit, unit),
        },
    )
    if not exists(card_path(path)):
        return Card(rank, owner.public, name, agency, unit, roles)
    card = read_card(card_path(path))
    refuse_differences(
        card_path(path), {translatable("the key"): (card.key, owner.public), "--role": (card.roles, roles)}
    )
    return card


def find_existing_charter(path: Path, draft: Charter) -> SignedCharter | None:
    """Return the charter at `path`, with its signatures. Its date and its nonce may differ from the draft's."""
    if not exists(path):
        return None
    signed = decode_charter_file(handed(path, "charter"))
    charter = signed.charter
    refuse_differences(
        path,
        {
            "--network": (charter.network, draft.network),
            "--threshold": (charter.threshold, draft.threshold),
            translatable("the agencies"): (_list_founders(charter), _list_founders(draft)),
        },
    )
    return signed


def _list_founders(charter: Charter) -> list[str]:
    return [f"{agency.name} ({agency.title}) {agency.key.hex()[:16]}" for agency in charter.agencies]


def find_existing_home(session: Session, plan: NodePlan, network_id: bytes | None) -> Home | None:
    """Return the home that the plan describes. Settings that the plan leaves open may have been edited."""
    path = session.new_home_path
    check_new_node(plan)
    if not exists(path / SETTINGS) or is_unfinished(Home(path)):
        return None
    home = open_home(path)
    if not (exists(home.key_path) and exists(home.card_path)):
        raise HomeError("{path} has no node key, so it is a copy or an unfinished node; nothing was changed", path=path)
    owner, settings = read_owner(home.key_path), home.settings
    refuse_differences(
        path,
        {
            translatable("the network"): (home.charter().network_id, network_id),
            "--agency": (owner.agency, plan.agency),
            "--name": (owner.name, plan.name),
            "--unit": (owner.unit, plan.unit),
            "--listen": (sorted(settings.listen), sorted(plan.listen or ()) or None),
            "--announce": (sorted(settings.announce), sorted(plan.announce) or None),
            "--proxy": (_without_password(settings.proxy), plan.proxy and _without_password(plan.proxy)),
            "--metered": (settings.links in (1, 2), plan.metered or None),
            "--no-passphrase": (not has_passphrase(home), _wants_no_passphrase(session, plan)),
        },
    )
    return home


def _without_password(proxy: str) -> str:
    return str(parse_proxy(proxy) or "")


def _wants_no_passphrase(session: Session, plan: NodePlan) -> bool | None:
    return plan.no_passphrase if plan.no_passphrase or session.passphrase_fd is not None else None


def refuse_differences(path: Path, values: Mapping[str, tuple[object, object]]) -> None:
    """Raise LocalError for the first (present, wanted) pair that differs. A wanted None matches anything."""
    for what, (present, wanted) in values.items():
        if wanted is not None and present != wanted:
            raise LocalError(
                "{path} exists, but differs in {what}: it has {present} instead of {wanted}; nothing was changed",
                path=path,
                what=what,
                present=_format_value(present),
                wanted=_format_value(wanted),
            )


def _format_value(value: object) -> str:
    match value:
        case bool():
            return translatable("yes") if value else translatable("no")
        case bytes():
            return value.hex()[:16]
        case list() | tuple():
            return ", ".join(value) or "-"
        case str():
            return value or "-"
        case _:
            return str(value)
