"""At a terminal, turns units as a person names them into units that exist, asking where that is not certain."""

from collections.abc import Mapping, Sequence
from difflib import get_close_matches
from typing import Final

from node.api.calls.members import UnitsRequest
from node.api.request import send
from node.app.core.interaction import Unranked, choose, notify
from node.app.core.typed_text import text_of
from node.app.forms.unit_match import AND, phrases, units_called
from node.app.reading.reader import agency_titles
from node.client import Node
from node.text.formatting import fit
from node.text.i18n import _
from node.text.notices import Notice

_OFFERED_MAX: Final = 20


class UnitNames:
    """The units of a network. own: the officer's, which is not offered."""

    def __init__(self, node: Node, own: str = "") -> None:
        self.units = {row["unit"]: row["title"] for row in send(node, UnitsRequest())}
        self.agencies = agency_titles(node)
        self._others = [unit for unit in self.units if unit != own]

    def certain(self, text: str) -> list[str]:
        """The units in a list, if each of its parts can mean only one; else none."""
        found = [self._certain(phrase) for phrase in phrases(text)]
        return [unit for units in found for unit in units] if all(found) else []

    def meant(self, text: str) -> list[str]:
        """The units in a list. An empty list, and each part that is not certain, is asked about."""
        while not phrases(text):
            if 0 < len(self._others) <= _OFFERED_MAX:
                notify(Notice(_("Units: {names}").format(names=", ".join(self._others))))
            text = text_of([], _("To which units?"))
        units = (unit for phrase in phrases(text) for unit in self._certain(phrase) or self._chosen(phrase))
        return list(dict.fromkeys(units))

    def split(self, words: Sequence[str]) -> tuple[str, list[str]]:
        """The words of a command line as (its units, its text): "imt-5 and imt-6" is no question to imt-5."""
        if self.certain(" ".join(words)):
            return " ".join(words), []
        end = 1
        while True:
            more = 1 if words[end - 1].endswith(",") else 2 if words[end:] and words[end].casefold() in AND else 0
            if not more or end + more > len(words) or not self.certain(words[end + more - 1]):
                return " ".join(words[:end]), [*words[end:]]
            end += more

    def _certain(self, phrase: str) -> list[str]:
        whole = units_called(phrase, self.units, self.agencies)
        if whole:
            return whole if len(whole) == 1 else []
        words = phrase.casefold().split()  # "customs imt-6" may be one unit or two, so only names go without commas
        named = [units_called(word, dict.fromkeys(self.units, ""), {}) for word in words]
        is_list = all(len(units) == 1 and not word.isalpha() for word, units in zip(words, named, strict=True))
        return [units[0] for units in named] if is_list else []

    def _chosen(self, phrase: str) -> list[str]:
        fitting = units_called(phrase, self.units, self.agencies)
        offered = fitting or self._others
        if len(offered) > _OFFERED_MAX:
            offered = sorted(get_close_matches(phrase.casefold(), offered, _OFFERED_MAX, 0))
        question = _("{name} may be several units. Which?") if fitting else _("No unit is called {name}. Which is it?")
        options = Unranked([*(titled(unit, self.units) for unit in offered), _("type it again")])
        at = choose(question.format(name=f"«{phrase}»"), options)
        return [offered[at]] if at < len(offered) else self.meant("")


def titled(name: str, titles: Mapping[str, str]) -> str:
    """A unit or an agency in a list to choose from."""
    return f"{name} ({fit(titles[name], 40)})" if titles.get(name) else name
