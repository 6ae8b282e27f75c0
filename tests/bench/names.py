"""How many spellings and cases of a name `find` and `hit` match, and how often they join different people.

Run it as `python -m tests.bench.names [SEED]`. `find` is measured on the index's own terms and queries, and `hit` on
the forms that desks compare. The notice `wanted` is measured on the comparison that decides it, with an alert's
target on one side and a suspect on the other.
"""

import sys
from collections import Counter
from collections.abc import Callable, Sequence
from itertools import permutations
from typing import NamedTuple

from ledger.hits.forms import forms_of
from ledger.search.language.person_comparison import Sameness, describe_suspect
from ledger.search.record_persons import find_person
from tests.support.name_index import Index
from tests.support.wanted_names import REQUIRED_SCHEMES, Person, list_namesakes, make_people, transliterate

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


def list_similar_people(people: Sequence[Person]) -> list[tuple[int, int]]:
    """Return the positions of each two people who share a surname, in either gender, or a given name."""
    families = [person.surname.removesuffix("а") for person in people]
    return [
        (one, other)
        for one, other in permutations(range(len(people)), 2)
        if families[one] == families[other] or people[one].given == people[other].given
    ]


def count_verdicts(pairs: Pairs, scheme: str = "") -> Counter[Sameness]:
    """Count what a suspect is told of an alert's target. They share a year, and `scheme` spells the suspect."""
    verdicts = Counter[Sameness]()
    for target, name in pairs:
        suspect = describe_suspect(f"{transliterate(name, scheme) if scheme else name} 1987")
        verdicts[find_person(suspect, [{"targets": [f"{target}, 1987 г.р."]}]).sameness] += 1
    return verdicts


def list_warning_pairs(people: Sequence[Person]) -> dict[str, Pairs]:
    """Return pairs of (target, suspect). Only the first two kinds are of one person."""
    similar = [(people[one], people[other]) for one, other in list_similar_people(people)]
    return {
        "the same person": [(person.full_name, person.full_name) for person in people],
        "the same, one patronymic": both_ways([(person.name, person.full_name) for person in people]),
        "namesakes": [(person.full_name, other.full_name) for person in people for other in list_namesakes(person)],
        "one name shared": [(one.full_name, other.full_name) for one, other in similar],
        "one name shared, no patronymic": [(one.name, other.name) for one, other in similar],
    }


def find_false_matches(people: Sequence[Person], write: Callable[[Person], str]) -> FalseMatches:
    """Compare all who share a surname, in either gender, or a given name. `write` gives the name that is asked."""
    index = Index([[f"{person.name} 1987"] for person in people])
    found = [set(index.find(f'{write(person)} "1987"')) for person in people]
    kept = [forms_of(f"{person.name} 1987") for person in people]
    asked = [forms_of(f"{write(person)} 1987") for person in people]
    pairs = list_similar_people(people)
    return FalseMatches(
        len(pairs),
        [(people[one].name, people[other].name) for one, other in pairs if one in found[other]],
        [(people[one].name, people[other].name) for one, other in pairs if kept[one] & asked[other]],
    )


def print_warnings(people: Sequence[Person]) -> None:
    for title, pairs in list_warning_pairs(people).items():
        for scheme in ("", "icao_doc_9303"):
            verdicts = count_verdicts(pairs, scheme)
            wanted, possibly = (1000 * verdicts[kind] / len(pairs) for kind in (Sameness.SAME, Sameness.POSSIBLY))
            rates = f"wanted {wanted:.2f}, possibly_wanted {possibly:.2f}"
            print(f"{title}, in 1,000 of {len(pairs)} pairs, suspect in {scheme or 'Cyrillic'}: {rates}")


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
    print_warnings(people)
    print(f"forms for a name: {sum(len(forms_of(f'{person.name} 1987')) for person in people) / len(people):.1f}")


if __name__ == "__main__":
    main(int(sys.argv[1]) if sys.argv[1:] else 1)
