"""Whatever is typed in whichever place, a refusal quotes at most a line of it."""

import argparse
import re
import shlex

import pytest

from keys.quoting import QUOTED_CHARS_MAX
from node.cli.parsing.reading_commands import READING
from node.cli.toplevel.parser import build_parser
from tests.support.command_table import leaves
from tests.support.sealed_town import town as town

TEXTS = {"one word": "karimovolim" * 550, "many words": "karimov olim " * 460}
_FOR_EVERY_COMMAND = {"--home", "--lang", "--key", "--passphrase-fd", "--charter", "--why"}
WRITING = [
    "add {0}", "add case {0}", "add case {0}=x", "add vehicle plate={0}", "add case title=x --to {0}",
    "add seizure seized_at={0} region={0} items={0}", "add person names={0} date_of_birth={0} phones={0}",
    "comment {0} x", "alert send --to {0} Stop", "hit {0} --why 'case 7'", "revoke {0} --reason left", "{0}",
]  # fmt: skip


def list_reading_lines():
    """Yield each reading command with a gap for each of its arguments that takes a text."""
    for name, parser in leaves(build_parser()):
        command = name.removeprefix("hamkor ")
        actions = [action for action in parser._actions if action.nargs != 0 and action.help != argparse.SUPPRESS]
        if command in READING:
            required = " ".join("{0}" for action in actions if action.required and not action.option_strings)
            yield f"{command} {required or '{0}'}"
            options = [action.option_strings[-1] for action in actions if action.option_strings]
            given = required.replace("{0}", "0000000")
            yield from (f"{command} {given} {option} {{0}}" for option in options if option not in _FOR_EVERY_COMMAND)


@pytest.mark.medium
@pytest.mark.parametrize("text", TEXTS.values(), ids=TEXTS)
def test_refusal_quotes_at_most_a_line(town, text):
    wordy = []
    for line, by in [*((line, "") for line in list_reading_lines()), *((line, "Karimov") for line in WRITING)]:
        status, _answer, notes = town.run(line.format(shlex.quote(text)), by)
        longest = max(map(len, re.findall(r"(?:karimov\s?olim\s?)+", notes, re.IGNORECASE)), default=0)
        if (status > 1 and longest > QUOTED_CHARS_MAX) or "should not happen" in notes:
            wordy.append((line, notes[:60], notes[-60:]))
    assert wordy == []
