"""`handing.json`: a writer takes the key, and a node the turn, that the cases name."""

from contextlib import closing
from pathlib import Path
from random import Random

import pytest

from keys.signing import SigningKey
from ledger.compartments.key_repair import repair_keys, schedule_missing_keys
from ledger.compartments.ring import Ring
from ledger.compartments.scope import compartment
from ledger.search.sqlite.projection import Projection
from tests.conformance.bundles import Case, imported, name_of, valid
from tests.support.vector_readers import at_node


@pytest.mark.parametrize("case", valid("handing"), ids=name_of)
def test_key_is_chosen_and_handed_on(case: Case, tmp_path: Path) -> None:
    with closing(Projection(tmp_path / "search.db")) as index:
        held = at_node(imported(bytes.fromhex(case["hex"])), index)
    [whole] = (compartment(held, one) for one in held.definitions.values())
    [scope] = (one for one in (whole, *(whole.circles or ())) if one.space.hex() == case["space"])
    ring = Ring(SigningKey(bytes.fromhex(case["seed"])))
    names = {secret: name.hex() for name, secret in ring.secrets(held, scope.space).items()}
    turns = [
        [one.asked.hex(), one.wait_ms] for one in schedule_missing_keys(held, ring) if one.scope.space == scope.space
    ]
    mended = repair_keys(held, ring, scope, Random(0).randbytes)
    assert case == case | {
        "author": ring.public.hex(), "key": names.get(mended.secret), "turns": turns,
        "to": sorted(one.hex() for keys in mended.entries for one in (*keys.people, *keys.circles)),
        "carries": sorted(one.hex() for keys in mended.entries for one in keys.carries),
    }  # fmt: skip
