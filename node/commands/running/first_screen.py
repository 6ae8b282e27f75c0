"""The first screen: where am I, as whom, is my node well, what came, what can I do. And words that are no command."""

import os
import re
from typing import Final

from keys.errors import UsageError
from node.cli.dispatch import dispatch
from node.cli.front import near
from node.cli.parser import parse
from node.cli.table import COMMANDS
from node.clock import wall_ms
from node.home import SETTINGS
from node.i18n import _
from node.render import bold, red, room, say, when
from node.session import Session
from node.session.officer_files import clean_mark, officer_of, own_file, read_own, write_own
from node.session.prompt import can_ask, choose

_ID: Final = re.compile(r"(?=.*\d)[0-9a-f]{7,64}")  # what may be an id, and is no name


def here(session: Session) -> int:
    """`hamkor` alone."""
    if not (session.home_path / SETTINGS).exists():
        return _nowhere(session)
    from node.commands.running.status import links, needs_somebody, sentence, troubles
    from node.commands.teamwork.news import Gathered, beside, gathered, say_gathered

    officer = officer_of(session)
    with session.node() as node:
        answer = node.ask("status")
        clean_mark(session, node)
        assert isinstance(answer, dict)
        try:
            found: Gathered | None = gathered(session, node, answer)
        except UsageError:
            found = None  # a node that was not started again since the upgrade does not know what is new
    me = answer["node"]
    name = str(me["name"]) if isinstance(me, dict) and me["name"] else _("this node")
    who = officer[1].name if officer else _("no officer's key: give it in HAMKOR_KEY")
    linked, others = links(answer)
    link = _("linked to {linked} of {all}").format(linked=linked, all=others) if answer["running"] else _("stopped")
    first, more = f"{who} · {link}", f" · {when(wall_ms())[11:]}"
    if len(name) + len(first) + len(more) + 3 > room():
        say(bold(name) + f" · {link}{more}")
        say(who)
    else:
        say(bold(name) + f" · {first}{more}")
    if needs_somebody(answer):
        say(red(f"{sentence(answer)}: {next(troubles(answer), ('', ''))[1]}"))
        say("  hamkor status")
    elif not answer["running"] or not answer["certified"]:
        say(red(sentence(answer)))
    if found is not None:
        say_gathered(found)
        if answer.get("review_due"):
            say("  " + beside(f"{_('to review')}: {answer['review_due']}", "hamkor review", 2))
    else:
        say(red(_("the running node is of an older program: start it again")))
    say()
    asked = next((unit for unit in (found.units if found is not None else ()) if unit), _("UNIT"))
    for command, told in (
        (_("find PLATE or NAME"), _("does anybody know them?")),
        ("seizure", _("write a seizure, question by question")),
        (_("ask {unit} TEXT").format(unit=asked), _("ask another unit")),
        (_("fix ID"), _("correct what you wrote")),
        ("handover", _("end of shift")),
    ):
        say("hamkor " + f"{command:<24}{told}")
    say(f"{'hamkor help':<31}" + _("all commands"))
    return 0


def _nowhere(session: Session) -> int:
    say(_("hamkor: a ledger that several agencies keep together and none owns."))
    if session.home_option or os.environ.get("HAMKOR_HOME"):
        say(_("There is no node in {path}. What do you want?").format(path=session.home_path))
    else:
        say(_("This machine has no node yet (in ~/.hamkor, or where HAMKOR_HOME says). What do you want?"))
    say()
    wanted = (
        (_("found a network of agencies"), "hamkor help founding"),
        (_("join one, with a code or an invitation"), "hamkor help joining"),
        (_("write records, as an officer"), "hamkor help writing"),
        (_("check a ledger or a proof in a file"), "hamkor help check"),
    )
    width = max(len(told) for told, _command in wanted) + 2
    for told, command in wanted:
        say(f"  {told:<{width}}{command}")
    return 0


def stray(session: Session, *, words: list[str]) -> int:
    """A word that is no command: asked about where it is one letter off one, else looked for."""
    (word,) = words
    home = ["--home", str(session.home_option)] if session.home_option else []
    similar = near(word, COMMANDS)
    if similar:
        names = ", ".join(f"hamkor {name}" for name in similar)
        if not can_ask():
            told = _("there is no command {word}; do you mean: {names}? To look for it: hamkor find {word}")
            raise UsageError(told.format(word=word, names=names))
        at = choose(_("What do you mean?"), [*(f"hamkor {name}" for name in similar), f"hamkor find {word}"])
        if at < len(similar):
            return dispatch(parse([*home, similar[at]]))
    if _ID.fullmatch(word.lower()):
        known = session.ask("show", prefix=word.lower()) is not None
        if known:
            return dispatch(parse([*home, "show", word]))
    from ledger.search.selectors import plate_key  # not above: with it comes all that searches

    plate = plate_key(word)
    if plate is not None and not word.isdigit():
        path = own_file(session, "seen")
        write_own(path, read_own(path) | {"plate": plate})  # offered when a seizure is written
    return dispatch(parse([*home, "find", word]), session)
