"""`hamkor history`: who changed which field when, and its earlier value."""

from node.app.core.input_errors import digits
from node.app.core.session import Session
from node.app.reading.purpose import read_one
from node.app.reading.reader import answer_rows, open_reading
from node.cli.parsing.arguments import Parser, add_id, add_own_key, add_why, runs
from node.cli.terminal.output import hanging, print_json, red, say, say_lines
from node.cli.views.gaps import tell_nothing
from node.system.clock import wall_ms
from node.text.record_state import state_sentences


def declare(parser: Parser) -> None:
    """The arguments of `history`."""
    runs(parser, history, "hamkor history 3fa9c1d")
    add_id(parser)
    add_why(parser)
    add_own_key(parser)


def history(session: Session, *, id_: str) -> int:
    """`history`: who changed which field when, and its earlier value."""
    with open_reading(session) as node:
        answer = read_one(session, node, "history", prefix=digits(id_))
        if not isinstance(answer, dict):
            tell_nothing(node, as_json=session.json)
            return 1
        if "history" not in answer:
            from node.app.reading.sealed import closed

            raise closed(str(answer["sealed"]))
    if session.json:
        print_json(answer)
        return 0
    from node.cli.views.record_page import history_lines, starts

    for sentence in state_sentences(answer, wall_ms()):
        say_lines(hanging("", sentence, 4, red))
    rows = answer_rows(answer["history"])
    for row, start in zip(rows, starts(rows, wall_ms()), strict=True):
        for line in history_lines(row, start):
            say(line)
    return 0
