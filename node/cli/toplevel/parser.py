"""From the words of a command line to its arguments."""

import argparse
import sys
from collections.abc import Iterator, Sequence
from importlib import import_module
from itertools import takewhile
from pathlib import Path

from keys.errors import LocalError, UsageError
from node.cli.parsing.arguments import Commands, Parser, add_parser
from node.cli.parsing.table import COMMANDS
from node.cli.terminal.prompter import use_terminal
from node.cli.toplevel.errors import Chosen, Front, alone
from node.cli.toplevel.version_option import PrintVersion
from node.text.dashes import dashed_words
from node.text.i18n import LANGUAGES, _


def parse(words: Sequence[str]) -> argparse.Namespace:
    """Parse the arguments. Unlike plain argparse, this allows options between the items of a list."""
    word = command_in(words)
    parser = build_parser(words, whole=False)
    _refuse_dashes(parser, words)
    if word is not None and word not in (known := names_of(parser)):
        if not alone(words, word) and not _is_search(words[words.index(word) :]):
            from difflib import get_close_matches  # not above: it is needed for mistakes only

            begun = [name for name in known if name.startswith(word)]
            nearest = (begun or get_close_matches(word, known, 1, 0.0))[0]
            message = _("there is no command {word}; the nearest is: hamkor {name}")
            parser.error(message.format(word=repr(word), name=nearest))
        at = len(words) - 1 - words[::-1].index(word) if alone(words, word) else words.index(word)
        args = parse([*words[:at], "find", *words[at:]])  # as if that had been asked
        if not any(one.startswith("-") for one in words[at + 1 :]) or alone(words, word):
            args.run = "toplevel.first_screen:stray"
        return args
    args, rest = parser.parse_known_args(words)
    more: tuple[str, type] | None = getattr(args, "more", None)
    if rest and (more is None or any(word.startswith("-") and word != "-" for word in rest)):
        parser.error(_("unrecognized arguments: %s") % " ".join(rest), args.typed)
    if more is not None:
        name, kind = more
        setattr(args, name, [*getattr(args, name), *map(kind, rest)])
    return args


def _is_search(words: Sequence[str]) -> bool:
    """Whether a person typed a plate or a name in several words or with options, and no mistyped command."""
    like_command = (words[0].isascii() and words[0].isalpha() and words[0].islower()) or words[0].lower() in COMMANDS
    return sys.stdout.isatty() and not like_command


def _refuse_dashes(parser: Parser, words: Sequence[str]) -> None:
    """Stop at an option whose dashes were changed on the way: as text it would be signed, and `—sealed` not obeyed.

    Alone it may be an option of any command, as `--name` is never text; within a text, one of this command.
    After `--` everything is text.
    """
    for argument in takewhile(lambda word: word != "--", words):
        for word in dashed_words(argument) if not argument.isascii() else ():
            if not word.is_mangled:
                continue
            option = f"--{word.name}" if len(word.name) > 1 else f"-{word.name}"
            is_alone = argument.strip() == word.typed
            if option == "--sealed" or option in _options(parser) or (is_alone and option in _options(build_parser())):
                raise UsageError(
                    "{typed} has a long dash; nothing was done. Write {option}, outside any quotes. If it is text, "
                    "put "
                    "a blank after the dash",
                    typed=word.typed,
                    option=option,
                )


def _options(parser: argparse.ArgumentParser) -> Iterator[str]:
    for action in parser._actions:  # noqa: SLF001
        yield from action.option_strings
        for inner in action.choices.values() if isinstance(action.choices, dict) else ():
            if isinstance(inner, argparse.ArgumentParser):
                yield from _options(inner)


def build_parser(words: Sequence[str] = (), *, whole: bool = True) -> Parser:
    """The parser. words: the command line, so that only the extra command it names is loaded.

    whole: with the parsers of all other commands, too.
    """
    use_terminal()  # here, because some arguments are optional only if a person can be asked for them
    parser = Front(prog="hamkor")
    parser.register("action", "parsers", Chosen)
    parser.add_argument(
        "--home",
        metavar="DIR",
        type=Path,
        help=_("the node's home (default: HAMKOR_HOME, else ~/.hamkor, else /var/lib/hamkor)"),
    )
    parser.add_argument("--lang", choices=LANGUAGES, help=_("the language to speak (default: by LANG)"))
    message = _("show program's version number and exit")
    parser.add_argument("--version", action=PrintVersion, help=message)
    commands: Commands = parser.add_subparsers(metavar="COMMAND", required=False, parser_class=Parser)
    parser.set_defaults(run="toplevel.first_screen:here", typed="", json=False)
    chosen = command_in(words)
    if not whole:
        commands.only = chosen or ""  # type: ignore[attr-defined]  # of `Chosen`
    for name in COMMANDS:
        add_command(commands, name, extra=name == chosen)
    return parser


def add_command(commands: Commands, name: str, *, extra: bool = False) -> None:
    """Have a command's file declare it. extra: also where that must be found by entry point, which is slow."""
    row = COMMANDS[name]
    if row.module:
        parser: object = add_parser(commands, name, _(row.summary))
        if isinstance(parser, argparse.ArgumentParser):  # else another command was chosen
            import_module(f"node.cli.{row.module}").declare(parser)
    elif extra:
        from importlib.metadata import entry_points

        points = entry_points(group="hamkor.commands", name=name)
        if not points:
            raise LocalError("hamkor was installed here before it had the command {name}: install it again", name=name)
        for point in points:
            point.load()(commands)
    else:
        commands.add_parser(name, help=_(row.summary), add_help=False)


def names_of(parser: argparse.ArgumentParser) -> dict[str, str]:
    """Every command, and what it does."""
    actions = [action for action in parser._actions if isinstance(action, Chosen)]  # noqa: SLF001
    told = {item.dest: str(item.help) for action in actions for item in action._choices_actions}  # noqa: SLF001
    return {name: told.get(name, "") for action in actions for name in action.choices}


def command_in(words: Sequence[str]) -> str | None:
    """The command among `words`: the first that is neither an option nor the folder after --home."""
    rest = iter(words)
    for word in rest:
        if word in ("--home", "--lang"):
            next(rest, None)
        elif not word.startswith("-"):
            return word
    return None
