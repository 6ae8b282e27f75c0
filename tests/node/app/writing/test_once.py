"""A name under which nothing was signed stays free. tests/node/library/test_once.py has the rest."""

import pytest

from node.app.writing.once import write_once
from node.app.writing.path import write_record
from tests.support.write_path import session_of


@pytest.mark.medium
def test_write_that_was_noted_but_never_left_the_program_is_done_again_and_then_never_again(town):
    def write_case():
        session = session_of()
        return write_once(session, "row 1", "Burgut", lambda: write_record(session, "case", {"title": "Burgut"})).ids

    def die_after_the_note():
        dying.writing.signed.before_first(bytes(32))
        raise KeyboardInterrupt

    dying = session_of()
    with pytest.raises(KeyboardInterrupt):
        write_once(dying, "row 1", "Burgut", die_after_the_note)
    (written,) = write_case()
    assert write_case() == (written,)
    assert [hit["id"] for hit in town.json("find type:case")["hits"]] == [written.hex()]
