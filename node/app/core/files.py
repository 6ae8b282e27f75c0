"""Reads and writes the files that people name. A write is complete or does not happen, and never replaces a key."""

import os
from collections.abc import Iterator, Sequence
from itertools import count
from pathlib import Path

from keys.errors import HomeError, KeyFileError, LocalError
from keys.files import create_file, discard_durably, replace_file
from keys.keyfile import KdfCost, KeyOwner, create_key_file
from keys.mark import mark_path
from keys.paths import is_dir
from keys.signing import SigningKey
from node.app.core.file_input import all_handed, handed
from node.app.core.input_errors import as_usage_error
from node.home import Home
from node.home.layout import is_closed
from protocol.card import Card, decode_card_file, encode_card_file
lazy from node.system.accounts import account_name


def check_own(home: Home) -> None:
    """Raise HomeError if this account cannot access the home's files directly."""
    if is_closed(home):
        raise HomeError(
            "only the account that runs this node can do that, since it needs the node's own files: {account}",
            account=account_name(home.path.stat().st_uid),
        )


def numbered_paths(stem: Path, suffix: str = "") -> Iterator[Path]:
    """Yield STEM, STEM-2, STEM-3 and so on, each with `suffix`. A new file takes the first that is free."""
    return (Path(f"{stem}-{number}{suffix}" if number > 1 else f"{stem}{suffix}") for number in count(1))


def write_new(path: Path, content: bytes) -> None:
    """Write a file that must not exist yet. Raises LocalError."""
    try:
        create_file(path, content)
    except FileExistsError:
        raise LocalError("{path} exists already; nothing was changed", path=path) from None
    except OSError as error:
        raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None


def write_key(path: Path, key: SigningKey, secret: bytes, card: Card, card_file: Path, cost: KdfCost) -> None:
    """Write a new key file with its mark, and its card: all of them or none. Raises LocalError."""
    with as_usage_error():
        content = encode_card_file(card, key)
    owner = KeyOwner(key.public, card.rank, card.name, card.agency, card.unit)
    create_key_file(path, key, secret, owner, cost=cost)
    try:
        write_new(card_file, content)
    except BaseException:
        discard_durably(path, mark_path(path))  # it has signed nothing but its card
        raise


def check_folder_of(path: Path) -> None:
    """Raise KeyFileError if the folder of a new key file is missing or read-only. Call it before any prompt."""
    if not is_dir(path.parent):
        raise KeyFileError("{path} cannot be written: there is no folder {folder}", path=path, folder=path.parent)
    if not os.access(path.parent, os.W_OK, effective_ids=True):
        raise KeyFileError("{path} cannot be written: the folder is read-only for this account", path=path)


def check_target(path: Path, kind: str = "") -> None:
    """Refuse to write where a key could be lost. Raises LocalError.

    A hamkor file of a `kind` replaces only one of its kind. A table or a page (no kind) replaces no hamkor file.
    """
    start = f"hamkor {kind} ".encode() if kind else b"hamkor "
    try:
        with path.open("rb") as file:
            matches = file.read(len(start)) == start
    except OSError:
        return  # whatever is wrong with it shows when it is written
    if kind and not matches:
        raise LocalError(
            "{path} exists and is not a hamkor {kind} file; nothing was changed: choose another name",
            path=path,
            kind=kind,
        )
    if matches and not kind:
        raise LocalError("{file} is a hamkor file; nothing was changed: choose another name", file=path)


def rewrite(path: Path, content: bytes) -> None:
    """Write a hamkor file, in place of an older one of its kind if there is one. Raises LocalError."""
    check_target(path, content.split(b" ", 2)[1].decode("ascii"))
    if is_dir(path):
        raise LocalError("{path} is a folder; give the name of a file", path=path)
    try:
        replace_file(path, content)
    except OSError as error:
        raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None


def read_card(path: Path) -> Card:
    """Return the card in a file or paste, after checking its signature."""
    return decode_card_file(handed(path, "card"))


def read_cards(paths: Sequence[Path]) -> list[Card]:
    """Return the cards in files and mails, each of which may hold several."""
    return [decode_card_file(raw) for path in paths for raw in all_handed(path, "card")]


def card_path(key_path: Path) -> Path:
    """Return the path of a key file's card: NAME.card beside NAME.key, or else the whole name with .card added."""
    if key_path.suffix == ".key":
        return key_path.with_suffix(".card")
    return key_path.with_name(key_path.name + ".card")
