"""Parses the words of a command line into arguments."""

import argparse
import re
import sys
from collections.abc import Iterator, Sequence
from importlib import import_module
from itertools import takewhile
from pathlib import Path
from typing import Final
lazy from difflib import get_close_matches
lazy from importlib.metadata import entry_points

from keys.errors import LocalError, UsageError
from keys.quoting import quoted_line
from node.cli.parsing.arguments import Commands, Parser, add_parser, list_commands
from node.cli.parsing.reading_commands import add_source_charter
from node.cli.parsing.table import COMMANDS
from node.cli.terminal.startup import use_terminal
from node.cli.toplevel.errors import Chosen, Front, alone
from node.cli.toplevel.guesses import GUESSABLE, commands_meant
from node.cli.toplevel.version_option import PrintVersion
from node.text.dashes import dashed_words, glued_words
from node.text.i18n import _
from protocol.country import LANGUAGES
lazy from node.cli.toplevel.command_words import commands_called

_MARK: Final = re.compile(r"handling(\.\w+(\[\d*\])?)?:?=.*")


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parse the arguments. Unlike plain argparse, this allows options between the items of a list."""
    word = command_in(words)
    parser = build_parser(words, whole=False)
    _refuse_dashes(parser, words)
    _refuse_glued_options(parser, words)
    meant = commands_meant(words[words.index(word) :]) if word else {}
    if word and meant and (sys.stdout.isatty() or not alone(words, word)):  # a script may search for any word
        parser.exit(2, list_commands(_("There is no such command. Type one of these:"), meant))
    if word is not None and word not in names_of(parser):
        if not alone(words, word) and not _is_search(words[words.index(word) :]):
            parser.error(_suggest_command(word))
        return _parse_as_search(words, word)
    args, rest = parser.parse_known_args(words)
    more: tuple[str, type] | None = getattr(args, "more", None)
    if "--sealed" in rest and hasattr(args, "readers"):
        parser.error(_("this command has no --sealed; to seal what it writes, name the readers: --to WHO"), args.typed)
    has_unknown_option = any(word.startswith("-") and word != "-" for word in rest)
    if has_unknown_option or (rest and more is None):
        parser.error(_("unrecognized arguments: %s") % quoted_line(" ".join(rest)), args.typed)
    if more is not None:
        name, kind = more
        setattr(args, name, [*getattr(args, name), *map(kind, rest)])
        if getattr(args, "is_text", False) and (mark := next(filter(_MARK.fullmatch, getattr(args, name)), None)):
            message = _("{word} would only become a part of the text, and protect nothing; hamkor add takes fields")
            parser.error(message.format(word=quoted_line(mark)), args.typed)
    return args


def _parse_as_search(words: Sequence[str], word: str) -> argparse.Namespace:
    """Parse the arguments as if `find` stood before `word`, which is in a command's place but is none."""
    at = len(words) - 1 - words[::-1].index(word) if alone(words, word) else words.index(word)
    args = parse([*words[:at], "find", *words[at:]])
    has_options = any(later_word.startswith("-") for later_word in words[at + 1 :])
    if not has_options or alone(words, word):
        args.run = "toplevel.first_screen:handle_unknown_word"
    return args


def _suggest_command(word: str) -> str:
    """Say that `word` is no command, and which one was probably meant."""
    word = quoted_line(word)
    if word in ("seal", "encrypt"):
        return _(
            "there is no command {word}; a record can be sealed only when it is written: hamkor new TYPE --to AGENCY"
        ).format(word=repr(word))
    begun = [name for name in GUESSABLE if name.startswith(word)]
    nearest = (commands_called(word) or begun or get_close_matches(word, GUESSABLE, 1, 0.0))[0]
    return _("there is no command {word}; the closest is: hamkor {name}").format(word=repr(word), name=nearest)


def _is_search(words: Sequence[str]) -> bool:
    """Return whether the words, typed at a terminal, look like a plate or a name rather than a mistyped command."""
    like_command = (words[0].isascii() and words[0].isalpha() and words[0].islower()) or words[0].lower() in COMMANDS
    return sys.stdout.isatty() and not like_command


def _refuse_dashes(parser: Parser, words: Sequence[str]) -> None:
    """Raise UsageError for an option whose dashes a phone or editor has replaced by a long dash.

    Otherwise it would be signed as text, and `—sealed` would not be obeyed. A word that stands alone may be an option
    of any command, since `--name` is never text. Within a text, only this command's options count. After `--`
    everything is text.
    """
    for argument in takewhile(lambda word: word != "--", words):
        for word in dashed_words(argument) if not argument.isascii() else ():
            if not word.is_mangled:
                continue
            option = f"--{word.name}" if len(word.name) > 1 else f"-{word.name}"
            is_alone = argument.strip() == word.typed
            if (
                option == "--sealed"
                or option in _list_options(parser)
                or (is_alone and option in _list_options(build_parser()))
            ):
                raise UsageError(
                    "{typed} contains a long dash; nothing was done. Type {option}, outside any quotes. If you meant "
                    "it as text, put a space after the dash",
                    typed=word.typed,
                    option=option,
                )


