"""The first screen, with the node, the officer, the news and the usual commands; and words that are not commands."""

import os
from itertools import takewhile
from pathlib import Path
from typing import TYPE_CHECKING, Final

from keys.errors import UsageError
from node.api.incomplete import REASONS, STATUS
from node.api.request import send
from node.app.core.interaction import can_ask, choose
from node.app.core.officer_files import changing_seen, officer_of
from node.app.records.local_cleanup import forget_erased_locally
from node.cli.terminal.output import bold, hanging_lines, note, red, say, say_lines, screen_height, terminal_width
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.toplevel.dispatch import dispatch
from node.cli.toplevel.errors import near
from node.cli.toplevel.guesses import GUESSABLE, commands_meant
from node.cli.toplevel.parser import parse
from node.home.layout import SETTINGS, Home
from node.system.clock import wall_ms
from node.system.suggested_commands import for_this_node
from node.text.formatting import when
from node.text.i18n import _
from protocol import list_limits
lazy from ledger.search.language.selectors import plate_key
lazy from node.api.calls.status import StatusRequest
lazy from node.app.alerts.signal_cards import load_signal_cards
lazy from node.app.core.kept_entries import send_kept_entries
lazy from node.app.hits.news import read_hit_news
lazy from node.app.network.freshness import check_freshness
lazy from node.app.network.status import links, next_command, sentence, troubles
lazy from node.app.news.decisions import count_reviews_due
lazy from node.app.news.endings import list_endings, load_lapsing_alerts
lazy from node.app.news.inbox import load_inbox
lazy from node.app.news.news import certificate_notices
lazy from node.app.news.overdue import count_overdue
lazy from node.app.questions.waiting import ScreenLimits, own_unit
lazy from node.app.reading.reader import open_reading
lazy from node.app.reading.typed_ids import typed_id
lazy from node.cli.toplevel.command_words import commands_called
lazy from node.cli.views.endings import ending_lines
lazy from node.cli.views.gaps import doubt_lines
lazy from node.cli.views.news_lines import first_screen_lines, with_command_at_edge
lazy from node.cli.views.signal_card_lines import describe_urgent
lazy from node.client.delivery import unsent_sentence
lazy from node.requests.status.facts import requires_attention, status_notices

if TYPE_CHECKING:
    from node.api.calls.status import StatusAnswer

_LINES_MAX: Final = 60
_RARE: Final = ("stolen", "import", "watch")  # left out first if not all commands can be named


def show_first_screen(session: TerminalSession, *, explain: bool = False) -> int:
    """Print the first screen. This is `hamkor` alone."""
    if not _may_be_home(session.home_path):
        return _print_welcome(session)
    session.memory.asks_to_open = False
    rows_max = min(screen_height(), _LINES_MAX) // 2  # a row has at least two lines
    limits = ScreenLimits(news=rows_max, owed=rows_max, own=rows_max)
    with open_reading(session) as node:
        stale_warning, silent_links = check_freshness(session, node)
        forget_erased_locally(session, node)
        notices = send_kept_entries(session, node)
        unsent = unsent_sentence(node)
        status = send(node, StatusRequest())
        inbox = load_inbox(session, node, status, limits=limits)
        urgent = describe_urgent(load_signal_cards(session, node, own_unit(session, status), is_shown=False))
        hits, review_due = read_hit_news(session, node), count_reviews_due(node, status)
        notices, overdue_count = [*notices, *certificate_notices(session, node)], count_overdue(node)
        endings = list_endings(load_lapsing_alerts(session, node, session.purpose()), hits.ending)
    lines = _node_lines(session, status, stale_warning, silent_links)
    names = REASONS.keys() - {
        "stale" if not status["running"] else "",
        "locked" if inbox.closed else "",
    }  # said already
    notices[:0] = doubt_lines(session.coverage, names, explain=explain)
    is_lagging = session.coverage.is_lagging
    session.coverage.clear()
    for warning in filter(None, [*(notice.with_advice() for notice in notices), unsent]):
        lines += hanging_lines("", warning, 2, red)
    if urgent:
        lines.append(red(with_command_at_edge(urgent, "hamkor news", 0)))
    if hits.rows:
        lines.append(red(with_command_at_edge(f"{_('hits')}: {len(hits.rows)}", "hamkor news", 0)))
    review_lines = ending_lines(endings, review_due, list_limits.FIRST_ENDINGS, "hamkor news")
    review_lines += [with_command_at_edge(f"{_('overdue')}: {overdue_count}", "hamkor due", 0)] if overdue_count else []
    lines += first_screen_lines(inbox, min(screen_height(), _LINES_MAX) - len(lines) - len(review_lines))
    lines += review_lines
    free_lines = screen_height() - len(lines) - 2  # news comes before hints; the time zone may be named below
    say_lines([*lines, "", *_command_hints(free_lines)] if free_lines > 0 else lines)
    print_notices(hits.notices)
    return STATUS if is_lagging else 0


def _describe_missing_officer(session: TerminalSession) -> str:
    """Say why no officer is named: there is no key, or there are several."""
    return _("several keys: set HAMKOR_KEY") if session.found_keys() else _("no key yet: hamkor officer new")


