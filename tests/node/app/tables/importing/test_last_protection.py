"""After a sealed or stamped import of a source, the next one publishes nothing unless it says so."""

from pathlib import Path

import pytest

import hamkor
from tests.support.sealed_town import PASSPHRASE, answering
from tests.support.sealed_town import town as town
from tests.support.writing_officers import listening

IMPORT = "import cars.csv --type vehicle --map key.toml"
SOURCE = f"{IMPORT} --source 'car register'"


def write_table(*numbers, stamp="", levels=()):
    Path("key.toml").write_text('[options]\nkey = "no"\n')
    rows = [f"{number},01A55{number}BC,Olimov,{'AMBER' * (number in levels)}" for number in numbers]
    header = [f"{stamp},,,"] * bool(stamp) + ["no,plate,owner," + "TLP" * bool(levels)]
    Path("cars.csv").write_text("\n".join([*header, *rows]) + "\n")


def count_open(town):
    return len(town.json("find type:vehicle Olimov", at="imt-4")["hits"])


@pytest.mark.parametrize(("stamp", "readers", "word"), [("", "--to mia-hq", "sealed"), ("TLP:AMBER", "", "AMBER")])
def test_script_is_refused_until_it_says_so_and_an_import_without_new_rows_forgets_nothing(town, stamp, readers, word):
    write_table(1, stamp=stamp)
    town.ok(f"{SOURCE} {readers} --yes", "Karimov")
    write_table(1)
    town.ok(f"{SOURCE} --yes", "Karimov")
    write_table(2)
    assert word in town.ok(f"{SOURCE} --dry-run", "Karimov")
    refusal = town.refused(f"{SOURCE} --yes", "Saidov")
    assert word in refusal
    assert "--publish" in refusal
    assert town.json(f"{SOURCE} --yes --publish", "Karimov")["written"] == 1
    write_table(3)
    assert town.json(f"{SOURCE} --yes", "Karimov")["written"] == 1


@pytest.mark.medium
@pytest.mark.parametrize(("stamp", "readers"), [("", "--to mia"), ("TLP:AMBER", "")])
@pytest.mark.parametrize("was_open_there", [False, True])
def test_another_node_judges_the_last_import_by_its_records(town, stamp, readers, was_open_there):
    if was_open_there:
        town.carry("mia-hq", "scc-hq")
        write_table(9)
        town.ok(f"{SOURCE} --yes", "Saidov", "scc-hq")
    write_table(1, stamp=stamp)
    town.ok(f"{SOURCE} {readers} --yes", "Karimov")
    town.carry("mia-hq", "scc-hq")
    write_table(1, 2)
    assert "--publish" in town.refused(f"{SOURCE} --yes", "Saidov", "scc-hq")
    town.ok(f"{IMPORT} --source other --yes", "Saidov", "scc-hq")


def test_a_person_is_asked_about_a_table_that_comes_again_but_not_about_another_of_its_name(town):
    write_table(1)
    town.ok(f"{IMPORT} --to mia-hq --yes", "Karimov")
    write_table(1, 2)
    with answering("no") as questions:
        town.refused(IMPORT, "Karimov")
    assert questions == ["Publish them?"]
    assert "--publish" in town.refused(f"{IMPORT} --yes", "Saidov")  # who has no notes on its sealed rows
    write_table(3)
    town.ok(f"{IMPORT} --yes --allow publish", "Karimov")
    town.carry("mia-hq", "imt-4")
    assert count_open(town) == 1


@pytest.mark.medium
def test_marks_of_single_rows_bind_no_other_row_and_a_program_is_told_its_own_option(town):
    write_table(1, 3, levels=[1])
    town.ok(f"{SOURCE} --yes", "Karimov")
    write_table(1, 2, 3, levels=[1])
    town.ok(f"{SOURCE} --yes", "Karimov")
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    client.feed("vehicle", {1: {"plate": "01A777BC"}}, source="cars", to="mia-hq")
    with pytest.raises(hamkor.RefusedError, match="publish=True"):
        client.feed("vehicle", {2: {"plate": "01A888BC"}}, source="cars")
    assert client.feed("vehicle", {2: {"plate": "01A888BC"}}, source="cars", publish=True).written == 1


def test_person_who_agrees_publishes_a_table_that_was_sealed(town):
    write_table(1)
    town.ok(f"{SOURCE} --to mia-hq --yes", "Karimov")
    write_table(1, 2)
    with listening(answer=True) as listener:
        town.ok(SOURCE, "Karimov")
    assert "Publish them?" in listener.questions
    town.carry("mia-hq", "imt-4")
    assert count_open(town) == 1


def test_script_is_stopped_each_time_that_a_table_with_these_columns_was_sealed(town):
    write_table(1)
    town.ok(f"{IMPORT} --to mia-hq --yes", "Karimov")
    for number in (2, 3):
        write_table(number)
        assert "the last table with these columns was sealed" in town.refused(f"{IMPORT} --yes", "Karimov")
