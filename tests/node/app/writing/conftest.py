"""The town in which these tests write."""

from tests.support.sealed_town import town
from tests.support.write_path import shared_town

__all__ = ["shared_town", "town"]
