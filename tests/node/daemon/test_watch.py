"""The daemon's watch, while the indexer works beside it."""

import pytest

from ledger.search.sqlite.projection import Projection
from tests.support.office import Office
from tests.support.watcher import Watcher


@pytest.mark.medium
def test_an_entry_that_is_indexed_during_a_search_is_reported_once(tmp_path, monkeypatch):
    office = Office(tmp_path, nodes=1)
    watcher = Watcher(office.nodes[0].home.path, {"words": "Watched"})
    first = office.write(0, "add", "vehicle", "plate=01A111AA", "make=Watched", by=0)
    assert [line["id"] for line in watcher.read_news()] == [first]
    second = office.write(0, "add", "vehicle", "plate=01A222AA", "make=Watched", by=0)

    # A search reads the index's cursor first. Here the indexer commits the second record just after that.
    progress = Projection.progress

    def earlier_progress(index, ledger):
        return progress(index, ledger)._replace(cursor=index.cursor() - 1, skimmed=index.cursor() - 1)

    with monkeypatch.context() as patch:
        patch.setattr(Projection, "progress", earlier_progress)
        lines = watcher.read_news()
    assert [line["id"] for line in lines + watcher.read_news()] == [second]
    office.ok(0, "fix", first, "model=Cobalt", by=0)
    assert [(line["id"], line.get("change")) for line in watcher.read_news()] == [(first, "corrected")]


@pytest.mark.medium
def test_an_alert_is_reported_as_cancelled_even_if_its_cancellation_matches_too(tmp_path):
    office = Office(tmp_path, nodes=1)
    watcher = Watcher(office.nodes[0].home.path, {"words": "type:alert"})
    alert = office.write(0, "alert", "send", "--to=unit-0", "--target=01A111AA", "Stop it", "--yes", by=0)
    assert [line["id"] for line in watcher.read_news()] == [alert]
    cancellation = office.write(0, "alert", "cancel", alert, "Found", "--yes", by=0)
    lines = [(line["id"], line.get("change")) for line in watcher.read_news()]
    assert lines == [(cancellation, None), (alert, "cancelled")]
    office.ok(0, "alert", "cancel", alert, "--undo", by=0)
    assert (alert, "restored") in [(line["id"], line.get("change")) for line in watcher.read_news()]
