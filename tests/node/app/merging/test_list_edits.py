"""Officers correct the same lists at two nodes that are apart. Nothing that either wrote is dropped unasked."""

from collections.abc import Iterator
from contextlib import chdir

import pytest

from keys.errors import LocalError
from node.cli.commands.write import fix
from node.text.changes import proposal_lines
from tests.support.raw_writing import attest_everywhere
from tests.support.sealed_town import answering
from tests.support.two_correctors import HERE, ITEMS, OTHER_AGENCY, Correctors

SETTLE_FIRST = "Resolve the conflict first"


@pytest.fixture(scope="module")
def town(town_folder) -> Iterator[Correctors]:
    with chdir(town_folder):
        yield Correctors()


def suspects_and_amounts(town: Correctors, record: str, by: str = "") -> tuple[list[str], list[str]]:
    fields = town.fields(record, by)
    return sorted(fields["suspects"]), [item["amount"] for item in fields["items"]]


@pytest.mark.medium
def test_additions_and_corrections_of_different_items_all_apply(town: Correctors) -> None:
    record = town.fix_apart("suspects+=Boboev items[0].amount=2.5", "suspects+=Choriev items[1].amount=300")
    assert suspects_and_amounts(town, record) == (["Aliev", "Boboev", "Choriev"], ["2.5", "300", "1"])
    assert town.run(f"conflicts {record}")[0] == 1
    assert "is not a valid choice" in town.refused(f"conflicts {record} --take suspects=1", *HERE)
    town.ok(f"fix {record} suspects-=Aliev items[2].amount=4", *HERE)
    assert suspects_and_amounts(town, record) == (["Boboev", "Choriev"], ["2.5", "300", "4"])


@pytest.mark.medium
def test_words_stay_with_their_items(town: Correctors) -> None:
    record = town.fix_apart("'items+=kokain 5 g kukun'", "items[0].amount=3")
    town.ok(f"fix {record} items[1].amount=300", *HERE)
    words = [typed.get("text") for typed in town.fields(record)["items_as_written"]]
    assert words == [None, None, "gashish 1 kg kukun", "kokain 5 g kukun"]


def test_one_element_is_in_conflict_and_is_settled_alone(town: Correctors) -> None:
    record = town.fix_apart("items[0].amount=2.5 items[2].amount=7", "items[0].amount=3 items[1].amount=300")
    shown = town.page(record)
    for output in (shown, town.ok(f"conflicts {record}")):
        page = output.partition("corrected")[0]
        assert "heroin 2.5 kg powder" in page
        assert "heroin 3 kg powder" in page
        assert "{" not in page
    assert "opium 300 g" in shown.partition("IN CONFLICT")[0]
    assert "изъято, № 1: " in town.ok(f"show {record} --lang ru")
    for edit in ("items[1].amount=5", "items[0].purity_pct=5", "'items+=kokain 5 g kukun'", "items-=opiy"):
        assert SETTLE_FIRST in town.refused(f"fix {record} {edit}", *HERE)
    assert SETTLE_FIRST in town.refused(f"fix {record} items[1].amount=5", *OTHER_AGENCY)
    town.ok(f"fix {record} suspects+=Boboev", *HERE)
    assert "items[0]=1..2" in town.refused(f"conflicts {record} --take items[1]=1", *HERE)
    town.ok(f"conflicts {record} {town.take(record, 'items[0]', '3 kg')}", *HERE)
    assert town.amounts(record) == ["3", "300", "7"]


@pytest.mark.medium
def test_typing_the_disputed_amount_settles_it(town: Correctors) -> None:
    record = town.fix_apart("items[0].amount=2.5", "items[0].amount=3 items[1].amount=300")
    town.ok(f"fix {record} items[0].amount=2.7", *HERE)
    assert town.amounts(record) == ["2.7", "300", "1"]


