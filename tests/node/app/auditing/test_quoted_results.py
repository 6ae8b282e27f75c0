"""A proof of a seizure quotes a laboratory's result only if all who may read the seizure may read that too."""

import pytest

from node.app.auditing.contradictions import _is_more_protected


def readable_by(*people):
    return {"sealed": {"readers": [{"people": list(people)}]}} if people else {}


@pytest.mark.parametrize(("result", "seizure", "is_left_out"), [
    (["Karimov"], ["Karimov", "Tosheva"], True), (["Karimov", "Tosheva"], ["Karimov"], False),
    (["Karimov"], ["Karimov"], False), (["Karimov"], [], True), ([], ["Karimov"], False),
])  # fmt: skip
def test_result_with_fewer_readers_is_left_out(result, seizure, is_left_out):
    assert _is_more_protected(readable_by(*result), readable_by(*seizure)) == is_left_out
