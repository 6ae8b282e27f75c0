"""Running the command that was parsed, with what all commands do before and after their work."""

import argparse
import re
import sys
from importlib import import_module
from inspect import signature
from typing import TYPE_CHECKING, Final

from keys.errors import UsageError
from node.cli.adapter import Adapter, session_of
from node.cli.front import fail
from node.cli.table import COMMANDS
from node.i18n import _, spoken
from node.requests.index_lag import STATUS, heard, is_lagging

if TYPE_CHECKING:
    from node.session import Session

_HEX: Final = frozenset("0123456789abcdef")
_NO_LETTER: Final = re.compile("[\ud800-\udfff]")  # as which Python keeps bytes that are no text


def dispatch(args: argparse.Namespace, session: "Session | None" = None) -> int:
    """Run a command; returns its exit status. session: in place of the one that its options describe."""
    _check_letters(args)
    run = args.run
    if isinstance(run, str):  # the first screen, which has no parser of its own; or another program's command
        module, _colon, name = run.partition(":")
        run = getattr(import_module(f"node.commands.{module}"), name)
        run = Adapter(run) if "session" in signature(run).parameters else run
    if isinstance(run, Adapter) and run.takes_session:
        session = session or session_of(args)
        session.use_exercise_clock()
    given = getattr(args, "id", None)
    if isinstance(given, str) and not set(given) <= _HEX:
        by_selector(args, session)
    heard()  # of an earlier command in this process
    if "node.cli.hidden" in sys.modules:  # this process is of this command alone
        from node.restart import end_where_unreadable

        end_where_unreadable(lambda: session.used_home / "store" if session and session.used_home else None)
    status: int = run.call(session, args) if isinstance(run, Adapter) else run(args)
    if session is not None:
        _last_words(session)
    if (render := sys.modules.get("node.render")) is not None:
        render.tell_zone(quiet=sys.stdout.isatty() and _is_routine(getattr(args, "typed", "")))
    if session is not None and session.used_home is not None:
        from node.requests.write_check import why_closed

        if why := why_closed(session.used_home):
            fail(spoken(why), status)
    ending = STATUS if is_lagging() else status
    unsearched = heard()
    return fail(unsearched, ending) if unsearched and status in (0, 1, STATUS) else status


def _is_routine(command: str) -> bool:
    """Whether officers type a command all day: the first screen has named the time zone to them."""
    row = COMMANDS.get(command.partition(" ")[0])
    return row is not None and row.group in ("look", "units")


def _last_words(session: "Session") -> None:
    """Print the notes that belong below the answer, and whether what was written has been sent."""
    from node.render import note  # not above: not every command has a session

    while session.memory.last_words:
        note(session.memory.last_words.pop(0))
    if session.memory.written is not None:
        from node.session.sending import tell_sent

        tell_sent(session)


def by_selector(args: argparse.Namespace, session: "Session | None" = None) -> None:
    """Replace a plate or phone given as an id by the id of the record that has it."""
    args.id = import_module("node.commands.records.record_ids").record_named(session or session_of(args), str(args.id))


def _check_letters(args: argparse.Namespace) -> None:
    """Refuse text that is in no encoding known here: it would be signed, or looked for, as something else."""
    for value in vars(args).values():
        for text in value if isinstance(value, list | tuple) else (value,):
            if isinstance(text, str) and _NO_LETTER.search(text):
                raise UsageError(
                    _(
                        "{text} is not UTF-8: this terminal or program sends another encoding; set it to UTF-8, "
                        "or send the text through: iconv -f CP1251 -t UTF-8"
                    ).format(text=_NO_LETTER.sub("\ufffd", text))
                )
