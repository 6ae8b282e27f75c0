"""Whom an officer tells, and nobody else: sealed records on two real nodes, with officers of two agencies.

Officers 0 and 2 are of mia at unit-0, officers 1 and 3 of scc at unit-1.
"""

import json
import os
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import islice
from pathlib import Path
from threading import Thread
from typing import Any

import pytest

from keys.keyfile import KeyOwner, create_key_file, read_owner
from keys.signing import PublicKey
from node.api.submit import run_request
from node.app.core.session import Session
from node.app.reading.reader import ReadingNode, open_reading
from node.client import open_node
from protocol.acts import Act, Certify, Revoke, encode_act
from protocol.codec import Value
from protocol.entry import Place
from tests.support.cluster import CHEAP, seeded, sign_run, until
from tests.support.office import SECRET, Office
from tests.support.sealed_nodes import INTEL, files_with, has_indexed, write

pytestmark = pytest.mark.live
WORD, OPEN = "Zarafshonlik", "Hammagaochiq"


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Office]:
    made = Office(tmp_path_factory.mktemp("sealed"))
    made.cluster.start()
    yield made
    made.cluster.stop()


@pytest.fixture(scope="module")
def sealed(office: Office) -> str:
    """A record by officer 0 for their own people; both nodes hold it."""
    return write(office, WORD, "--to", "unit-0", "--yes")


def act(office: Office, said: Act, agency: str = "mia") -> None:
    """The root key of an agency says something, and both nodes hold it."""
    root = seeded("test", agency)
    place = office.nodes[0].ask("prepare", key=root.public, kind="act")
    at = Place(root.public, place["seq"], place["prev"])  # type: ignore[index,arg-type,call-overload]
    run = sign_run(place["network_id"], root, at, [("act", encode_act(said))], 10**12)  # type: ignore[index,arg-type,call-overload]
    office.nodes[0].ask("submit", **{name: value for name, value in run_request(run).items() if name != "op"})
    until(office.cluster.converged, "both hold it")


@pytest.mark.medium
def test_readers_find_and_show_it_at_any_node(office: Office, sealed: str) -> None:
    for at in (0, 1):
        assert sealed[:7] in office.ok(at, "find", WORD.lower(), by=2)
        shown = office.ok(at, "show", sealed[:12], by=2)
        assert WORD in shown
        assert "mia/unit-0: node-0, officer 0, officer 2" in shown
        assert WORD in office.ok(at, "history", sealed[:12], "--json", by=2)
    assert office.json(1, "show", sealed, by=2)["sealed"]["author"]["name"] == "officer 0"


def test_others_see_that_it_is_there_and_no_content(office: Office, sealed: str) -> None:
    write(office, OPEN)
    for by in (1, None):
        status, out, err = office.run(1, "find", WORD, by=by)
        assert (status, out, "sealed for others, and not searched: 1" in err) == (1, "", True)
        shown = office.ok(1, "show", sealed[:12], by=by)
        assert ("by officer 0 (mia, unit-0)" in shown, WORD in shown) == (True, False)
        assert office.run(1, "history", sealed[:12], by=by)[0] == 3
        assert office.run(1, "comment", sealed[:12], "men ham", by=by)[0] != 0
    assert WORD not in office.ok(1, "log", "--json")


