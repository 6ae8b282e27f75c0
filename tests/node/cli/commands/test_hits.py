"""Hit or no hit, typed as officers type it. A node of 0.1 is the only way between the two desks.

The tests share one network, and each asks about targets of its own.
"""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from node.app.hits.summaries import is_answered
from node.client import open_node
from node.client.sealed_access import fetch
from tests.support.cluster import seeded, until
from tests.support.hit_network import HitNetwork
from tests.support.released import released_program
from tests.support.sealed_nodes import files_with

pytestmark = [pytest.mark.live, pytest.mark.medium]
WAIT = ("--wait", 120)


@pytest.fixture(scope="module")
def net(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HitNetwork]:
    program = released_program(tmp_path_factory.getbasetemp())
    made = HitNetwork(tmp_path_factory.mktemp("hits"))
    relay = made.nodes["relay"]
    relay.program = program
    try:
        made.start("relay", "mia-1", "scc-hq")
        status, said = made.run("mia-1", "Tosheva", "hit", "01A777BC", "--why=x")
        assert (status, "mia has no desk yet" in said) == (3, True)
        made.set_up_desks()
        yield made
    finally:
        made.cluster.stop()


def keep(net: HitNetwork, text: str, *more: str) -> str:
    """Karimov of scc keeps a target, and both desks have done with it."""
    return str(net.json("scc-hq", "Karimov", "hit", text, "--keep", "--why=case 12", *WAIT, *more)["ids"][0])


def ask(net: HitNetwork, *words: object, at: str = "mia-1") -> tuple[int, str]:
    return net.run(at, "Tosheva", "hit", "--why=papers do not fit", *WAIT, *words)


def rows(net: HitNetwork, at: str, by: str, *words: str) -> list[Any]:
    return list(net.json(at, by, "hits", *words)["rows"])


def written(net: HitNetwork) -> list[tuple[bytes, bytes | None, int]]:
    """Author, compartment and size of each sealed entry, as any node sees them."""
    net.settle()
    home = net.nodes["mia-1"].home
    with open_node(home) as node:
        entries = fetch(home, node, with_hits=True).entries
    return [(one.entry.key, one.entry.space, one.entry.body_size) for one in entries]


def test_a_truck_is_stopped_on_which_customs_have_a_sealed_record(net: HitNetwork) -> None:
    status, said = net.run("scc-hq", "Karimov", "add", "vehicle", "plate=01A777BC", "--to=scc-post", "--yes", "--hit")
    assert (status, "Anyone who asks about 01A777BC is told to call" in said) == (0, True)
    net.settle()
    status, said = ask(net, "01", "а", "777", "вс", "--phone=+998 90 111 22 33")
    words = said.partition("+998 71 120 76 00, and say: ")[2][:11]
    assert (status, len(words)) == (0, 11), said
    shown = net.run("scc-hq", "Nazarova", "hits", *words.split("-"))[1]
    assert f"mia, Tosheva, imt-4, +998 90 111 22 33: «papers do not fit»; will say {words}" in shown
    assert [words in net.run("scc-hq", "Nazarova", "news")[1] for _ in range(2)] == [False, False], "it was seen"
    assert words in net.run("scc-hq", "Nazarova", "news", "--since=1h")[1]
    status, said = ask(net, "01A778BC")
    assert (status, "scc  reported no match" in said, "No agency reported a match" in said) == (1, True, True)
    assert [net.nodes[name].status()["peers"] for name in ("mia-1", "scc-hq", "relay")] == [1, 1, 2]
    assert not any(peer.get("banned") for peer in net.nodes["relay"].ask("peers")["peers"])
    with open_node(net.nodes["mia-1"].home) as node:  # whoever looks for records meets the one record alone
        assert len(fetch(net.nodes["mia-1"].home, node).entries) == node.ask("status")["sealed_unread"] == 1
    assert files_with(net.folder, "01A777BC") == files_with(net.folder, "papers do not fit") == []


def test_a_script_that_seals_sends_what_it_always_sent(net: HitNetwork) -> None:
    add = ("add", "vehicle", "plate=30B111BB", "--to=scc-post", "--yes")
    before = len(written(net))
    assert net.run("scc-hq", "Karimov", *add)[0] == 0
    assert len(written(net)) == before + 1
    assert net.run("scc-hq", "Karimov", *add[:3], "--hit")[0] == 2


def test_sealed_alert_is_watched_like_any_sealed_record(net: HitNetwork) -> None:
    def send(target, *more):
        return net.run("scc-hq", "Karimov", "alert", "send", "--to=scc-post", f"--target={target}", "Watch", *more)

    send("30D111BB", "--sealed", "--yes")
    send("30D222BB", "--sealed", "--yes", "--hit")
    assert send("30D555BB", "--hit")[0] == 2
    send("30D444BB", "--sealed", "--yes", "--no-hit")
    assert [len(rows(net, "scc-hq", "Karimov", f"30D{n}BB")) for n in (111, 222, 444)] == [0, 1, 0]
    assert "Not watched" in send("Olimov Sardor", "--sealed", "--yes", "--hit")[1]