@pytest.mark.medium
def test_all_conflicts_of_a_field_are_settled_together(town: Correctors) -> None:
    record = town.fix_apart("items[0].amount=2.5 items[2].amount=7", "items[0].amount=3 items-=gashish")
    heroin, hashish = town.take(record, "items[0]", "2.5 kg"), town.take(record, "items[2]", "removed")
    assert "items[2] is in conflict too" in town.refused(f"conflicts {record} {heroin}", *HERE)
    town.ok(f"conflicts {record} {heroin} {hashish}", *HERE)
    assert town.amounts(record) == ["2.5", "250"]


@pytest.mark.medium
def test_choice_for_the_whole_field_keeps_what_has_merged(town: Correctors) -> None:
    record = town.fix_apart("items[0].amount=2.5 items[2].amount=7", "items[0].amount=3 items[1].amount=300")
    offered = town.json(f"conflicts {record}")[0]["conflicts"]["items"][1]["value"]
    town.ok(f"conflicts {record} --take items=2", *HERE)
    assert town.fields(record)["items"] == offered
    assert town.amounts(record)[1:] == ["300", "7"]


@pytest.mark.medium
def test_whole_list_that_is_chosen_does_not_get_the_words_of_the_other(town: Correctors) -> None:
    for number in (1, 2):
        record = town.sign_seizure("geroin 2 kg kukun; opiy 250 g kukun")
        town.fix_apart("items-=geroin", "items-=opiy", record)
        assert "{" not in town.ok(f"conflicts {record}")
        town.ok(f"conflicts {record} --take items={number}", *HERE)
        assert "items_as_written" not in town.fields(record)


@pytest.mark.medium
def test_adding_to_a_text_in_conflict_is_refused(town: Correctors) -> None:
    record = town.fix_apart("narrative=one", "narrative=two")
    assert SETTLE_FIRST in town.refused(f"fix {record} narrative+=three", *HERE)
    town.ok(f"fix {record} narrative=three", *HERE)
    assert town.fields(record)["narrative"] == "three"


def test_accepted_proposal_changes_only_what_it_proposed(town: Correctors) -> None:
    record = town.sign_seizure()
    town.ok(f"fix {record} suspects+=Boboev items[1].amount=300 items[2].amount=2", *OTHER_AGENCY)
    town.ok(f"fix {record} suspects+=Choriev items[2].amount=9", *HERE)
    town.ok(f"fix {record} suspects-=Aliev items-=geroin", *HERE)
    town.ok(f"accept {record}", *HERE)
    assert town.fields(record)["suspects"] == ["Choriev", "Boboev"]
    assert town.amounts(record) == ["300", "2"]


@pytest.mark.medium
def test_open_proposal_shows_only_its_own_change(town: Correctors) -> None:
    record = town.sign_seizure()
    town.ok(f"fix {record} suspects+=Boboev items-=geroin place=Olot", *OTHER_AGENCY)
    town.ok(f"fix {record} suspects+=Choriev items[2].amount=9 place=Kogon", *HERE)
    for request in (town.json(f"show {record}"), town.json(f"conflicts {record}")[0]):
        [proposal] = request["proposals"]
        assert sorted(proposal_lines(proposal)) == ["place: Kogon → Olot", "suspects: + Boboev", "− heroin 2 kg powder"]
    town.ok(f"accept {record}", *HERE)


@pytest.mark.medium
def test_accepting_does_not_settle_another_conflict(town: Correctors) -> None:
    record = town.sign_seizure()
    town.ok(f"fix {record} items[1].amount=300", *OTHER_AGENCY)
    town.fix_apart("items[0].amount=2.5", "items[0].amount=3", record)
    assert SETTLE_FIRST in town.refused(f"accept {record}", *HERE)
    town.ok(f"conflicts {record} {town.take(record, 'items[0]', '3 kg')}", *HERE)
    town.ok(f"accept {record}", *HERE)
    assert town.amounts(record) == ["3", "300", "1"]


