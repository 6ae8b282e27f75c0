"""An agency has one word on whether two records are of one person (SPEC.md 10.2.1)."""

import pytest

from tests.support.persons import town

__all__ = ["town"]


@pytest.mark.medium
def test_agency_takes_back_its_denial_or_its_tie_with_one_command(town):
    ours, theirs = (town.person(name) for name in town.names(2))

    def list_relations():
        links = town.json(f"show {ours}")["links"] + town.json(f"show {theirs}")["links"]
        return {link["relation"] for link in links}

    for option, relation in (("--no", "other_person"), ("", "same_person")):
        town.ok(f"same {ours} {theirs} {option}", "Karimov")
        assert list_relations() == {relation}
        town.ok(f"same {ours} {theirs} --remove", "Karimov")
        assert list_relations() == set()
