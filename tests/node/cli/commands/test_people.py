"""People move, leave and change their passphrases, as administrators type it."""

import json
import os
import re
import shlex
from pathlib import Path
from unittest.mock import Mock

import pytest

from keys import files
from keys.errors import PassphraseError
from keys.keyfile import load_key_file, read_cost
from ledger.authority.evaluate import has_consent
from ledger.compartments.people import people
from ledger.proof.summary import proof_view
from ledger.proof.verdict import verify_file
from node.app.core.store import open_reader
from node.cli import main
from node.client.writing import lock_key_file
from node.home import open_home
from protocol.charter import decode_charter_file, verify_charter
from tests.support.sealed_town import Town, answering, town

__all__ = ["town"]

SEIZURE = "add seizure seized_at=2026-03-14 region=UZ-SU items='opiy 3 kg kukun' --yes"
EXHIBIT = "add evidence exhibit_no=E-17 object=bag seal_no=A1 net_mass_g=2000 --yes"
PASSPHRASE = b"a long pass phrase 1"


def write(town: Town, line: str, by: str, at: str = "mia-hq") -> str:
    return town.json(line, by, at)["ids"][0]


def unit_of(town: Town, entry_id: str, by: str = "", at: str = "mia-hq") -> str:
    return town.json(f"show {entry_id}", by, at)["author"]["unit"]


def certificate(town: Town, name: str) -> tuple[str, str, list[str]]:
    row = town.json(f"who {name}")[0][0]
    return row["name"], row["unit"], row["roles"]


@pytest.mark.medium
def test_certify_changes_only_what_it_names_and_corrects_only_the_mistyped_unit(town: Town) -> None:
    first = write(town, SEIZURE, "Karimov")
    said = town.ok("certify Karimov.card --unit imt-55", "mia")
    assert "before: officer Karimov of mia, unit mia-hq; coordinator" in said
    assert "after: officer Karimov of mia, unit imt-55; coordinator" in said
    second = write(town, SEIZURE, "Karimov")
    town.ok("certify Karimov.card --role auditor", "mia")
    assert certificate(town, "Karimov") == ("Karimov", "imt-55", ["auditor", "officer"])
    assert "imt-55 will belong to imt-5" in town.ok("certify Karimov.card --unit imt-5 --correct", "mia")
    entries = town.json("status")["entries"]
    for again in ("--unit imt-5 --correct", "--correct", "--unit imt-5", ""):
        assert "already certified" in town.ok(f"certify Karimov.card {again}", "mia")
    assert town.json("status")["entries"] == entries
    assert [unit_of(town, first), unit_of(town, second)] == ["mia-hq", "imt-5"]
    assert town.ok("find unit:imt-5 --format ids").split()[0][:7] == second[:7]
    report = town.json("add intel report_no=1 source_grade=B info_grade=2 narrative=x --yes", "Karimov")["ids"][0]
    assert town.json(f"show {report}")["fields"]["reporting_unit"] == "imt-5"  # not the unit in the key file


@pytest.mark.medium
def test_agency_hands_on_the_exhibit_of_its_dissolved_unit(town: Town) -> None:
    town.hire("Last", "mia", "imt-7")
    exhibit = write(town, EXHIBIT, "Last")
    question = write(town, "rfi new --to imt-7 --yes 'Whose truck?'", "Tosheva")
    give = f"evidence give {exhibit} --to scc-hq --seal A1 --mass 2000"
    assert "imt-7 (Last) holds" in town.refused(give, "Karimov")
    said = town.ok("certify Last.card --unit imt-4", "mia")
    assert all(text in said for text in ("No officer will serve in imt-7", "E-17", question[:7]))
    for outsider in ("Last", "Saidov", "Tosheva"):
        assert "A coordinator of mia can pass it on" in town.refused(give, outsider)
    town.ok(give, "Karimov")
    town.ok(f"evidence take {exhibit} --seal A1 --mass 2000", "Tosheva")
    town.hire("Next", "mia", "imt-7")  # the handover stays valid
    (move,) = town.json("evidence list")["rows"][0]["moves"]
    assert (move["for_dissolved"], move["doubt"], move["taker_holds"]) == ("imt-7", "", True)
    assert "for the dissolved unit imt-7" in town.ok("evidence list")