@pytest.mark.medium
def test_proposal_that_cannot_be_combined_is_refused(town: Correctors) -> None:
    record = town.sign_seizure("geroin 2 kg kukun; opiy 250 g kukun")
    town.ok(f"fix {record} items-=geroin", *OTHER_AGENCY)
    town.ok(f"fix {record} items-=opiy", *HERE)
    assert "cannot be combined" in town.refused(f"accept {record}", *HERE)


@pytest.mark.medium
def test_correction_that_is_sent_later_keeps_what_arrived_meanwhile(
    town: Correctors, monkeypatch: pytest.MonkeyPatch
) -> None:
    record = town.sign_seizure()

    def fail(*_arguments: object, **_options: object) -> None:
        raise LocalError("the node does not answer")

    with monkeypatch.context() as patch, answering():
        patch.setattr(fix, "_ask_changes", lambda _session, _target: {"suspects": ["Aliev", "Boboev"]})
        patch.setattr(fix, "write_changes", fail)
        assert "NOT SENT" in town.refused(f"fix {record}", *HERE)
    town.ok(f"fix {record} suspects+=Choriev", "Saidov")
    with answering("yes"):
        town.ok(f"fix {record}", *HERE)
    assert sorted(town.fields(record)["suspects"]) == ["Aliev", "Boboev", "Choriev"]


@pytest.mark.medium
def test_list_that_a_merge_made_too_long_may_be_edited_but_not_grow(town: Correctors) -> None:
    record = town.sign_seizure(suspects=[f"Name {number}" for number in range(199)])
    town.fix_apart("suspects+=Boboev", "suspects+=Choriev", record)
    assert "at most 200" in town.refused(f"fix {record} suspects+=Davronov", *HERE)
    assert "is invalid" in town.refused(f"fix {record} suspects[200]:={{}}", *HERE)
    town.ok(f"fix {record} suspects[0]=Aliev", *HERE)
    assert len(town.fields(record)["suspects"]) == 201


@pytest.mark.medium
def test_marked_record_hides_its_conflicts_without_a_purpose(town: Correctors) -> None:
    record = town.fix_apart("suspects[0]=Boboev", "suspects[0]=Choriev handling.tlp=AMBER")
    for command in ("show", "conflicts"):
        assert "Boboev" not in "".join(town.run(f"{command} {record} --json")[1:])
        assert "Boboev" in town.ok(f"{command} {record} --why 'case 17/2026'")


@pytest.mark.medium
def test_sealed_record_merges(town: Correctors) -> None:
    record = town.new_seizure(f"{ITEMS} suspects=Aliev --to mia-hq --to scc-hq")
    town.ok(f"fix {record} suspects+=Davronov", *OTHER_AGENCY)
    town.fix_apart("suspects+=Boboev items[0].amount=2.5", "suspects+=Choriev items[0].amount=3", record)
    town.ok(f"conflicts {record} {town.take(record, 'items[0]', '3 kg', 'Karimov')}", *HERE)
    town.ok(f"accept {record}", *HERE)
    suspects, amounts = suspects_and_amounts(town, record, "Karimov")
    assert (suspects, amounts) == (["Aliev", "Boboev", "Choriev", "Davronov"], ["3", "250", "1"])


def test_history_shows_each_change_as_its_writer_saw_it_and_a_proof_names_both_authors(town: Correctors) -> None:
    record = town.fix_apart("suspects+=Boboev items[0].amount=2.5", "suspects+=Choriev items[1].amount=300")
    history = town.ok(f"history {record}")
    for change in ("suspects: + Boboev", "suspects: + Choriev", "heroin 2 → 2.5 kg", "opium 250 → 300 g"):
        assert change in history
    attest_everywhere(town)
    town.ok(f"prove {record} -o merged.proof")
    lines = town.run("verify merged.proof --charter charter")[1].splitlines()
    [line] = [line for line in lines if line.strip().startswith("Choriev") and "Saidov" in line and "Karimov" in line]
    assert any(other.strip().startswith("Boboev") and other.endswith(line.partition("  (")[2]) for other in lines)
