"""`hamkor completion`: a script that lets your shell complete commands, units and ids.

The shell's script asks `hamkor completion words -- WORD...` with the words typed so far; the last word is unfinished.
"""

import argparse
import sys
from collections.abc import Iterator, Sequence
from typing import Any, Final

from keys.errors import HamkorError
from node.api.calls.search import FindRequest
from node.api.calls.status import StatusRequest
from node.api.request import send
from node.cli.parsing.arguments import Parser, list_of, runs
from node.cli.parsing.table import COMMANDS
from node.cli.terminal.session import TerminalSession
from node.cli.toplevel.errors import Chosen
from node.cli.toplevel.help import group_names
from node.cli.toplevel.parser import build_parser
from node.client import Node
from node.text.i18n import _
from protocol import list_limits
from protocol.schema import type_names, type_schema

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
    runs(parser, completion, "hamkor completion bash >> ~/.bashrc", printing=False)
    parser.add_argument("shell", choices=("bash", "zsh", "fish", "words"))
    list_of(parser, "words", str, "WORD", nargs="*", text=_("used by the completion script: the words typed so far"))


def completion(session: TerminalSession, *, shell: str, words: list[str]) -> int:
    """Print the completion script for a shell or, if `shell` is "words", the candidates that the script asks for."""
    if shell != "words":
        sys.stdout.write(SCRIPTS[shell])
        return 0
    typed = [*words] or [""]
    typed = typed[1:] if typed[0] == "hamkor" and len(typed) > 1 else typed
    candidates = [word for word in _list_candidates(session, typed[:-1], typed[-1]) if word.startswith(typed[-1])]
    sys.stdout.write("".join(f"{word}\n" for word in dict.fromkeys(candidates)))
    return 0 if candidates else 1


def _list_candidates(session: TerminalSession, before: Sequence[str], unfinished: str) -> Iterator[str]:
    """Yield the options, commands or values that may follow the words `before`. The caller filters them by prefix."""
    parser: argparse.ArgumentParser = build_parser([*before, ""], whole=False)
    positional_count = 0
    for word in ["", *before]:
        commands: Any = next((action.choices for action in parser._actions if isinstance(action.choices, dict)), {})  # noqa: SLF001
        if word in commands:
            command: Any = commands[word]
            if not isinstance(command, argparse.ArgumentParser):
                return  # only the chosen command's parser is built
            parser, positional_count = command, 0
        elif word and not word.startswith("-"):
            positional_count += 1
    actions = parser._actions  # noqa: SLF001
    if unfinished.startswith("-"):
        for action in actions:
            yield from action.option_strings if action.help != argparse.SUPPRESS else ()
        return
    option = next((action for action in actions if before and before[-1] in action.option_strings), None)
    positionals = [action for action in actions if not action.option_strings]
    argument = positionals[min(positional_count, len(positionals) - 1)] if positionals else None
    if option is not None and option.nargs != 0:  # its value
        argument = option
    if isinstance(argument, Chosen):
        yield from _match_commands(unfinished)
    elif argument is not None:
        yield from _list_values(session, parser, argument, before, unfinished)


def _list_values(
    session: TerminalSession,
    parser: argparse.ArgumentParser,
    place: argparse.Action,
    before: Sequence[str],
    unfinished: str,
) -> Iterator[str]:
    """Yield what the argument `place` of a command accepts."""
    if place.dest == "about":
        yield from (*group_names(), *_match_commands(unfinished))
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
                yield from _list_recent_ids(node) if place.dest in ("id", "other") else _list_units(node)
        except HamkorError:
            return  # no node, so no candidates; the command itself reports why


def _match_commands(unfinished: str) -> list[str]:
    """Return the commands that begin so. A second way to do something is offered only if nothing else fits."""
    names = [name for name in COMMANDS if name.startswith(unfinished)]
    return [name for name in names if not COMMANDS[name].main_way] or names


def _list_recent_ids(node: Node) -> Iterator[str]:
    answer = send(node, FindRequest(words="since:1971", limit=list_limits.COMPLETED_IDS))
    yield from (match["short"] for match in answer["hits"])


def _list_units(node: Node) -> Iterator[str]:
    attested = send(node, StatusRequest()).get("checkpoints")
    yield from sorted({row["unit"] for row in attested["nodes"] if row["unit"]} if attested else ())