@pytest.mark.medium
def test_a_reader_node_reads_it_alone_wherever_it_was_written(office: Office) -> None:
    """Written at the node of scc for mia's people: found at mia's node by anybody there, and nowhere at scc's."""
    word, seen = "Qorasuvlik", list[Value]()

    def watch() -> None:
        with open_node(office.nodes[0].home) as node:
            seen.extend(islice(node.follow("watch", words=word), 1))

    watching = Thread(target=watch, daemon=True)
    watching.start()
    written: list[str] = []

    def is_seen() -> bool:  # what comes once it watches, and nothing tells when that is
        written.append(office.write(1, *INTEL, f"narrative={word} manba aytdi", "--to", "unit-0", "--yes", by=2))
        return bool(seen)

    until(is_seen, "whoever watches at the reader's node sees it")
    assert isinstance(seen[0], dict)
    assert seen[0]["id"] in written
    found = written[-1]
    until(office.cluster.converged, "both hold it")
    until(lambda: all(has_indexed(node) for node in office.nodes), "the indexes follow")
    assert found[:7] in office.ok(0, "find", word.lower())
    for words in (("show", found), ("history", found, "--json"), ("log", "--json")):
        assert word in office.ok(0, *words)
    assert office.json(0, "find", word)["sealed_unread"] == 0
    status, out, err = office.run(1, "find", word)
    assert (status, out, "sealed for others, and not searched" in err) == (1, "", True)
    assert office.nodes[1].status()["sealed_unread"] >= 1
    assert files_with(office.nodes[1].home.path, word) == files_with(office.nodes[0].home.path, word) == []


@contextmanager
def reading_at(office: Office, at: int, by: int) -> Iterator[ReadingNode]:
    """A node as an officer's commands ask it, who gave their passphrase."""
    reading, writing = os.pipe()
    os.write(writing, SECRET + b"\n")
    os.close(writing)
    home, key = office.nodes[at].home.path, office.keys[by]
    try:
        with open_reading(Session(command="t", home_option=home, key_option=key, passphrase_fd=reading)) as node:
            yield node
    finally:
        os.close(reading)


def test_reading_names_the_entries_that_only_the_officers_key_decrypted(office: Office) -> None:
    record = write(office, "Shaxsiylik", "--to", "unit-0", "--yes")
    with reading_at(office, 0, 2) as node:  # this node decrypts it itself
        assert len(node.ask("find", words="Shaxsiylik")["hits"]) == 1
        assert not node.own_entries
    with reading_at(office, 1, 2) as node:
        assert node.own_entries is None
        node.ask("find", words="Shaxsiylik")
        assert [entry_id.hex()[: len(record)] for entry_id in node.own_entries] == [record]


@pytest.mark.medium
@pytest.mark.parametrize("op", ["watch", "log"])
def test_who_follows_a_node_that_cannot_read_sees_what_their_own_key_opens(office: Office, op: str) -> None:
    word, seen = f"Kuzatuv{op}lik", set[str]()
    old = write(office, f"{word} eski", "--to", "unit-0", "--yes")
    records, comments = set[str](), {old}

    def follow() -> None:
        with reading_at(office, 1, 2) as node:
            for item in node.follow(op, **({"words": word} if op == "watch" else {})):
                seen.update([item["id"]] if isinstance(item, dict) and word in str(item) else [])  # type: ignore[list-item]
                if seen & records and seen & comments:
                    return

    watching = Thread(target=follow, daemon=True)
    watching.start()

    def is_seen() -> bool:  # what comes once it watches, and nothing tells when that is
        records.add(office.write(0, *INTEL, f"narrative={word} manba", "--to", "unit-0", "--yes", by=0))
        comments.add(office.write(0, "comment", old, f"{word} izoh", by=0))
        return not watching.is_alive()

    until(is_seen, "whoever watches sees both")
    assert seen <= records | comments


@pytest.mark.medium
@pytest.mark.parametrize("op", ["watch", "log"])
def test_follower_who_is_shown_an_older_marked_record_signs_the_reading(office: Office, op: str) -> None:
    word = f"Eskibelgi{op}"
    record = write(office, f"{word} eski", "--to", "unit-0", "--yes", "handling.tlp=AMBER")

    def follow() -> None:
        with reading_at(office, 1, 2) as node:
            rows = node.follow(op, why="Kuzatuv uchun", command=op, **({"words": word} if op == "watch" else {}))
            next(row for row in rows if word in str(row))

    def is_shown() -> bool:  # a new step brings the record into the stream
        office.write(0, "comment", record, f"{word} izoh", by=0)
        return not watching.is_alive()

    def purposes() -> set[str]:
        return {row["why"] for row in json.loads(office.run(0, "consultations", record, "--json")[1])["rows"]}

    watching = Thread(target=follow, daemon=True)
    watching.start()
    until(is_shown, "the follower is shown the record")
    until(lambda: "Kuzatuv uchun" in purposes(), "the reading is logged")


