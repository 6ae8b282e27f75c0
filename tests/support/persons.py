"""Writes persons, ties and alerts in a `Town`, and reads what a look-up makes of them."""

from contextlib import chdir
from itertools import count, product

import pytest

from tests.support.sealed_town import Town

_SURNAMES = ["".join(parts) + "ov" for parts in product(("Bal", "Dor", "Lut", "Mir", "Tem"), ("ak", "im", "ur", "ant"))]
_GIVEN_NAMES = ("Rustam", "Firuz", "Olim", "Jasur", "Anvar", "Sardor", "Botir", "Nodir", "Timur", "Zafar")


class PersonTown(Town):
    """Karimov is of mia, Tosheva of scc, and Umarov of sss. All write at mia-hq."""

    def __init__(self):
        self._numbers = count()

    def names(self, size):
        """Return names that no other test has."""
        numbers = [next(self._numbers) for _ in range(size)]
        return [f"{_SURNAMES[number % 20]} {_GIVEN_NAMES[number // 20]}" for number in numbers]

    def write(self, line, by="Karimov"):
        return self.json(line, by)["ids"][0]

    def person(self, *names, born="1979", by="Karimov", more=""):
        fields = " ".join(f"'names[{number}].name={name}'" for number, name in enumerate(names))
        return self.write(f"add person {fields} {f'date_of_birth={born}' if born else ''} {more} --yes", by)

    def alert(self, target, by="Tosheva", more=""):
        return self.write(f"alert send --to mia-hq --target '{target}' Detain --yes {more}", by)

    def seizure(self, suspect, by="Tosheva", more=""):
        fields = "seized_at=2026-03-14 region=Buxoro 'items=heroin 1 kg powder'"
        return self.write(f"add seizure {fields} 'suspects[0]={suspect}' {more} --yes", by)

    def followed(self, words, by="", at="mia-hq"):
        """Return what leads to each record that a look-up finds under other names, by the record's id."""
        answer = self.json(f"find {words}", by, at).get("followed", {"hits": []})
        return {hit["id"]: hit["via"] for hit in answer["hits"]}


@pytest.fixture(scope="module")
def town(town_folder):
    """One town for all tests of a file, since each has names of its own."""
    with chdir(town_folder):
        yield PersonTown()
