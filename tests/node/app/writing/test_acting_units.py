"""Every unit that must act on a sealed record can read it, or the writer is told."""

import pytest

from protocol.field_meanings import field_meanings
from protocol.schema import type_names
from tests.support.record_examples import example_words
from tests.support.sealed_town import answering
from tests.support.sealed_town import town as town
from tests.support.write_path import add
from tests.support.write_path import shared_town as shared_town

FIELDS = [
    (type_name, field.path)
    for type_name in type_names()
    for field in field_meanings(type_name).values()
    if field.kind == "acting_unit" and field.path != "to"
]
WARNING = "scc-hq cannot read it."


def reads(town, record):
    town.carry("mia-hq", "imt-4")
    return town.json(f"show {record}", "Tosheva", "imt-4")["kind"] == "record"


@pytest.mark.parametrize(("type_name", "name"), FIELDS)
@pytest.mark.medium
def test_a_script_is_only_warned_for_a_new_record_and_for_a_correction(shared_town, type_name, name):
    fields = example_words(type_name, name).replace("imt-4", "mia-hq").replace("scc-hq", "mia-hq")
    line = f"add {type_name} {fields} --to mia-hq --yes {name}="
    assert WARNING in shared_town.ok(f"{line}scc-hq", "Karimov")
    _status, record, said = shared_town.run(f"{line}mia-hq", "Karimov")
    assert "cannot read it." not in said
    assert f"hamkor tell {record[:7]}" in shared_town.ok(f"fix {record.strip()} {name}=scc-hq", "Karimov")


@pytest.mark.medium
def test_a_person_may_share_or_decline_and_the_step_is_written_either_way(town):
    asset = add("asset", {"serial": "R-1", "kind": "radio", "holder_unit": "mia-hq"}, readers=["mia-hq"])
    with answering("no"):
        assert "imt-4 cannot read it." in town.ok(f"asset move {asset} --unit imt-4", "Karimov")
    with answering("yes"):
        town.ok(f"asset move {asset} --unit scc-hq", "Karimov")
    with answering("yes") as questions:
        case = town.run("add case title=Omega lead_unit=scc-hq --to mia-hq", "Karimov")[1].strip()
    assert questions == ["Share the record that you are writing with scc/scc-hq?"]
    assert reads(town, asset)
    assert reads(town, case)


@pytest.mark.medium
def test_who_may_not_share_is_told_why_and_gets_no_offer(shared_town):
    fields = {"serial": "R-2", "kind": "radio", "holder_unit": "scc-hq", "handling": {"codes": ["H1"]}}
    asset = add("asset", fields, readers=["scc-hq"])
    with answering():
        assert "only mia may share it" in shared_town.ok(f"asset move {asset} --unit imt-4", "Tosheva")