@pytest.mark.medium
def test_fields_with_several_values_are_told_to_whose_key_opens_them(office: Office) -> None:
    told = write(office, "Ziddiyatlik", "--to", "unit-0", "--yes")
    with office.apart():
        for at, by in ((0, 0), (1, 2)):
            office.ok(at, "fix", told, f"narrative=Ziddiyatlik {at}", by=by)
    until(lambda: all(has_indexed(node) for node in office.nodes), "the indexes follow")
    for at in (0, 1):
        assert told in [row["id"] for row in office.json(at, "conflicts", by=2)]
    assert office.run(1, "conflicts", "--json", by=3)[:2] == (1, "[]\n")


def test_what_follows_on_it_is_for_the_same_readers(office: Office, sealed: str) -> None:
    office.ok(0, "comment", sealed, f"{WORD}dan yana xabar", by=2)
    office.ok(0, "fix", sealed, "info_grade=1", f"narrative={WORD} tasdiqladi", by=0)
    office.ok(0, "tag", sealed, f"{WORD}-2", by=2)
    office.ok(0, "retract", sealed, f"{WORD} adashdi", by=0)
    until(office.cluster.converged, "both hold it")
    shown = office.json(1, "show", sealed, by=2)
    assert (shown["fields"]["info_grade"], shown["tags"], len(shown["steps"])) == ("1", [f"{WORD}-2"], 4)
    assert shown["retracted"] == f"{WORD} adashdi"


def test_a_file_is_for_the_same_readers(office: Office, tmp_path: Path) -> None:
    told = write(office, "Surat bilan", "--to", "unit-0", "--yes")
    content = f"{WORD} surati ".encode() * 40_000  # three chunks
    (tmp_path / "surat.txt").write_bytes(content)
    for _ in range(2):  # twice the same is one file
        office.ok(0, "attach", told, tmp_path / "surat.txt", by=2)
    until(office.cluster.converged, "both hold it")
    for at in (0, 1):  # where the node reads it, and where only the officer's own key does
        (tmp_path / str(at)).mkdir()
        assert office.ok(at, "fetch", told, "-o", tmp_path / str(at), by=2) == "surat.txt\n"
        assert (tmp_path / str(at) / "surat.txt").read_bytes() == content
    assert office.run(1, "fetch", told, "-o", tmp_path, by=3)[0] != 0
    assert files_with(office.folder, f"{WORD} surati") == []


@pytest.mark.parametrize(
    ("words", "readers"),
    [
        (("handling.tlp=RED", "handling.recipients=officer 3"), ["scc officer 3", "mia officer 0"]),
        (("handling.tlp=RED", "--to", "officer 1", "--yes"), ["scc officer 1", "mia officer 0"]),
        (("handling.tlp=AMBER+STRICT",), ["mia"]),
    ],
)
def test_what_is_marked_for_few_is_never_in_plain(office: Office, words: tuple[str, ...], readers: list[str]) -> None:
    status, out, err = office.run(0, *INTEL, f"narrative={WORD}", *words, by=0)
    assert (status, "who will be able to read it" in err) == (0, True)
    shown = office.json(0, "show", out.strip(), "--why", "own report", by=0)
    assert shown["fields"]["narrative"] == WORD
    assert sorted(one["reader"] for one in shown["sealed"]["readers"]) == sorted(readers)


