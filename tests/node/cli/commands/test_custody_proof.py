"""The proof of an exhibit shows its chain of custody, on its page and in what `verify` prints."""

import json
from pathlib import Path
from unittest.mock import Mock

import pytest

from ledger.proof.verdict import PROVEN, Proved, Verdict
from node.app.auditing import await_proof
from protocol import verify_proof
from tests.support.raw_writing import attest_everywhere
from tests.support.sealed_town import Town, town  # noqa: F401  the fixture


@pytest.mark.medium
def test_proof_of_an_exhibit_shows_each_handover_and_what_differs(town: Town) -> None:  # noqa: F811
    exhibit = town.json("add evidence exhibit_no=1 object=bag seal_no=A1 net_mass_g=100 --yes", "Karimov")["ids"][0]
    town.ok(f"evidence give {exhibit} --to scc-hq --seal A1 --mass 100", "Karimov")
    town.run(f"evidence take {exhibit} --seal B2 --mass 99.5", "Tosheva")
    town.ok(f"evidence give {exhibit} --to '<b>lab' --outside --seal B2 --mass 99.5", "Tosheva")
    town.ok(f"prove {exhibit} --partial -o proof.html")
    printed = town.run("verify proof.html --charter charter")[1].partition("Chain of custody")[2]
    page = Path("proof.html").read_text().partition("Chain of custody")[2].partition("<h2")[0]
    assert ("Karimov (mia, mia-hq)" in page, "Tosheva (scc, scc-hq)" in page, "--home" in page) == (True, True, False)
    for text, alarms in ((printed, ["THE SEAL DIFFERS", "0.5 g LESS"]), (page, ["See alarm 1", "See alarm 2"])):
        expected = ["Karimov (mia", "registered it", "gave it to scc-hq", "Tosheva (scc", "signed for it", *alarms]
        rest = text
        for words in (*expected, "b", "lab", "no signature in this proof"):
            _before, found, rest = rest.partition(words)
            assert found, (words, text)
    assert "<b>lab" not in page

    town.ok(f"prove {town.report('no-exhibit')} --partial -o other.html")
    assert "Chain of custody" not in Path("other.html").read_text()


@pytest.mark.medium
def test_every_output_says_that_a_field_was_removed(town: Town) -> None:  # noqa: F811
    vehicle = town.json("add vehicle plate=01A777BC make=DAF --yes", "Karimov")["ids"][0]
    town.ok(f"fix {vehicle} --unset make", "Karimov")
    step = town.json("log --limit 1")["entries"][0]["id"]
    for command in ("log --limit 1", f"show {step}", f"show {step} --all", f"history {vehicle}"):
        assert "None" not in town.ok(command), command
    assert "removed" in town.ok("log --limit 1")
    attest_everywhere(town)
    town.ok(f"prove {vehicle} --partial -o proof.html")
    assert "make: removed  (Karimov" in town.run("verify proof.html --charter charter")[1]


def test_only_what_is_attested_is_proven(town: Town, capsys: pytest.CaptureFixture[str]) -> None:  # noqa: F811
    fields = "exhibit_no=1 object=героин seal_no=A1 net_mass_g=24350"
    exhibit = town.json(f"add evidence {fields} --yes", "Karimov")["ids"][0]
    town.ok(f"evidence give {exhibit} --to imt-4 --seal A1 --mass 24350", "Karimov")
    town.ok(f"evidence withdraw {exhibit} --reason 'the wrong unit'", "Karimov")
    town.ok(f"evidence give {exhibit} --to scc-hq --seal B9 --mass 21000", "Karimov")
    town.ok(f"fix {exhibit} net_mass_g=21000 seal_no=B9", "Saidov")
    attest_everywhere(town)
    take = town.json(f"evidence take {exhibit} --seal B9 --mass 20999", "Tosheva")["ids"][0]
    fix = town.json(f"fix {exhibit} object=flour", "Karimov")["ids"][0]
    said = town.ok(f"prove {exhibit} -o proof.html")
    assert (take[:7] in said, fix[:7] in said, said.count("not attested by mia, scc")) == (True, True, 2)

    printed, page = town.ok("verify proof.html --charter charter"), Path("proof.html").read_text()
    first_page = page.partition("<h2")[0]
    assert [first_page.count(loss) for loss in ("3350 g LESS", "1 g LESS", "rests on a step that is not")] == [1, 1, 3]
    for text in (printed, first_page):
        proven, _title, apart = text.partition("Chain of custody")[2].partition("Further steps in the chain")
        flags = ["WITHDREW", "the wrong unit", "seal B9", "NO ATTESTED STEP", "CORRECTED"]
        assert sorted(flags, key=proven.index) == flags
        assert [word in proven for word in ("Saidov", "flour", "Tosheva", "20999")] == [1, 0, 0, 0]
        assert all(word in apart for word in ("flour", "SIGNED, BUT NOT ATTESTED", "20999"))

    assert verify_proof.main(["proof.html", "charter"]) == 0
    line = capsys.readouterr().out
    text = json.loads(line)["text"]
    assert ("героин" in line, text) == (True, town.json("verify proof.html --charter charter")["text"])
    assert (text["fields"]["object"], [row["id"] for row in text["not_attested"]]) == (["героин"], [take, fix])
    verify_proof.main(["--text", "proof.html", "charter"])
    proven, _title, apart = capsys.readouterr().out.partition("SIGNED, BUT NOT ATTESTED")
    assert ("flour" in proven, "flour" in apart) == (False, True)

    attest_everywhere(town)
    assert town.json(f"prove {exhibit} --force -o proof.html")["not_attested"] == []
    printed = town.ok("verify proof.html --charter charter")
    assert ("object: flour" in printed, "not attested" in printed.lower()) == (True, False)


