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