def test_node_names_void_records_until_a_colleague_writes_them_again(town: Town) -> None:
    town.carry("mia-hq", "imt-4")
    seizure = write(town, SEIZURE, "Aliyev", "imt-4")
    assert "imt-4: not heard from yet. Whatever" in town.ok("revoke Aliyev --reason left --yes --allow void", "scc")
    town.carry("mia-hq", "imt-4")
    for screen in ("status", ""):
        assert f"add --again {seizure[:7]}" in " ".join(town.run(screen, at="imt-4")[1].split())
    copy = write(town, f"add --again {seizure[:7]} --yes", "Yusupov", "imt-4")
    fields = town.json(f"show {copy}", at="imt-4")["fields"]
    assert (fields["items"], fields["counting_agency"]) == (
        town.json(f"show {seizure}", at="imt-4")["fields"]["items"],
        "mia",
    )
    assert "void" not in town.ok("status", at="imt-4").lower()
    assert "already been written again" in town.refused(f"add --again {seizure[:7]}", "Yusupov", "imt-4")
    assert "is not void" in town.refused(f"add --again {copy}", "Yusupov", "imt-4")


@pytest.mark.medium
def test_certify_names_the_key_that_can_bring_the_change_about(town: Town) -> None:
    town.ok(f"certify {town.card('Chief', 'mia', 'mia-hq', more='--role admin')}", "mia")
    assert "the root key of mia" in town.refused("certify Saidov.card --unit imt-5", "Chief")
    assert "already certified" in town.ok("certify Saidov.card --unit mia-hq", "Chief")
    town.ok(f"certify {town.card('Hired', 'mia', 'imt-4')}", "Chief")
    town.ok("certify Hired.card --unit imt-5", "Chief")
    with answering("no"):
        assert "invalid until they are certified again: Hired" in town.refused(
            "certify Chief.card --rank officer", "mia"
        )
    town.ok("revoke Hired --reason left --yes --allow void", "Chief")
    assert "that is permanent" in town.refused("certify Hired.card --unit imt-4", "mia")


@pytest.mark.medium
def test_certify_shows_the_erasure_that_would_lapse_and_what_stays_readable(town: Town) -> None:
    closed, erased = town.report("one"), town.report("two")
    secret = write(town, "add case title=Informant --to Karimov --yes", "Karimov")
    shared = write(town, "add case title=Route --to mia-hq --yes", "Karimov")
    town.ok(f"erase {closed} {erased} --reason old --yes", "Karimov")
    town.ok(f"erase {erased} --reason old --yes", "mia")
    said = town.ok("certify Karimov.card --role officer --unit imt-4 --allow wider-readers --allow void", "mia")
    assert (closed[:10] in said, erased[:10] in said, secret[:7] in said, shared[:7] in said) == (
        True,
        False,
        True,
        True,
    )
    assert [town.json(f"erased {text}")["state"] for text in (closed, erased)] == ["kept", "erased"]
    assert f"count again: {closed[:10]}" in town.ok("certify Karimov.card --role coordinator --allow void", "mia")
    later = write(town, "add case title=Source --to Karimov --yes", "Karimov")
    assert [unit_of(town, record, "Karimov") for record in (secret, shared, later)] == ["mia-hq", "mia-hq", "imt-4"]
    assert town.ok("find informant unit:mia-hq --format ids", "Karimov").startswith(secret[:7])
    town.ok("certify Karimov.card --correct", "mia")
    assert [unit_of(town, record, "Karimov") for record in (secret, shared)] == ["imt-4", "imt-4"]


def test_proof_and_audit_keep_the_old_unit(town: Town) -> None:
    seizure = write(town, SEIZURE, "Saidov")
    town.ok("certify Saidov.card --unit imt-5", "mia")
    town.ok(f"comment {seizure} 'weighed again'", "Saidov")

    def units_on_the_page() -> list[str]:
        town.ok(f"prove {seizure} --partial --force -o proof.html")
        history = Path("proof.html").read_text().partition("History of the record")[2].partition("Who signed")[0]
        return re.findall(r"Saidov \(mia, (.*?)\)", history)

    assert units_on_the_page() == ["mia-hq", "imt-5"]
    charter = verify_charter(decode_charter_file(Path("charter").read_bytes()))
    (person,) = proof_view(verify_file(Path("proof.html").read_bytes(), charter), charter)["people"]
    assert person["chain"][0]["unit"] == "mia-hq"
    report = json.dumps(town.json("audit mia-hq --charter charter"))
    assert ('"sound"' in report, "belong to unit mia-hq" in report) == (True, True)
    town.ok("certify Saidov.card --unit imt-6 --correct", "mia")
    assert units_on_the_page() == ["mia-hq", "imt-6"]


