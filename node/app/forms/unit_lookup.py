"""Resolves units as a person names them to units that exist, and asks if that is not certain."""

from collections.abc import Mapping, Sequence
from difflib import get_close_matches

from ledger.search.language.unit_names import match_units
from node.api.calls.members import UnitsRequest
from node.api.request import send
from node.app.core.interaction import Unranked, choose, notify
from node.app.core.typed_text import text_of
from node.app.forms.unit_match import AND, means_every_unit, split_phrases
from node.app.reading.reader import agency_titles
from node.client import Node
from node.text.formatting import fit
from node.text.i18n import _
from node.text.notices import Notice
from protocol import list_limits


class UnitNames:
    """The units of a network. The officer's unit `own` is never offered."""

    def __init__(self, node: Node, own: str = "") -> None:
        self.units = {row["unit"]: row["title"] for row in send(node, UnitsRequest())}
        self.agencies = agency_titles(node)
        self._other_units = [unit for unit in self.units if unit != own]

    def match_exactly(self, text: str) -> list[str]:
        """Return the units in a typed list if each of its parts can mean only one, and otherwise an empty list."""
        matches = [self._match_phrase(phrase) for phrase in split_phrases(text)]
        return [unit for units in matches for unit in units] if all(matches) else []

    def meant(self, text: str) -> list[str]:
        """Return the units in a typed list. Ask if the list is empty, and about each part that is not certain."""
        while not split_phrases(text):
            if 0 < len(self._other_units) <= list_limits.OFFERED_UNITS:
                notify(Notice(_("Units: {names}").format(names=", ".join(self._other_units))))
            text = text_of([], _("To which units?"))
        units = (
            unit for phrase in split_phrases(text) for unit in self._match_phrase(phrase) or self._ask_which(phrase)
        )
        return list(dict.fromkeys(units))

    def split(self, words: Sequence[str]) -> tuple[str, list[str]]:
        """Split the words of a command line into (its units, its text). In "imt-5 and imt-6", all words are units."""
        if self.match_exactly(" ".join(words)):
            return " ".join(words), []
        end = 1
        while True:
            if words[end - 1].endswith(","):
                next_unit = end
            elif end < len(words) and words[end].casefold() in AND:
                next_unit = end + 1
            else:
                break
            if next_unit >= len(words) or not self.match_exactly(words[next_unit]):
                break
            end = next_unit + 1
        return " ".join(words[:end]), [*words[end:]]

    def _match_phrase(self, phrase: str) -> list[str]:
        """Return the one unit that a phrase means, the units that it lists by name, or all others.

        Return [] if it is not certain.
        """
        if means_every_unit(phrase) and phrase.casefold() not in self.units:
            return self._other_units
        matches = match_units(phrase, self.units, self.agencies)
        if matches:
            return matches if len(matches) == 1 else []
        words = phrase.casefold().split()  # "customs imt-6" may be one unit or two, so only names go without commas
        matches_by_word = [match_units(word, dict.fromkeys(self.units, ""), {}) for word in words]
        is_list = all(
            len(units) == 1 and not word.isalpha() for word, units in zip(words, matches_by_word, strict=True)
        )
        return [units[0] for units in matches_by_word] if is_list else []

    def _ask_which(self, phrase: str) -> list[str]:
        """Ask which unit a phrase means. The person may type the units again instead."""
        matches = match_units(phrase, self.units, self.agencies)
        candidates = matches or self._other_units
        if len(candidates) > list_limits.OFFERED_UNITS:
            candidates = sorted(get_close_matches(phrase.casefold(), candidates, list_limits.OFFERED_UNITS, 0))
        question = (
            _("{name} matches several units. Which one?")
            if matches
            else _("No unit is called {name}. Which do you mean?")
        )
        options = Unranked([*(label_with_title(unit, self.units) for unit in candidates), _("type it again")])
        index = choose(question.format(name=f"«{phrase}»"), options)
        return [candidates[index]] if index < len(candidates) else self.meant("")


def label_with_title(name: str, titles: Mapping[str, str]) -> str:
    """Return the label of a unit or an agency in a list of options: its name, and its title if it has one."""
    return f"{name} ({fit(titles[name], 40)})" if titles.get(name) not in (None, "", name) else name
