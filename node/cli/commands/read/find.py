"""`hamkor find`: search records by words, selectors, places and times."""

import re
import sys
from collections import Counter
from collections.abc import Sequence
from contextlib import redirect_stdout
from itertools import groupby
from typing import TYPE_CHECKING, Final

from node.api.arguments import MATCHES_MAX
from node.api.calls.search import SearchMatch
from node.api.incomplete import STATUS
from node.app.core.typed_text import text_of
from node.app.reading.freshness import warn_if_stale
from node.app.reading.reader import describe_partial_match, open_reading
from node.app.records.find import SearchResult, read_search, save_search, search
from node.cli.parsing.arguments import Parser, add_own_key, add_text, add_why, runs
from node.cli.terminal.output import (
    alarm,
    bold,
    format_type,
    hanging_lines,
    note,
    print_json,
    say,
    say_lines,
    screen_height,
)
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.row_lines import hit_line
from node.cli.terminal.session import TerminalSession
from node.cli.views.gaps import count_masked, print_cut_notice
from node.client import Node
from node.client.searches import find_phrase_query
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.notices import Notice
from node.text.record_state import is_alert_in_force, state_word

if TYPE_CHECKING:
    from node.app.subjects.linked_records import LinkedRecord
    from node.app.subjects.other_names import FollowedNames

_MAY_BE_NAME: Final = re.compile(r"[^\W\d]{2}\W*[\s,].*[^\W\d]{2}")
_TWO_WORDS: Final = re.compile(r"[^\W\d]+ [^\W\d]+")  # so no year, patronymic or filter hides a person's record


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
    parser.add_argument("--limit", type=int, default=20)
    parser.add_argument("--format", choices=("text", "json", "ids"), default="text")
    parser.add_argument("--save", metavar="NAME", help=_("save the query, to use it later as @NAME"))
    parser.add_argument(
        "--partly",
        action="store_true",
        help=_("with --json or --format ids: also list records that match only some words"),
    )
    add_why(parser)
    add_own_key(parser)


def find(
    session: TerminalSession, *, words: list[str], limit: int, format_: str, save: str | None, partly: bool = False
) -> int:
    """Print the records that match. Exit with 1 if none does, and with 9 if not everything could be searched."""
    text = text_of(words, _("Plate, phone or name?"))
    form = "json" if session.json else format_
    is_text = form == "text"
    with open_reading(session) as node:
        query = read_search(session, node, text)
        if save:
            save_search(session.home, save, query)
        phrase_query = find_phrase_query(node, query, session.purpose())
        outcome = search(
            session,
            node,
            query,
            limit=limit,
            partly=partly or is_text,
            with_older_alerts=is_text and sys.stdout.isatty(),
            phrase_query=phrase_query,
        )
        causes = _explain_empty(session, node, phrase_query or query, limit) if is_text and not outcome.matches else []
        followed = None if form == "ids" else _follow_other_names(session, node, query, outcome)
        is_listable = outcome.answer.get("total", 0) <= MATCHES_MAX and (outcome.matches or followed is not None)
        linked_alerts: list[LinkedRecord[SearchMatch]] = []
        if is_listable and is_text and sys.stdout.isatty():
            followed, linked_alerts = _load_linked_alerts(session, node, query, followed)
    followed = followed and followed.without({match["id"] for match in outcome.matches})
    rows = outcome.answer["hits"]
    if form == "json":
        answer = {key: value for key, value in outcome.answer.items() if key != "sealed"}
        print_json(
            {
                **answer,
                **outcome.listed.json_keys(),
                "query": query,
                **({"phrase_query": phrase_query} if phrase_query else {}),
                **({"followed": followed.describe_for_programs(limit)} if followed and followed.is_news else {}),
            }
        )
    else:
        if is_text:
            _print_matches(outcome, query, phrase_query)
            print_notices(causes)
            _print_partial_matches(outcome, limit, to_stdout=partly or sys.stdout.isatty())
            if followed is not None:
                from node.cli.views.other_names import print_linked  # imported late: most searches have none

                print_linked(followed, linked_alerts, limit)
        else:
            say_lines(row["id"] for row in rows)
        _print_caveats(outcome, is_for_person=is_text and sys.stdout.isatty())
        warn_if_stale(session)
    if outcome.answer.get("coming") or outcome.answer.get("held_back"):
        return STATUS
    is_found = outcome.matches or (followed and followed.records) or (partly and outcome.partial_matches)
    return 0 if is_found else session.coverage.empty_status


def _follow_other_names(
    session: TerminalSession, node: Node, query: str, outcome: SearchResult
) -> "FollowedNames | None":
    """Return what the name in a query leads to, or None if it is not the name of a recorded person."""
    lists_all_records = _TWO_WORDS.fullmatch(query) and not outcome.listed.is_cut
    has_person = any(match["type"] == "person" for match in outcome.matches)
    if not _MAY_BE_NAME.search(query) or (lists_all_records and not has_person):
        return None
    from node.app.subjects.other_names import follow_query  # imported late: looking up a plate does not need it

    followed = follow_query(session, node, query)
    return followed if followed.group.members else None


