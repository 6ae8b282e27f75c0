"""Creates the key file and the card of a person or an agency."""

import re
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from keys.entropy import system_entropy
from keys.errors import HamkorError, KeyFileError
from keys.keyfile import COSTS
from keys.paths import exists
from keys.signing import SEED_BYTES, SigningKey
from ledger.search.language.folding import fold
from node.api.calls.status import StatusRequest
from node.api.request import send
from node.app.core.files import card_path, check_folder_of, numbered_paths, read_card, write_key
from node.app.core.input_errors import as_usage_error
from node.app.core.session import Session
from node.system.accounts import account_folder
from protocol.card import Card, encode_card_file


def create_key(
    session: Session, path: Path, rank: str, name: str, agency: str, unit: str, roles: tuple[str, ...], *, kdf: str
) -> Card:
    """Ask for a passphrase, create a key file and its card, and return the card. Raises UsageError, KeyFileError."""
    signer = SigningKey.from_seed(system_entropy(SEED_BYTES))
    card = Card(rank, signer.public, name, agency, unit, roles)
    with as_usage_error():
        encode_card_file(card, signer)  # refuses bad names before a passphrase is asked for
    for existing in (path, card_path(path)):
        if exists(existing):
            raise KeyFileError("{taken} exists already; nothing was changed: choose another name", taken=existing)
    check_folder_of(path)
    write_key(path, signer, session.passphrase(name, new=True), card, card_path(path), COSTS[kdf])
    return card


def node_place(session: Session) -> tuple[str, str]:
    """Return the agency and unit of this machine's node, or two empty strings if it has none."""
    with suppress(HamkorError):  # no node, or one of another account
        card = read_card(session.home.card_path)
        return card.agency, card.unit
    with suppress(HamkorError):
        if node := send(session, StatusRequest())["node"]:
            return node["agency"], node["unit"]
    return "", ""


def new_key_path(name: str) -> Path:
    """Return an unused path for an officer's key in this account's folder, where commands look for keys."""
    stem = "-".join(re.findall("[a-z0-9]+", fold(name)))[:40] or "officer"
    paths = numbered_paths(account_folder() / stem, ".key")
    return next(path for path in paths if not exists(path) and not exists(card_path(path)))


def roles_of(rank: str, roles: Iterable[str]) -> tuple[str, ...]:
    """Return the requested roles together with those that the rank implies, sorted."""
    return tuple(sorted({*{"admin": ("admin", "officer"), "officer": ("officer",)}.get(rank, ()), *roles}))