@pytest.mark.medium
def test_a_sealed_question_and_all_that_follows_is_for_both_sides(office: Office) -> None:
    asked = office.write(0, "rfi", "new", "--to", "unit-1", "--sealed", "--yes", f"{WORD} kimniki?", by=0)
    until(office.cluster.converged, "both hold it")
    shown = office.json(1, "show", asked, by=1)
    assert shown["fields"]["question"] == f"{WORD} kimniki?"
    readers = sorted(one["reader"] for one in shown["sealed"]["readers"])
    assert readers == ["mia/unit-0", "mia/unit-1", "scc/unit-1"]
    until(lambda: asked[:7] in office.run(1, "rfi", "due")[1], "it is in the list of those who are asked")
    until(lambda: len(office.json(1, "show", asked)["steps"]) == 2, "its node says that it came, and was read")
    for words in (("ack", asked), ("delay", asked, "--until", "+2d", WORD), ("reply", asked, f"{WORD}niki")):
        step = office.write(1, "rfi", *words, by=1)
        assert office.json(1, "show", step, by=1)["sealed"]["readers"], "it is sealed, too"
    until(office.cluster.converged, "both hold it")
    steps = [(step["type"], step["author"]["name"]) for step in office.json(0, "show", asked, by=2)["steps"]]
    assert sorted(steps) == [
        ("ack", "officer 1"), ("delay", "officer 1"), ("read", "node-1"), ("receipt", "node-1"), ("reply", "officer 1"),
    ]  # fmt: skip


@pytest.mark.medium
def test_what_ends_a_sealed_alert_is_for_the_same_people(office: Office) -> None:
    sent = office.write(0, "alert", "send", "--to", "unit-1", "--sealed", "--yes", f"{WORD}ni to'xtating", by=0)
    until(office.cluster.converged, "both hold it")
    ended = office.write(1, "alert", "send", "--cancel", sent, f"{WORD} topildi", by=1)
    until(office.cluster.converged, "both hold it")
    first, last = (office.json(0, "show", known, by=0) for known in (sent, ended))
    assert last["sealed"]["readers"] == first["sealed"]["readers"]
    assert last["links"][0]["to"] == sent


@pytest.mark.medium
def test_an_exhibit_is_handed_over_and_linked_where_it_is_sealed(office: Office) -> None:
    exhibit = office.write(
        0, "add", "evidence", f"exhibit_no={WORD}", f"object={WORD}", "--to", "unit-1", "--yes", by=0
    )
    office.ok(0, "evidence", "give", exhibit, "--to", "unit-1", "--seal", WORD, "--mass", "10", by=0)
    until(office.cluster.converged, "both hold it")
    assert "1 g LESS" in office.run(1, "evidence", "take", exhibit, "--seal", WORD, "--mass", "9", by=1)[2]
    plain = write(office, OPEN)
    office.ok(0, "link", exhibit, plain, by=0)
    assert office.json(0, "show", exhibit, by=0)["links"][0]["to"] == plain
    assert "an unencrypted link would reveal it" in office.run(0, "link", plain, exhibit, by=0)[2]


def test_who_writes_in_plain_is_told_once_who_reads_it(office: Office) -> None:
    told = ["every agency" in office.run(1, *INTEL, f"narrative={OPEN}", by=3)[2] for _ in range(2)]
    assert told == [True, False]


@pytest.mark.medium
def test_what_only_an_officers_key_opens_is_counted_once_with_the_plain_report(office: Office) -> None:
    seizure = ("add", "seizure", "region=UZ-SU", "seized_at=2026-03-14 22:40", "place=Denov", "items[0].amount=2",
               "items[0].substance=heroin", "items[0].form=powder", "items[0].unit=kg")  # fmt: skip

    def counted() -> list[int]:
        """At a reader's node, and by the same officer's key at another's."""
        until(office.cluster.converged, "both hold it")
        until(lambda: all(has_indexed(node) for node in office.nodes), "the indexes follow")
        return [sum(row["count"] for row in office.json(at, "stats", by=0)["rows"]) for at in (0, 1)]

    plain = office.write(0, *seizure, by=2)
    sealed = office.write(0, *seizure, "--to", "unit-0", "--yes", by=0)
    both = counted()
    office.ok(0, "same", sealed, plain, by=0)
    assert counted() == [count - 1 for count in both]
    assert both[0] == both[1]


