"""When a new person is compared with those on record, and when a retraction must be confirmed."""

import pytest

from node.app.writing.gate.dependents import list_dependents
from protocol import list_limits
from tests.support.writing_officers import KARIMOV, TOSHEVA, imported

pytestmark = pytest.mark.usefixtures("town")


@pytest.mark.parametrize(
    ("name", "shared"),
    [("Balakov Rustam", {"date_of_birth": "1979-05-01"}), ("Dorimov Firuz", {"phones": ["+998901234567"]})],
)
def test_new_person_is_offered_the_record_with_the_same_birthday_or_phone_unless_it_is_imported(name, shared):
    known = TOSHEVA.add("person", names=[{"name": name}], **shared)
    person = KARIMOV.sign(new := KARIMOV.draft_record("person", names=[{"name": name}], **shared))
    [offer] = KARIMOV.follow_up(new, ids=[person])
    assert (offer.kind, offer.records) == ("same_person", (known,))
    assert offer.advice.strip() == f"To join them: hamkor same {person[:7]} {known[:7]}"
    assert KARIMOV.follow_up(imported(new), ids=[person]) == []


def test_writer_of_too_many_new_persons_is_told_that_they_were_not_compared(monkeypatch):
    new = KARIMOV.draft_record("person", names=[{"name": "Lutakov Olim"}])
    comment = KARIMOV.draft_step(KARIMOV.sign(new), "comment", text="Seen")
    monkeypatch.setattr(list_limits, "DETAIL_ROWS", 1)
    [notice] = KARIMOV.follow_up(new, new)
    assert notice.with_advice() == "The new persons were not compared with those on record (hamkor same)."
    assert KARIMOV.follow_up(new, comment, imported(new)) == []


def test_owners_retraction_asks_about_the_ties_that_it_ends():
    other = TOSHEVA.add("person", names=[{"name": "Mirakov Jasur"}])
    links = [{"to": other, "relation": "same_person"}]
    person = KARIMOV.load(KARIMOV.add("person", names=[{"name": "Temurov Anvar"}], links=links))
    for ended in (person, TOSHEVA.load(other)):
        [tie] = list_dependents(KARIMOV.start_session(), [ended])
        assert (tie.kind, {ended.record.hex(), *tie.notice.records}) == ("ended-tie", {other, person.record.hex()})
