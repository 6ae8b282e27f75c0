"""Law 3 for every field of every type: adding a record with a value and correcting one to it come to the same."""

import re
import shlex
from contextlib import nullcontext

import pytest

from node.text.changes import change_lines
from node.text.prompter import prompting
from protocol.schema import resolve, type_names, type_schema
from tests.support.record_examples import add_example, example_words
from tests.support.sealed_town import Person

WANTED = "01A444AA"
BY_KIND = {  # typed values, good and bad, by the name of a field's definition or else by its type
    "text": ["  Yangi matn ", ""],
    "narrative": ["Янги матн"],
    "unit": ["IMT-4", "no such unit"],
    "agency": ["SCC"],
    "time": ["14.02.2025 23:10", "2085-02-14 23:10", "soon"],
    "date": ["14.02.2025", "31.02.2025"],
    "amount": ["24,5 kg", "-5"],
    "region": ["Бухара", "Atlantis"],
    "country": ["Тожикистон"],
    "record": ["{other}", "ffffff0"],
    "phone": ["90 765 43 21", "12"],
    "plate": ["01 a 444 aa", "?"],
    "position": ['{"latitude": "38.5", "longitude": "67.5"}', '{"latitude": "98", "longitude": "67.5"}'],
    "handling": ['{"tlp": "green"}', '{"tlp": "pink"}'],
    "integer": ["12", "twelve"],
}
BY_FIELD = {
    "to": ["all", "всем", "imt-4, scc-hq", "imt-9"],
    "roster.to": BY_KIND["date"],
    "items": ["geroin 20 kg kukun; opiy 3,2 kg kukun", "geroin"],
    "names": ["Каримов Олим"],
    "suspects": ["Каримов Олим, 1985 г.р."],
    "imei": ["35 209900 176148 1", "35"],
    "imsi": ["434051234567890"],
    "vin": ["wma06xzz4cp123456", "I"],
    "hs_code": ["2939 11"],
    "record_type": ["phone"],
    "own": ['{"shift": "night"}', '{"a=b": "c"}'],
    "counts": ['{"seizures": "3"}'],
    "period": ['{"from": "01.02.2025 00:00", "to": "08.02.2025 00:00"}'],
    "area": ['{"point": {"latitude": "41.3", "longitude": "69.2"}, "radius_m": "500"}'],
    "window": [
        '{"from": "2087-01-14 23:00", "to": "2087-01-15 05:00"}',  # as that of the other unit's operation
        '{"from": "2088-01-15 23:00", "to": "2088-01-14 05:00"}',
        '{"from": "2025-01-14 23:00", "to": "2025-01-15 05:00"}',
    ],
}
NOT_COMPARED = {  # and why
    "tags": "a record gains them with `tag`, which the refusal of `fix` names",
    "links": "a record gains them with `link`, which the refusal of `fix` names",
}
ONLY_FOR_CORRECTIONS = re.compile(
    "differ by a factor|This ends alert|Every agency will read|To hand it over|wanted from now on"
)
# Whether the comparison was complete. It is made for every new operation, but for a correction only if that moves it.
OF_COMPARISON = re.compile("whether other operations overlap|operations overlap: talk|not heard from|no connection to")
# These are refused for a new alert, but they end an old one.
ENDINGS = {("valid_until", BY_KIND["time"][0]), ("kind", "CANCEL"), ("status", "TEST")}
FIELDS = [
    (type_name, name)
    for type_name in type_names()
    for name in type_schema(type_name)["properties"]
    if not name.startswith("import_") and not name.endswith("_as_written")  # the program writes those
]


class Agreeing(Person):
    def agree(self, question, *, default):
        return True

    def choose(self, question, options):
        return 0


def typed_values(type_name, name):
    schema = type_schema(type_name)["properties"][name]
    schema = schema.get("items", schema)
    if codes := resolve(schema).get("enum"):
        return [codes[-1].upper(), "none of them"]
    kind = schema.get("$ref", "").rpartition("/")[2] or schema["type"]
    return BY_FIELD.get(f"{type_name}.{name}") or BY_FIELD.get(name) or BY_KIND[kind]


@pytest.mark.parametrize("type_name", type_names())
def test_every_field_has_values_to_try(type_name):
    assert all(typed_values(*field) for field in FIELDS if field[0] == type_name and field[1] not in NOT_COMPARED)


