"""Who knew about an alert includes who knew about its updates and its end, and dates each word from its entry."""

from contextlib import chdir, closing
from pathlib import Path
from types import SimpleNamespace

import pytest

from keys.keyfile import load_key_file
from ledger.entries.ledger import load
from node.home import open_home
from node.requests.core.checkpoint_writer import draft_checkpoint
from node.system.clock import wall_ms
from protocol.entry import Place
from protocol.frame import sign_run
from tests.support.copied_keys import copy_with_keys
from tests.support.sealed_town import Town

FIRST_PLATE, ADDED_PLATE = "01A777BC", "01B204CA"
pytestmark = pytest.mark.medium


@pytest.fixture
def town(original_town, tmp_path):
    copy_with_keys(original_town, tmp_path)
    with chdir(tmp_path):
        yield Town()


@pytest.fixture
def chain(town):
    """An alert, an update that names another plate, and a second update."""

    def write(line):
        return town.json(line, "Karimov")["ids"][0]

    first = write(f"alert send --to=imt-4 --target {FIRST_PLATE} --yes Stop it")
    second = write(f"alert send --update {first} --target {ADDED_PLATE} --drop-target {FIRST_PLATE} --yes New plates")
    third = write(f"alert send --update {second} --target 01C999CA --drop-target {ADDED_PLATE} --yes Changed again")
    return SimpleNamespace(town=town, write=write, ids=[first, second, third])


def listed(town, target, at="mia-hq"):
    return [record["id"] for record in town.json(f"consultations --about {target}", at=at)["records"]]


def test_alert_brings_its_updates_and_its_cancellation(chain):
    town = chain.town
    cancellation = chain.write(f"alert cancel {chain.ids[2]} --yes Found")
    town.carry("mia-hq", "imt-4")
    whole = [*chain.ids, cancellation]
    for at in ("mia-hq", "imt-4"):
        for target in (FIRST_PLATE, *whole):
            assert listed(town, target, at) == whole
    assert listed(town, ADDED_PLATE) == whole[1:], "the first alert did not name that plate"
    answer = town.json(f"consultations {FIRST_PLATE}")
    assert [record.get("ended") for record in answer["records"]][:3] == ["cancelled"] * 3
    assert {event["entry"] for event in answer["events"]} >= set(whole)
    out = town.ok(f"consultations {FIRST_PLATE}")
    assert f"updates {chain.ids[1][:7]}" in out
    assert "connect with them: 3" in out


def attest(name):
    """Let a stopped node sign a checkpoint."""
    home = open_home(Path(name))
    key = load_key_file(home.key_path, b"")[0]
    with closing(home.open_store()) as storage:
        ledger = load(storage)
        head = ledger.heads.get(key.public)
        place = Place(key.public, head.size, head.id) if head else Place(key.public, 0, None)
        run, _ids = sign_run(key, ledger.network_id, place, draft_checkpoint(ledger, key), wall_ms())
        ledger.apply(ledger.commit([(run,)]))


def test_who_received_the_end_is_listed_although_the_cancellation_was_erased(chain):
    town = chain.town
    cancellation = chain.write(f"alert cancel {chain.ids[2]} --yes Found")
    for by in ("Karimov", "mia"):
        town.ok(f"erase {cancellation} --reason=unfounded --yes", by)
    town.carry("mia-hq", "imt-4")
    attest("imt-4")
    out = town.ok(f"consultations {FIRST_PLATE}", at="imt-4")
    assert f"imt-4  received the end of {chain.ids[0][:7]} (by then" in out
    events = town.json(f"consultations {ADDED_PLATE}", at="imt-4")["events"]
    assert {event["records"][0] for event in events if event.get("of_end")} == {id_[:7] for id_ in chain.ids[1:]}


def test_marked_update_is_listed_only_for_a_purpose(chain):
    chain.town.ok(f"fix {chain.ids[2]} handling.tlp=AMBER --allow weaker-mark", "Karimov")
    answer = chain.town.json(f"consultations {FIRST_PLATE}")
    assert ([record["id"] for record in answer["records"]], answer["marked_left_out"]) == (chain.ids[:2], 1)
    assert listed(chain.town, chain.ids[2]) == chain.ids[2:], "what it updates is part of its content"
    assert listed(chain.town, f"{FIRST_PLATE} --why 'audit 7'") == chain.ids
    assert "audit 7" in chain.town.ok(f"consultations {chain.ids[2]}")


