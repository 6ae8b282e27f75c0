"""Whose key is meant by a name: nobody's key ends because another is called nearly so."""

from types import SimpleNamespace
from typing import Any

import pytest

from keys.errors import UsageError
from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from node.requests.core.key_lookup import best_matching_keys, one_standing

NAMES = ("imt-1", "imt-10", "A. Karimov", "B. Karimova", "Ada", "Karimov")
PEOPLE = [
    Standing(PublicKey(bytes([0xA0 + at] * 32)), "node", name, "scc", "imt-1", ()) for at, name in enumerate(NAMES)
]


AUTHORITY: Any = SimpleNamespace(standings={one.key: one for one in PEOPLE})


@pytest.mark.parametrize(
    ("said", "names"),
    [
        ("imt-1", ["imt-1"]), ("IMT-10", ["imt-10"]), ("a. karimov", ["A. Karimov"]), ("karimova", ["B. Karimova"]),
        ("Karimov", ["Karimov"]), ("karim", ["A. Karimov", "B. Karimova", "Karimov"]), ("a1a1", ["imt-10"]),
        ("ada", ["Ada"]), ("a4", ["Ada"]), ("nobody", []),
    ],
)  # fmt: skip
def test_a_whole_name_is_more_than_a_part_of_another(said: str, names: list[str]) -> None:
    if len(names) == 1:
        assert one_standing(AUTHORITY, said).name == names[0]
    else:
        with pytest.raises(UsageError, match="several keys" if names else "no key"):
            one_standing(AUTHORITY, said)


def test_a_name_that_is_also_the_beginning_of_anothers_key_is_both() -> None:
    other = Standing(PublicKey(b"\xad\xa0" + bytes(30)), "officer", "Bek", "scc", "", ())
    assert len(best_matching_keys([*PEOPLE, other], "ada")) == 2
