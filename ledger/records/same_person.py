"""The links that say whether two records are of one person (SPEC.md 10.2.1)."""

from typing import Final

SAME_PERSON: Final = "same_person"
OTHER_PERSON: Final = "other_person"
PERSON_RELATIONS: Final = (SAME_PERSON, OTHER_PERSON)
