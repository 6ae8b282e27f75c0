"""The patterns in the types mean what JSON Schema says."""

from protocol.schema import record_problems


def test_a_pattern_ends_at_the_very_end() -> None:
    assert not record_problems("vehicle", {"plate": "01A123BC"})
    assert [problem.field for problem in record_problems("vehicle", {"plate": "01A123BC\n"})] == ["plate"]