@pytest.mark.medium
def test_team_shows_the_answers_that_it_would_undo(town: Town) -> None:
    question = write(town, "rfi new --to imt-4 --yes 'Whose truck?'", "Karimov")
    town.ok(f"rfi reply {question} nobody", "Aliyev")
    assert town.json("team imt-4 mia scc", "mia")["undone"] == []
    with answering("no"):
        assert question[:7] in town.refused("team imt-4 mia", "mia")
    assert not town.json("rfi due")["rows"]
    assert [row["record"] for row in town.json("team imt-4 mia --allow void", "mia")["undone"]] == [question]
    assert [row["id"] for row in town.json("rfi due")["rows"]] == [question]


def follow_advice(town: Town, printed: str, *, at: str) -> list[str]:
    """Run every command that is printed on a line of its own, at the node `at`, and return them."""
    commands = re.findall(r"(?m)^  hamkor (.*)$", printed)
    for command in commands:
        assert command.startswith("--home "), command
        town.ok(command.split(maxsplit=2)[2], at=at, secret=True)
    return commands


@pytest.mark.medium
@pytest.mark.parametrize("situation", ["at the node", "no node", "no node or mark", "node is behind", "old mark"])
def test_advice_of_rekey_works_and_voids_nothing(town: Town, situation: str) -> None:
    town.ok("certify Karimov.card --unit imt-5", "mia")
    town.carry("mia-hq", "scc-hq", "imt-4")
    records = [write(town, SEIZURE, "Karimov")]
    town.carry("mia-hq", "imt-4")
    old_mark = Path("Karimov.key.mark").read_bytes()
    records.append(write(town, SEIZURE, "Karimov"))
    if situation == "no node or mark":
        Path("Karimov.key.mark").unlink()
    elif situation == "old mark":
        Path("copied").write_bytes(old_mark)
        Path("copied").replace("Karimov.key.mark")
    home = {"at the node": "mia-hq", "node is behind": "scc-hq", "old mark": "imt-4"}.get(situation, "nowhere")
    printed = town.ok("rekey -o new.key", "Karimov", home)
    assert not re.search("--all|--last none", printed)
    signing_node = "scc-hq" if situation == "node is behind" else "mia-hq"
    assert len(follow_advice(town, printed, at=signing_node)) == 3
    town.carry("mia-hq", "scc-hq")
    assert [town.json(f"show {record}", at="scc-hq")["status"] for record in records] == ["ok", "ok"]
    assert unit_of(town, write(town, SEIZURE, "new", "scc-hq"), at="scc-hq") == (
        "mia-hq" if home == "nowhere" else "imt-5"
    )


@pytest.mark.parametrize("home", ["mia-hq", "nowhere"])
def test_advice_for_a_root_key_works_and_voids_nothing(town: Town, home: str) -> None:
    seizure = write(town, SEIZURE, "Umarov")
    if home == "nowhere":
        Path("sss.key.mark").unlink()
    (command,) = re.findall(r"(?m)^  hamkor (.*)$", town.ok("rekey -o sss-2.key", "sss", home))
    assert "--home" not in command, "another agency runs it, on its own machine"
    town.ok(command.replace("ROOT.key", "mia.key"), secret=True)
    town.ok(f"council approve {town.ok('council list --ids').strip()}", "scc")
    town.ok(f"certify {town.card('New', 'sss', 'sss-hq')}", "sss-2")
    assert town.json(f"show {seizure}")["status"] == "ok"


