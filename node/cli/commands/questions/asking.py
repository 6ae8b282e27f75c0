"""The options and the work that `ask` shares with `rfi new`, and `reply` with `rfi reply`."""

from argparse import ArgumentParser

from keys.errors import UsageError
from node.app.core.interaction import can_ask
from node.app.core.results import WriteResult
from node.app.questions.rfi import ask_units, reply_to
from node.app.questions.sending import stated_fields
from node.cli.commands.boards import audience_of, choose_id, joined_words, waiting_rows
from node.cli.parsing.arguments import Each, add_id_or_choice, add_key, add_sealed, add_text
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _
lazy from node.app.forms.unit_lookup import UnitNames


def add_question(parser: ArgumentParser) -> None:
    add_text(parser, "question", text=_("the units, separated by commas, unless --to names them; then the question"))
    parser.add_argument("--to", action=Each, metavar="UNIT,...", help=_("one or more units, separated by commas"))
    urgency = parser.add_mutually_exclusive_group()
    urgency.add_argument("--urgency", choices=("urgent", "normal", "routine"))
    urgency.add_argument("--urgent", action="store_true", help=_("ask for an answer within 8 hours instead of 3 days"))
    parser.add_argument("--officer", metavar="NAME", help=_("the officer of that unit for whom it is meant"))
    parser.add_argument("--purpose")
    parser.add_argument("--due", metavar="TIME", help=_("the deadline, instead of the one set by the urgency"))
    add_sealed(parser)
    add_key(parser)


def ask(
    session: TerminalSession,
    *,
    question: list[str],
    to: list[str] | None = None,
    urgency: str | None = None,
    urgent: bool = False,
    officer: str | None = None,
    purpose: str | None = None,
    due: str | None = None,
    sealed: bool = False,
) -> WriteResult:
    """Send a request for information. A person may name several units, in their own words, before the question."""
    if to is None:
        if len(question) < 2 and not can_ask():
            raise UsageError("name a unit before the question, or with --to")
        unit, question = _split_off_units(session, question)
        to = [name.strip().casefold() for name in unit.split(",") if name.strip()]
    fields = stated_fields(urgency="urgent" if urgent else urgency, officer=officer, purpose=purpose, due_at=due)
    return ask_units(session, joined_words(question), to=to, audience=audience_of(sealed=sealed), fields=fields)


def _split_off_units(session: TerminalSession, words: list[str]) -> tuple[str, list[str]]:
    if len(words) < 2 or not can_ask():
        return "".join(words[:1]), words[1:]
    with session.node() as node:
        return UnitNames(node).split(words)


def add_answer(parser: ArgumentParser) -> None:
    add_id_or_choice(parser)
    add_text(parser, "answer")
    parser.add_argument(
        "--sealed", action="store_true", help=_("only your unit and the asking unit can read the answer")
    )
    add_key(parser)


def reply(session: TerminalSession, *, id_: str | None, answer: list[str], sealed: bool = False) -> WriteResult:
    """Answer a question. Without an id, offer those that wait for the officer's unit."""
    if id_ is None:
        if_none = UsageError("no question is waiting for your unit; to add to an earlier answer: hamkor reply ID")
        id_ = choose_id(_("Which question?"), waiting_rows(session, "rfi"), if_none)
    return reply_to(session, id_, joined_words(answer), is_sealed=sealed, fields={})