def events_of(town, target, at="mia-hq"):
    events = town.json(f"consultations --about {target}", at=at)["events"]
    return [(event["who"]["name"], event["what"], event.get("doubt")) for event in events]


@pytest.mark.parametrize(
    ("wrong", "right", "asked"),
    [
        ("01B204CB", ADDED_PLATE, "'01 b 204 ca'"),
        ("+998901234568", "+998901234567", "+998901234567"),
        ("'Saidov Rustam Valiyevich'", "'Saidov Rustam Aliyevich'", "Саидов Рустам Алиевич"),
    ],
    ids=["plate", "phone", "patronymic"],
)
def test_corrected_target_is_known_only_from_its_correction(town, wrong, right, asked):
    (alert,) = town.json(f"alert send --to=imt-4 --target {wrong} --yes Stop it", "Karimov")["ids"]
    town.carry("mia-hq", "imt-4")
    town.ok(f"alert ack {alert}", "Aliyev", "imt-4")
    attest("imt-4")
    town.carry("imt-4", "mia-hq")
    (correction,) = town.json(f"fix {alert} targets={right}", "Karimov")["ids"]
    answer = town.json(f"consultations --about {asked}")
    assert [event["entry"] for event in answer["events"] if "doubt" not in event] == [correction]
    assert (answer["records"][0]["named_by"], answer["before_named"]) == ([correction], 2)
    _status, out, err = town.run(f"consultations --about {asked}")
    assert ("Aliyev" in out, "did not name it yet: 2" in err) == (False, True)
    assert ("Aliyev", "acknowledged", None) in events_of(town, alert)

    town.carry("mia-hq", "imt-4")
    town.ok(f"alert ack {alert}", "Aliyev", "imt-4")
    attest("imt-4")
    town.carry("imt-4", "mia-hq")
    for at in ("mia-hq", "imt-4"):
        known = [("Karimov", "wrote", None), ("Aliyev", "acknowledged", None), ("imt-4", "received", None)]
        assert [event for event in events_of(town, asked, at) if event[1] != "read"] == known
    if "Saidov" not in wrong:
        acknowledgements = [doubt for _who, what, doubt in events_of(town, wrong) if what == "acknowledged"]
        assert acknowledgements == [None, "removed"]


def test_reading_and_link_are_dated_against_the_step_that_brought_them(town):
    (vehicle,) = town.json(f"add vehicle plate={FIRST_PLATE} handling.tlp=AMBER --yes", "Karimov")["ids"]
    town.ok(f"show {vehicle} --why 'routine check'", "Saidov")
    town.ok(f"comment {vehicle} also seen with {ADDED_PLATE}", "Karimov")
    assert ("Saidov", "read", "dated_before") in events_of(town, f"{ADDED_PLATE} --why 'audit 7'")
    assert f"dated before the record named {ADDED_PLATE}" in town.ok(f"consultations {ADDED_PLATE} --why 'audit 7'")

    first, second = town.report("first", "Karimov"), town.report("second", "Saidov")
    town.ok(f"link {second} {first}", "Tosheva")
    assert [name for name, _what, _doubt in events_of(town, first)] == ["Karimov", "Tosheva"]


def test_persons_are_compared_as_everywhere_else(town):
    texts = ("Boboyev Rustam 1975", "Boboyev Rustam Valiyevich", "Boboyev Rustam 1990", "Бобоев Р.")
    ids = [town.json(f"alert send --to=imt-4 --target '{text}' --yes Stop", "Karimov")["ids"][0] for text in texts]
    asked = "'Бобоев Рустам Алиевич, 05.07.1975 г.р.'"
    answer = town.json(f"consultations --about {asked}")
    comparisons = {row["id"]: row.get("comparison") for row in answer["records"]}
    assert comparisons == {ids[0]: None, ids[1]: "patronymic", ids[3]: "part_of_name"}
    _status, out, err = town.run(f"consultations --about {asked}")
    assert ("another patronymic" in out, "another person's there: 1" in err) == (True, True)


def test_other_names_of_a_person_are_said_not_to_be_followed(town):
    lines = (f"add person 'names[0].name={name}' --yes" for name in ("Saidov Rustam", "Nazarov Firuz"))
    first, second = (town.json(line, "Karimov")["ids"][0] for line in lines)
    assert "other_names" not in town.json("consultations --about Saidov Rustam")["unknown"]
    town.ok(f"same {first} {second}", "Karimov")
    assert "other names are NOT included" in town.run("consultations --about Saidov Rustam")[2]
    assert "other_names" in town.json("consultations --about Saidov Rustam")["unknown"]
