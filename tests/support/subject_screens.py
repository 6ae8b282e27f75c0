"""Looks up a plate, phone or person on the page, and takes the screen apart."""

import re
from html import unescape

from tests.support.page_world import Window

SEIZURE = ("add", "seizure", "seized_at=14.03.2025 22:40", "region=UZ-SU", "items=geroin 2 kg kukun")


def search(window: Window, words: str) -> str:
    return unescape(window.get(window.send("/find", {"words": words})))


def part(screen: str, id_: str) -> str:
    """The text of the section with this id; "" if there is none."""
    section = screen.partition(f' id="{id_}">')[2].partition("</section>")[0]
    return " ".join(re.sub("<[^>]*>", " ", section).split())


def verdict(screen: str) -> str:
    """What stands above the facts and events."""
    return screen.partition('id="subject"')[2].partition('class="grid')[0]
