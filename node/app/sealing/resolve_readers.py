"""At a terminal, turns a word after `--to` that names no reader into one that does (`parse_readers.py`)."""

from difflib import get_close_matches
from typing import Final

from keys.errors import UsageError
from node.app.core.interaction import Unranked, choose
from node.app.core.session import Session
from node.app.forms.unit_lookup import UnitNames, titled
from node.app.forms.unit_match import agencies_called, phrases
from node.app.sealing.parse_readers import Directory
from node.cli.terminal.output import note
from node.client import Node
from node.text.i18n import _, spoken

_UNITS_MAX: Final = 12  # that are offered


def readers_meant(session: Session, node: Node, directory: Directory, typed: str) -> list[str]:
    """The names for one `--to`. Only an agency's title is taken unasked: anybody may give a unit any title."""
    if _fault(directory, typed) is None:
        return [typed]
    known = UnitNames(node)
    return [_meant(session, known, directory, phrase) for phrase in phrases(typed) or [typed]]


def _meant(session: Session, known: UnitNames, directory: Directory, phrase: str) -> str:
    fault = _fault(directory, phrase)
    if fault is None:
        return phrase
    if directory.is_taken(phrase):
        raise fault  # it names somebody, and says why that is not enough
    fitting = agencies_called(phrase, known.agencies)
    if len(fitting) == 1:
        return f"agency {fitting[0]}"
    agencies = fitting or sorted(known.agencies)
    units = sorted(known.certain(phrase) or get_close_matches(phrase.casefold(), known.units, _UNITS_MAX, 0))
    options = (*(titled(code, known.agencies) for code in agencies), *(titled(unit, known.units) for unit in units))
    asked = _("Who is meant by {name}?").format(name=f"«{phrase}»"), (*options, _("none of these"))
    if asked not in session.memory.choices:  # a form asks who reads before it is filled in, and when it is signed
        note(spoken(fault.told))
        session.memory.choices[asked] = choose(asked[0], Unranked(asked[1]))
    if (at := session.memory.choices[asked]) == len(options):
        raise UsageError("nothing was changed; nothing was written")
    return [*(f"agency {code}" for code in agencies), *units][at]


def _fault(directory: Directory, typed: str) -> UsageError | None:
    try:
        directory.resolve([typed])
    except UsageError as error:
        return error
    return None
