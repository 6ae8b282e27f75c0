"""`hamkor history`: who changed which field when, and its earlier value."""

from node.app.reading.reader import open_reading
from node.app.records.history import load_history
from node.cli.parsing.arguments import Parser, add_id, add_own_key, add_why, runs
from node.cli.terminal.output import hanging_lines, print_json, say, say_lines
from node.cli.terminal.row_lines import style_of_state
from node.cli.terminal.session import TerminalSession
from node.cli.views.gaps import print_not_found
from node.system.clock import wall_ms
from node.text.record_state import state_sentences
lazy from node.cli.views.record_page import history_lines, starts


def declare(parser: Parser) -> None:
    runs(parser, history, "hamkor history 3fa9c1d")
    add_id(parser)
    add_why(parser)
    add_own_key(parser)


def history(session: TerminalSession, *, id_: str) -> int:
    """Print who changed which field of a record when. Exit with 1 if the record is not here."""
    with open_reading(session) as node:
        outcome = load_history(session, node, id_)
    if outcome.answer is None:
        return print_not_found(outcome.notices, as_json=session.json)
    if session.json:
        print_json(outcome.answer)
        return 0
    for sentence in state_sentences(outcome.answer, wall_ms()):
        say_lines(hanging_lines("", sentence, 4, style_of_state(outcome.answer)))
    rows = outcome.answer["history"]
    for row, start in zip(rows, starts(rows, wall_ms()), strict=True):
        for line in history_lines(row, start):
            say(line)
    return 0