def _refuse_glued_options(parser: Parser, words: Sequence[str]) -> None:
    """Raise UsageError for one of this command's options that a no-break space has joined to the word beside it.

    Otherwise it would be signed as text, as with a long dash. After `--` everything is text.
    """
    for argument in takewhile(lambda word: word != "--", words):
        for word in glued_words(argument) if not argument.isascii() else ():
            option = f"--{word.name}" if len(word.name) > 1 else f"-{word.name}"
            is_meant = word.is_mangled or word.typed.lower().startswith(option)
            if is_meant and (option == "--sealed" or option in _list_options(parser)):
                raise UsageError(
                    "the space next to {option} is a non-breaking or invisible one, probably copied from a chat or "
                    "document; nothing was done. Delete it and type an ordinary space",
                    option=option,
                )


def _list_options(parser: argparse.ArgumentParser) -> Iterator[str]:
    """Yield the option strings of a parser and of all its subcommands."""
    for action in parser._actions:  # noqa: SLF001
        yield from action.option_strings
        for inner in action.choices.values() if isinstance(action.choices, dict) else ():
            if isinstance(inner, argparse.ArgumentParser):
                yield from _list_options(inner)


def build_parser(words: Sequence[str] = (), *, whole: bool = True) -> Parser:
    """Return the parser. A command that is found by entry point is loaded only if the command line `words` names it.

    Unless `whole` is set, only the command that `words` names gets a real parser.
    """
    use_terminal()  # here, because some arguments are optional only if a person can be asked for them
    parser = Front(prog="hamkor")
    parser.register("action", "parsers", Chosen)
    parser.add_argument(
        "--home",
        metavar="DIR",
        type=Path,
        help=_("the node folder (default: HAMKOR_HOME, else ~/.hamkor, else /var/lib/hamkor)"),
    )
    parser.add_argument("--lang", choices=LANGUAGES, help=_("the language of messages (default: from LANG)"))
    text = _("read the bundle or copy in --home, trusting only this charter")
    parser.add_argument("--charter", dest="source_charter", metavar="FILE", type=Path, help=text)
    parser.add_argument("--explain", action="store_true", help=_("say in full why an answer may be incomplete"))
    message = _("show program's version number and exit")
    parser.add_argument("--version", action=PrintVersion, help=message)
    commands: Commands = parser.add_subparsers(metavar="COMMAND", required=False, parser_class=Parser)
    parser.set_defaults(run="toplevel.first_screen:show_first_screen", typed="", json=False)
    chosen = command_in(words)
    if not whole:
        commands.only = chosen or ""  # type: ignore[attr-defined]  # of `Chosen`
    for name in COMMANDS:
        add_command(commands, name, extra=name == chosen)
    return parser


def add_command(commands: Commands, name: str, *, extra: bool = False) -> None:
    """Let a command's file declare its arguments. With `extra`, also look up an entry point for it, which is slow."""
    row = COMMANDS[name]
    if row.module:
        parser: object = add_parser(commands, name, _(row.summary))
        if isinstance(parser, argparse.ArgumentParser):  # else another command was chosen
            import_module(f"node.cli.{row.module}").declare(parser)
            add_source_charter(parser)
    elif extra:
        points = entry_points(group="hamkor.commands", name=name)
        if not points:
            raise LocalError(
                "this installation of hamkor is older than the command {name}: reinstall hamkor", name=name
            )
        for point in points:
            point.load()(commands)
    else:
        commands.add_parser(name, help=_(row.summary), add_help=False)


def names_of(parser: argparse.ArgumentParser) -> dict[str, str]:
    """Return every command's name with its summary."""
    actions = [action for action in parser._actions if isinstance(action, Chosen)]  # noqa: SLF001
    summaries = {choice.dest: str(choice.help) for action in actions for choice in action._choices_actions}  # noqa: SLF001
    return {name: summaries.get(name, "") for action in actions for name in action.choices}


def command_in(words: Sequence[str]) -> str | None:
    """Return the command's name: the first word that is neither an option nor the value of one."""
    rest = iter(words)
    for word in rest:
        if word in ("--home", "--lang", "--charter"):
            next(rest, None)
        elif not word.startswith("-"):
            return word
    return None
