"""The tests of one file share a town."""

from tests.support.writing_officers import town

__all__ = ["town"]
