"""`hamkor accept`: accept or decline other agencies' proposals."""

from keys.errors import UsageError
from node.app.core.results import WriteResult
from node.app.news.decisions import list_proposal_ids
from node.app.reading.reader import open_reading
from node.app.records.proposals import accept
from node.cli.parsing.arguments import Parser, add_key, add_why, list_of, runs
from node.cli.parsing.many_records import NamedRecords, add_records
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _
lazy from node.app.many.actions import answering


def declare(parser: Parser) -> None:
    runs(parser, answer, "hamkor accept 3fa9c1d")
    add_records(parser, _("the id of the proposal, or of a record that has only one proposal"))
    list_of(parser, "others", str, "ID", nargs="*", text=_("more ids"))
    parser.add_argument(
        "--edition", metavar="ID", help=_("take all the proposals that hamkor conflicts lists under this id")
    )
    parser.add_argument("--decline", nargs="?", const="", metavar="REASON", help=_("decline the proposal"))
    add_why(parser)
    add_key(parser)


def answer(
    session: TerminalSession,
    *,
    id_: str | None,
    others: list[str],
    edition: str | None,
    decline: str | None,
    where: str | None,
    expect: int | None,
) -> WriteResult | int:
    """Accept or decline proposals."""
    if edition is None:
        named = NamedRecords(session, id_, others, where, expect).without_words()
    elif id_ is not None or where is not None:
        raise UsageError("give either --edition, ids or --where")
    else:
        with open_reading(session) as node:
            ids = list_proposal_ids(node, session.key[1].agency, edition.lower(), session.purpose())
        if not ids:
            raise UsageError("{id} has no open proposals", id=edition)
        named = NamedRecords(session, ids[0], ids[1:], None, len(ids) if expect is None else expect)
    if not named.is_many:
        return accept(session, id_=named.ids[0], decline=decline)
    return named.change(answering(session, decline))
