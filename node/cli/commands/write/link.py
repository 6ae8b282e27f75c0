"""`hamkor link`: say how records relate to another."""

from keys.errors import UsageError
from node.app.cases.membership import link_records
from node.app.core.results import WriteResult
from node.cli.parsing.arguments import Parser, add_key, add_why, list_of, runs
from node.cli.parsing.many_records import NamedRecords, add_records
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _
lazy from node.app.many.actions import linking


def declare(parser: Parser) -> None:
    runs(parser, link, "hamkor link 3fa9c1d 77be012 --relation part_of")
    add_records(parser)
    list_of(parser, "others", str, "to", nargs="*", text=_("the last id is the record that the others are linked to"))
    parser.add_argument(
        "--relation", default="related", metavar="WORD", help=_("the kind of link, such as part_of, mentions")
    )
    parser.add_argument("--remove", action="store_true", help=_("remove the link"))
    add_why(parser)
    add_key(parser)


def link(
    session: TerminalSession,
    *,
    id_: str | None,
    others: list[str],
    relation: str,
    remove: bool,
    where: str | None = None,
    expect: int | None = None,
) -> WriteResult | int:
    """Link records to another, or remove those links."""
    *words, to = [id_ or "", *others]
    if not to or not (words or where is not None):
        raise UsageError("give the ids of the records, and last the id of the one to link them to")
    named = NamedRecords(session, next(iter(words), None), words[1:], where, expect).without_words()
    if not named.is_many:
        return link_records(session, named.ids[0], to, relation, remove=remove)
    return named.change(linking(session, to, relation, remove=remove))
