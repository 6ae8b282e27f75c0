"""The page's scripts and styles use nothing that the oldest supported browsers lack, by MDN's compatibility data."""

import json
import subprocess
from pathlib import Path

import pytest

from node.web.core.browsers import OLDEST_BROWSERS
from tests.support.paths import ROOT

pytestmark = pytest.mark.browser
MDN_NAMES = {
    "Chrome": ("chrome", "chrome_android", "edge"),
    "Firefox": ("firefox",),
    "Safari": ("safari", "safari_ios"),
}
OPTIONAL = {
    "wakeLock", "released", "vibrate",  # `watch.js` checks for them, and says if the screen may switch off
    "audioSession",  # only Safari has it, and needs it
    "field-sizing", "resize", "resize: vertical", "user-select",  # a text box scrolls instead; the last is prefixed
    "movementX", "movementY",  # of the mouse
    "lost", "node", "page", "path", "size", "token", "watch",
    "country", "draw", "number", "opened",  # our own names, which some new interface has too
}  # fmt: skip


def list_lacking(folder: Path) -> set[str]:
    browsers = [
        f"{mdn_name}={'.'.join(map(str, version))}"
        for name, version in OLDEST_BROWSERS.items()
        for mdn_name in MDN_NAMES[name]
    ]
    names = json.loads(subprocess.check_output(["node", ROOT / "tests/browser/features.mjs", folder, *browsers]))
    return {name for name in names if not name.startswith("cursor: ")}


def test_oldest_browsers_have_every_feature_that_the_page_needs() -> None:
    assert list_lacking(ROOT / "node/web/static") - OPTIONAL == set()


def test_newer_features_are_recognised(tmp_path: Path) -> None:
    (tmp_path / "a.css").write_text(
        "a { color: color-mix(in srgb, red, blue); &:popover-open { text-wrap: balance; } }"
    )
    (tmp_path / "a.js").write_text("[].toSorted(); Promise.withResolvers();")
    assert list_lacking(tmp_path) >= {"color-mix", "&", "popover-open", "text-wrap", "toSorted", "withResolvers"}