def test_sender_is_told_of_a_target_that_gets_no_watch(net: HitNetwork) -> None:
    def run(*words):
        return " ".join(net.run("scc-hq", "Karimov", *words)[1].split())

    said = run("alert", "send", "--to=scc-post", "Watch 30 E 111 BB", "--sealed", "--yes", "--hit")
    assert "starts no watch for 30E111BB" in said
    alert = net.json("scc-hq", "Karimov", "alert", "send", "--to=scc-post", "Watch", "--sealed", "--yes")["ids"][0]
    assert "starts no watch for 30E222BB" in run("fix", alert, "targets=30E222BB")
    assert "no watch" not in run("fix", alert, "instruction=Only watch")
    said = run("alert", "send", "--update", alert, "--target=30E222BB", "--target=30E333BB", "--yes")
    assert ("starts no watch for 30E333BB," in said, "ends no watch" in said) == (True, False)
    said = run("alert", "send", "--update", alert, "--drop-target=30E222BB", "--yes")
    assert "ends no watch of 30E222BB" in said
    said = run(
        "alert", "send", "--to=scc-post", "Go", "--target=Ergashev Bobur, Nexia 2008", "--sealed", "--yes", "--hit"
    )
    assert "Watched only with this year of birth: Ergashev Bobur 2008." in said


def test_question_on_a_stopped_node_is_written_and_shows_the_alert(tmp_path: Path) -> None:
    stopped = HitNetwork(tmp_path)
    assert stopped.run("mia-1", "mia", "desk", "--phone", "+998 71 231 00 00", "--yes")[0] == 0
    assert stopped.run("mia-1", "Umarov", "alert", "send", "--to=imt-4", "--target=30F111BB", "Stop")[0] == 0
    status, said = stopped.run("mia-1", "Tosheva", "hit", "30F111BB", "--why=a stop", "--wait=0")
    assert (status, "ALERT IN FORCE" in said) == (0, True), said


def test_the_carrier_sees_the_same_for_a_hit_a_silent_one_and_nothing(net: HitNetwork) -> None:
    keep(net, "40A001AA")
    silent = net.json("scc-hq", "Karimov", "hit", "40A002AA", "--silent", "--why=a leak", *WAIT)["ids"][0]
    for _ in range(2):
        assert " hits --agree" in net.run("scc-hq", "Nazarova", "news")[1]
    assert "Karimov wants to watch silently: 40A002AA" in net.run("scc-hq", "Nazarova", "hits")[1]
    assert net.run("scc-hq", "Karimov", "hits", "--agree", silent[:7])[0] == 3
    assert net.run("scc-hq", "Nazarova", "hits", "--agree", silent[:7])[0] == 0
    until(lambda: is_answered(rows(net, "scc-hq", "Karimov", silent)[0]), "it is asked")
    ask(net, "40A000AA")  # from here on all keys are made
    seen, statuses = [], []
    for plate in ("40A001AA", "40A002AA", "40A003AA"):
        before = len(written(net))
        statuses.append(ask(net, plate)[0])
        seen.append(list(dict.fromkeys(one[:2] for one in written(net)[before:])))
        seen[-1] += [one[2] for one in written(net)[before:] if one[0] == seeded("scc-hq").public]
    assert statuses == [0, 1, 1]
    assert seen[0] == seen[1] == seen[2]
    assert "was told nothing" in net.run("scc-hq", "Nazarova", "hits", "40A002AA")[1]


def test_a_list_is_asked_about_and_one_person_in_three_scripts_is_one(net: HitNetwork, tmp_path: Path) -> None:
    keep(net, "Хўжаев Ғулом 1979")
    phones = [f"90 {n:03} 45 67" for n in range(110)]
    lines = ["Ro‘yxat;", "kim;izoh", *(f"{one};" for one in phones), "Xo‘jayev G‘ulom 1979;a", "KHUJAEV GULOM 1979;b"]
    (tmp_path / "list.csv").write_text("\r\n".join(lines), encoding="utf-16")
    command = ("mia-1", "Umarov", "hit", "--file", tmp_path / "list.csv", "--why=a handset", *WAIT)
    assert net.run(*command)[0] == 2
    status, said = net.run(*command, "--column=kim")
    assert (status, "1979: call its desk" in said, "and 10" in said) == (0, True, True), said
    status, said = net.run(*command, "--column=1")
    assert "over the daily limit" in said
    assert "you cannot approve" in net.run("mia-1", "Umarov", "hits", "--agree", "--yes")[1]
    assert net.run("mia-1", "Aliyev", "hits", "--agree")[0] == 2
    assert net.run("mia-1", "Aliyev", "hits", "--agree", "--yes")[0] == 0
    until(lambda: "waiting for a second person" not in net.run("mia-1", "Umarov", "hits")[1], "it passes")


