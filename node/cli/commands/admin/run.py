"""`hamkor run`: run the node until it is told to stop."""

import sys
from functools import partial

lazy import trio

from keys.errors import HamkorError, HomeInUseError, KeyFileError, LocalError, PassphraseError, UsageError
from keys.keyfile import load_key_file, read_cost
from keys.signing import SigningKey
from keys.translatable import translatable
from node.app.core.passphrase import read_passphrase
from node.app.enrolment.new_home import NO_PASSPHRASE_COST
from node.cli.parsing.arguments import Parser, add_signing, runs
from node.cli.terminal.output import note
from node.cli.terminal.session import TerminalSession
from node.home import Home
from node.home.layout import is_alive, refuse_copy
from node.home.write_check import is_read_only, why_unwritable
from node.system.systemd import (
    is_service_home,
    is_supervised,
    passphrase_file,
    passphrase_lines,
    systemctl_line,
    tell_systemd,
)
from node.text.i18n import _, translate
lazy from keys.locked_memory import close_to_others
lazy from node.daemon.main import run as run_daemon
lazy from node.home.restart import begin_again_where_unreadable


def declare(parser: Parser) -> None:
    runs(parser, run, "hamkor --home /srv/hamkor run", printing=False)
    add_signing(parser)


def run(session: TerminalSession) -> int:
    """Run the node. If it fails under systemd, the reason is passed on for `systemctl status`."""
    try:
        return _run(session)
    except HamkorError as error:
        tell_systemd(translate(error.told))
        raise


def _run(session: TerminalSession) -> int:
    home = session.home
    if session.found_machine_home and is_service_home(home.path) and not is_supervised():
        raise UsageError("systemd runs this machine's node; start it with: {command}", command=systemctl_line("start"))
    home.charter()
    refuse_copy(home)
    if is_read_only(home.path):
        raise LocalError(why_unwritable(home.path))
    signer, secret = _unlock_node(session, home)
    if secret:
        close_to_others()  # this process holds the key and sealed texts
    begin_again_where_unreadable(home, secret, ("--clock-is-right",) if session.clock_is_right else ())
    if sys.stderr.isatty():
        note(_("The node runs as long as this window is open. Use another window to work; Ctrl-C stops the node."))
    try:
        trio.run(partial(run_daemon, home, signer, clock_is_right=session.clock_is_right))
    except BaseExceptionGroup as group:
        raise _only_error(group) from None
    except HomeInUseError as error:
        if not is_alive(home):
            raise
        pid = error.told.values.get("pid", "?")
        raise HomeInUseError("the node in {path} is already running (pid {pid})", path=home.path, pid=pid) from None
    return 0


def _unlock_node(session: TerminalSession, home: Home) -> tuple[SigningKey, bytes]:
    """Return the node's key and its passphrase, which comes from --passphrase-fd, systemd or a prompt."""
    if session.passphrase_fd is None and read_cost(home.key_path) == NO_PASSPHRASE_COST:
        return load_key_file(home.key_path, b"")[0], b""
    if session.passphrase_fd is None and (passphrase_file() or (is_supervised() and is_service_home(home.path))):
        secret = _passphrase_from_systemd()
        try:
            signer, owner = load_key_file(home.key_path, secret)
        except PassphraseError:
            raise PassphraseError(
                "the passphrase stored in systemd does not unlock the node's key; store the right one: {command}",
                command=" ".join(passphrase_lines()),
            ) from None
    else:
        with session.hidden_typing():
            secret = session.passphrase(translatable("the node in {path}", path=home.path))
            signer, owner = load_key_file(home.key_path, secret)
    if owner.rank != "node":
        raise KeyFileError(
            "{key_path} contains the key of {rank} {name}, not a node key",
            key_path=home.key_path,
            rank=translatable(owner.rank),
            name=owner.name,
        )
    return signer, secret


def _passphrase_from_systemd() -> bytes:
    path = passphrase_file()
    if path is None:
        raise UsageError(
            "the node's key has a passphrase; store it in systemd: {command}", command=" ".join(passphrase_lines())
        )
    with path.open("rb", buffering=0) as file:
        return read_passphrase(file.fileno())


def _only_error(group: BaseExceptionGroup[BaseException]) -> BaseException:
    """Return the error to report for a group of failed tasks: a HamkorError, else the only error, else the group."""
    hamkor_errors, _ = group.split(HamkorError)
    error: BaseException = hamkor_errors or group
    while isinstance(error, BaseExceptionGroup) and (hamkor_errors is not None or len(error.exceptions) == 1):
        error = error.exceptions[0]
    return error
