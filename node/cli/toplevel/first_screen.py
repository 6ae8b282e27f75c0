"""The first screen: where am I, as whom, is my node well, what came, what can I do. And words that are no command."""

import os
import re
from itertools import takewhile
from pathlib import Path
from typing import Final, cast

from keys.errors import UsageError
from node.app.core.interaction import can_ask, choose
from node.app.core.officer_files import officer_of, own_file, read_own, write_own
from node.app.core.session import Session
from node.app.reading.local_cleanup import drop_leftovers
from node.cli.parsing.table import COMMANDS
from node.cli.terminal.output import bold, hanging, height, red, room, say, say_lines
from node.cli.toplevel.dispatch import dispatch
from node.cli.toplevel.errors import near
from node.cli.toplevel.parser import parse
from node.client import Node
from node.home.layout import SETTINGS
from node.system.clock import wall_ms
from node.system.systemd import start_command
from node.text.formatting import when
from node.text.i18n import _

_LINES_MAX: Final = 60
_RARE: Final = ("stolen", "import", "watch")  # the first to go, where not all commands can be named
_ID: Final = re.compile(r"(?=.*\d)[0-9a-f]{7,64}")  # what may be an id, and is no name


def here(session: Session) -> int:
    """`hamkor` alone."""
    if not _may_be_home(session.home_path):
        return _nowhere(session)
    from node.app.hits.news import hit_news
    from node.app.reading.freshness import freshness
    from node.app.reading.reader import open_reading
    from node.app.reading.status import links, sentence, troubles
    from node.app.teamwork.inbox import Gathered, gathered
    from node.cli.views.news_lines import beside, first_lines
    from node.client.delivery import unsent_sentence
    from node.requests.status.facts import needs_somebody

    officer = officer_of(session)
    session.memory.asks_to_open = False
    with open_reading(session) as node:
        warning, silent = freshness(session, node)
        unsent = unsent_sentence(node)
        answer = node.ask("status")
        drop_leftovers(session, node)
        assert isinstance(answer, dict)
        try:
            found: Gathered | None = gathered(session, node, answer)
        except UsageError:
            found = None  # a node still running an older version has no news
        hits = hit_news(session, node)
        uncertified = _uncertified_sentence(node, officer[1].public.hex()) if officer else ""
    me = answer["node"]
    name = str(me["name"]) if isinstance(me, dict) and me["name"] else _("node without a name")
    who = officer[1].name if officer else _("no key yet: hamkor officer new")
    linked, others = links(answer)
    linked = max(0, linked - silent)
    link = _("linked to {linked} of {all}").format(linked=linked, all=others) if answer["running"] else _("stopped")
    first, more = f"{who} · {link}", f" · {when(wall_ms())[11:]}"
    fits = len(name) + len(first) + len(more) + 3 <= room()
    lines: list[str] = [bold(name) + f" · {first}{more}"] if fits else [bold(name) + f" · {link}{more}", who]
    if needs_somebody(answer):
        lines += hanging("", f"{sentence(answer)}: {next(troubles(answer), ('', ''))[1]}", 2, red)
        lines.append("  hamkor status")
    elif not answer["running"] or not answer["certified"]:
        lines += hanging("", sentence(answer, start_command(session.home_path)), 2, red)
    elif others and not linked and not warning:
        lines += hanging("", _("NO LINK: new alerts and answers do not reach you"), 2, red)
    lines += hanging("", warning, 2, red) if warning and answer["running"] else []
    lines += hanging("", uncertified, 2, red) if uncertified else []
    lines += hanging("", unsent, 2, red) if unsent else []
    lines += [red(beside(f"{_('hits')}: {len(hits)}", "hamkor news", 0))] if hits else []
    due = answer.get("review_due")
    review = [beside(f"{_('to review')}: {due}", "hamkor review", 0)] if due else []
    lines += first_lines(found, min(height(), _LINES_MAX) - len(lines) - len(review)) if found is not None else []
    lines += review
    left = height() - len(lines) - 2  # news come before hints; the time zone may be named below
    say_lines([*lines, "", *_commands(left)] if left > 0 else lines)
    return 0


