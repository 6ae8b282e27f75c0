"""A proof says of a laboratory's result what the list says, and only as far as its attested steps show it."""

from ledger.proof.build import build_proof
from ledger.proof.summary import proof_view
from ledger.proof.verdict import verify_proof
from node.reports.custody import list_notes, summarise_differences, summarise_doubts, summarise_results
from tests.support.exhibit_world import Exhibit, ExhibitWorld

RESULT = {"substance": "heroin", "net_mass_g": "995", "used_g": "5", "report_no": "X-17\nNO DIFFERENCE"}


def test_proof_orders_results_by_attested_steps_and_lets_the_earlier_one_account_for_its_sample():
    world = ExhibitWorld()
    nodes = [world.certify(world.key(agency), "node", agency) for agency in ("mia", "scc", "sss")]
    for name, unit in (("Finder", "mia-hq"), ("Chemist", "scc-lab"), ("Clerk", "scc-lab"), ("Stranger", "sss-hq")):
        world.hire(name, unit[:3], unit)
    exhibit = Exhibit(world, "Finder")
    exhibit.answer(
        "Chemist", "take", exhibit.step("Finder", "give", to="scc-lab", net_mass_g="1000"), net_mass_g="1000"
    )
    for name in ("Chemist", "Clerk", "Stranger"):
        exhibit.step(name, "result", **RESULT)

    def attest():
        for node in nodes:
            world.checkpoint(node)

    def prove():
        proof = build_proof(world.ledger, exhibit.id, [step.id for step in exhibit.steps])
        return proof_view(verify_proof(proof, world.charter), world.charter)

    attest()
    assert "has no later handover by the laboratory" in summarise_results(prove(), str)[0]
    give = exhibit.step("Chemist", "give", to="mia-hq", net_mass_g="995")
    timed = [line for line in summarise_results(prove(), str) if "signed before its unit's handover" in line]
    assert timed
    assert all(line.endswith("[rests on a step that is not attested]") for line in timed)

    exhibit.step("Chemist", "result", **RESULT)
    attest()
    view = prove()
    results = [row for row in view["custody"] if row["step"] == "result"]
    assert sorted((row["name"], (row["timing"] or {}).get("signed", "")) for row in results) == [
        ("Chemist", "before"), ("Chemist", "later"), ("Clerk", "unknown"), ("Stranger", ""),
    ]  # fmt: skip
    assert f"signed before its unit's handover {give.id.hex()[:7]}" in list_notes(results[0], str)
    assert "report X-17 NO DIFFERENCE; declared as used up: 5 g" in summarise_results(view, str)[0]
    assert summarise_differences(view, str) == []
    assert "NO RECEIPT" in summarise_doubts(view, str)[0]
