"""`hamkor unlock`: unlock your key for a shift, so that no other command asks for its passphrase."""

import json
import re
import subprocess
from pathlib import Path
from typing import Final

from keys.errors import KeyFileError, UsageError
from keys.keyfile import KeyOwner, read_owner
from keys.locked_memory import close_to_others
from keys.swap import is_swapped
from keys.translatable import translatable
from keys.unlocked_key import find_unlocked_key
from node.app.core.officer_keys import SHIFT_S, other_officer
from node.cli.parsing.arguments import Parser, add_passphrase, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.cli.views.unlocked_key import opened_rows, opened_view
from node.system.subprocesses import python
from node.text.i18n import _

_FOR_S_MAX: Final = 24 * 3600
_SPAN: Final = re.compile(r"([0-9]{1,4})([hm])")


def declare(parser: Parser) -> None:
    """Declare the arguments of `unlock`."""
    runs(parser, unlock, "hamkor unlock --for 8h")
    parser.add_argument(
        "--for", dest="duration", metavar="TIME", help=_("how long, such as 90m; at most 24h (default: 8h)")
    )
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("your key file (default: HAMKOR_KEY)"))
    add_passphrase(parser)


def unlock(session: TerminalSession, *, duration: str | None) -> int:
    """Ask for the passphrase, and start a process of this account that keeps the key until the time is over."""
    for_s = _seconds(duration)
    path = (session.own_key() or session.key[0]).resolve()
    owner = read_owner(path)
    if owner.rank != "officer":
        raise KeyFileError(
            "{path} holds the key of {rank} {name}; only an officer's key can be kept unlocked",
            path=path,
            rank=translatable(owner.rank),
            name=owner.name,
        )
    _refuse_shared_account(session, path, owner)
    close_to_others()  # this process has the key for a moment
    signer, _owner = session.open_key(path, f"{owner.name} ({path})")
    earlier_key = find_unlocked_key()
    if earlier_key is not None:
        earlier_key.forget()
    settings = {"path": str(path), "name": owner.name, "agency": owner.agency, "unit": owner.unit, "for_s": for_s}
    cache_command = None if is_swapped() else python("node.client.sealed_cache")[0]
    _start_keeper(signer.seed + json.dumps(settings | {"reader": cache_command}).encode())
    view = opened_view(find_unlocked_key())
    if session.json:
        print_json({"unlocked": view})
    else:
        for label, text in opened_rows(view):
            say(f"{label}: {text}")
        if cache_command is None:
            note(_("this machine's swap is not encrypted, so each search has to decrypt your sealed records again"))
    return 0


def _seconds(duration: str | None) -> int:
    """Parse a duration such as "8h" or "90m" into seconds; None means one shift. Raises UsageError beyond 24 hours."""
    match = _SPAN.fullmatch(duration) if duration is not None else None
    seconds = SHIFT_S if match is None else int(match[1]) * (3600 if match[2] == "h" else 60)
    if (duration is not None and match is None) or not 0 < seconds <= _FOR_S_MAX:
        raise UsageError("a key can be unlocked for up to 24 hours, for example: --for 8h, --for 90m")
    return seconds


def _refuse_shared_account(session: TerminalSession, path: Path, owner: KeyOwner) -> None:
    """Raise KeyFileError if another officer uses this account, because they could write and read in this one's name."""
    if (other := other_officer(session, path, owner)) is not None:
        raise KeyFileError(
            "this account also has the key of {other} ({file}). While one key is unlocked, the other officer could "
            "sign with it: each officer needs a separate account",
            other=other[1].name,
            file=other[0],
        )


def _start_keeper(secret: bytes) -> None:
    """Start the process that keeps the key, and return once it has the key. Raises KeyFileError if it fails."""
    command, environment = python("keys.keeper")
    with subprocess.Popen(
        command,
        env=environment,
        cwd="/",
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
    ) as process:
        output, _errors = process.communicate(secret)
    answer = json.loads(output or b"{}")
    if "public" not in answer:
        raise KeyFileError(
            "the key cannot be kept unlocked: {why}",
            why=str(answer.get("error") or translatable("its process exited immediately")),
        )
