"""The `hamkor` command: this file is its process, from the words to the exit status.

    node/cli/parsing/table.py      every command, and its file in `node/commands`      node/cli/parsing/arguments.py
    what those files declare with
    node/cli/toplevel/parser.py     words become arguments                              node/cli/parsing/adapter.py
    arguments become a typed call
    node/cli/toplevel/dispatch.py   runs the command                                    node/cli/toplevel/short_help.py
    the first page of help

Begin with `node/cli/parsing/table.py`.
"""

import atexit
import codecs
import gc
import io
import os
import re
import sys
from collections.abc import Sequence
from itertools import pairwise
from typing import Final

from keys.translatable import told
from node.cli.toplevel.errors import fail
from node.cli.toplevel.parser import command_in, parse
from node.text.i18n import spoken, use

_ENDS_WITH_DAY: Final = re.compile(r"(?:^|[:=])\d{4}-\d\d-\d\d$")
_GC_OBJECTS: Final = 50_000  # new ones before garbage is looked for, as in a node
_HOUR: Final = re.compile(r"\d\d:\d\d(?::\d\d)?")


def main(argv: Sequence[str] | None = None) -> int:
    """Run one command; returns its exit status."""
    if argv is None:
        _read_utf8()
    _prepare_output()
    if argv is None and (word := command_in(sys.argv[1:])) not in (None, "run", "demo", "sim"):
        from node.cli.toplevel.hide_arguments import hide_words

        hide_words(f"hamkor {word}")
        _spare_collections()
    status = 0
    try:
        status = _call(list(sys.argv[1:] if argv is None else argv))
        sys.stdout.flush()  # here, where a failure can still be reported
    except KeyboardInterrupt:
        if sys.stderr.isatty():
            sys.stderr.write("\n")  # end the prompt's line
        return 130
    except BrokenPipeError:
        _drop_output()  # whoever read has had enough
        return 0
    except OSError as error:
        _drop_output()
        return status or fail(spoken(told("the answer could not be written: {strerror}", strerror=error)), 3)
    return status


def _spare_collections() -> None:
    """Look for garbage less often, and not at the end: a command's objects are mostly the code that it has loaded."""
    gc.set_threshold(_GC_OBJECTS)
    atexit.register(gc.freeze)


def _read_utf8() -> None:
    """Restart in UTF-8 mode if the command line is UTF-8 and the locale is not.

    This happens with LANG=uz_UZ, which is Latin-1, in a terminal that only knows UTF-8.
    """
    if sys.flags.utf8_mode or codecs.lookup(sys.getfilesystemencoding()).name == "utf-8":
        return
    words = b" ".join(map(os.fsencode, sys.argv[1:]))
    if not words.isascii() and _is_utf8(words):
        os.execve(sys.executable, [*map(os.fsencode, sys.orig_argv)], {**os.environ, "PYTHONUTF8": "1"})  # noqa: S606


def _is_utf8(words: bytes) -> bool:
    try:
        words.decode()
    except UnicodeDecodeError:
        return False
    return True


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


def _call(words: Sequence[str]) -> int:
    """Carry out the command; errors become one sentence. Raises BrokenPipeError and KeyboardInterrupt."""
    from keys.errors import HamkorError

    try:
        use(_after("--lang", words))
        args = parse(_with_hours(words))
        from node.cli.toplevel.dispatch import dispatch  # not above: --help needs none of it

        return dispatch(args)
    except SystemExit as stop:
        return stop.code if isinstance(stop.code, int) else 2
    except BrokenPipeError:
        raise
    except Exception as error:
        if os.environ.get("HAMKOR_DEBUG"):
            raise
        if isinstance(error, HamkorError):
            return fail(spoken(error.told), error.exit_code)
        from node.app.core.interaction import InputEndedError  # not above: --help needs none of it

        if isinstance(error, InputEndedError):
            return fail(spoken(told("no answer was given; the command has stopped there")), HamkorError.exit_code)
        what = f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
        return fail(f"this should not happen ({what}); HAMKOR_DEBUG=1 shows where", HamkorError.exit_code)


def _after(option: str, words: Sequence[str]) -> str | None:
    """The value of an option that is needed before the parser is built."""
    for word, value in pairwise(words):
        if word == option:
            return value
    return None


def _with_hours(words: Sequence[str]) -> list[str]:
    """The command line, in which a day and the hour after it are one word, as they are shown: 2026-03-14 22:40."""
    joined: list[str] = []
    for word in words:
        if joined and _HOUR.fullmatch(word) and _ENDS_WITH_DAY.search(joined[-1]):
            joined[-1] += f" {word}"
        else:
            joined.append(word)
    return joined
