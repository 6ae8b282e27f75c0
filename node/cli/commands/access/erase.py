"""`hamkor erase`: erase texts that may no longer be kept. This needs two keys of the agency."""

from keys.errors import UsageError
from node.app.core.session import Session
from node.app.records.erase import erase_texts, erase_void_texts
from node.cli.parsing.arguments import Parser, add_key, list_of, runs
from node.cli.terminal.output import print_json, say_row
from node.cli.terminal.prompter import print_notices
from node.text.i18n import _
from node.text.notices import Notice


def declare(parser: Parser) -> None:
    """Declare the arguments of `erase`."""
    runs(parser, erase, "hamkor erase 3fa9c1d --reason 'five years have passed' --ground expired")
    list_of(parser, "ids", str, "ID", nargs="*")
    parser.add_argument("--void", metavar="NAME", help=_("erase all void entries of this revoked key"))
    parser.add_argument(
        "--reason",
        required=True,
        metavar="TEXT",
        help=_("the reason; it is stored permanently, so do not quote the erased text"),
    )
    parser.add_argument(
        "--ground",
        choices=("expired", "unfounded", "court", "person"),
        default="expired",
        help=_("the ground for erasing (default: expired)"),
    )
    parser.add_argument(
        "--undo", action="store_true", help=_("cancel this key's order to erase, if the text is not erased yet")
    )
    parser.add_argument("--yes", action="store_true", help=_("do not ask for confirmation"))
    add_key(parser)


def erase(
    session: Session,
    *,
    ids: list[str],
    reason: str,
    void: str | None = None,
    ground: str = "expired",
    undo: bool = False,
) -> int:
    """Order the erasure, and print the state of the texts afterwards. Exits with 1 if nothing was signed."""
    if bool(ids) == bool(void):
        raise UsageError("give either record ids, or --void with a revoked key")
    if void:
        erasure = erase_void_texts(session, name=void, reason=reason, ground=ground, undo=undo, preview=_print_line)
    else:
        erasure = erase_texts(session, ids=ids, reason=reason, ground=ground, undo=undo, preview=_print_line)
    if not erasure.ids:
        print_notices(erasure.notices)
        return 1
    if not session.json:
        for notice in erasure.notices:
            _print_line(notice)
    elif void:
        print_json({"id": erasure.ids[-1], "closed": erasure.closed_count, "erased": erasure.erased_count})
    else:
        print_json({"id": erasure.ids[-1], "rows": erasure.rows})
    return 0


def _print_line(notice: Notice) -> None:
    """Print a notice on standard output, because it is part of the command's answer."""
    say_row(notice.with_advice())
