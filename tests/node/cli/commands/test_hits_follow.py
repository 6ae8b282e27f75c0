"""`hit` gives no false all-clear: targets follow their records, and an answer is final only when it is complete.

The tests share one network, in which scc's desk starts with the last release. The last test moves that desk to
another node.
"""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from protocol.acts import Certify, encode_act
from tests.support.cluster import seeded, until
from tests.support.hit_network import HitNetwork
from tests.support.released import released_program

pytestmark = [pytest.mark.live, pytest.mark.medium]
WAIT = ("--wait", 60)
THREE_NAMES = "Olim Akmalovich Karimov 1985"


@pytest.fixture(scope="module")
def released(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return released_program(tmp_path_factory.getbasetemp())


@pytest.fixture(scope="module")
def net(tmp_path_factory: pytest.TempPathFactory, released: Path) -> Iterator[HitNetwork]:
    made = HitNetwork(tmp_path_factory.mktemp("follow"))
    made.nodes["scc-hq"].program = released
    try:
        made.start("relay", "mia-1", "scc-hq")
        made.set_up_desks()
        yield made
    finally:
        made.cluster.stop()


def hit_among(net: HitNetwork, *texts: str) -> list[str]:
    """Those of the texts for which mia is told to call scc, in its final answer."""
    net.settle()
    (row,) = net.json("mia-1", "Umarov", "hit", *texts, "--why=a stop", *WAIT)["rows"]
    (answer,) = (answer for answer in row["answers"] if answer["agency"] == "scc")
    assert answer["progress"] == "done"
    return [text for call in answer["calls"] for text in call["selectors"]]


def scc(net: HitNetwork, *words: object, by: str = "Nazarova") -> str:
    return " ".join(net.run("scc-hq", by, *words)[1].split())


def add(net: HitNetwork, *words: str, by: str = "Nazarova") -> str:
    return str(net.json("scc-hq", by, "add", *words, "--yes", "--hit")["ids"][0])


def test_a_released_desk_and_its_targets_go_on_matching(net: HitNetwork) -> None:
    kept = ("Каримов Жасур 1990", "90 111 22 33", "87012345678", "01 KG 123 ABC", "10A111AA", THREE_NAMES)
    assert net.run("scc-hq", "Nazarova", "hit", *kept, "--keep", "--why=case 1", *WAIT)[0] == 1
    asked = ("Jasur Akmal o‘g‘li Karimov 1990", "tel: +998901112233", "8 701 234 56 78", "01 123 ABC", "10A111AA")
    assert hit_among(net, *asked) == [*asked]
    net.run("mia-1", "Umarov", "hit", "гр. Сафаров Умед 1985", "0555 123 456", "--keep", "--why=case 2", *WAIT)
    for text in ("Safarov Umed 1985", "+996555123456"):
        assert net.run("scc-hq", "Nazarova", "hit", text, "--why=a stop", *WAIT)[0] == 0
    assert "watch has ended: 10A111AA" in scc(net, "hits", "--drop", "10A111AA", "--yes")
    assert hit_among(net, *asked) == [*asked[:-1]]


def test_after_the_upgrade_the_targets_still_match(net: HitNetwork) -> None:
    assert net.nodes["scc-hq"].stop() == 0
    net.nodes["scc-hq"].program = None
    net.start("scc-hq")
    assert "will not match what you meant" not in scc(net, "hits")
    assert hit_among(net, "Каримов Олим 1985") == ["Каримов Олим 1985"]


def test_targets_follow_a_correction_a_retraction_and_an_erasure(net: HitNetwork) -> None:
    person, plates = "Nazarov Bobur 1980", ("20B204CA", "20B240CA")
    seizure = ("seizure", "seized_at=2026-03-14 22:40", "region=Surxondaryo", "items=geroin 2 kg kukun")
    record = add(net, *seizure, f"suspects={person}", f"vehicles={plates[0]}", "--to=scc-hq")
    assert hit_among(net, person, *plates) == [person, plates[0]]
    said = scc(net, "fix", record, f"vehicles={plates[1]}")
    assert f"watch has ended: {plates[0]}" in said
    assert f"Your desk now watches: {plates[1]}" in said
    assert hit_among(net, person, *plates) == [person, plates[1]]
    assert "watch has ended" in scc(net, "retract", record, "a mistake")
    assert hit_among(net, person, *plates) == []
    assert "now watches" in scc(net, "retract", record, "--undo")
    assert hit_among(net, person, *plates) == [person, plates[1]]
    assert "targets and the desk's questions are erased" in scc(net, "erase", record, "--reason=closed", "--yes")
    assert hit_among(net, person, *plates) == []


def test_a_correction_from_another_unit_is_followed_by_the_unit_that_keeps(net: HitNetwork) -> None:
    record = add(net, "vehicle", "plate=30B111AA", "--to=scc")
    assert not re.search("now watches|watch has ended", scc(net, "fix", record, "plate=30B112AA", by="Karimov"))
    assert "whose record has changed: 1" in scc(net, "news")
    assert f"The record {record[:7]} has changed. This watch has ended: 30B111AA" in scc(net, "hits")
    assert hit_among(net, "30B111AA", "30B112AA") == ["30B112AA"]


def test_another_agency_s_proposals_do_not_bring_a_dropped_target_back(net: HitNetwork) -> None:
    plates = ("35B111AA", "35B222AA")
    seizure = ("seizure", "seized_at=2026-02-01 10:00", "region=Surxondaryo", "items=opiy 7 g kukun")
    record = add(net, *seizure, *(f"vehicles[]={plate}" for plate in plates), "--to=scc-hq,mia")
    assert "watch has ended" in scc(net, "hits", "--drop", plates[0], "--yes")
    net.settle()
    for words in (("a mistake",), ("--undo",)):
        status, said = net.run("mia-1", "Umarov", "retract", record, *words)
        assert status == 0, said
    net.settle()
    assert "now watches" not in scc(net, "hits")
    assert hit_among(net, *plates) == [plates[1]]


@pytest.mark.parametrize(("by", "plate"), [("Nazarova", "40B111AA"), ("Karimov", "40B222AA")])
def test_the_target_of_a_marked_record_is_listed_only_with_a_logged_purpose(
    net: HitNetwork, by: str, plate: str
) -> None:
    readers = "--to=scc-hq" if by == "Nazarova" else "--to=scc-post"  # the desk cannot read the second record
    record = add(net, "vehicle", f"plate={plate}", "handling.tlp=AMBER+STRICT", readers, by=by)
    assert hit_among(net, plate) == [plate]
    for reader in (by, "Nazarova"):
        for words in (("hits",), ("hits", "--json"), ("hits", record), ("news",)):
            assert plate not in scc(net, *words, by=reader)
    assert scc(net, "hits", plate) == scc(net, "hits", "40B999AA")
    assert plate not in str(net.nodes["scc-hq"].ask("hits", key=seeded("Nazarova").public, why="a purpose"))
    assert "a caller" not in scc(net, "consultations", record, by=by)
    assert plate in scc(net, "hits", plate, "--why=a caller")
    assert "a caller" in scc(net, "consultations", record, by=by)


def test_a_colleagues_target_and_an_alert_are_shown(net: HitNetwork) -> None:
    net.run("mia-1", "Aliyev", "hit", "50C100CC", "--keep", "--why=case 8", *WAIT)
    net.run("scc-hq", "Nazarova", "add", "vehicle", "plate=50C200CC")
    net.run("scc-hq", "Nazarova", "alert", "send", "--to=mia-hq", "--target=50C200CC", "Armed; do not stop")
    net.run("scc-hq", "Nazarova", "add", "vehicle", "plate=50C200CC", "make=DAF")
    net.settle()
    status, said = net.run("mia-1", "Umarov", "hit", "50C100CC", "--why=x", *WAIT)
    assert (status, "Aliyev of your unit keeps 50C100CC" in said) == (0, True)
    assert "No agency reported a match" not in said
    status, said = net.run("mia-1", "Umarov", "hit", "50 C 200 CC", "--why=x", *WAIT)
    assert (status, "Armed" in said.partition("On record:\n")[2].splitlines()[0]) == (0, True)
    assert "No agency reported a match" not in said


def test_alert_on_record_is_shown_with_the_verdict_of_the_wanted_list(net: HitNetwork) -> None:
    scc(net, "alert", "send", "--to=mia-hq", "--target=Xolmatov Sherzod 14.02.1987", "Ushlang")
    scc(net, "alert", "send", "--to=mia-hq", "--target=60A201AA", "--status=test", "Sinov")
    scc(net, "alert", "send", "--to=mia-hq", "--target=60A202AA", "--status=exercise", "Mashq")
    net.settle()
    for typed, label, is_all_clear in (
        ("Xolmatov Sherzod 1987", "ALERT IN FORCE", False),
        ("Xolmatov Sherzod 15.02.1987", "POSSIBLY WANTED", False),
        ("Xolmatov Sherzod 1999", "[not among its targets]", True),
        ("60A201AA", "[a test wants nothing]", True),
        ("60A202AA", "EXERCISE", False),
    ):
        said = " ".join(net.run("mia-1", "Umarov", "hit", typed, "--why=x", *WAIT)[1].split())
        assert (label in said, "No agency reported a match" in said) == (True, is_all_clear), said


def test_targets_end_with_the_cancellation_of_their_alert(net: HitNetwork) -> None:
    plate, fields = "70B111AA", ("kind=alert", "status=actual", "to=scc-hq", "instruction=Stop it")
    alert = add(net, "alert", *fields, f"targets={plate}", "--to=scc-hq")
    update = net.json("scc-hq", "Nazarova", "alert", "send", "--update", alert, "Only watch it")["ids"][0]
    assert hit_among(net, plate) == [plate]
    said = scc(net, "alert", "cancel", update, "Found")
    assert f"watch has ended: {plate}" in said
    assert hit_among(net, plate) == []
    assert not re.search("now watches|watch has ended", scc(net, "hits"))
    cancellation = re.findall(r"\b[0-9a-f]{10}\b", said)[0]
    assert "stays ended" in scc(net, "retract", cancellation, "It was another car")
    assert hit_among(net, plate) == []
    assert f"now watches: {plate}" in scc(net, "alert", "cancel", update, "--undo")
    assert hit_among(net, plate) == [plate]


def test_a_new_desk_node_is_not_done_until_an_officer_has_given_it_the_keys(net: HitNetwork) -> None:
    net.run("mia-1", "Umarov", "hit", "60F100FF", "--keep", "--why=case 9", *WAIT)
    net.settle()
    net.nodes["mia-1"].kill()
    node = net.add_node("mia-3", "mia", "mia-hq")
    net.sign(
        "relay", "mia", [("act", encode_act(Certify(seeded("mia-3").public, "node", "mia-3", "mia", "mia-hq", ())))]
    )
    assert net.run("relay", "mia", "revoke", "mia-1", "--reason=lost", "--yes")[0] == 0
    net.start("mia-3")
    net.settle()
    assert net.run("scc-hq", "Nazarova", "hit", "60F100FF", "--why=a stop", "--wait=0")[0] == 9
    until(lambda: "mia has not finished comparing" in scc(net, "hits", "60F100FF"), "the first answer", poll_s=0.5)
    assert {"Aliyev", "Umarov"} <= set(node.status()["desk_unopened"]["people"])
    net.run("mia-3", "Umarov", "hits")
    until(lambda: "call its desk" in scc(net, "hits", "60F100FF"), "the hit", poll_s=0.5)
    until(lambda: node.status()["desk_unopened"] is None, "all keys", poll_s=0.5)
