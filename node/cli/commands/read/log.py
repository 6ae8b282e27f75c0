"""`hamkor log`: list entries in the order in which they arrived."""

from typing import Final

from keys.errors import UsageError
from node.api import request
from node.api.arguments import LIMIT_MAX
from node.api.calls.logs import FollowLogRequest, LogAnswer, LogRequest, LogRow
from node.api.incomplete import Claim
from node.app.auditing.questions import TimeLimits, ask_what_key_did
from node.app.reading.reader import open_reading
from node.cli.parsing.arguments import Parser, add_limit, add_passphrase, add_why, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.cli.views.entry_page import entry_line
from node.cli.views.gaps import choose_limit, count_masked, print_cut_notice, print_page_notice
from node.cli.views.readings import print_readings
from node.client import Node
from node.text.cut_list import cut_by_option
from node.text.i18n import _
from protocol.limits import SEQ_MAX

_ROWS: Final = 20  # for a person


def declare(parser: Parser) -> None:
    runs(parser, log, "hamkor log --follow")
    parser.add_argument("--key", metavar="KEY", help=_("one log only: a key's first digits, or a name"))
    add_limit(parser)
    parser.add_argument(
        "--since",
        type=_read_cursor_or_time,
        metavar="TIME",
        help=_("with --key: what it wrote and read from this time on (2026-03, 7d); a bare number is a cursor"),
    )
    parser.add_argument("--until", metavar="TIME", help=_("end time"))
    parser.add_argument(
        "--since-cursor",
        dest="cursor",
        type=int,
        metavar="CURSOR",
        help=_("start at this cursor (with --key: at this seq)"),
    )
    parser.add_argument("--follow", action="store_true", help=_("keep running, and print new ones as they arrive"))
    add_why(parser)
    add_passphrase(parser)


def log(
    session: TerminalSession,
    *,
    key: str | None,
    limit: int | None,
    since: int | str | None,
    follow: bool,
    until: str | None = None,
    cursor: int | None = None,
) -> int:
    """Print the newest entries, those from a cursor on, or those of a period. Exit with 1 if there are none."""
    is_whole = limit is None and not follow and choose_limit(session, None, _ROWS) > _ROWS
    if limit is None:
        limit = LIMIT_MAX if is_whole else _ROWS
    if isinstance(since, str) or until is not None:
        period = _read_period(since, until, cursor, follow=follow)
        return _print_period(session, key or "", period, limit, cursor or 0)
    since = since if cursor is None else cursor
    # The node refuses both ends of this range, and a request could not hold a much larger number.
    cursor = 0 if since is None else max(-1, min(since, SEQ_MAX + 1))
    newest = since is None and not (key or is_whole)
    purpose = session.purpose()
    with open_reading(session) as node:
        answer = request.send(node, LogRequest(limit=limit, key=key or None, cursor=cursor, newest=newest, **purpose))
        entries = page = answer["entries"]
        while is_whole and len(page) == limit:
            answer = request.send(node, LogRequest(limit=limit, key=key or None, cursor=answer["cursor"], **purpose))
            page, answer["entries"] = answer["entries"], entries
            entries += page
        if session.json and not follow:
            print_json(answer)
        else:
            for entry in entries:
                _print_entry(session, entry)
            count_masked(entries)
            _print_gaps(answer)
            if len(entries) == limit and not (follow or is_whole):
                _print_how_to_continue(node, answer, key, newest=newest)
        if follow:
            stream = FollowLogRequest(limit=limit, key=key or None, cursor=answer["cursor"], **purpose)
            for entry in request.follow(node, stream):
                _print_entry(session, entry)
    return 0 if entries else 1


def _read_period(since: int | str | None, until: str | None, cursor: int | None, *, follow: bool) -> TimeLimits:
    """Return the period that --since and --until name. Raises UsageError if the options do not fit one."""
    if isinstance(since, int) and cursor is None:  # --since 2025 --until 2026
        raise UsageError("--since {number} is a cursor; for a year, write {number}-01", number=since)
    if follow:
        raise UsageError("--follow shows what is new, and takes no period")
    return TimeLimits(since if isinstance(since, str) else None, until)


def _print_how_to_continue(node: Node, answer: LogAnswer, key: str | None, *, newest: bool) -> None:
    """Say how to list the entries that did not fit a full page. `newest` means that it ends with the last one."""
    if newest:
        print_cut_notice(cut_by_option(answer["entries"], answer["cursor"], LIMIT_MAX))
    elif _has_entries(node, key, answer["cursor"]):
        note(_("there may be more; continue with: --since {cursor}").format(cursor=answer["cursor"]))


def _print_gaps(answer: LogAnswer) -> None:
    """Say why a key may have signed entries that are not listed."""
    if "revoked" in answer.get("incomplete", ()):
        text = _("This key is revoked. Its void entries are not passed on, so it may have signed more than is here.")
        note(text)
    if "forked" in answer.get("incomplete", ()):
        note(_("This key's log has two versions, and only one of them is listed here. See: hamkor forks"))


def _has_entries(node: Node, key: str | None, cursor: int) -> bool:
    return bool(request.send(node, LogRequest(limit=1, key=key or None, cursor=cursor, plain=True))["entries"])


def _print_period(session: TerminalSession, key: str, period: TimeLimits, limit: int, cursor: int) -> int:
    """Print what one person wrote and read in a period."""
    answer = ask_what_key_did(session, key, period, limit=limit, cursor=cursor, groups_exports=not session.json)
    readings = answer["readings"]
    session.coverage.claims(Claim.ALL)
    reading_count = readings["total"] + readings.get("pending_total", len(readings["pending"]))
    if session.json:
        print_json(answer)
    else:
        say(_("entries written: {count}").format(count=answer["total"]))
        for entry in answer["entries"]:
            entry_line(entry)
        count_masked(answer["entries"])
        print_page_notice(answer["entries"], answer["total"], answer["cursor"])
        _print_gaps(answer)
        say(_("readings of marked records: {count}").format(count=reading_count))
        print_readings(readings)
        print_cut_notice(cut_by_option(readings["rows"], readings["total"], LIMIT_MAX))
        note(_("Reading an unmarked record leaves no trace, and a reading with a locked key names only an account."))
    return 0 if answer["total"] or reading_count else 1


def _read_cursor_or_time(word: str) -> int | str:
    try:
        return int(word)
    except ValueError:
        return word


def _print_entry(session: TerminalSession, entry: LogRow) -> None:
    if session.json:
        print_json(entry)
    else:
        entry_line(entry)
