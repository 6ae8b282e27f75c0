"""A step that only a schema knows is not signed: it would change nothing, and nobody would be told."""

import re
from importlib.util import find_spec
from pathlib import Path

from ledger.records.document import REPORTING_STEPS
from node.app.writing.step_effects import ANY_TYPE, ONLY_SHOWN, STEP_EFFECTS
from protocol.schema import field_known_by, step_schemas, type_names, type_schema
from tests.support.sealed_town import town as town


def test_every_step_of_the_schemas_has_its_row():
    for type_name in type_names():
        declared = STEP_EFFECTS[ANY_TYPE].keys() | STEP_EFFECTS.get(type_name, {}).keys()
        assert declared == step_schemas(type_name).keys(), f"see node/app/writing/step_effects.py for {type_name}"


def test_module_that_is_said_to_act_on_a_step_names_it():
    for steps in STEP_EFFECTS.values():
        for step, module in steps.items():
            if module != ONLY_SHOWN:
                assert re.search(f'"{step}"', Path(find_spec(module).origin).read_text()), (module, step)


def test_only_assets_have_the_steps_and_the_field_by_which_a_document_knows_them():
    assert field_known_by("asset") in type_schema("asset")["required"]
    assert [name for name in type_names() if step_schemas(name).keys() & REPORTING_STEPS] == ["asset"]


def test_step_without_a_row_is_refused(town, monkeypatch):
    asset = town.json("add asset serial=7 kind=scanner", "Karimov")["ids"][0]
    monkeypatch.delitem(STEP_EFFECTS, "asset")
    assert "would have no effect" in town.refused(f"step {asset} service condition=worn", "Karimov")
    assert not town.json(f"show {asset}")["steps"]
