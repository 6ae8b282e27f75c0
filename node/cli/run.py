"""The process of the `hamkor` command: from the words of its command line to its exit status."""

import atexit
import errno
import gc
import io
import os
import sys
from collections.abc import Sequence
from contextlib import ExitStack
from itertools import pairwise
from typing import Final

from keys.patterns import LazyPattern
from keys.translatable import translatable
from ledger.search.sqlite.process import claim_process
from node.cli.toplevel.errors import fail
from node.cli.toplevel.parser import command_in, parse
from node.text.i18n import translate, use
lazy from keys.errors import HamkorError
lazy from keys.paths import no_access_error
lazy from node.app.core.interaction import InputEndedError
lazy from node.cli.toplevel.dispatch import dispatch
lazy from node.cli.toplevel.hide_arguments import hide_words
lazy from node.cli.toplevel.suggestions import suggesting_for
lazy from node.system.freed_memory import restart_with_wiping

_ENDS_WITH_DAY: Final = LazyPattern(r"(?:^|[:=])\d{4}-\d\d-\d\d$")
_GC_OBJECTS: Final = 50_000  # new objects between two garbage collections, as in the daemon
_HOUR: Final = LazyPattern(r"\d\d:\d\d(?::\d\d)?")


def main(argv: Sequence[str] | None = None) -> int:
    """Run one command and return its exit status."""
    if argv is None:
        claim_process()
    _prepare_output()
    if argv is None and (word := command_in(sys.argv[1:])) not in ("run", "demo", "sim"):
        if word == "page":
            restart_with_wiping()
        _reduce_garbage_collection()
        if word is not None:
            hide_words(f"hamkor {word}")
    status = 0
    try:
        with ExitStack() as until_exit:
            status = _run_command(list(sys.argv[1:] if argv is None else argv), until_exit)
        sys.stdout.flush()  # here, where a failure can still be reported
    except KeyboardInterrupt:
        if sys.stderr.isatty():
            sys.stderr.write("\n")  # end the prompt's line
        return 130
    except BrokenPipeError:
        _drop_output()  # the reader of our output has closed the pipe
        return 0
    except OSError as error:
        _drop_output()
        return status or fail(translate(translatable("the output could not be written: {strerror}", strerror=error)), 3)
    return status


def _reduce_garbage_collection() -> None:
    """Collect garbage less often, and not at exit, since a command's objects are mostly the code that it has loaded."""
    gc.set_threshold(_GC_OBJECTS)
    atexit.register(gc.freeze)


def _prepare_output() -> None:
    """Make output tolerate characters that the terminal lacks, and streams that were closed at the start."""
    for name in ("stdout", "stderr"):
        stream = getattr(sys, name)
        if stream is None:
            setattr(sys, name, open(os.devnull, "w"))  # noqa: SIM115, PTH123  # for as long as we run
        elif isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(errors="backslashreplace")


def _drop_output() -> None:
    """Discard any buffered output quietly."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        nowhere = os.open(os.devnull, os.O_WRONLY)
        os.dup2(nowhere, sys.stdout.fileno())
        os.close(nowhere)


def _run_command(words: Sequence[str], until_exit: ExitStack) -> int:
    """Run the command, and print any error as one sentence. Raises BrokenPipeError and KeyboardInterrupt."""
    try:
        use(_find_option_value("--lang", words))
        args = parse(_with_hours(words))
        until_exit.enter_context(suggesting_for(args))  # errors suggest commands too
        return dispatch(args)
    except SystemExit as stop:
        return stop.code if isinstance(stop.code, int) else 2
    except BrokenPipeError:
        raise
    except Exception as error:
        if os.environ.get("HAMKOR_DEBUG"):
            raise
        if isinstance(error, HamkorError):
            return fail(translate(error.told), error.exit_code)
        if isinstance(error, PermissionError) and error.filename:
            return fail(translate(no_access_error(error).told), HamkorError.exit_code)
        if isinstance(error, OSError) and error.errno == errno.ENAMETOOLONG:
            refusal = HamkorError("{path} cannot be read: {strerror}", path=error.filename, strerror=error)
            return fail(translate(refusal.told), refusal.exit_code)
        if isinstance(error, InputEndedError):
            return fail(translate(translatable("no answer was given, so the command stopped")), HamkorError.exit_code)
        what = f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
        return fail(f"this should not happen ({what}); HAMKOR_DEBUG=1 shows where", HamkorError.exit_code)


def _find_option_value(option: str, words: Sequence[str]) -> str | None:
    """Return the word after `option`, or None. This serves options that are needed before the parser is built."""
    for word, value in pairwise(words):
        if word == option:
            return value
    return None


def _with_hours(words: Sequence[str]) -> list[str]:
    """Join each date and the time after it into one word, so that "2026-03-14 22:40" can be typed as it is shown."""
    joined: list[str] = []
    for word in words:
        if joined and _HOUR.fullmatch(word) and _ENDS_WITH_DAY.search(joined[-1]):
            joined[-1] += f" {word}"
        else:
            joined.append(word)
    return joined
