"""`hamkor amend`: change a record's fields; from another agency's officer it is a proposal."""

from node.cli.commands.write.amending import amend
from node.cli.parsing.arguments import Parser, add_id, add_key, add_why, list_of, runs
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, amend, "hamkor amend 3fa9c1d 'items[0].amount=24.410' place='Sariosiyo posti'")
    add_id(parser)
    list_of(parser, "fields", str, "FIELD=VALUE", nargs="*", text=_("fields, in the same form as for hamkor add"))
    parser.add_argument("--unset", action="append", metavar="FIELD", help=_("remove a field; may be repeated"))
    parser.add_argument("--edit", action="store_true", help=_("write the fields in $EDITOR"))
    add_why(parser)
    add_key(parser)
