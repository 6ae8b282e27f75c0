"""A proof says of a laboratory's result what the list says, and only as far as its attested steps show it."""

from ledger.proof.build import build_proof
from ledger.proof.summary import proof_view
from ledger.proof.verdict import verify_proof
from node.reports.custody import list_chain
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
    give = exhibit.step("Chemist", "give", to="mia-hq", net_mass_g="995")
    timed = [row for row in list_chain(prove(), str) if "signed before its unit's handover" in " ".join(row.lines)]
    assert timed
    assert all(row.is_apart for row in timed)

    exhibit.step("Chemist", "result", **RESULT)
    attest()
    view = prove()
    results = [row for row in view["custody"] if row["step"] == "result"]
    assert sorted((row["name"], (row["timing"] or {}).get("signed", "")) for row in results) == [
        ("Chemist", "before"), ("Chemist", "later"), ("Clerk", "unknown"), ("Stranger", ""),
    ]  # fmt: skip
    chain = list_chain(view, str)
    first = "; ".join(next(row.lines for row in chain if "stated a laboratory result" in row.lines))
    assert f"signed before its unit's handover {give.id.hex()[:7]}" in first
    assert "report X-17 NO DIFFERENCE; declared as used in analysis: 5 g (0.50%)" in first
    assert [alarm[:10] for row in chain for alarm in row.alarms] == ["NO RECEIPT"]