def _uncertified_sentence(node: Node, key: str) -> str:
    chains = cast("list[list[dict[str, object]]]", node.ask("who", name=key))
    if any(chain[0]["rank"] != "uncertified" for chain in chains):
        return ""
    return _("YOUR KEY IS NOT CERTIFIED YET, so you cannot write. Go on: hamkor officer new")


def _may_be_home(path: Path) -> bool:
    try:
        (path / SETTINGS).stat()
    except PermissionError:
        return True  # opening it says whom to ask
    except OSError:
        return False
    return True


def _commands(count: int) -> list[str]:
    """What the officer can do, on at most so many lines. The last one names those that have no room."""
    commands = (
        (_("find PLATE or NAME"), _("does anybody know them?")),
        ("seizure", _("write a seizure, question by question")),
        ("ask", _("ask another unit")),
        ("alert", _("alert units; also: alert list, alert cancel")),
        ("new intel", _("intelligence, for one agency or unit only")),
        ("evidence", _("register, give or take an exhibit")),
        (_("fix ID"), _("correct what you wrote")),
        ("handover", _("end of shift")),
        ("report", _("a paper for the chief")),
        ("watch", _("be told at once of alerts, questions, answers")),
        (_("import FILE"), _("enter a table from Excel")),
        ("stolen", _("a laptop is stolen or lost")),
        ("help", _("all commands")),
    )
    lines = [f"hamkor {command:<23} {what}" for command, what in commands]
    if count >= len(lines):
        return lines
    rest = [" ".join(takewhile(str.islower, command.split()[:2])) for command, _what in commands[count - 1 :]]
    while len(named := "hamkor " + ", ".join(rest)) > room() and len(rest) > 1:
        rest.remove(next((name for name in _RARE if name in rest), rest[0]))
    return [*lines[: count - 1], named]


def _nowhere(session: Session) -> int:
    say(_("hamkor: a ledger that several agencies keep together and none owns."))
    if session.home_option or os.environ.get("HAMKOR_HOME") or session.found_machine_home:
        say(_("There is no node in {path}. What do you want?").format(path=session.home_path))
    else:
        say(_("This machine has no node yet (in ~/.hamkor, or where HAMKOR_HOME says). What do you want?"))
    say()
    wanted = (
        (_("found a network of agencies"), "hamkor help founding"),
        (_("join one, with a code or an invitation"), _("hamkor setup ADDRESS WORDS")),
        (_("learn how to get that code"), "hamkor help joining"),
        (_("write records, as an officer"), "hamkor help writing"),
        (_("check a ledger or a proof in a file"), "hamkor help check"),
        (_("train teams with a case"), "hamkor exercise"),
    )
    width = max(len(told) for told, _command in wanted) + 2
    for told, command in wanted:
        say(f"  {told:<{width}}{command}")
    return 0


def stray(session: Session, *, words: list[str]) -> int:
    """Handle a first word that is not a command: suggest one if it is one letter off, else search for it."""
    word = " ".join(words)
    home = ["--home", str(session.home_option)] if session.home_option else []
    from node.cli.toplevel.command_words import commands_called  # not above: with it comes all that searches

    similar = (commands_called(word) if can_ask() else []) or near(word, COMMANDS)
    if similar:
        names = ", ".join(f"hamkor {name}" for name in similar)
        if not can_ask():
            raise UsageError(
                "there is no command {word}; do you mean: {names}? To look for it: hamkor find {word}",
                word=word,
                names=names,
            )
        at = choose(_("What do you mean?"), [*(f"hamkor {name}" for name in similar), f"hamkor find {word}"])
        if at < len(similar):
            return dispatch(parse([*home, similar[at]]))
    if _ID.fullmatch(word.lower()):
        known = session.ask("show", prefix=word.lower()) is not None
        if known:
            return dispatch(parse([*home, "show", word]))
    from ledger.search.language.selectors import plate_key  # not above: with it comes all that searches

    plate = plate_key(word)
    if plate is not None and any(map(str.isalpha, word)):
        path = own_file(session, "seen")
        write_own(path, read_own(path) | {"plate": plate, "plate_about": []})  # offered when a seizure is written
    return dispatch(parse([*home, "find", word]), session)