@pytest.mark.medium
def test_advice_of_status_restore_and_stolen_works(town: Town) -> None:
    seizure = write(town, SEIZURE, "Saidov")
    Path("mia-hq/node.key.mark").unlink()
    assert "hamkor --home mia-hq rekey" in " ".join(town.run("status")[1].split())
    assert len(follow_advice(town, town.ok("rekey"), at="mia-hq")) == 2
    assert "start it with: hamkor --home mia-hq run" in " ".join(town.ok("status").split())
    town.ok("copy backup")
    printed = town.ok("restore backup --yes --no-passphrase", at="second")
    steps = (line for line in printed.splitlines() if re.match(r"  hamkor .* (certify|revoke) ", line))  # it is alone
    Path("second/unsure").unlink()  # as after a sync
    assert len(follow_advice(town, "\n".join(steps), at="second")) == 2
    assert town.json("status", at="second")["certified"]
    for name in ("Saidov", "Yusupov"):  # nothing by Yusupov is here, which is no reason to void all of it
        printed = town.ok(f"stolen {name}", at="second")
        assert "--all " not in printed
        assert len(follow_advice(town, printed, at="second")) == 1
    assert town.json(f"show {seizure}", at="second")["status"] == "ok"


def change_passphrase(words: str, old: bytes, new: bytes) -> int:
    reading, writing = os.pipe()
    os.write(writing, old + b"\n" + new + b"\n")
    os.close(writing)
    try:
        return main([*shlex.split(words), "--passphrase-fd", str(reading)])
    finally:
        os.close(reading)


