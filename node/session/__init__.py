"""What several commands need: the home, files, passphrases."""

import argparse
import getpass
import os
import re
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final

from keys.errors import FormatError, HamkorError, HomeError, KeyFileError, LocalError, UsageError
from keys.files import create_file, replace_file
from keys.keyfile import COSTS, KdfCost, KeyOwner, create_key_file, load_key_file, read_cost, read_owner
from keys.mark import mark_path
from keys.signing import SigningKey
from keys.translatable import either, told
from keys.unlocked_key import opened
from node.clock import CLOCK_FILE, wall_ms
from node.home import Home, account_folder, is_closed, open_home
from node.i18n import _, spoken
from node.render import flowing, note, when
from node.session.received import all_handed, handed
from node.session.received import read_file as read_file
from protocol.card import Card, decode_card_file, encode_card_file

_PASSPHRASE_BYTES_MAX: Final = 1024
_ID: Final = re.compile(r"[0-9a-f]{1,64}")


def home_path(args: argparse.Namespace) -> Path:
    """--home, else HAMKOR_HOME, else ~/.hamkor."""
    chosen: Path | None = args.home
    return chosen or Path(os.environ.get("HAMKOR_HOME") or account_folder() / ".hamkor")


def go_by_home(args: argparse.Namespace) -> None:
    """In an exercise, go by its clock from the first word that is read: what is "now" may be asked before the home."""
    path = home_path(args)
    if (path.resolve().parent / CLOCK_FILE).exists():
        with suppress(HamkorError):  # whoever needs the home says what is wrong with it
            open_home(path)


def home_of(args: argparse.Namespace) -> Home:
    """The home that the command is about."""
    past: Home | None = getattr(args, "past", None)  # a moment of it, where that is what is asked about
    if past is not None:
        return past
    args.asked = home_path(args)  # at the end it is told where nothing can be written there
    home = open_home(args.asked)
    if home.exercise and args.typed != "completion" and not getattr(args, "told_exercise", False):
        args.told_exercise = True
        note(f"{home.exercise}, {when(wall_ms())}")
    return home


def check_own(home: Home) -> None:
    """For what uses the files of a home itself. Raises HomeError where they are closed to this account."""
    if is_closed(home):
        from node.requests.reading_journal import account_name  # not above: no command needs it but to refuse

        raise HomeError(
            "only the account that runs this node can do that, since it needs the node's own files: {account}",
            account=account_name(home.path.stat().st_uid),
        )


def write_new(path: Path, content: bytes) -> None:
    """Write a file that is not there yet. Raises LocalError."""
    try:
        create_file(path, content)
    except FileExistsError:
        raise LocalError("{path} exists already; nothing was changed", path=path) from None
    except OSError as error:
        raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None


def write_key(path: Path, key: SigningKey, secret: bytes, card: Card, card_file: Path, cost: KdfCost) -> None:
    """Write a new key file with its mark, and its card: all of them or none. Raises LocalError."""
    with misuse():
        content = encode_card_file(card, key)
    owner = KeyOwner(key.public, card.rank, card.name, card.agency, card.unit)
    create_key_file(path, key, secret, owner, cost=cost)
    try:
        write_new(card_file, content)
    except BaseException:
        for made in (path, mark_path(path)):  # it has signed nothing but its card
            made.unlink(missing_ok=True)
        raise


@contextmanager
def misuse() -> Iterator[None]:
    """What breaks a rule of the protocol here was typed by a person: FormatError becomes UsageError."""
    try:
        yield
    except FormatError as error:
        raise UsageError(error.told) from None


def check_target(path: Path, kind: str) -> None:
    """Refuse to write over anything but an older file of that kind: it could be a key. Raises LocalError."""
    start = f"hamkor {kind} ".encode()
    found = start
    with suppress(OSError), path.open("rb") as file:  # whatever is wrong with it shows when it is written
        found = file.read(len(start))
    if found != start:
        raise LocalError(
            "{path} exists and is no hamkor {kind}; nothing was changed: choose another name", path=path, kind=kind
        )


def rewrite(path: Path, content: bytes) -> None:
    """Write a hamkor file, in place of an older one of its kind if there is one. Raises LocalError."""
    check_target(path, content.split(b" ", 2)[1].decode("ascii"))
    try:
        replace_file(path, content)
    except OSError as error:
        raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None


def read_card(path: Path) -> Card:
    """A card, its signature checked."""
    return decode_card_file(handed(path, "card"))


def read_cards(paths: Sequence[Path]) -> list[Card]:
    """The cards in files and mails, of which each may hold several."""
    return [decode_card_file(raw) for path in paths for raw in all_handed(path, "card")]


def passphrase(args: argparse.Namespace, what: str, *, new: bool = False) -> bytes:
    """The passphrase, from --passphrase-fd or by prompt; a new one is asked for twice."""
    if args.passphrase_fd is not None:
        given = _from_descriptor(args.passphrase_fd)
    elif not sys.stdin.isatty():
        raise UsageError("no terminal to ask for the passphrase on; give it with --passphrase-fd N")
    else:
        given = _chosen(what) if new else _ask(_("Passphrase for {what}: ").format(what=spoken(what)))
    if new and not given:
        raise KeyFileError("an empty passphrase protects nothing; nothing was made")
    return given


