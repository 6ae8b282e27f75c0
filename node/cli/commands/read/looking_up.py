"""Looks words up and prints the answer, for `hamkor find` and `hamkor wanted`."""

import shlex
import sys
from collections import Counter
from collections.abc import Sequence
from contextlib import redirect_stdout
from functools import partial
from itertools import groupby

from node.api.arguments import MATCHES_MAX
from node.api.calls.search import SearchMatch
from node.api.row_state import is_in_force, is_standing
from node.app.analysis.lookup import Lookup, list_latest, look_up
from node.app.core.typed_text import text_of
from node.app.network.freshness import warn_if_stale
from node.app.reading.reader import describe_partial_match, open_reading
from node.app.records.find import SearchResult, read_search, save_search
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
from node.cli.views.gaps import choose_limit, count_masked, print_cut_notice
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.record_state import is_alert_in_force, state_word
from protocol import list_limits
lazy from node.cli.parsing.choices import name_choice
lazy from node.cli.views.other_names import note_connections, print_connections
lazy from node.text.queries import describe_query, query_notice


def find(
    session: TerminalSession,
    *,
    words: list[str],
    limit: int | None,
    format_: str,
    save: str | None,
    partly: bool = False,
    asks_if_wanted: bool = False,
) -> int:
    """Print the records that match. Exit with 1 if none does, and with 9 if not everything could be searched.

    With `asks_if_wanted`, exit with 0 only if an alert in force wants what the words name, and with 9 if one may.
    """
    text = text_of(words, _("Plate, phone or name?"))
    with open_reading(session) as node:
        query = read_search(session, node, text)
        if save:
            save_search(session.home, save, query)
        is_for_person = format_ == "text" and not session.json
        limit = choose_limit(session, limit, list_limits.FIND_ROWS if format_ == "text" else MATCHES_MAX)
        lookup = look_up(session, node, query, partial(list_latest, limit=limit, is_for_person=is_for_person))
    outcome = lookup.listing
    if session.json or format_ == "json":
        print_json(_describe_for_programs(lookup, limit, partly=partly))
    elif format_ == "ids":
        _print_ids(lookup, partly=partly)
        warn_if_stale(session)
    else:
        _print_text(lookup, limit, partly=partly)
        warn_if_stale(session)
    if asks_if_wanted:
        if lookup.has_unlisted_alert or any(not match.doubt for _row, match in lookup.wanting):
            return 0
        return 9 if lookup.wanting else 1
    lists_followed = session.json or format_ != "ids"
    has_followed = lists_followed and lookup.connections and lookup.connections.followed.records
    has_alert = lists_followed and lookup.has_unlisted_alert
    is_found = outcome.matches or has_followed or has_alert or (partly and lookup.partial_matches)
    return 0 if is_found else 1


def _describe_for_programs(lookup: Lookup[SearchResult], limit: int, *, partly: bool) -> dict[str, object]:
    """Return the output of --json. "hits" has partial matches only on request, since programs take it for matches."""
    outcome = lookup.listing
    answer: dict[str, object] = {**outcome.answer, **outcome.listed.json_keys(), "query": lookup.query}
    del answer["sealed"]
    if not partly:
        answer["hits"] = outcome.matches
        answer.pop("more_partial", None)
    additions: dict[str, object] = {
        "phrase_query": lookup.phrase_query,
        "partial": [] if partly else lookup.partial_matches,
        "older_alerts": lookup.older_alerts,
        "no_longer_wanted": lookup.former_target and lookup.former_target.describe_for_programs(),
        "why_empty": [notice.text for notice in lookup.why_empty],
    }
    if lookup.connections is not None:
        additions |= lookup.connections.describe_for_programs(limit)
    return answer | {key: value for key, value in additions.items() if value}


def _print_ids(lookup: Lookup[SearchResult], *, partly: bool) -> None:
    outcome = lookup.listing
    say_lines(row["id"] for row in (outcome.answer["hits"] if partly else outcome.matches))
    _warn_of_older_alerts(lookup)
    if lookup.connections is not None:
        note_connections(lookup.connections)
    print_cut_notice(outcome.listed)


