"""A node of 0.3.0 and today's read each other's alerts, withdrawals and corrections."""

import json
import os
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.released import released_program
from tests.support.sealed_town import town

__all__ = ["town"]

pytestmark = [pytest.mark.live, pytest.mark.slow, pytest.mark.ci]


@pytest.fixture
def released(tmp_path_factory, request):
    """Return a function that runs a command of 0.3.0, or of the given commit, at imt-4, and returns its JSON."""
    program = released_program(tmp_path_factory.getbasetemp(), getattr(request, "param", "e7bafbae"))

    def run(line, by=""):
        key = ["--key", f"{by}.key", "--passphrase-fd", "0"] if by else []
        done = subprocess.run(
            [sys.executable, "-m", "node.cli", "--home", "imt-4", *shlex.split(line), "--json", *key],
            env=os.environ | {"PYTHONPATH": str(program)}, input=b"a long pass phrase 1\n", capture_output=True,
            check=False,
        )  # fmt: skip
        assert done.returncode in (0, 1), (line, done.stderr)
        return json.loads(done.stdout)

    return run


def plates(answer):
    return [target["value"] for target in answer["targets"]]


def test_released_node_reads_what_today_writes(town, released):
    def write(line):
        return town.json(line, "Karimov")["ids"][0]

    updated, cancelled = (write(f"alert send --to imt-4 --target {plate} Stop") for plate in ("01A111AA", "01A222AA"))
    write(f"alert send --update {updated} Armed")
    write(f"alert cancel {cancelled} Found")
    record = write("add vehicle plate=01A777BC --yes")
    Path("photo.txt").write_text("the wrong photo")
    for step in (write(f"comment {record} wrong"), write(f"attach {record} photo.txt")):
        write(f"retract {step} wrong")
    for colour in ("white", "grey"):
        write(f"fix {record} colour={colour}")
    town.ok("export stick")
    released("import stick")
    assert plates(released("wanted")) == ["01A111AA"]
    shown = released(f"show {record}")
    assert (shown["retracted"], shown["files"], shown["fields"]["colour"], shown["conflicts"]) == (None, [], "grey", {})
    assert released("audit imt-4 --charter charter")["verdict"] == "sound"


def test_chain_of_a_released_node_keeps_its_meaning_and_survives_an_erasure(town, released):
    town.carry("mia-hq", "imt-4")

    def write(line):
        return released(line, "Yusupov")["ids"][0]

    cancelled, restarted = (
        write(f"alert send --to mia-hq --target {plate} Stop") for plate in ("01A111AA", "01A222AA")
    )
    cancellation = write(f"alert cancel {cancelled} Found")
    write(f"alert cancel {restarted} Found")
    write(f"alert send --update {restarted} --target 01A333AA Again")
    released("export old.bundle")
    town.ok("import old.bundle")
    assert plates(town.json("wanted")) == plates(released("wanted")) == ["01A333AA"]
    for name in ("Karimov", "mia"):
        town.ok(f"erase {cancellation} --reason order --ground court --yes", name)
    assert plates(town.json("wanted")) == ["01A333AA"]


@pytest.mark.parametrize("released", ["70a128e7"], indirect=True)
def test_what_a_coordinator_did_for_others_with_0_4_keeps_its_effect(town, released):
    town.hire("Last", "mia", "imt-7")
    exhibit = town.json("add evidence exhibit_no=1 object=bag", "Last")["ids"][0]
    alert = town.json("alert send --to imt-4 --target 01A111AA Stop", "Umarov")["ids"][0]
    town.ok("revoke Last --reason left --yes", "mia")
    town.ok("revoke Umarov --reason left --yes", "sss")
    town.ok("export stick")
    released("import stick")
    town.hire("Next", "mia", "imt-7")
    released(f"alert cancel {alert} Left --yes", "Karimov")
    released(f"evidence give {exhibit} --to imt-4 --seal A1 --mass 1", "Karimov")
    released(f"evidence take {exhibit} --seal A1 --mass 1", "Aliyev")
    town.hire("Later", "sss", "sss-hq")
    town.carry("imt-4", "mia-hq")
    (move,) = town.json("evidence list")["rows"][0]["moves"]
    assert (move["for_dissolved"], move["taker_holds"], plates(town.json("wanted"))) == ("imt-7", True, [])


@pytest.mark.parametrize("released", ["38131e16"], indirect=True)
def test_a_node_of_0_5_keeps_a_withdrawn_offer_pending_and_reads_the_orders_on_plain_exhibits(town, released):
    offered, erased = (
        town.json(f"add evidence exhibit_no={number} object=bag", "Karimov")["ids"][0] for number in "12"
    )
    for exhibit in (offered, erased):
        town.ok(f"evidence give {exhibit} --to imt-4 --seal A1 --mass 1", "Karimov")
    town.ok(f"evidence withdraw {offered} --reason mistake", "Karimov")
    town.ok(f"erase {erased} --reason expired --yes", "Karimov")
    town.ok("export stick")
    released("import stick")
    rows = {row["id"]: row for row in released("evidence list")["rows"]}
    assert (rows[erased]["held_by"], rows[erased]["awaited_by"]) == (["mia-hq"], ["imt-4"])
    assert [step["type"] for step in released(f"show {offered}")["steps"]] == ["give", "recall"]
    released(f"evidence take {offered} --seal A1 --mass 1", "Aliyev")
    town.carry("imt-4", "mia-hq")
    assert "TAKEN ALL THE SAME" in town.ok("evidence list")
