"""The Node.js implementation merges random histories exactly as the Python one does."""

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest

from ledger.records.document import FIELD
from ledger.records.merged_field import ITEM_WORDS
from protocol.entry import EntryId
from tests.support.merge_histories import History, crowded_history

pytestmark = [pytest.mark.interop, pytest.mark.usefixtures("nodejs")]

PROGRAM = """
import { readFileSync } from "node:fs";
import { mergeOf } from "./merge.mjs";
const merges = JSON.parse(readFileSync(0, "utf8")).map(({ name, sides, steps, record }) => {
  const history = new Map(steps.map(({ id, named, sets }) => [id, { named, sets: new Map(Object.entries(sets)) }]));
  return mergeOf(name, sides, history, record);
});
process.stdout.write(JSON.stringify(merges));
"""


def describe_step(history: History, op: EntryId) -> dict[str, Any]:
    operation = history.operations[op]
    named = [ref.hex() for ref in operation.refs[1:] if ref.hex() != operation.fields.get("proposal")]
    return {"id": op.hex(), "named": named, "sets": history.values(op) if operation.agency == "mia" else {}}


@pytest.mark.parametrize("seeds", [range(150), pytest.param(range(150, 3000), marks=pytest.mark.slow)], ids=str)
def test_both_implementations_merge_alike(seeds: range) -> None:
    questions, expected = [], []
    for seed in seeds:
        history, name, nodes = crowded_history(seed)
        for held in nodes:
            document = history.document(held)
            sides = [op.hex() for op in sorted(document.slots[FIELD + name])]
            steps = [describe_step(history, op) for op in {history.record, *held}]
            questions.append({"name": name, "sides": sides, "steps": steps, "record": history.record.hex()})
            merged = document.merged.get(name)
            expected.append(
                merged
                and {
                    "value": merged.fields()[name],
                    "words": merged.fields().get(ITEM_WORDS),
                    "conflicts": {path: [option.value for option in some] for path, some in merged.conflicts().items()},
                }
            )
    command = ["node", "--input-type=module", "--eval", PROGRAM]
    done = subprocess.run(
        command, input=json.dumps(questions), cwd=Path(__file__).parent, capture_output=True, text=True, check=True
    )
    for question, wanted, found in zip(questions, expected, json.loads(done.stdout), strict=True):
        assert found == wanted, question["record"]
    assert sum(1 for merge in expected if merge and merge["conflicts"]) > len(seeds) / 2
