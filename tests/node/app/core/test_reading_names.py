"""The public list of readings does not say what was written in secret afterwards."""

import json

import pytest

from node.app.core.reading_names import WRITING_COMMANDS
from tests.support.command_table import list_writing_commands
from tests.support.sealed_town import town as town
from tests.support.write_path import add


@pytest.mark.medium
def test_every_writing_command_is_known_as_one():
    assert list_writing_commands() == WRITING_COMMANDS


def test_readings_before_a_sealed_write_look_like_any_other(town):
    person = {"names": [{"name": "Ochilov Davron"}], "phones": ["+998901234567"]}
    marked = add("person", {**person, "handling": {"tlp": "AMBER"}})
    sealed = add("person", {"names": [{"name": "Qodirov Burgut"}]}, readers=["Karimov"])
    town.ok(f"same {marked} {sealed} --allow shown-link", "Karimov")
    town.ok(f"fix {sealed} phones=+998901234567 --why 'case 7'", "Karimov")
    town.ok("add person names=Burgut phones=+998901234567 --to Karimov --yes --why 'case 8'", "Karimov")
    town.ok(f"fix {marked} date_of_birth=1984 --why 'case 9'", "Karimov")
    answer = town.json(f"consultations {marked}")
    commands = {row["why"]: row["command"] for row in (*answer["rows"], *answer["pending"])}
    assert commands == {"no purpose is recorded": "show", "case 9": "fix"}
    assert sealed[:7] not in json.dumps(answer)