@pytest.mark.medium
@pytest.mark.parametrize("readers", ["", "--to mia --to scc"], ids=["plain", "sealed"])
def test_void_signature_is_named_wherever_it_is_left_out(town: Town, readers: str) -> None:  # noqa: F811
    fields = "exhibit_no=1 object=bag seal_no=A1 net_mass_g=100"
    exhibit = town.json(f"add evidence {fields} {readers} --yes", "Karimov")["ids"][0]
    town.ok(f"evidence give {exhibit} --to scc-hq --seal A1 --mass 70", "Karimov")
    alert = town.json("alert send --to scc-hq --target 01A444BC Stop", "Karimov")["ids"][0]
    honest = town.json("add case title=Earlier --yes", "Tosheva")["ids"][0]
    take = town.json(f"evidence take {exhibit} --seal A1 --mass 70", "Tosheva")["ids"][0]
    ack = town.json(f"alert ack {alert}", "Tosheva")["ids"][0]
    town.ok(f"revoke Tosheva --last {honest} --reason left --yes", "scc")

    listed = " ".join(town.ok("evidence list").split())
    in_order = [take[:7], "Tosheva: VOID", "now 70 g both stated by mia/mia-hq Karimov", "no signature that counts"]
    assert (sorted(in_order, key=listed.index), "not taken yet" in listed) == (in_order, False)
    assert [ack[:7] in line for line in town.ok("alert list").splitlines() if "Tosheva: VOID" in line] == [True]
    assert town.json("log --key Tosheva")["incomplete"] == ["revoked"]
    assert "incomplete" not in town.json("log --key Karimov")

    (left_out,) = town.json(f"prove {exhibit} --partial -o proof.html", "Karimov")["left_out"]
    assert (take.startswith(left_out["short"]), left_out["step"], left_out["status"]) == (True, "take", "void")
    alarms = Path("proof.html").read_text().partition('class="alarms"')[2].partition("</ol>")[0].split("<li>")[1:]
    assert [("30 g LESS" in alarm, take[:7] in alarm) for alarm in alarms] == [(False, True), (True, False)]
    assert all(words in alarms[0] for words in ("Tosheva", "VOID", "as the maker of this page states"))
    assert "Tosheva" not in town.run("verify proof.html --charter charter")[1]


def test_page_is_silent_about_omitted_steps_that_only_some_readers_know(town: Town) -> None:  # noqa: F811
    case = town.json("add case title=Open --yes", "Karimov")["ids"][0]
    plain = town.json(f"comment {case} first", "Karimov")["ids"][0]
    sealed = town.json(f"comment {case} second --to mia --yes", "Karimov")["ids"][0]
    retraction = town.json(f"retract {case} false", "Karimov")["ids"][0]
    result = town.json(f"prove {case} --steps none --partial -o proof.html", "Karimov")
    reasons = {step["short"][:7]: step["status"] for step in result["left_out"]}
    assert (reasons, result["added"]) == ({plain[:7]: "not_selected", sealed[:7]: "sealed_apart"}, [retraction])
    page = Path("proof.html").read_text()
    assert (plain[:12] in page, sealed[:7] in page, "A retraction of the record is signed" in page) == (1, 0, 1)


def test_prove_waits_until_every_entry_is_attested(monkeypatch: pytest.MonkeyPatch) -> None:
    def make_verdict(*step_agencies: str) -> Verdict:
        entries = (Proved(Mock(), "mia", ("mia", "scc")), Proved(Mock(), "mia", step_agencies))
        return Verdict(PROVEN, None, threshold=2, entries=entries)

    request, later = Mock(return_value=["scc"]), [make_verdict("mia", "scc"), make_verdict("mia")]
    monkeypatch.setattr(await_proof, "_request_checkpoints", request)
    monkeypatch.setattr(await_proof, "_POLL_S", 0)
    await_proof.await_proof(Mock(), make_verdict("mia"), later.pop, 60)
    assert (later, request.call_args.args[1]) == ([], ("mia",))
