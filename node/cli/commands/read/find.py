"""`hamkor find`: search records by words, selectors, places and times."""

from node.cli.commands.read.looking_up import find
from node.cli.parsing.arguments import Parser, add_limit, add_own_key, add_text, add_why, runs
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(
        parser,
        find,
        "hamkor find geroin type:seizure region:Surxondaryo since:2026-03 near:38.41,67.96,20 plate:01A777BC",
    )
    add_text(
        parser,
        "words",
        "QUERY",
        _(
            'words, "a phrase", @saved, and type: region: unit: agency: by: since: until: status: substance:'
            " tag: near:LAT,LON,KM plate: phone:"
        ),
    )
    add_limit(parser)
    parser.add_argument("--format", choices=("text", "json", "ids"), default="text")
    parser.add_argument("--save", metavar="NAME", help=_("save the query, to use it later as @NAME"))
    parser.add_argument(
        "--partly",
        action="store_true",
        help=_("with --json or --format ids: also list records that match only some words"),
    )
    add_why(parser)
    add_own_key(parser)
