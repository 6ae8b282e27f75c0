"""Opens every screen of the page that shows records, and compares it with the model's view."""

import re

from node.web.app import ADDRESSES
from tests.histories.model import HOME
from tests.histories.officers import PASSPHRASE, REVOCABLE
from tests.histories.outputs import stems, words_of
from tests.support.page_world import serving_officer

# These screens show only what records say now. The others also show corrections, remarks and proposals.
CURRENT_SCREENS = ("/custody", "/cases", "/picture", "/picture/preview", "/picture/report", "/network", "/review")
OTHER_SCREENS = ("/analysis", "/analysis/records", "/due", "/", "/frame", "/board", "/handover", "/map")
RECORD_SCREENS = (
    "/r/{id}",
    "/r/{id}/correct",
    "/r/{id}/update",
    "/r/{id}/paper",
    "/r/{id}/new/{type}",
    "/r/{id}/map",
    "/r/{id}/sighting",
)
SEARCH_SCREENS = ("/found/{token}", "/found/{token}/new/{type}", "/links/{token}", "/found/{token}/map")
WITHOUT_RECORDS = (
    "/new/{type}",
    "/import",
    "/pocket",
    "/found/{token}/sighting/{id}",  # it is "/r/{id}/sighting" with one target chosen
    "/import/{token}",
    "/r/{id}/file/{token}",
    "/upload/{token}",
    "/download/{token}",  # a file that an export has made
    "/{anything:path}",
)
_BUSIEST_COUNT = 4  # most happens to the first records, so all their screens are opened


def list_unknown_screens():
    known = {*CURRENT_SCREENS, *OTHER_SCREENS, *RECORD_SCREENS, *SEARCH_SCREENS, *WITHOUT_RECORDS}
    return {address.removeprefix("GET ") for address in ADDRESSES if address.startswith("GET ")} - known


def check_page(outputs):
    """Look at the page as an officer of the node who gives no purpose."""
    view = outputs.view
    officer = next(name for name, home in HOME.items() if home == view.node and name not in REVOCABLE)
    with serving_officer(view.node, officer, PASSPHRASE) as served:
        window = served.window

        def read(path):
            reply = window.request("GET", path)
            assert reply.status < 500, (path, reply.text)
            return outputs.expect_allowed(reply.text, path)

        for path in CURRENT_SCREENS:
            outputs.expect_current(read(path), path)
        screens = {path: read(path) for path in OTHER_SCREENS}
        for number, record in enumerate(view.records.values()):
            paths = RECORD_SCREENS if number < _BUSIEST_COUNT else RECORD_SCREENS[:1]
            texts = [read(path.format(id=record.id, type="alert")) for path in paths]
            assert record not in view.shown or stems(record.certain_words) <= words_of(texts[0]), record.id
        _check_needs_you(view, screens["/"])
        for record in view.shown[:_BUSIEST_COUNT]:
            if "list" in record.creation.value:
                _check_subject(outputs, window, read, next(iter(record.creation.value["list"])))


def _check_needs_you(view, screen):
    for record in view.shown:
        is_for_us = record.creation.value.get("to") == view.node and "cancels" not in record.creation.value
        if (
            is_for_us
            and record.status == "stands"
            and not record.has_void_steps
            and record.response_state() != "answered"
        ):
            assert f"/r/{record.id[:7]}" in screen, f"{record.id} does not wait on the first screen"


def _check_subject(outputs, window, read, word):
    """Look a person or plate up, which may have been corrected away, and draw its chart."""
    address = window.send("/find", {"words": word})
    token = re.search(r"/found/([^/?]+)", address)[1]
    for path in (address, f"/found/{token}?list=1", f"/found/{token}/new/alert", f"/found/{token}/map"):
        read(path)
    chart = read(window.send("/links", {"entity": f"{'Person' if ' ' in word else 'Vehicle'}:{word}"}))
    has_label = "retracted" in chart.lower()
    facts = {other for record in outputs.view.shown if has_label or not record.is_retracted for other in record.words}
    assert words_of(chart) <= stems({*facts, word}), "the chart ties something that no record says"
