"""The alert that the tests of USB drives carry."""

from protocol.body import encode_record
from tests.support.sealed_town import Town, town  # noqa: F401

ALERT = encode_record("alert", {"to": ["unit-1"], "headline": "Second truck", "kind": "lookout"})
