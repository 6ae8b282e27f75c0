"""The proof of an exhibit shows its chain of custody, on its page and in what `verify` prints."""

from pathlib import Path

from tests.support.sealed_town import Town, town  # noqa: F401  the fixture


def test_proof_of_an_exhibit_shows_each_handover_and_what_differs(town: Town) -> None:  # noqa: F811
    exhibit = town.json("add evidence exhibit_no=1 object=bag seal_no=A1 net_mass_g=100 --yes", "Karimov")["ids"][0]
    town.ok(f"evidence give {exhibit} --to scc-hq --seal A1 --mass 100", "Karimov")
    town.run(f"evidence take {exhibit} --seal B2 --mass 99.5", "Tosheva")
    town.ok(f"evidence give {exhibit} --to '<b>lab' --seal B2 --mass 99.5", "Tosheva")
    town.ok(f"prove {exhibit} --partial -o proof.html")
    printed = town.run("verify proof.html --charter charter")[1].partition("Chain of custody")[2]
    page = Path("proof.html").read_text().partition("Chain of custody")[2].partition("History of the record")[0]
    expected = ["Karimov (mia", "registered it", "gave it to scc-hq", "Tosheva (scc", "signed for it"]
    expected += ["THE SEAL DIFFERS", "by -0.5 g", "b", "lab", "NOBODY ELSE has signed"]
    assert ("Karimov (mia, mia-hq)" in page, "Tosheva (scc, scc-hq)" in page, "--home" in page) == (True, True, False)
    for text in (printed, page):
        rest = text
        for words in expected:
            _before, found, rest = rest.partition(words)
            assert found, (words, text)
    assert "<b>lab" not in page

    town.ok(f"prove {town.report('no-exhibit')} --partial -o other.html")
    assert "Chain of custody" not in Path("other.html").read_text()


def test_every_output_says_that_a_field_was_removed(town: Town) -> None:  # noqa: F811
    vehicle = town.json("add vehicle plate=01A777BC make=DAF --yes", "Karimov")["ids"][0]
    town.ok(f"fix {vehicle} --unset make", "Karimov")
    step = town.json("log --limit 1")["entries"][0]["id"]
    for command in ("log --limit 1", f"show {step}", f"show {step} --all", f"history {vehicle}"):
        assert "None" not in town.ok(command), command
    assert "removed" in town.ok("log --limit 1")
    town.ok(f"prove {vehicle} --partial -o proof.html")
    assert "make: removed  (Karimov" in town.run("verify proof.html --charter charter")[1]
