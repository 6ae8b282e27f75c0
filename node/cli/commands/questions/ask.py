"""`hamkor ask`: ask another unit; its answer comes as news."""

from node.app.core.interaction import can_ask
from node.app.core.results import WriteResult
from node.app.questions.rfi import ask_units
from node.app.questions.sending import stated_fields
from node.cli.commands.boards import audience_of, joined_words
from node.cli.parsing.arguments import Parser, add_key, add_sealed, add_text, runs
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, ask, "hamkor ask scc-hq 'Owner of 01A777BC?' --urgent")
    parser.add_argument(
        "unit", nargs="?" if can_ask() else None, metavar="UNIT", help=_("one or more units, separated by commas")
    )
    add_text(parser, "question")
    parser.add_argument("--urgent", action="store_true", help=_("ask for an answer within 8 hours instead of 3 days"))
    parser.add_argument("--officer", metavar="NAME", help=_("the officer of that unit for whom it is meant"))
    add_sealed(parser)
    add_key(parser)


def ask(
    session: TerminalSession,
    *,
    unit: str | None,
    question: list[str],
    urgent: bool,
    sealed: bool = False,
    officer: str | None = None,
) -> WriteResult:
    """Send a request for information. A person may name several units, in their own words, before the question."""
    if unit and question and can_ask():
        from node.app.forms.unit_lookup import UnitNames  # imported late: programs need none of it

        with session.node() as node:
            unit, question = UnitNames(node).split([unit, *question])
    units = [name.strip().casefold() for name in (unit or "").split(",") if name.strip()]
    fields = stated_fields(urgency="urgent" if urgent else "normal", officer=officer)
    audience = audience_of(sealed=sealed)
    return ask_units(session, joined_words(question), to=units, audience=audience, fields=fields)