def test_new_passphrase_keeps_the_key_and_its_mark(
    town: Town, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    for command, path in (("officer", Path("Karimov.key")), ("agency", Path("mia.key"))):
        owner, cost, mark = load_key_file(path, PASSPHRASE)[1], read_cost(path), Path(f"{path}.mark").stat()
        assert change_passphrase(f"{command} passphrase --key {path}", b"wrong", b"a new phrase")
        assert change_passphrase(f"{command} passphrase --key {path}", PASSPHRASE, b"")
        with monkeypatch.context() as patch:
            patch.setattr(files, "settle_file", Mock(side_effect=OSError(28, os.strerror(28))))
            assert change_passphrase(f"{command} passphrase --key {path}", PASSPHRASE, b"a new phrase")
        assert change_passphrase(f"{command} passphrase --key {path}", PASSPHRASE, b"a new phrase") == 0
        assert "still open with the old passphrase" in capsys.readouterr().out
        assert (load_key_file(path, b"a new phrase")[1], read_cost(path), Path(f"{path}.mark").stat()) == (
            owner,
            cost,
            mark,
        )
        with pytest.raises(PassphraseError):
            load_key_file(path, PASSPHRASE)
        assert change_passphrase(f"{command} passphrase --key {path}", b"a new phrase", PASSPHRASE) == 0
    write(town, SEIZURE, "Karimov")
    assert change_passphrase("officer passphrase --key mia.key", PASSPHRASE, b"a new phrase")


def test_waiting_signer_locks_the_file_that_replaced_the_old_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path, locked = tmp_path / "officer.key", []
    path.write_bytes(b"old")

    def flock(descriptor: int, _operation: int) -> None:
        if not locked:  # the passphrase is changed while this process waits
            files.replace_file(path, b"new")
        locked.append(os.pread(descriptor, 3, 0))

    monkeypatch.setattr("fcntl.flock", flock)
    with lock_key_file(path):
        assert locked == [b"old", b"new"]


@pytest.mark.medium
def test_readings_shares_targets_and_erasures_keep_the_old_unit(town: Town) -> None:
    def act(name: str) -> list[str]:
        marked, erased = write(town, f"{SEIZURE} handling.tlp=AMBER", "Karimov"), town.report(name)
        secret = write(town, f"add case title={name} --to Karimov --yes", "Karimov")
        town.ok(f"show {marked} --why duty", "Karimov")
        town.ok(f"tell {secret} --to Saidov --yes", "Karimov")
        town.ok(f"erase {erased} --reason old --yes", "Karimov")
        target = json.loads(town.run(f"hit 01A77{len(name)}BC --keep --why x --wait 0 --json", "Karimov")[1])["ids"][0]
        return [marked, secret, erased, target]

    def units(marked: str, secret: str, erased: str, target: str) -> list[str]:
        readings = town.json(f"consultations {marked}")
        readers = town.json(f"show {secret}", "Karimov")["sealed"]["readers"]
        targets = {row["id"]: row for by in ("Karimov", "Saidov") for row in town.json("hits", by)["rows"]}
        authors = [
            *(row["officer"] for row in [*readings["rows"], *readings["pending"]]),
            *(row["told_by"] for row in readers if "told_by" in row),
            *(row["author"] for row in town.json(f"erased {erased}")["words"]),
            targets[target]["author"],
        ]
        return [author["unit"] for author in authors]

    town.ok("desk --phone +998712000000 --yes", "mia")
    before = act("one")
    town.ok("certify Karimov.card --unit imt-5", "mia")
    after = act("three")
    assert (units(*before), units(*after)) == (["mia-hq"] * 4, ["imt-5"] * 4)
    town.ok("certify Karimov.card --correct", "mia")
    assert units(*before) == ["imt-5"] * 4


def test_new_key_of_a_demoted_admin_is_no_admin(town: Town) -> None:
    town.ok(f"certify {town.card('Deputy', 'mia', 'mia-hq', more='--role admin')}", "mia")
    town.ok("certify Deputy.card --rank officer", "mia")
    follow_advice(town, town.ok("rekey -o new.key", "Deputy").partition("then give")[0], at="mia-hq")
    assert [chain[0]["rank"] for chain in town.json("who Deputy") if not chain[0]["ended"]] == ["officer"]


@pytest.mark.parametrize(
    "words", ["--title Tashkent --region UZ-TK --region UZ-TO", "--title 'Tashkent HQ' --region UZ-TK"]
)
def test_unit_refuses_a_part_of_what_the_root_key_has_said(town: Town, words: str) -> None:
    town.ok(f"certify {town.card('Deputy', 'mia', 'mia-hq', more='--role admin')}", "mia")
    town.ok("unit mia-hq --title 'Tashkent HQ' --region UZ-TK --region UZ-TO", "mia")
    assert "takes priority" in town.refused(f"unit mia-hq {words}", "Deputy")


def test_certify_takes_a_name_or_a_key_and_never_guesses(town: Town) -> None:
    town.hire("A. Saidova", "mia", "imt-9", "a")
    town.hire("B. Saidova", "mia", "mia-hq", "b")
    for card in Path().glob("*.card"):
        card.unlink()
    assert "after: officer Karimov of mia, unit imt-5; coordinator" in town.ok("certify karimov --unit imt-5", "mia")
    entries, key = town.json("status")["entries"], town.json("who 'A. Saidova'")[0][0]["key"]
    for name in ("Karimov", "'mia Karimov'", "mia-hq"):  # the last is a node, and a folder too
        assert "already certified" in town.ok(f"certify {name}", "mia")
    for name, complaint in (
        ("Saidova", f"A. Saidova (imt-9) {key[:12]}"),
        ("Karim", "matches no whole name"),
        ("imt-9", "matches no whole name"),
        ("Nobody", "matches no key"),
        ("Tosheva", "belongs to scc"),
        ("Karimov.card", "cannot be read"),
        ("x" * 5000, "matches no key"),
    ):
        assert complaint in town.refused(f"certify {name} --unit imt-6", "mia")
    assert town.json("status")["entries"] == entries
    town.ok(f"certify {key[:12]} --role auditor", "mia")
    assert certificate(town, "'A. Saidova'") == ("A. Saidova", "imt-9", ["auditor", "officer"])
    town.ok("revoke 'B. Saidova' --reason left --yes", "mia")
    assert "was revoked" in town.refused("certify 'B. Saidova' --unit imt-6", "mia")
    assert "after: officer A. Saidova" in town.ok("certify Saidova --unit imt-6", "mia")
    with open_reader(open_home(Path("mia-hq"))) as ledger:
        acts = [act for _signer, act in people(ledger.authority, ledger.acts).leaving.certified()]
    assert all(map(has_consent, acts))


def test_advice_of_backup_names_no_record_whose_file_was_withdrawn(town: Town) -> None:
    records = [write(town, f"add case title={name}", "Karimov") for name in ("kept", "withdrawn")]
    for record in records:
        Path("photo.jpg").write_text(record)
        step = write(town, f"attach {record} photo.jpg", "Karimov")
    town.ok(f"retract {step} mistake", "Karimov")
    town.carry("mia-hq", "scc-hq")
    answer = town.json("backup backups", at="scc-hq")
    assert (answer["unfetched_files"], answer["unfetched_records"]) == (1, records[:1])
