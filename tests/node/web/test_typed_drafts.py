"""A draft must not come back with less protection, nor after another window has signed it."""

from pathlib import Path

from node.web.core.unsent import UnsentInput
from node.web.screens.typed import _drop_outdated_draft
from tests.support.writing_officers import town as town


def test_draft_that_another_window_has_signed_stays_known_as_gone_when_its_readers_change(town):
    unsent = UnsentInput(key_path=Path("Karimov.key"), saved_drafts={7})
    _drop_outdated_draft(unsent, 7)
    assert unsent.saved_drafts == {7}