def outcome(town, line, record=""):
    """Run a command, and return its status, the record's fields, and what it said apart from the difference."""
    before = town.json(f"show {record}")["fields"] if record else {}
    status, out, err = town.run(line, "Karimov")
    written = record or (out.split()[0] if status == 0 else "")
    after = town.json(f"show {written}")["fields"] if written else {}
    assert status == 0 or after == before
    if written:
        town.ok(f"retract {written} done", "Karimov")  # so that it is no prior record of the next
    shown = {*change_lines(before, after)} if record else ()
    said = {line for line in err.splitlines() if line not in shown and not ONLY_FOR_CORRECTIONS.search(line)}
    said = {re.sub("fix [0-9a-f]{7}", "fix ID", line) for line in said if not OF_COMPARISON.search(line)}
    if not record:  # a new cancellation must name an alert, but a correction to that kind ends the alert itself
        said = {told for told in said if "names no earlier alert" not in told}
    if "targets=" not in line:  # a correction explains only the targets that it brings
        said = {told for told in said if not told.startswith("Target «")}
    return status, after if status == 0 else None, said


def compare(town, type_name, *, is_person):
    town.ok(f"alert send --to mia-hq --target {WANTED} Stop", "Tosheva")
    other_window = shlex.quote(f"window:={BY_FIELD['window'][0]}")
    town.ok(f"add operation {example_words('operation', 'window')} {other_window}", "Tosheva")
    other = add_example(town, "case")
    for name in (name for of_type, name in FIELDS if of_type == type_name and name not in NOT_COMPARED):
        for value in typed_values(type_name, name):
            text = value.replace("{other}", other[:9])
            word = shlex.quote(f"{name}:={text}" if text.startswith('{"') else f"{name}={text}")
            word += "" if is_person else " --allow value --allow addressee"
            with prompting(Agreeing()) if is_person else nullcontext():
                added = outcome(town, f"add {type_name} {example_words(type_name, name)} {word}")
            record = add_example(town, type_name)
            is_same = added[1] is not None and added[1].get(name) == town.json(f"show {record}")["fields"].get(name)
            with prompting(Agreeing()) if is_person else nullcontext():
                fixed = outcome(town, f"fix {record} {word}", record)
            yield name, value, added, fixed, is_same


@pytest.mark.parametrize(
    "type_name",
    [pytest.param(name, marks=[] if name == "retention" else [pytest.mark.medium]) for name in type_names()],
)
def test_a_script_gets_the_same_state_warnings_and_refusals(town, type_name):
    differences = []
    for name, value, added, fixed, is_same in compare(town, type_name, is_person=False):
        if (name, value) in (ENDINGS if type_name == "alert" else ()):
            continue
        if type_name == "alert" and name in ("headline", "targets") and value.strip() in ("Yangi matn", ""):
            assert added[:2] == fixed[:2]  # only the notices differ: a correction speaks of what the text named before
        elif type_name == "seizure" and name in ("phones", "vehicles") and fixed[0]:
            assert value in added[1]["narrative"]  # nothing that is doubted about them stops a new seizure
        elif is_same:
            assert "already" in " ".join(fixed[2]), (name, value)
        elif added != fixed:
            differences.append((name, value, added, fixed))
    assert differences == []


@pytest.mark.medium
@pytest.mark.parametrize("type_name", ["alert", "evidence", "operation", "rfi", "sop"])
def test_a_person_gets_the_same_state_and_refusals(town, type_name):
    differences = {
        (name, value)
        for name, value, added, fixed, is_same in compare(town, type_name, is_person=True)
        if not is_same and added[:2] != fixed[:2]
    }
    offered = ("targets", BY_KIND["text"][0])  # only a new alert is offered the plate in its text instead
    assert differences == ({("kind", "CANCEL"), offered} if type_name == "alert" else set())


@pytest.mark.parametrize(("name", "command"), [("tags=konvoy", "hamkor tag"), ("links=abcdef0", "hamkor link")])
def test_fix_names_the_command_for_tags_and_links(town, name, command):
    assert command in town.refused(f"fix {add_example(town, 'case')} {name}", "Karimov")
