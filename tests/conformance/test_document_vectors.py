"""The records among the vectors say what the hand-written cases expect, in whatever order the steps come."""

from random import Random
from typing import Any

import pytest

from ledger.records.document import FIELD, FILE, LINK, RETRACTED, REVIEWED, TAG, fold
from ledger.records.withdrawals import find_withdrawn
from ledger.search.operations import operation
from ledger.search.reviews import stated_ms
from protocol.codec import encode
from tests.conformance.bundles import imported, name_of, valid


@pytest.mark.parametrize("case", valid("document"), ids=name_of)
def test_what_a_record_says(case: dict[str, Any]) -> None:
    ledger = imported(bytes.fromhex(case["hex"]))
    entries = [arrived.entry for arrived in ledger.arrived(0)[0]]
    counting = [operation(ledger, entry) for entry in entries if entry.kind != "act" and ledger.status(entry) == "ok"]
    created = next(one for one in counting if one.id.hex() == case["record"])
    for seed in range(5):
        steps = [one for one in counting if one is not created]
        Random(seed).shuffle(steps)
        found = fold(created, steps)
        values = {name: [said.value for said in values] for name, values in found.standing(FIELD)}
        assert {name: sorted(map(encode, said)) for name, said in values.items()} == {
            name: sorted(map(encode, said)) for name, said in case["fields"].items()
        }
        assert sorted(found.merged) == case.get("merged", [])
        assert {name: found.fields().get(name) for name in case.get("current", {})} == case.get("current", {})
        assert {
            name: [option.value for option in options]
            for merged in found.merged.values()
            for name, options in merged.conflicts().items()
        } == case.get("element_conflicts", {})
        assert sorted(found.members(TAG)) == case["tags"]
        assert [slot.split(":", 1) for slot in sorted(found.members(LINK))] == case["links"]
        assert sorted(found.members(FILE)) == case["files"]
        assert [said.value for _, stands in found.standing(RETRACTED) for said in stands] == case["retracted"]
        days = sorted(str(said.value["review_at"]) for _, stands in found.standing(REVIEWED) for said in stands)  # type: ignore[index,call-overload]
        assert days == case.get("reviewed", days)
        assert stated_ms(found) == case.get("review_ms", stated_ms(found))
        assert sorted(known.hex() for known in found.proposals) == case["proposals"]
        comments = [step for step in steps if step.step == "comment"]
        assert [step.hex() for step in find_withdrawn(found, comments)] == case.get("withdrawn", [])