def _load_linked_alerts(
    session: TerminalSession, node: Node, query: str, followed: "FollowedNames | None"
) -> "tuple[FollowedNames, list[LinkedRecord[SearchMatch]]]":
    """Return `followed`, and the further alerts on what is linked to the plate, phone or person that a query names."""
    from node.app.analysis.dossier import load_dossier  # imported late: programs need none of it
    from node.app.analysis.linked_alerts import find_linked_alerts
    from node.app.subjects.other_names import FollowedNames

    followed = followed or FollowedNames()
    dossier = load_dossier(session, node, query, followed)
    alerts = find_linked_alerts(session, node, dossier) if dossier else []
    linked = [alert for alert in alerts if alert.lead.associate is not None]
    return followed.without({alert.row["id"] for alert in linked}), linked


def _explain_empty(session: TerminalSession, node: Node, query: str, limit: int) -> list[Notice]:
    if " " not in query:
        return []
    from node.app.records.empty_answer import explain_empty_search  # imported late: it loads the search code

    return explain_empty_search(session, node, query, limit=limit)


def _print_readings(query: str, phrase_query: str) -> None:
    """Say how the words were read."""
    from node.text.queries import describe_query, query_notice  # imported late: it loads the search code

    print_notices([query_notice(phrase_query or query, wall_ms())])
    if phrase_query:
        note(_("and also for: {query}").format(query=describe_query(query, wall_ms())))


def _print_matches(outcome: SearchResult, query: str, phrase_query: str) -> None:
    """Print the full matches, or say that there are none. At a terminal, alerts in force come first."""
    if phrase_query and outcome.answer["hits"]:
        _print_readings(query, phrase_query)
    if outcome.matches:
        if sys.stdout.isatty():
            say_lines(hanging_lines("", _format_heading(outcome.matches, outcome.answer.get("total", 0)), 2, bold))
        for match in _alerts_first(outcome.matches) if sys.stdout.isatty() else outcome.matches:
            hit_line(match, query)
        count_masked(outcome.matches)
        if outcome.older_alerts:
            text = _("ALERTS IN FORCE that are not shown: {count}; {command}")
            alarm(text.format(count=len(outcome.older_alerts), command=f"hamkor find type:alert {query}"))
    elif outcome.partial_matches:
        alarm(_("NO EXACT MATCH. The closest, best first:"))
    else:
        print_notices([outcome.empty_notice])
        _print_readings(query, phrase_query)


def _alerts_first(matches: Sequence[SearchMatch]) -> list[SearchMatch]:
    return sorted(matches, key=lambda match: not is_alert_in_force(match))


def _print_partial_matches(outcome: SearchResult, limit: int, *, to_stdout: bool) -> None:
    """Print partial matches under the words that they match. On standard error, no script takes them for matches."""
    with redirect_stdout(sys.stdout if to_stdout else sys.stderr):
        for heading, group in groupby(outcome.partial_matches, key=describe_partial_match):
            say_lines(hanging_lines("", heading + ":", 2, bold))
            for match in group:
                hit_line(match, " ".join(match["fits"]))
    if outcome.partial_matches and outcome.answer.get("more_partial"):
        note(_("there may be more partial matches: --limit {more}").format(more=min(limit * 5, MATCHES_MAX)))


def _print_caveats(outcome: SearchResult, *, is_for_person: bool) -> None:
    """Print what the list leaves out. A person is also reminded of alerts, and told how to read the first record."""
    rows = outcome.answer["hits"]
    print_cut_notice(outcome.listed)
    if is_for_person:
        alert_ids = [row["short"] for row in rows if is_alert_in_force(row)]
        if alert_ids and 3 * len(rows) > screen_height():  # they may have scrolled out of sight
            alarm(_("ALERTS IN FORCE among these: {ids}").format(ids=", ".join(alert_ids)))
        print_notices(outcome.alert_notices)
    if rows and is_for_person:
        say(
            _("to read the whole record: {command}").format(
                command=f"hamkor show {(_alerts_first(outcome.matches) or rows)[0]['short']}"
            )
        )


def _format_heading(matches: Sequence[SearchMatch], total: int) -> str:
    """Count the matches by type, so that nobody takes a question about a plate for a seizure."""
    if total > len(matches):  # the types of the others are not known here
        return _("ON RECORD: {count}").format(count=total)
    kinds = Counter(f"{format_type(match)} {state_word(match)}".strip() for match in matches)
    listing = ", ".join(f"{kind}: {count}" if len(kinds) > 1 else kind for kind, count in kinds.items())
    if all(map(_is_over, matches)):
        return _("NO LONGER IN FORCE: {count} ({kinds})").format(count=len(matches), kinds=listing)
    return _("ON RECORD: {count} ({kinds})").format(count=len(matches), kinds=listing)


def _is_over(match: SearchMatch) -> bool:
    """Return whether a match is retracted or corrected away, or is an alert on which nobody has to act."""
    is_taken_back = bool(match.get("retracted")) or match.get("only_in") == "earlier"
    return is_taken_back or (match["type"] == "alert" and not is_alert_in_force(match))
