"""How many spellings and cases of a name `find` and `hit` match, and how often they join different people.

Run it as `python -m tests.bench.names [SEED]`. `find` is measured on the index's own terms and queries, and `hit` on
the forms that desks compare.
"""

import sys
from collections.abc import Callable, Sequence
from itertools import permutations
from typing import NamedTuple

from ledger.hits.forms import forms_of
from tests.support.name_index import Index
from tests.support.wanted_names import REQUIRED_SCHEMES, Person, make_people

OTHER_SCHEMES = ("gost_52535", "gost_52290", "wikipedia", "yandex_maps", "bgn_pcgn", "ala_lc_alt", "telegram",
                 "mvd_310_fr", "gost_7034", "gost_779_alt", "scientific")  # fmt: skip
Pairs = Sequence[tuple[str, str]]  # (what is on record, what is asked)


class FalseMatches(NamedTuple):
    pairs: int
    by_find: list[tuple[str, str]]
    by_hit: list[tuple[str, str]]


def missed_by_find(pairs: Pairs) -> list[tuple[str, str]]:
    """Return the pairs that are missed. The year follows the name, so that no word counts as a mere beginning."""
    index = Index([[f"Задержать {written}, 1987 г.р."] for written, _ in pairs])
    found = {asked: set(index.find(f'{asked} "1987"')) for asked in {asked for _, asked in pairs}}
    return [pair for number, pair in enumerate(pairs) if number not in found[pair[1]]]


def missed_by_hit(pairs: Pairs) -> list[tuple[str, str]]:
    return [(kept, asked) for kept, asked in pairs if forms_of(f"{kept} 1987").isdisjoint(forms_of(f"{asked} 1987"))]


def both_ways(pairs: Pairs) -> Pairs:
    return [*pairs, *((second, first) for first, second in pairs)]


def declined_pairs(people: Sequence[Person]) -> Pairs:
    return both_ways([(" ".join(person[:3]), text) for person in people for text in person.declined()])


def spelt_pairs(people: Sequence[Person], scheme: str) -> Pairs:
    return both_ways([(person.name, person.spelt(scheme)) for person in people])


def find_false_matches(people: Sequence[Person], write: Callable[[Person], str]) -> FalseMatches:
    """Compare all who share a surname, in either gender, or a given name. `write` gives the name that is asked."""
    index = Index([[f"{person.name} 1987"] for person in people])
    found = [set(index.find(f'{write(person)} "1987"')) for person in people]
    kept = [forms_of(f"{person.name} 1987") for person in people]
    asked = [forms_of(f"{write(person)} 1987") for person in people]
    families = [person.surname.removesuffix("а") for person in people]
    pairs = [
        (one, other)
        for one, other in permutations(range(len(people)), 2)
        if families[one] == families[other] or people[one].given == people[other].given
    ]
    return FalseMatches(
        len(pairs),
        [(people[one].name, people[other].name) for one, other in pairs if one in found[other]],
        [(people[one].name, people[other].name) for one, other in pairs if kept[one] & asked[other]],
    )


def main(seed: int) -> None:
    def matched(missed_by: Callable[[Pairs], Pairs], pairs: Pairs) -> str:
        return f"{100 - 100 * len(missed_by(pairs)) / len(pairs):5.1f} %"

    people = make_people(1000, seed)
    print(f"{'declined':14} find {matched(missed_by_find, declined_pairs(people))}")
    for scheme in (*REQUIRED_SCHEMES, *OTHER_SCHEMES):
        pairs = spelt_pairs(people, scheme)
        print(f"{scheme:14} find {matched(missed_by_find, pairs)}   hit {matched(missed_by_hit, pairs)}")
    for title, write in (("Cyrillic", lambda one: one.name), ("ICAO", lambda one: one.spelt("icao_doc_9303"))):
        count, by_find, by_hit = find_false_matches(people, write)
        rates = f"find {1000 * len(by_find) / count:.2f}, hit {1000 * len(by_hit) / count:.2f}"
        print(f"false matches in 1,000 of {count} pairs, asked in {title}: {rates}")
    print(f"forms for a name: {sum(len(forms_of(f'{person.name} 1987')) for person in people) / len(people):.1f}")


if __name__ == "__main__":
    main(int(sys.argv[1]) if sys.argv[1:] else 1)
