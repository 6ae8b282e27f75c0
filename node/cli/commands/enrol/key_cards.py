"""Creates key files and their cards, for the commands `agency` and `officer`."""

from pathlib import Path

from keys.keyfile import MAGIC, load_key_file, read_owner
from keys.paths import exists
from keys.translatable import translatable
from node.app.admin.passphrase import change_passphrase
from node.app.core.file_input import begins
from node.app.core.files import card_path, read_card, write_new
from node.app.core.interaction import can_ask
from node.app.enrolment.existing import find_existing_key
from node.app.enrolment.new_key import create_key, roles_of
from node.cli.parsing.arguments import Commands, add_passphrase, command
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _
from protocol.card import Card, encode_card_file
from protocol.text_form import to_text


def new_key(
    session: TerminalSession,
    path: Path,
    rank: str,
    name: str,
    agency: str,
    unit: str = "",
    roles: tuple[str, ...] = (),
    *,
    kdf: str,
    if_missing: bool = False,
) -> int:
    """Create a key file and its card, print where they are, and return exit status 0."""
    existing = find_existing_key(path, rank, name, agency, unit, roles) if if_missing else None
    card = existing or make_key(session, path, rank, name, agency, unit, roles, kdf=kdf)
    if not exists(card_path(path)):
        _recreate_card(session, path, roles)
    if session.json:
        files = {"key_file": str(path), "card": str(card_path(path))}
        print_json({"key": card.key.hex(), **files, "created": existing is None})
    elif existing:
        say(_("{path} exists already, as requested").format(path=path))
    else:
        say_card(path)
    return 0


def make_key(
    session: TerminalSession,
    path: Path,
    rank: str,
    name: str,
    agency: str,
    unit: str,
    roles: tuple[str, ...],
    *,
    kdf: str,
) -> Card:
    """Create a key file and its card, print where the key is, and return the card."""
    card = create_key(session, path, rank, name, agency, unit, roles, kdf=kdf)
    if not session.json:
        is_root = rank == "agency"  # it is backed up if the council could not replace it
        text = (
            _("key of {name}: {path} (keep it in a safe)")
            if is_root
            else _("key of {name}: {path} (keep it safe; never copy it)")
        )
        say(text.format(name=card.name, path=path))
    return card


def say_card(key_path: Path) -> None:
    """Print a key's card as text. At a terminal, also print the command that certifies it."""
    path = card_path(key_path)
    card = read_card(path)
    whom = _("the other founders") if card.rank == "agency" else card.agency
    say(_("its card: {path} (give the file to {whom}, or send this text)").format(path=path, whom=whom))
    say(f"\n{to_text(path.read_bytes())}")
    if card.rank != "agency" and can_ask():
        note(_("The key cannot write until {agency} runs this command and pastes the text:").format(agency=card.agency))
        note(f"  hamkor certify --key {card.agency}.key")


def card_text(card: Card) -> str:
    """Describe a card's owner and the roles that it asks for, for the person who certifies it."""
    text = _("{rank} {name} of {agency}, unit {unit}").format(
        rank=_(card.rank), name=card.name, agency=card.agency, unit=card.unit or "-"
    )
    roles = ", ".join(_(role) for role in card.roles if role != card.rank)
    return f"{text}; {_('asks for the roles {roles}').format(roles=roles)}" if roles else text


def add_card(named: Commands, example: str) -> None:
    """Add the subcommand `card`."""
    summary = _("show a card; recreate it if it is lost")
    parser = command(named, "card", show_card, summary, example)
    parser.add_argument("card", type=Path, metavar="FILE", help=_("a card, or its key file"))
    add_passphrase(parser)


def add_passphrase_command(named: Commands, example: str, *ranks: str) -> None:
    """Add the subcommand `passphrase`, for keys of these ranks."""
    parser = command(named, "passphrase", passphrase, _("change the passphrase of a key file"), example)
    parser.description = _("With --passphrase-fd, the first line is the old passphrase and the second is the new one.")
    parser.add_argument("--key", metavar="FILE", type=Path, required="agency" in ranks, help=_("the key file"))
    add_passphrase(parser)
    parser.add_argument(
        "--kdf",
        choices=("interactive", "moderate", "sensitive"),
        help=_("how costly it is to guess the passphrase (default: as before)"),
    )
    parser.set_defaults(ranks=ranks)


def passphrase(session: TerminalSession, *, ranks: tuple[str, ...], kdf: str | None) -> int:
    """Run `officer passphrase` or `agency passphrase`."""
    path = session.key[0]
    owner = change_passphrase(session, path, *ranks, kdf=kdf)
    if session.json:
        print_json({"key": owner.public, "key_file": str(path)})
    else:
        say(_("{path} has a new passphrase; the key of {name} is the same.").format(path=path, name=owner.name))
        say(_("Older copies of that file still open with the old passphrase."))
        say(_("If somebody may have both, replace the key: hamkor rekey"))
    return 0


def show_card(session: TerminalSession, *, card: Path) -> int:
    """Run `agency card` or `officer card`, which shows a card given its file or key file. A lost card is recreated."""
    path: Path = card
    if begins(path, MAGIC):
        if not exists(card_path(path)):
            _recreate_card(session, path)
        path = card_path(path)
    content = read_card(path)
    if session.json:
        print_json(
            {name: getattr(content, name) for name in ("rank", "key", "name", "agency", "unit", "roles", "addresses")}
        )
    else:
        say(f"{_(content.rank)} {content.name}, {content.agency}{', ' + content.unit if content.unit else ''}")
        say(f"{_('key')} {content.key.hex()}")
        if content.roles:
            say(_("asks for the roles {roles}").format(roles=", ".join(content.roles)))
    return 0


def _recreate_card(session: TerminalSession, path: Path, roles: tuple[str, ...] = ()) -> None:
    """Recreate a card from the key file, which lacks only the requested roles and a node's addresses."""
    owner = read_owner(path)
    what = translatable("{name} ({path}), to recreate its card", name=owner.name, path=path)
    with session.hidden_typing():
        signer, _owner = load_key_file(path, session.passphrase(what))
    card = Card(owner.rank, signer.public, owner.name, owner.agency, owner.unit, roles_of(owner.rank, roles))
    write_new(card_path(path), encode_card_file(card, signer))
