"""A sealed step on a plain record selects it, and is shown with it, for the readers of the step."""

import pytest

from tests.support.sealed_writers import Writers

pytestmark = pytest.mark.usefixtures("_in_2026")


@pytest.mark.parametrize("layer", ["node", "officer"])
def test_sealed_comment_selects_its_plain_record_in_every_kind_of_search_and_is_news_to_others(layer):
    writers = Writers()
    record, mentioned = (writers.add("mia", "case", title=title) for title in ("Shamol", "Kanal"))
    start = writers.ask("news")["cursor"]
    comment = writers.add_step("scc", record, "comment", layer, text=f"Boysun, see {mentioned.hex()}")
    searches = [{"words": "Boysun"}, {"any_words": ["Denov", "Boysun"]}, {"of_records": [mentioned]}]
    for search in searches:
        hits = writers.ask("find", **{"words": "type:case"} | search)["hits"]
        found = [(hit["id"], [remark["id"] for remark in hit["remarks"]]) for hit in hits if "remarks" in hit]
        assert found == [(record.hex(), [comment.hex()])], search

    def list_news(agency):
        rows = writers.ask("news", after=start, by=writers.officers[agency].public)["rows"]
        return [(row["id"], [step["type"] for step in row["steps"]]) for row in rows]

    assert (list_news("mia"), list_news("scc")) == ([(record.hex(), ["comment"])], [])


def test_plain_record_is_shown_with_the_sealed_file_on_it():
    writers = Writers()
    record = writers.add("mia", "case", title="Shamol")
    file = {"name": "photo.jpg", "size": 9, "sha256": "a" * 64, "chunks": "b" * 64}
    writers.add_step("mia", record, "attach", "node", **file)
    (shown,) = writers.ask("show", prefix=record.hex())["files"]
    assert (shown["name"], shown["sealed"]) == ("photo.jpg", True)


@pytest.mark.parametrize("words", ["", " "])
def test_statistics_need_no_words_although_a_plain_seizure_has_a_sealed_comment(words):
    writers = Writers()
    seizure = writers.add("mia", "seizure", items=[{"substance": "heroin", "amount": "5", "unit": "g"}])
    writers.add_step("mia", seizure, "comment", "node", text="Boysun")
    assert [row["mass_g"] for row in writers.ask("stats", by="substance", words=words)["rows"]] == ["5"]


def test_own_sealed_comment_does_not_move_a_record_up_in_the_news():
    writers = Writers()
    record = writers.add("scc", "case")
    writers.add_step("mia", record, "comment", "node", text="Boysun")
    (row,) = writers.ask("news", after=-1, by=writers.officers["mia"].public)["rows"]
    assert (row["arrival"], row["steps"]) == (writers.arrival_of(record), [])
