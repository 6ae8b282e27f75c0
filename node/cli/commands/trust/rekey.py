"""`hamkor rekey`: replace the node's key, or with --key an officer's or agency's. The old key can no longer sign."""

import shlex
from pathlib import Path

from keys.errors import UsageError
from keys.keyfile import read_owner
from node.app.admin.rekey import RekeyResult, hand_over_keys, replace_key_file, replace_node_key
from node.cli.parsing.arguments import Parser, add_passphrase, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.system.suggested_commands import for_this_node
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """Declare the arguments of `rekey`."""
    runs(parser, rekey, "hamkor --home /srv/hamkor rekey")
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("the old key file (not needed for a node's key)"))
    parser.add_argument("-o", "--output", metavar="FILE", type=Path, help=_("the key file to create"))
    parser.add_argument(
        "--hand-to",
        metavar="FILE",
        type=Path,
        help=_("an officer's new, certified key; give it access to records that only the old key can read"),
    )
    parser.add_argument(
        "--no-passphrase", action="store_true", help=_("use no passphrase, for a machine that must start unattended")
    )
    parser.add_argument("--yes", action="store_true", help=_("do not ask for confirmation before retiring a root key"))
    add_passphrase(parser, creates=True)


def rekey(
    session: TerminalSession,
    *,
    key: Path | None,
    output: Path | None,
    hand_to: Path | None,
    no_passphrase: bool,
    kdf: str,
) -> int:
    """Replace this node's key or the one given with --key, or with --hand-to pass an old key's access to a new one."""
    if hand_to is not None:
        if key is None or output is not None:
            raise UsageError("give both key files: hamkor rekey --key OLD.key --hand-to NEW.key")
        return take_over(session, key, hand_to)
    if (key is None) != (output is None):
        raise UsageError("to replace a key file, give both files: hamkor rekey --key OLD.key -o NEW.key")
    if key and output:
        result = replace_key_file(session, key, output, kdf=kdf)
    else:
        result = replace_node_key(session, no_passphrase=no_passphrase, kdf=kdf)
    if result is None:
        note(_("nothing was changed"))
        return 1
    _print_next_steps(session, result)
    return 0


def _print_next_steps(session: TerminalSession, result: RekeyResult) -> None:
    """Print where the new key is, and the commands that make it replace the old one."""
    card, path = result.card, result.key_file
    if session.json:
        files = {"key_file": str(path), "card": str(result.card_file)}
        old = {"old": result.old_key, "last": result.last and result.last.id}
        print_json({"key": card.key, **files, **old, "commands": result.commands, "retired": result.is_retired})
        return
    text = _("new key of {name}: {file}; the old key can no longer sign")
    say((text if result.is_retired else _("new key of {name}: {file}")).format(name=card.name, file=path))
    if result.last is None:
        say(_("Only those entries of the old key stay valid that the revoking node holds, so let it sync first."))
    certifier = _("another agency's council") if card.rank == "agency" else card.agency
    say(_("ask {agency} to run this with its own key file:").format(agency=certifier))
    for command in result.commands:
        say("  " + (command if card.rank == "agency" else for_this_node(command)))
    if card.rank == "officer":
        say(_("then give the new key access to records sealed for you alone, such as TLP RED:"))
        say(for_this_node("  hamkor rekey ") + shlex.join(["--key", str(session.key_option), "--hand-to", str(path)]))


def take_over(session: TerminalSession, old_path: Path, path: Path) -> int:
    """Give the new, certified key every secret that the old key opens, by sealing them to it."""
    ids, owner = hand_over_keys(session, old_path, path), read_owner(path)
    if session.json:
        print_json({"ids": [entry_id.hex() for entry_id in ids]})
    elif ids:
        say(_("the new key of {name} can now read everything that the old key can").format(name=owner.name))
    else:
        say(_("this node has no records that only the old key of {name} can read").format(name=owner.name))
    return 0
