"""Whoever shares a record is first told which ties the new readers will see."""

from tests.support.sealed_town import answering
from tests.support.sealed_town import town as town
from tests.support.write_path import add, add_step

HEADING = "is or was tied to these records"


def test_tell_first_names_every_record_that_the_shared_one_or_its_history_names(town):
    person = {"names": [{"name": "Haydarov Odil"}], "handling": {"tlp": "AMBER"}}
    suspect, source, former, mentioned, alone = (add("person", person, readers=["mia-hq"]) for _ in range(5))
    plain = add("case", {"title": "Open", "narrative": "No abcdef12 here"})
    add_step(suspect, "link", {"to": source, "relation": "same_person"})
    add_step(suspect, "link", {"to": former, "relation": "related"})
    add_step(suspect, "link", {"to": former, "relation": "related", "remove": True})
    add_step(suspect, "comment", {"text": f"{mentioned[:7]}dagi odam, {plain[:9]} va {suspect[:7]}, 998901234567"})
    with answering("no"):
        said = town.refused(f"tell {suspect} --to scc-hq", "Karimov")
    listed = [line.split() for line in said.partition(HEADING)[2].splitlines() if line.startswith("  ")]
    assert {words[0]: words[-1] for words in listed} == {
        plain[:7]: "it",
        **{id_[:7]: "sealed" for id_ in (source, former, mentioned)},
    }
    assert "Haydarov" not in said
    assert town.json(f"consultations {suspect}", "Karimov")["rows"], "a marked record's ties are its content"
    assert HEADING not in town.ok(f"tell {alone} --to scc-hq --yes", "Karimov")


def test_the_offer_to_share_names_the_ties_too(town):
    case = add("case", {"title": "Omega"}, readers=["mia-hq"])
    fields = {"to": ["mia-hq"], "urgency": "urgent", "question": "Who?", "links": [{"to": case}]}
    rfi = add("rfi", fields, readers=["mia-hq"])
    with answering("no"):
        assert case[:7] in town.refused(f"fix {rfi} to=scc-hq", "Karimov").partition(HEADING)[2]