@pytest.mark.medium
def test_a_joint_team_is_those_agencies_that_the_writers_own_has_named(office: Office) -> None:
    words = (*INTEL, f"narrative={WORD}", "--to", "imt-4", "--yes")
    assert "no unit, agency or person" in office.run(0, *words, by=0)[2]
    for agency, named in (("mia", ("mia", "scc")), ("scc", ("scc", "sss")), ("scc", ("sss",))):
        path, admin = office.folder / f"{agency}.key", seeded("admin", agency)
        if not path.exists():
            act(office, Certify(admin.public, "admin", f"admin of {agency}", agency, "", ()), agency)
            owner = KeyOwner(admin.public, "admin", f"admin of {agency}", agency, "")
            create_key_file(path, admin, SECRET, owner, cost=CHEAP)
            office.keys.append(path)
        office.ok(0, "team", "imt-4", *named, by=office.keys.index(path))
    told = office.ok(0, "who", "imt-4")
    assert "imt-4: mia, scc (according to mia)" in told
    assert "imt-4: sss (according to scc)" in told
    assert "imt-4: mia, scc (according to mia)" in office.ok(0, "status", "-v")
    for by, readers in ((0, ["mia/imt-4", "mia/unit-0", "scc/imt-4"]), (1, ["scc/unit-1", "sss/imt-4"])):
        shown = office.json(0, "show", office.write(0, *words, by=by), by=by)
        assert sorted(one["reader"] for one in shown["sealed"]["readers"]) == readers
    assert office.run(0, "team", "imt-4", "nobody", by=office.keys.index(path))[0] == 2


def test_other_ways_to_write_refuse_it_and_say_why(office: Office, tmp_path: Path) -> None:
    plain = write(office, OPEN)
    table, fields = tmp_path / "t.csv", tmp_path / "t.toml"
    table.write_text(f"text\n{WORD}\n")
    fields.write_text('[fields]\ntitle = "text"\n"handling.tlp" = {value = "RED"}\n')
    operation = (
        "op", "add", "--kind", "search", "--from", "2026-03-14 22:00", "--to", "2026-03-15 06:00", "--at", "38.4,67.9",
        "--radius", "2000", "handling.tlp=RED",
    )  # fmt: skip
    for words, told in (
        (("fix", plain, "handling.tlp=RED"), "this record is unencrypted"),
        ((*INTEL, f"narrative={WORD}", "--edit", "--to", "scc"), "editor"),
        (operation, "would hide this"),
        (("import", table, "--type", "case", "--map", fields), "cannot be written unencrypted"),
        ((*INTEL, f"narrative={WORD}", "--to", "scc"), "--yes"),
        ((*INTEL, f"narrative={WORD}", "--to", "unit-0,oficer 1"), "scc officer 1"),
        ((*INTEL, f"narrative={WORD}", "--to", ","), "list of readers is empty"),
    ):
        status, _, err = office.run(0, *words, by=0)
        assert (status != 0, told in err) == (True, True), (words, err)


@pytest.mark.medium
def test_a_new_colleague_reads_without_asking_anybody_until_revoked(office: Office, sealed: str) -> None:
    newcomer = seeded("newcomer")
    act(office, Certify(newcomer.public, "officer", "Tosheva", "mia", "unit-0", ("officer",)))
    path = office.folder / "tosheva.key"
    owner = KeyOwner(newcomer.public, "officer", "Tosheva", "mia", "unit-0")
    create_key_file(path, newcomer, SECRET, owner, cost=CHEAP)
    office.keys.append(path)
    number = len(office.keys) - 1
    until(lambda: WORD in office.ok(1, "show", sealed, by=number), "a node of theirs gives them the key")
    act(office, Revoke(PublicKey(newcomer.public), 0, None, "left"))
    later = write(office, f"{WORD} keyin", "--to", "unit-0", "--yes", by=2)
    assert WORD in office.ok(1, "show", later, by=0)
    _, told, why = office.run(1, "show", later, by=number)
    assert (WORD in told, "key has not arrived" in why) == (False, False), "nobody will give them the key"
    assert WORD in office.ok(1, "show", sealed, by=number), "what could be read stays readable"


