"""What a comparison of several sources finds when they know different forks and cutoffs."""

from io import BytesIO

import pytest

from ledger.audit.compare import Compared, compare
from ledger.audit.run import audit_source
from ledger.audit.source import BundleSource
from ledger.audit.state import Options
from protocol.acts import Revoke, encode_act
from tests.support.audit_runs import branch_of, bundle_with, cut_off, run_of
from tests.support.audit_world import CHARTER, bundle, fork_at, sound_world


@pytest.fixture
def worlds():
    return {"first": sound_world(), "second": sound_world()}


def compare_bundles(streams):
    sources = []
    for name, stream in streams.items():
        source = BundleSource(stream, CHARTER)
        sources.append(Compared(name, audit_source(source, CHARTER, Options()), source.ids_at))
    return compare(sources)


def compare_worlds(worlds):
    return compare_bundles({name: BytesIO(bundle(world)) for name, world in worlds.items()})


def summarize(findings):
    return sorted((finding.kind, finding.owner, finding.seq, finding.source) for finding in findings)


def test_every_fork_is_named_at_its_place_whichever_source_has_more_of_the_log(worlds):
    first, second = worlds.values()
    second.logs["aziza"] = branch_of(first.log("aziza"), 6, 9)
    second.logs["bobur"] = branch_of(first.log("bobur"), 1, 7)
    comparison = compare_worlds(worlds)
    assert summarize(comparison.faults) == [("fork", "aziza", 6, None), ("fork", "bobur", 1, None)]
    (fault,) = (fault for fault in comparison.faults if fault.owner == "bobur")
    first_id, second_id = (world.log("bobur").ids()[1].hex()[:12] for world in (first, second))
    assert fault.found == f"first has {first_id} at seq 1, second has {second_id}"


@pytest.mark.parametrize(("proved_seq", "faults"), [(3, []), (4, [("fork", "aziza", 3, None)])])
def test_proof_of_a_later_fork_does_not_hide_the_one_between_two_sources(worlds, proved_seq, faults):
    first, second = worlds.values()
    second.logs["aziza"] = branch_of(first.log("aziza"), 3, 7)
    second.forks.append(fork_at(second.log("aziza"), proved_seq))
    assert summarize(compare_worlds(worlds).faults) == faults


@pytest.mark.parametrize(("informed", "uninformed"), [("first", "second"), ("second", "first")])
def test_void_entries_may_be_missing_whichever_source_has_the_revocation(worlds, informed, uninformed):
    cut_off(worlds[informed], worlds[informed].log("aziza"), 4)
    del worlds["second"].log("aziza").rows[5:]
    comparison = compare_worlds(worlds)
    assert summarize(comparison.faults) == [("held-back", "Missions", 2, uninformed)]
    assert summarize(comparison.notes) == [("held-back", "aziza", 5, "second")]


def test_source_with_only_the_end_of_a_log_still_knows_that_all_of_it_is_void(worlds):
    first, second = worlds.values()
    log = second.log("aziza")
    second.log("mia").write(encode_act(Revoke(log.key, 0, None, "")), "act")
    comparison = compare_bundles({"first": bundle_with(first), "second": bundle_with(second, run_of(log, 4))})
    assert summarize(comparison.faults) == [("held-back", "Missions", 2, "first")]
    assert summarize(comparison.notes) == [("held-back", "aziza", 0, "second")]


@pytest.mark.parametrize(("informed", "uninformed"), [("first", "second"), ("second", "first")])
@pytest.mark.parametrize(("last_valid", "is_branch_lacking"), [(5, False), (6, True)])
def test_cutoff_in_either_source_settles_a_fork_between_them(
    worlds, informed, uninformed, last_valid, is_branch_lacking
):
    worlds["second"].logs["aziza"] = branch_of(worlds["first"].log("aziza"), 6, 4)
    cut_off(worlds[informed], worlds[informed].log("aziza"), last_valid)
    comparison = compare_worlds(worlds)
    faults = [("held-back", "Missions", 2, uninformed)]
    if is_branch_lacking:
        faults.append(("held-back", "aziza", 6, uninformed))
    assert summarize(comparison.faults) == faults
    assert summarize(comparison.notes) == [("fork", "aziza", 6, None)]
