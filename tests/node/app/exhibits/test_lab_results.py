"""A laboratory's result is its signer's statement: it says when it was signed, and explains nothing away.

`custody.json` has the cases of its order. These are about what the commands write and show.
"""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from ledger.search.exhibit_state import trace_custody
from node.app.exhibits.lab_results import correct_drug
from tests.support.exhibit_world import Exhibit, ExhibitWorld
from tests.support.sealed_town import Town
from tests.support.sealed_town import town as town
from tests.support.writing_officers import KARIMOV, MARKED, SAIDOV, TOSHEVA, UMAROV, listening

SAME = {"seal_no": "A1", "net_mass_g": "1000"}
RESULT = {"substance": "heroin", "net_mass_g": "995", "used_g": "5", "report_no": "X-17"}
REPORT = "--left 995 --used '5000 mg' --report X-17"
WHY = "--why 'case 7'"


def bring_to_laboratory(items=("heroin 1 kg powder",), readers=None, **protection) -> SimpleNamespace:
    """The laboratory is mia-hq, where Karimov and Saidov work."""
    seizure = TOSHEVA.add(
        "seizure", readers, seized_at="2026-03-14 22:40", region="UZ-SU", items=[*items], **protection
    )
    exhibit = TOSHEVA.add("evidence", readers, exhibit_no="1", object="героин", record=seizure, **SAME, **protection)
    give = TOSHEVA.step(exhibit, "give", to="mia-hq", **SAME)
    KARIMOV.step(exhibit, "take", give=give, **SAME)
    return SimpleNamespace(seizure=seizure, exhibit=exhibit)


def read_list(town: Town, at: str = "mia-hq") -> str:
    return " ".join(town.ok(f"evidence list {WHY}", at=at).split())


@pytest.mark.parametrize(
    "protection",
    [
        pytest.param({}, id="plain"),
        pytest.param({"handling": MARKED}, id="marked", marks=pytest.mark.medium),
        pytest.param({"readers": ["mia-hq"]}, id="sealed", marks=pytest.mark.medium),
    ],
)
def test_list_tells_the_order_of_two_colleagues_steps_and_keeps_the_flag(town, protection):
    exhibit = bring_to_laboratory(**protection).exhibit
    early = SAIDOV.step(exhibit, "result", **RESULT)
    as_seen_apart = SAIDOV.load(exhibit)
    give = KARIMOV.step(exhibit, "give", to="scc-hq", seal_no="A1", net_mass_g="990")
    apart = SAIDOV.step(as_seen_apart, "result", **RESULT | {"report_no": "X-18"})
    late = SAIDOV.step(exhibit, "result", **RESULT | {"report_no": "X-19"})

    [row] = town.json(f"evidence list {WHY}")["rows"]
    timings = [(result["id"], result["give"], result["timing"]) for result in row["results"]]
    assert timings == [(early, give, "before"), (apart, give, "unknown"), (late, give, "later")]
    shown = read_list(town)
    assert (
        "Saidov states: heroin, 995 g left, report X-17 declared as used in analysis: 5 g (0.50%); signed before"
        in shown
    )
    assert shown.index("X-17") < shown.index("the mass differs") < shown.index("CANNOT TELL") < shown.index("LATER")
    assert ("X-17" in town.ok("evidence list")) == ("handling" not in protection)


def test_no_clock_decides_whether_a_result_came_first():
    world = ExhibitWorld()
    world.hire("Chemist", "mia", "mia-hq")
    exhibit = Exhibit(world, "Chemist")
    give = exhibit.step("Chemist", "give", to="scc-hq")
    backdated = replace(exhibit.step("Chemist", "result", **RESULT), time_ms=give.time_ms - 86_400_000)

    state = trace_custody(exhibit._read(exhibit.id), [backdated, give], world.receivers)

    assert [placed.timing for placed in state.statements] == ["later"]


def test_writer_is_warned_of_what_the_list_will_show(town):
    exhibit = bring_to_laboratory().exhibit
    assert SAIDOV.check_step(exhibit, "result", **RESULT) == []
    assert (
        "95 g LESS: 1000 g were last recorded, and this accounts for 905 g"
        in SAIDOV.check_step(exhibit, "result", **RESULT | {"net_mass_g": "900"})[0]
    )
    SAIDOV.step(exhibit, "result", **RESULT)
    assert SAIDOV.check_step(exhibit, "result", **RESULT | {"net_mass_g": "990"}) == []
    assert UMAROV.check_step(exhibit, "result", **RESULT)[0].startswith("doubt: sss-hq has not signed for this exhibit")
    assert "NEVER HELD" not in read_list(town)
    UMAROV.step(exhibit, "result", **RESULT)
    assert "sss-hq HAS NEVER HELD THIS EXHIBIT" in read_list(town)
    case = KARIMOV.add("case", title="Burgut", links=[{"to": exhibit, "relation": "includes"}])
    assert "sss-hq HAS NEVER HELD THIS EXHIBIT" in " ".join(town.page(case).split())


@pytest.mark.medium
def test_another_drug_is_offered_as_a_proposal_or_a_correction_until_it_is_corrected(town):
    ids = bring_to_laboratory(["opium 2 kg", "heroin 1 kg powder"])
    command = f"hamkor fix {ids.seizure[:7]} 'items[1].substance=opium'"
    assert f"To propose a correction: {command}" in town.ok(
        f"evidence result {ids.exhibit} --substance опий {REPORT}", "Saidov"
    )
    assert "already" in town.ok(f"evidence result {ids.exhibit} --substance opium {REPORT}", "Karimov")
    town.carry("mia-hq", "scc-hq")
    assert f"To correct the seizure: {command}" in read_list(town, "scc-hq")

    with listening():
        proposal, again = (
            correct_drug(SAIDOV.start_session(), ids.seizure, 1, stated="heroin", found="opium") for _ in "12"
        )
    assert not again.ids
    town.ok(f"accept {proposal.ids[0].hex()}", "Tosheva")
    assert "hamkor fix" not in read_list(town)


@pytest.mark.medium
def test_withdrawn_void_and_erased_results_offer_no_correction(town):
    exhibit = bring_to_laboratory().exhibit
    withdrawn = KARIMOV.step(exhibit, "result", **RESULT | {"substance": "opium"})
    assert "only officers of mia" in town.refused(f"retract {withdrawn} wrong", "Tosheva")
    town.ok(f"retract {withdrawn} 'another sample'", "Karimov")
    assert f"result {withdrawn[:7]} is withdrawn: another sample" in " ".join(town.page(exhibit).split())
    erased = KARIMOV.step(exhibit, "result", **RESULT | {"substance": "cocaine"})
    town.ok(f"erase {erased} --reason unlawful --yes", "Karimov")
    town.ok(f"erase {erased} --reason unlawful --yes", "mia")
    SAIDOV.step(exhibit, "result", **RESULT | {"substance": "hashish"})
    town.ok("revoke Saidov --all --reason stolen --yes", "mia")

    shown = read_list(town)

    assert "WITHDRAWN by its signer's agency" in shown
    assert "laboratory result mia/mia-hq Saidov: VOID" in shown
    assert not any(word in shown for word in ("cocaine", "hashish", "hamkor fix"))
