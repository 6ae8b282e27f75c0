"""`hamkor hits`: list your targets, whom to call and who has asked. At the desk, also list what needs approval."""

from node.api.incomplete import Claim
from node.app.core.results import WriteResult
from node.app.hits.decisions import (
    approve,
    drop_targets,
    find_approvable,
    find_kept_targets,
    find_targets_to_renew,
    renew_targets,
)
from node.app.hits.keeping import follow_outdated_records
from node.app.hits.news import mark_seen
from node.app.hits.queries import read_hits
from node.app.hits.summaries import approval_notice, review_notices
from node.cli.parsing.arguments import Parser, add_key, add_limit, add_why, add_yes, list_of, runs
from node.cli.terminal.output import alarm, bold, note, print_json, say, say_lines
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.gaps import choose_limit, count_masked, print_cut_notice
from node.cli.views.hit_lines import target_lines, waiting_lines
from node.cli.views.written import print_delivery
from node.client import Node
from node.text.cut_list import cut_by_option
from node.text.i18n import _
from protocol import list_limits


def declare(parser: Parser) -> None:
    """Declare the arguments of `hits`."""
    runs(parser, hits, "hamkor hits lofah-hipur")
    what = _("an id, a plate or other target, or the two words that a caller says")
    list_of(parser, "words", str, "WORD", nargs="*", text=what)
    acts = parser.add_mutually_exclusive_group()
    acts.add_argument(
        "--agree",
        action="store_true",
        help=_("at the desk: approve pending requests, either all or those with these ids and agencies"),
    )
    acts.add_argument("--drop", action="store_true", help=_("remove the matching targets from the watch list"))
    acts.add_argument(
        "--renew",
        action="store_true",
        help=_("watch the matching targets for another 180 days; by default, all that are ending or have ended"),
    )
    add_limit(parser)
    add_yes(parser)
    add_why(parser)
    add_key(parser)


def hits(
    session: TerminalSession, *, words: list[str], agree: bool, drop: bool, limit: int | None, renew: bool = False
) -> int:
    """List, approve, drop or renew targets. Exits with 1 if there is nothing to show, or nothing was signed."""
    with session.node() as node:
        if agree:
            return _approve_waiting(session, node, words)
        if drop or renew:
            return _decide_kept(session, node, words, renews=renew)
        text, limit = " ".join(words), max(1, choose_limit(session, limit, list_limits.FIND_ROWS))
        answer = read_hits(session, node, words=text, limit=limit, review=True, with_marked=True)
        if followed := follow_outdated_records(session, node, answer):
            print_notices(followed)
            answer = read_hits(session, node, words=text, limit=limit, review=True, with_marked=True)
    rows = answer.get("rows", [])
    session.coverage.claims(Claim.MATCHES)
    if session.json:
        print_json({"rows": [], "waiting": [], "total": 0, **answer})
        return 0 if rows else 1
    say_lines(line for row in rows for line in target_lines(row, answer["now_ms"]))
    print_cut_notice(cut_by_option(rows, answer.get("total", 0)))
    mark_seen(session, rows)
    count_masked(rows)
    print_notices(review_notices(answer))
    if not rows:
        note(
            _("no target that you can read matches these words")
            if words
            else _("no targets yet; to ask: hamkor hit PLATE")
        )
    if overflow_count := answer.get("more"):
        alarm(
            _("items that did not fit into the desk's last report: {count}; ask your desk").format(count=overflow_count)
        )
    waiting = [] if words else answer.get("waiting", [])
    if waiting:
        say(bold(approval_notice().with_advice()))
        say_lines(line for group in waiting for line in waiting_lines(group))
    return 0 if rows or waiting else 1


def _approve_waiting(session: TerminalSession, node: Node, words: list[str]) -> int:
    groups = find_approvable(session, node, words)
    if not groups:
        note(_("nothing is waiting for your approval"))
        return 1
    if not session.json:
        say_lines(line for group in groups for line in waiting_lines(group))
    return _print_decision(session, node, approve(session, node, groups), _("approved"))


def _decide_kept(session: TerminalSession, node: Node, words: list[str], *, renews: bool) -> int:
    watched_targets = (find_targets_to_renew if renews else find_kept_targets)(session, node, words)
    if not watched_targets.rows:
        note(_("no watched target matches these words"))
        return 1
    if not session.json:
        say_lines(line for row in watched_targets.rows for line in target_lines(row, watched_targets.now_ms))
    if renews:
        return _print_decision(session, node, renew_targets(session, node, watched_targets), _("renewed"))
    return _print_decision(
        session, node, drop_targets(session, node, watched_targets), _("removed from the watch list")
    )


def _print_decision(session: TerminalSession, node: Node, written: WriteResult, outcome: str) -> int:
    """Print what was signed and whether it was sent, and return the exit status."""
    print_notices(written.notices)
    if written.is_declined:
        return 1
    if session.json:
        print_json({"ids": written.ids})
    else:
        say(f"{written.ids[-1].hex()[:10]}  {outcome}")
    print_delivery(session, written, node)
    return 0