def test_a_holder_that_was_off_answers_later_and_that_is_news(net: HitNetwork) -> None:
    keep(net, "50A555AA")
    net.nodes["scc-hq"].kill()
    for plate in ("50A555AA", "50A556AA"):
        status, said = ask(net, plate, "--wait=3")
        assert (status, "Not all agencies have answered" in said) == (9, True)
    net.start("scc-hq")
    until(lambda: len(net.json("mia-1", "Tosheva", "news").get("hits", ())) == 2, "the answers", poll_s=0.2)
    said = net.run("mia-1", "Tosheva", "news")[1]
    assert ("call its desk" in said, "all have answered" in said) == (True, True)
    assert "hits" not in net.json("mia-1", "Tosheva", "news")


def test_two_who_were_cut_off_both_hear_and_a_round_tells_the_unit(net: HitNetwork) -> None:
    for name in ("mia-1", "scc-hq"):
        net.nodes[name].ask("links", up=False)
    for at, by in (("mia-1", "Tosheva"), ("scc-hq", "Karimov")):
        assert net.run(at, by, "hit", "60A666AA", "--keep", "--why=both", "--wait=0")[0] == 9
    for name in ("mia-1", "scc-hq"):
        net.nodes[name].ask("links", up=True)
    for at, by in (("mia-1", "Tosheva"), ("scc-hq", "Karimov")):
        until(lambda: "call its desk" in net.run(at, by, "hits", "60A666AA")[1], "a hit", poll_s=0.2)  # noqa: B023
    assert rows(net, "scc-hq", "Karimov", "60A666AA")[0]["askers"] == []
    net.hasten_rounds("scc-hq", "scc", 2000)
    until(lambda: bool(rows(net, "scc-hq", "Karimov", "60A666AA")[0]["askers"]), "a round", poll_s=0.2)
    net.hasten_rounds("scc-hq", "scc", 86_400_000)
    assert "«both» (also watches it)" in net.run("scc-hq", "Karimov", "news")[1]


def test_a_target_that_is_dropped_or_erased_is_not_hit(net: HitNetwork) -> None:
    keep(net, "70A001AA")
    assert net.run("scc-hq", "Karimov", "hits", "--drop", "70A001AA")[0] == 0
    (record,) = net.json("scc-hq", "Karimov", "add", "vehicle", "plate=70A002AA", "--to=scc", "--yes", "--hit")["ids"]
    until(lambda: ask(net, "70A002AA")[0] == 0, "it is kept")
    target = rows(net, "scc-hq", "Karimov", "70A002AA")[0]["id"]
    (other,) = net.json("scc-hq", "Karimov", "add", "case", "title=x", "--to=scc-post", "--yes")["ids"]
    for by, ids in (("Karimov", (record, other)), ("Nazarova", (record,))):
        status, said = net.run("scc-hq", by, "erase", *ids, "--reason=closed", "--yes")
        assert status == 0, said
    gone = said.partition("erased with it: ")[2].splitlines()[0].split(", ")
    assert (len(gone), target[:7] in gone) == (2, True), "the target and its question"
    net.settle()
    assert {net.nodes["mia-1"].ask("erasure", prefix=one)["state"] for one in gone} == {"erased"}
    assert net.nodes["mia-1"].ask("erasure", prefix=other)["state"] == "closed", "the second key did not name it"
    answers = [ask(net, plate) for plate in ("70A001AA", "70A002AA")]
    assert [status for status, _said in answers] == [1, 1], answers
    assert rows(net, "scc-hq", "Nazarova", "70A002AA") == []


def test_where_the_node_opens_nothing_the_officer_s_key_erases_a_target_with_its_question(net: HitNetwork) -> None:
    (target,) = net.json("scc-hq", "Tosheva", "hit", "70B001AA", "--keep", "--why=x", *WAIT)["ids"]
    assert "questions are erased with it" in net.run("scc-hq", "Tosheva", "erase", target, "--reason=x", "--yes")[1]
    net.settle()
    said = net.run("mia-1", "Umarov", "erase", target, "--reason=x", "--yes")[1]
    question = said.partition("erased with it: ")[2][:7]
    assert net.nodes["mia-1"].ask("erasure", prefix=question)["state"] == "erased"


def test_two_nodes_write_as_one_and_a_lost_one_is_replaced_under_a_new_key(net: HitNetwork) -> None:
    keep(net, "80A888AA")
    net.start("mia-2")
    second = seeded("mia-2").public
    net.settle()
    assert ask(net, "80A888AA", at="mia-2")[0] == 0
    assert second not in {author for author, _, _ in written(net)}
    assert net.run("mia-1", "Tosheva", "hit", "80A889AA", "--why=x", "--wait=0")[0] in (1, 9)
    net.nodes["mia-1"].kill()
    status, said = net.run("mia-2", "mia", "revoke", "mia-1", "--reason=lost", "--yes")
    assert status == 0, said
    assert ask(net, "80A888AA", at="mia-2")[0] == 0
    with open_node(net.nodes["mia-2"].home) as node:
        sealed = fetch(net.nodes["mia-2"].home, node, with_hits=True)
    opened = sealed.open(seeded("Umarov")).opened.records.items.values()
    assert [one.entry.key for one in opened if one.entry.kind == "naming"] == [seeded("mia-1").public, second]