@pytest.mark.medium
def test_who_reads_a_marked_one_is_told_to_its_readers_alone(office: Office) -> None:
    secret = write(office, "Marked " + WORD, "--to", "unit-0", "--yes", "handling.tlp=AMBER")
    for at, by in ((0, None), (0, 2), (1, 2)):  # unit-0's node reads it; at the other only the officer's own key does
        status, out, err = office.run(at, "show", secret, by=by)
        assert (status, WORD in out, "--why" in err) == (2, False, True)
        assert "Marked" in office.ok(at, "show", secret, "--why", f"Izlanish {at} {by}", by=by)

    office.ok(0, "comment", secret, "Marked izoh", by=0)
    until(office.cluster.converged, "both hold it")
    for words in (("log", "--json"), ("find", WORD.lower(), "--json")):
        assert "Marked" not in office.run(0, *words)[1]
    with reading_at(office, 1, 2) as node:
        assert "Marked" not in str(node.ask("log", newest=True, limit=20))

    def told(at: int, by: int | None = None) -> set[tuple[str, str, bool]]:
        rows = json.loads(office.run(at, "consultations", "--json", by=by)[1])["rows"]
        mine = [row for row in rows if secret in [record["id"] for record in row["records"]]]
        return {(row["why"], (row["officer"] or {"name": ""})["name"], row["signed"]) for row in mine}

    expected = {
        ("Izlanish 0 None", "", False),
        ("Izlanish 0 2", "officer 2", True),
        ("Izlanish 1 2", "officer 2", True),
    }
    until(lambda: told(0) == expected, "its readers are told")
    assert told(1) == set()
    assert office.run(0, "find", "Hechqachon", "--why", "Izlanish behuda", by=2)[0] == 1

    def looked(at: int) -> list[str]:
        rows = json.loads(office.run(at, "consultations", "--json")[1])["rows"]
        return [row["why"] for row in rows if not row["records"]]

    until(lambda: looked(0) == ["no purpose is recorded"], "the node's own people are told who searched in vain")
    until(office.cluster.converged, "both hold it")
    assert looked(1) == []
    assert files_with(office.folder, "Izlanish") == []


def test_who_watches_for_a_purpose_signs_what_comes_once(office: Office) -> None:
    word, seen, written = "Belgilik", list[str](), list[str]()

    def follow() -> None:
        with reading_at(office, 0, 2) as node:
            for item in node.follow("watch", words=word, why="Kuzatuv uchun", command="watch"):
                if isinstance(item, dict) and word in str(item.get("fields")):
                    seen.append(str(item["id"]))
                    return

    watching = Thread(target=follow, daemon=True)
    watching.start()

    def is_seen() -> bool:
        more = ("--to", "unit-0", "--yes", "handling.tlp=AMBER") if len(written) % 2 else ("handling.tlp=AMBER",)
        written.append(office.write(0, *INTEL, f"narrative={word} manba", *more, by=0))
        return not watching.is_alive()

    until(is_seen, "what is marked is shown")
    assert seen[0] in written

    def readings() -> list[tuple[str, bool]]:
        rows = json.loads(office.run(0, "consultations", seen[0], "--json")[1])["rows"]
        return [(row["officer"]["name"], row["signed"]) for row in rows]

    until(lambda: readings() == [("officer 2", True)], "it is written down once, and signed")