def _chosen(what: str) -> bytes:
    """A new passphrase, asked for until one was typed twice: whoever mistypes it loses nothing typed before."""
    while True:
        given = _ask(_("Choose a passphrase for {what}: ").format(what=spoken(what)))
        if not given:
            note(_("an empty passphrase protects nothing"))
        elif given == _ask(_("Once more: ")):
            return given
        else:
            note(_("the two passphrases differ"))


def _ask(prompt: str) -> bytes:
    try:
        return getpass.getpass(flowing(prompt.rstrip(), sys.stderr) + " ").encode("utf-8", "surrogateescape")
    except EOFError:
        raise UsageError("no passphrase was given") from None


def _from_descriptor(descriptor: int) -> bytes:
    raw = bytearray()
    try:
        while len(raw) <= _PASSPHRASE_BYTES_MAX and (part := os.read(descriptor, 1)) not in (b"", b"\n"):
            raw += part
    except (OSError, OverflowError) as error:
        why = error if isinstance(error, OSError) else told("there is no such descriptor")
        raise UsageError("descriptor {descriptor} cannot be read: {why}", descriptor=descriptor, why=why) from None
    if len(raw) > _PASSPHRASE_BYTES_MAX:
        raise UsageError(
            "the passphrase on descriptor {descriptor} is over {passphrase_bytes_max} bytes",
            descriptor=descriptor,
            passphrase_bytes_max=_PASSPHRASE_BYTES_MAX,
        )
    return bytes(raw)


def unlock(args: argparse.Namespace, path: Path, *ranks: str) -> tuple[SigningKey, KeyOwner]:
    """The key in a file, which must be of one of the ranks."""
    owner = read_owner(path)
    if owner.rank not in ranks:
        raise KeyFileError(
            "{path} holds the key of {rank} {name}; this needs a key of {ranks}",
            path=path,
            rank=told(owner.rank),
            name=owner.name,
            ranks=either(ranks),
        )
    bare = _bare(path) if args.passphrase_fd is None else None
    return bare or load_key_file(path, passphrase(args, f"{owner.name} ({path})"))


def _bare(path: Path) -> tuple[SigningKey, KeyOwner] | None:
    """The key in a file that was made without a passphrase, as those of an exercise are; None: it has one."""
    if read_cost(path) == COSTS["none"]:
        with suppress(KeyFileError):  # no: with one that is cheap to guess
            return load_key_file(path, b"")
    return None


def signer_of(args: argparse.Namespace, path: Path) -> tuple[SigningKey, KeyOwner]:
    """The officer's key in a file. A command that reads and then writes asks for the passphrase once, or not at all."""
    found = at_hand(args, path)
    if found is None:
        found = args.unlocked[path] = unlock(args, path, "officer")
    return found


def at_hand(args: argparse.Namespace, path: Path) -> tuple[SigningKey, KeyOwner] | None:
    """The officer's key in a file, where nobody need be asked for it: it is open, or was given for this command before.

    With --passphrase-fd it is read from there.
    """
    known: dict[Path, tuple[SigningKey, KeyOwner]] = args.__dict__.setdefault("unlocked", {})
    if path not in known and getattr(args, "passphrase_fd", None) is None:
        found = opened()
        if found is not None and (found.path == path.resolve() or found.public == read_owner(path).public):
            known[path] = found, found.owner
        elif (bare := _bare(path)) is not None:
            known[path] = bare
    return known.get(path)


def card_path(key_path: Path) -> Path:
    """Where the card of a key file is: NAME.card beside NAME.key, else .card after the whole name."""
    if key_path.suffix == ".key":
        return key_path.with_suffix(".card")
    return key_path.with_name(key_path.name + ".card")


def digits(prefix: str) -> str:
    """The first digits of an id, as a person may have copied them. Raises UsageError."""
    found = prefix.strip().lower()
    if _ID.fullmatch(found) is None:
        raise UsageError(_("{id} is no id: an id is up to 64 of 0-9 and a-f").format(id=repr(prefix)))
    return found


_FILES_MAX = 16  # key files in a home that are looked at


def own_key(args: argparse.Namespace) -> Path | None:
    """The officer's key file: of --key or HAMKOR_KEY, else of the open key, else the only one in the home.

    None: nobody says whose.
    """
    given = getattr(args, "key", None)
    if isinstance(given, Path):  # `log --key` names a log
        return given
    if os.environ.get("HAMKOR_KEY"):
        return Path(os.environ["HAMKOR_KEY"])
    held = opened()
    if held is not None:
        return held.path
    found = []
    for path in sorted(home_of(args).own_path.glob("*.key"))[:_FILES_MAX]:
        try:
            found += [path] if read_owner(path).rank == "officer" else []
        except HamkorError:
            continue  # no key file, or not ours to read
    return found[0] if len(found) == 1 else None


def key_of(args: argparse.Namespace) -> tuple[Path, KeyOwner]:
    """The key file to sign with, and whose it is. Raises UsageError where none is given."""
    path = args.key or (Path(os.environ["HAMKOR_KEY"]) if os.environ.get("HAMKOR_KEY") else None)
    if path is None and (held := opened()) is not None:
        path = held.path
    if path is None:
        raise UsageError(_("whose key? give your key file with --key, or in HAMKOR_KEY"))
    return path, read_owner(path)