def _print_text(lookup: Lookup[SearchResult], limit: int, *, partly: bool) -> None:
    outcome = lookup.listing
    is_wanted = lookup.connections is not None and any(alert.lead.is_own for alert in lookup.connections.alerts)
    if lookup.former_target is not None:
        with redirect_stdout(sys.stdout if sys.stdout.isatty() else sys.stderr):  # a script reads only matches
            say_lines(hanging_lines("", lookup.former_target.notice.text, 2, bold))
    _print_matches(outcome, lookup.query, lookup.phrase_query, is_wanted=is_wanted)
    _warn_of_older_alerts(lookup)
    print_notices(lookup.why_empty)
    _print_partial_matches(outcome, limit, to_stdout=partly or sys.stdout.isatty())
    if lookup.connections is not None:
        print_connections(lookup.connections, limit, {match["id"] for match in lookup.partial_matches})
    print_cut_notice(outcome.listed)
    if sys.stdout.isatty():
        _print_reminders(outcome)
        _print_stop_command(lookup)


def _print_stop_command(lookup: Lookup[SearchResult]) -> None:
    certain = (match.sought for _row, match in lookup.wanting if match.sought is not None and not match.doubt)
    if values := ", ".join(dict.fromkeys(sought.value for sought in certain)):
        command = shlex.join(["hamkor", "alert", "sighting", values]) + f" {name_choice('stopped')}"
        say(_("if you have stopped it: {command}").format(command=command))


def _warn_of_older_alerts(lookup: Lookup[SearchResult]) -> None:
    """Say how many alerts the limit has cut off. Only a terminal is told the query, since a log would keep it."""
    if lookup.older_alerts:
        command = f"hamkor find type:alert {lookup.query if sys.stdout.isatty() else '…'}"
        text = _("ALERTS IN FORCE that are not shown: {count}; {command}")
        alarm(text.format(count=len(lookup.older_alerts) + lookup.listing.unlisted_alerts, command=command))


def _print_readings(query: str, phrase_query: str) -> None:
    """Say how the words were read."""
    print_notices([query_notice(phrase_query or query, wall_ms())])
    if phrase_query:
        note(_("and also for: {query}").format(query=describe_query(query, wall_ms())))


def _print_matches(outcome: SearchResult, query: str, phrase_query: str, *, is_wanted: bool) -> None:
    """Print the full matches, or say that there are none. At a terminal, alerts in force come first."""
    if phrase_query and outcome.answer["hits"]:
        _print_readings(query, phrase_query)
    if outcome.matches:
        if sys.stdout.isatty():
            say_lines(hanging_lines("", _format_heading(outcome.matches, outcome.answer.get("total", 0)), 2, bold))
        listed_ids = {match["id"] for match in outcome.matches}
        for match in _alerts_first(outcome.matches) if sys.stdout.isatty() else outcome.matches:
            hit_line(match, query, listed_ids=listed_ids)
        count_masked(outcome.matches)
    elif outcome.partial_matches or is_wanted:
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


def _print_reminders(outcome: SearchResult) -> None:
    """Remind a person of the alerts in the list, and say how to read the first record."""
    rows = outcome.answer["hits"]
    alert_ids = [row["short"] for row in rows if is_alert_in_force(row)]
    if alert_ids and 3 * len(rows) > screen_height():  # they may have scrolled out of sight
        alarm(_("ALERTS IN FORCE among these: {ids}").format(ids=", ".join(alert_ids)))
    print_notices(outcome.alert_notices)
    if rows:
        first = (_alerts_first(outcome.matches) or rows)[0]
        say(_("to read the whole record: {command}").format(command=f"hamkor show {first['short']}"))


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
    return is_taken_back or (match["type"] == "alert" and not (is_standing(match) and is_in_force(match)))