@pytest.mark.medium
def test_a_plate_stands_for_the_id_of_a_record_that_may_be_read(office: Office) -> None:
    told = write(office, "60F123BC", "--to", "unit-0", "--yes")
    marked = write(office, "60F124BC", "--to", "unit-0", "--yes", "handling.tlp=AMBER")
    plain = write(office, "60F125BC", "handling.tlp=AMBER")
    for at in (0, 1):  # where the node reads it, and where only the officer's own key does
        assert office.json(at, "show", "60F123BC", by=2)["id"] == told
        assert office.json(at, "show", "60F124BC", "--why", "Izlanish", by=2)["id"] == marked
        assert office.json(at, "show", "60F125BC", "--why", "Izlanish", by=3)["id"] == plain
        assert office.run(at, "show", "60F125BC", by=3)[:2] == (2, "")
    assert office.run(1, "show", "60F123BC", by=3)[:2] == (2, "")
    office.ok(1, "comment", "60F123BC", "Ko‘prikda", by=2)


@pytest.mark.medium
def test_a_new_key_takes_over_what_was_for_one_person_alone(office: Office) -> None:
    """The last one that officer 3 writes."""
    alone, path = write(office, f"{WORD} faqat menga", "handling.tlp=RED", by=3), office.folder / "anew.key"
    assert f"--hand-to {path}" in office.ok(1, "rekey", "-o", path, by=3)
    assert "certif" in take_over(office, path)[1]
    owner = read_owner(path)
    act(office, Certify(owner.public, "officer", owner.name, "scc", owner.unit, ("officer",)), "scc")
    office.keys.append(path)
    new, old = len(office.keys) - 1, PublicKey(read_owner(office.keys[3]).public)
    place: Any = office.nodes[0].ask("prepare", key=old, kind="record")
    act(office, Revoke(old, place["seq"] - 1, place["prev"], "replaced"), "scc")  # as `rekey` says to do first
    assert f"{WORD} faqat" not in office.run(0, "show", alone, "--why", "Izlanish", by=new)[1]
    assert take_over(office, path)[0] == 0
    until(office.cluster.converged, "both hold it")
    assert f"{WORD} faqat" in office.ok(0, "show", alone, "--why", "Izlanish", by=new)


def take_over(office: Office, path: Path) -> tuple[int, str]:
    """Exit status and errors of `rekey --hand-to`, with the passphrases of both keys."""
    reading, writing = os.pipe()
    os.write(writing, (SECRET + b"\n") * 2)
    os.close(writing)
    try:
        status, _, err = office.run(1, "rekey", "--key", office.keys[3], "--hand-to", path, "--passphrase-fd", reading)
    finally:
        os.close(reading)
    return status, err


def test_nothing_of_it_is_on_any_disk(office: Office, sealed: str) -> None:
    assert files_with(office.folder, OPEN), "what is in plain is found this way"
    assert files_with(office.folder, WORD) == []
    office.cluster.stop()
    assert WORD in office.ok(0, "show", sealed, by=2), "the same with the node stopped"
    assert sealed[:7] in office.ok(0, "find", WORD, by=2)
    assert files_with(office.folder, WORD) == []


@pytest.mark.medium
def test_a_new_key_of_the_node_keeps_what_waits_about_sealed_records(office: Office) -> None:
    """The last one: its node does not start again."""
    office.cluster.stop()
    office.cluster.start()
    write(office, "Marked anew", "--to", "unit-0", "--yes", "handling.tlp=AMBER")
    office.cluster.stop()
    home = office.nodes[0].home.path
    secret = json.loads(office.run(0, "find", "marked", "--json", "--why", "Izlanish kalit")[1])["hits"]
    assert any(hit["marked"] for hit in secret)
    assert files_with(office.folder, "Izlanish kalit") == []
    office.ok(0, "rekey", "--no-passphrase")
    assert files_with(home, "Izlanish kalit") == []
    waiting = json.loads(office.run(0, "consultations", "--json")[1])["pending"]
    assert [row["why"] for row in waiting] == ["Izlanish kalit"]
