"""`hamkor review`: records that are due for review: keep them for a reason, or erase them."""

from typing import Any

from keys.errors import UsageError
from ledger.search.reviews import CLOSED_DAYS
from node.app.core.officer_files import officer_of
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.local_cleanup import drop_leftovers
from node.app.reading.reader import answer_map, answer_rows, open_reading
from node.app.records.write import write_record
from node.app.teamwork.reviews import erase, keep
from node.cli.parsing.arguments import Parser, add_key, add_own_key, add_why, command, list_of, runs
from node.cli.terminal.output import note, print_json, table, type_shown
from node.cli.views.gaps import tell_cut, tell_masked, tell_unread
from node.text.formatting import masked_text, when, who_of
from node.text.i18n import _
from node.text.labels import in_words
from node.text.record_state import state_word
from protocol.codec import Value
from protocol.schema import type_names


def declare(parser: Parser) -> None:
    """The subcommands of `review`."""
    runs(parser, due, "hamkor review")
    parser.add_argument("--all", action="store_true", help=_("those of all agencies"))
    parser.add_argument("--limit", type=int, default=40)
    add_why(parser)
    add_own_key(parser)
    commands = parser.add_subparsers(metavar="COMMAND", required=False)

    sub = command(commands, "due", due, _("the records due now, the longest overdue first"), "hamkor review due")
    sub.add_argument("--all", action="store_true", help=_("those of all agencies"))
    sub.add_argument("--limit", type=int, default=40)
    add_why(sub)
    add_own_key(sub)

    sub = command(
        commands,
        "keep",
        keep,
        _("keep records until they are due again"),
        "hamkor review keep 3fa9c1d --reason 'the case is open'",
    )
    sub.add_argument("--until", metavar="DAY", help=_("such as 2031-05 (default: as the type has it)"))
    list_of(sub, "ids", str, "ID")
    sub.add_argument("--reason", required=True, metavar="TEXT", help=_("why"))
    add_key(sub)

    sub = command(
        commands,
        "erase",
        erase,
        _("erase records, as hamkor erase does; a second key of the agency confirms"),
        "hamkor review erase 3fa9c1d --reason 'no ground is left'",
    )
    sub.add_argument("--yes", action="store_true", help=_("do not ask"))
    list_of(sub, "ids", str, "ID")
    sub.add_argument("--reason", required=True, metavar="TEXT", help=_("why"))
    add_key(sub)

    sub = command(
        commands,
        "terms",
        terms,
        _("show when records of each type are due, or set that for your agency"),
        "hamkor review terms person --months 36 --reason 'order 114'",
    )
    sub.add_argument("type", nargs="?", help=_("such as person; see: hamkor types"))
    sub.add_argument("--months", type=int, metavar="N", help=_("the time until a record must be reviewed"))
    sub.add_argument(
        "--closed-days", type=int, metavar="N", help=_("days after which searches leave it out (default: 90)")
    )
    sub.add_argument("--reason", metavar="TEXT")
    add_key(sub)


def due(session: Session, *, all_: bool, limit: int) -> int:
    """`review` and `review due`: exit 1 when none is."""
    officer = officer_of(session)
    agency = "*" if all_ else officer[1].agency if officer is not None else None
    with open_reading(session) as node:
        answer = answer_map(node.ask("review", agency=agency, **session.purpose()))
        drop_leftovers(session, node)
    rows = answer_rows(answer["rows"])
    if session.json:
        print_json(answer)
        return 0 if rows else 1
    tell_unread(answer)
    if not rows:
        note(_("no record is to be reviewed now"))
        return 1
    shown = rows[:limit]
    table(
        (_("id"), _("due since"), _("type"), _("who"), _("what")),
        [
            (
                row["short"],
                when(row["due_ms"])[:10] + (f" [{_('closed')}]" if row["closed"] else ""),
                type_shown(row),
                who_of(row),
                f"{state_word(row)} {masked_text(row) or in_words(row['summary'])}".strip(),
            )
            for row in shown
        ],
    )
    tell_masked(shown)
    tell_cut(len(shown), answer["count"], counted=True)
    note(_("keep one: {command}").format(command="hamkor review keep ID --reason TEXT"))
    note(_("let it go: {command}").format(command="hamkor review erase ID --reason TEXT"))
    return 0


def terms(
    session: Session, *, type_: str | None, months: int | None, closed_days: int | None, reason: str | None
) -> int | WriteResult:
    """`review terms`: after how long each type is due; with a type and --months it is set for one's own agency."""
    if type_ is None and months is None:
        return _show_terms(session)
    if type_ is None or months is None:
        raise UsageError("give a type and --months, such as: hamkor review terms person --months 36")
    if type_ not in type_names():
        raise UsageError("there is no type {type}; see: hamkor types", type=repr(type_))
    fields: dict[str, Value] = {"record_type": type_, "review_months": months}
    fields |= {"closed_days": closed_days} if closed_days is not None else {}
    fields |= {"narrative": reason} if reason else {}
    return write_record(session, "retention", fields)


def _show_terms(session: Session) -> int:
    answer = answer_map(session.ask("review"))
    said = answer_rows(answer["said"])
    months: Any = answer["months"]
    if session.json:
        print_json({"months": months, "said": said})
        return 0
    every = _("every agency")
    by_type = sorted(months.items(), reverse=True)  # the last is "", for all others
    rows = [(every, name or _("all others"), count, CLOSED_DAYS) for name, count in by_type]
    rows += [(row["agency"], row["type"], row["months"], row["closed_days"]) for row in said]
    table((_("agency"), _("type"), _("reviewed after months"), _("closed after days")), rows)
    return 0