def _node_lines(session: TerminalSession, status: "StatusAnswer", stale_warning: str, silent_links: int) -> list[str]:
    """Return the heading with the node, the officer and the links, and in red whatever is wrong with the node."""
    officer, own_node = officer_of(session), status["node"]
    node_name = own_node["name"] if own_node and own_node["name"] else _("node without a name")
    officer_name = officer[1].name if officer else _describe_missing_officer(session)
    linked, peer_count = links(status)
    linked = max(0, linked - silent_links)
    state = (
        _("connected to {linked} of {all}").format(linked=linked, all=peer_count) if status["running"] else _("stopped")
    )
    ending = f" · {state} · {when(wall_ms())[11:]}"
    if len(f"{node_name} · {officer_name}{ending}") <= terminal_width():
        lines: list[str] = [bold(node_name) + f" · {officer_name}{ending}"]
    else:
        lines = [bold(node_name) + ending, officer_name]
    if requires_attention(status):
        first_trouble = next(troubles(status), ("", ""))[1]
        lines += [*hanging_lines("", f"{sentence(status)}: {first_trouble}", 2, red), for_this_node("  hamkor status")]
    elif not status["running"] or not status["certified"]:
        lines += hanging_lines("", sentence(status, next_command(Home(session.home_path))), 2, red)
    elif peer_count and not linked and not stale_warning:
        lines += hanging_lines("", _("NO CONNECTION: new alerts and answers do not reach you"), 2, red)
    for _label, notice in status_notices(status, "trouble", "void_records"):
        lines += hanging_lines("", notice.with_advice(), 2, red)
    return lines


def _may_be_home(path: Path) -> bool:
    """Return whether a folder has a node's settings, or may have them but is closed to this account."""
    try:
        (path / SETTINGS).stat()
    except PermissionError:
        return True  # the error on opening it says whom to ask
    except OSError:
        return False
    return True


def _command_hints(count: int) -> list[str]:
    """Return at most `count` lines that explain the usual commands. The last only names those that do not fit."""
    commands = (
        (_("find PLATE or NAME"), _("check whether they are on record")),
        ("seizure", _("write a seizure, question by question")),
        ("ask", _("ask another unit")),
        ("alert", _("alert units; also: alert list, alert cancel")),
        ("new intel", _("write intelligence for one agency or unit only")),
        ("evidence", _("register, give or take an exhibit")),
        (_("fix ID"), _("correct what you wrote")),
        ("handover", _("print a summary at the end of a shift")),
        ("report", _("print a seizure report for your chief")),
        ("watch", _("see new alerts, questions and answers at once")),
        (_("import FILE"), _("import a table from Excel")),
        ("stolen", _("report a lost or stolen laptop")),
        ("help all", _("all commands")),
    )
    lines = [f"hamkor {command:<23} {purpose}" for command, purpose in commands]
    if count >= len(lines):
        return lines
    rest = [" ".join(takewhile(str.islower, command.split()[:2])) for command, _purpose in commands[count - 1 :]]
    while len(last_line := "hamkor " + ", ".join(rest)) > terminal_width() and len(rest) > 1:
        rest.remove(next((name for name in _RARE if name in rest), rest[0]))
    return [*lines[: count - 1], last_line]


def _print_welcome(session: TerminalSession) -> int:
    """Say that there is no node here, and list the ways to begin."""
    say(_("hamkor: a ledger shared by several agencies and owned by none of them."))
    if session.home_option or os.environ.get("HAMKOR_HOME") or session.found_machine_home:
        say(_("There is no node in {path}. What do you want to do?").format(path=session.home_path))
    else:
        say(_("This machine has no node yet (in ~/.hamkor or HAMKOR_HOME). What do you want to do?"))
    say()
    goals = (
        (_("create a network of agencies"), "hamkor help founding"),
        (_("join one, with a code or an invitation"), _("hamkor setup ADDRESS WORDS")),
        (_("learn how to get that code"), "hamkor help joining"),
        (_("write records, as an officer"), "hamkor help writing"),
        (_("check a ledger or a proof in a file"), "hamkor help check"),
        (_("run a training exercise"), "hamkor exercise"),
    )
    width = max(len(goal) for goal, _command in goals) + 2
    for goal, command in goals:
        say(f"  {goal:<{width}}{command}")
    return 0


def handle_unknown_word(session: TerminalSession, *, words: list[str]) -> int:
    """Handle a first word that is not a command: suggest one if it is one letter off, else search for it."""
    word = " ".join(words)
    home = ["--home", str(session.home_option)] if session.home_option else []
    meant = commands_meant([word.casefold()])
    similar = commands_called(word) if can_ask() else []
    if not similar and not meant:
        similar = near(word, GUESSABLE)
    if similar:
        names = ", ".join(f"hamkor {name}" for name in similar)
        if not can_ask():
            raise UsageError(
                "there is no command {word}; did you mean: {names}? To search for it: hamkor find {word}",
                word=word,
                names=names,
            )
        index = choose(_("Which did you mean?"), [*(f"hamkor {name}" for name in similar), f"hamkor find {word}"])
        if index < len(similar):
            return dispatch(parse([*home, similar[index]]))
    if typed_id(session, word):
        return dispatch(parse([*home, "show", word]))
    plate = plate_key(word)
    if plate is not None and any(map(str.isalpha, word)):
        with changing_seen(session) as seen:
            seen.update({"plate": plate, "plate_about": []})  # offered when a seizure is written
    if meant:
        names = ", ".join(map(for_this_node, meant))
        note(_("searching the records; if you meant a command: {names}").format(names=names))
    return dispatch(parse([*home, "find", word]), session)
