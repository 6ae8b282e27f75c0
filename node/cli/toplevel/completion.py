"""`hamkor completion`: a script that lets your shell complete commands, units and ids.

The shell's script asks `hamkor completion words -- WORD...` with the words typed so far; the last word is unfinished.
"""

import argparse
import sys
from collections.abc import Iterator, Sequence
from typing import Any, Final

from keys.errors import HamkorError
from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows
from node.cli.parsing.arguments import Parser, list_of, runs
from node.cli.parsing.table import COMMANDS
from node.cli.toplevel.errors import Chosen
from node.cli.toplevel.help import group_names
from node.cli.toplevel.parser import build_parser
from node.client import Node
from node.text.i18n import _
from protocol.schema import type_names, type_schema

_IDS: Final = 20
SCRIPTS: Final = {
    "bash": """\
_hamkor() {
  local IFS=$'\\n'
  COMPREPLY=($(hamkor completion words -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
}
complete -o default -o nosort -F _hamkor hamkor
""",
    "zsh": """\
_hamkor() {
  local -a found
  found=("${(@f)$(hamkor completion words -- "${(@)words[2,CURRENT]}" 2>/dev/null)}")
  [[ -n $found ]] && compadd -V hamkor -a found || _files
}
(( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
compdef _hamkor hamkor
""",
    "fish": """\
function __hamkor
  set -l found (hamkor completion words -- (commandline -opc)[2..-1] (commandline -ct) 2>/dev/null)
  and printf '%s\\n' $found
  or __fish_complete_path (commandline -ct)
end
complete -c hamkor -f -k -a '(__hamkor)'
""",
}


def declare(parser: Parser) -> None:
    """The arguments of `completion`."""
    runs(parser, completion, "hamkor completion bash >> ~/.bashrc", printing=False)
    parser.add_argument("shell", choices=("bash", "zsh", "fish", "words"))
    list_of(parser, "words", str, "WORD", nargs="*", text=_("for the script itself: the words typed so far"))


def completion(session: Session, *, shell: str, words: list[str]) -> int:
    """`completion`: print a shell's script, or the candidates that the script asks for."""
    if shell != "words":
        sys.stdout.write(SCRIPTS[shell])
        return 0
    typed = [*words] or [""]
    typed = typed[1:] if typed[0] == "hamkor" and len(typed) > 1 else typed
    found = [word for word in _candidates(session, typed[:-1], typed[-1]) if word.startswith(typed[-1])]
    sys.stdout.write("".join(f"{word}\n" for word in dict.fromkeys(found)))
    return 0 if found else 1


def _candidates(session: Session, before: Sequence[str], unfinished: str) -> Iterator[str]:
    parser: argparse.ArgumentParser = build_parser([*before, ""], whole=False)
    given = 0
    for word in ["", *before]:
        commands: Any = next((one.choices for one in parser._actions if isinstance(one.choices, dict)), {})  # noqa: SLF001
        if word in commands:
            command: Any = commands[word]
            if not isinstance(command, argparse.ArgumentParser):
                return  # only the chosen command's parser is built
            parser, given = command, 0
        elif word and not word.startswith("-"):
            given += 1
    actions = parser._actions  # noqa: SLF001
    if unfinished.startswith("-"):
        for action in actions:
            yield from action.option_strings if action.help != argparse.SUPPRESS else ()
        return
    option = next((action for action in actions if before and before[-1] in action.option_strings), None)
    places = [action for action in actions if not action.option_strings]
    place = places[min(given, len(places) - 1)] if places else None
    if option is not None and option.nargs != 0:  # its value
        place = option
    if isinstance(place, Chosen):
        yield from _command_names(unfinished)
    elif place is not None:
        yield from _values(session, parser, place, before, unfinished)


def _values(
    session: Session, parser: argparse.ArgumentParser, place: argparse.Action, before: Sequence[str], unfinished: str
) -> Iterator[str]:
    """Yield what the argument `place` of a command accepts."""
    if place.dest == "about":
        yield from (*group_names(), *_command_names(unfinished))
    elif place.choices is not None:
        yield from map(str, place.choices)
    elif place.dest == "type":
        yield from type_names()
    elif place.dest == "fields":
        kind = parser.get_default("type") or next((word for word in before if word in type_names()), "")
        yield from (f"{name}=" for name in (type_schema(kind)["properties"] if kind else ()))
    elif place.dest in ("id", "other", "unit", "to", "readers"):
        try:
            with session.node() as node:
                yield from _ids(node) if place.dest in ("id", "other") else _units(node)
        except HamkorError:
            return  # no node, so no candidates; the command itself reports why


def _command_names(unfinished: str) -> list[str]:
    """Return the commands that begin so. A second way to do something is offered only if nothing else fits."""
    names = [name for name in COMMANDS if name.startswith(unfinished)]
    return [name for name in names if not COMMANDS[name].main_way] or names


def _ids(node: Node) -> Iterator[str]:
    answer = answer_map(node.ask("find", words="since:1971", limit=_IDS))
    yield from (str(hit["short"]) for hit in answer_rows(answer["hits"]))


def _units(node: Node) -> Iterator[str]:
    attested: Any = answer_map(node.ask("status")).get("checkpoints")
    yield from sorted({str(row["unit"]) for row in attested["nodes"] if row["unit"]} if attested else ())
