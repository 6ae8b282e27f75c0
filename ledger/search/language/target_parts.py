"""Splits a target that names several vehicles or people, since only one of them may be seen or stopped."""

from collections.abc import Iterable, Sequence

from ledger.search.language.person_comparison import PersonDescription
from ledger.search.language.plate_bounds import NUMBER_LIKE_PLATE
from ledger.search.language.targets import list_untargeted_plates, read_target
from ledger.search.language.unknown_plates import find_unknown_plates


def split_targets(targets: Iterable[str]) -> list[str]:
    """Return all that can be stopped by itself. One person or vehicle keeps its phones, documents and description.

    >>> split_targets(["74A001AA, 74A002AA", "Karimov Olim, AB1234567"])
    ['74A001AA', '74A002AA', 'Karimov Olim, AB1234567']
    """
    return [*dict.fromkeys(part for target in targets for part in _split_target(target))]


def list_target_choices(targets: Sequence[str], text: str = "") -> list[str]:
    """Return what an officer can report: each part, or a whole target such as a truck with its trailer.

    A car that only the alert's `text` names comes last, since it may be stopped without the wanted driver.
    """
    other_plates = list_untargeted_plates(text, targets) if targets else []
    return [*dict.fromkeys([*split_targets(targets), *targets, *other_plates])]


def spell_person(person: PersonDescription) -> str:
    """Return the name as it was typed, and the date of birth."""
    return " ".join(filter(None, (person.name, *(father.typed for father in person.fathers), person.born)))


def _split_target(target: str) -> list[str]:
    reading = read_target(target)
    if reading.is_ambiguous:
        return [target]
    plates = [value for kind, value in reading.numbers if kind == "plate" or _may_be_plate(value)]
    people = [*map(spell_person, reading.persons)]
    others = [value for kind, value in reading.numbers if kind == "number"]  # such as containers
    parts = [*plates, *people] or others
    return parts if len(parts) > 1 else [target]


def _may_be_plate(number: str) -> bool:
    return bool(NUMBER_LIKE_PLATE.fullmatch(number) or find_unknown_plates(number))
