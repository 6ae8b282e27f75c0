"""A sample report, and a parser for its HTML."""

from html.parser import HTMLParser
from typing import Any

NASTY = "<script>alert('x')</script>\u202e & \"q\""
REPORT: dict[str, Any] = {
    "query": NASTY, "made_ms": 1_773_500_000_000, "network": "test", "node": "imt-4", "entries": 311,
    "not_heard": [{"name": "imt-6", "heard_ms": 1_773_400_000_000}, {"name": "imt-2", "heard_ms": None}],
    "records": [
        {"id": "a" * 64, "short": "aaaaaaa", "type": "seizure", "time": "2026-03-14T22:40:00+05:00", "time_ms": 1,
         "region": "UZ-SU", "place": NASTY, "agency": "scc", "unit": "imt-4", "author": "Z", "summary": NASTY,
         "status": "disputed", "conflicts": 2},
    ],
    "records_total": 5,
    "regions": {"UZ-SU": {"name": "Surxondaryo", "count": 3, "mass_g": "24350"}, "UZ-TK": {"name": "Toshkent shahri"}},
    "substances": [
        {"substance": "heroin", "name": "geroin", "count": 3, "mass_g": "24350.5", "other": {"tablet": "500"}},
    ],
    "months": [{"month": f"20{year}-{month:02d}", "count": month, "mass_g": "1"} for year in (22, 23, 24, 25)
               for month in range(1, 13)],
    "agencies": [{"agency": "scc", "count": 3, "mass_g": "1234567"}],
    "double": {"same": 2, "possibly": 1},
    "conflicts": [{"short": "bbbbbbb", "type": "seizure", "field": "place", "values": [
        {"value": NASTY, "who": "Z", "time_ms": 1}, {"value": None, "who": "Y", "time_ms": 2}]}],
    "requests": [{"short": "ccccccc", "question": NASTY, "from": "oct", "to": ["imt-1"], "urgency": "urgent",
                  "due_ms": 1_773_500_000_000, "state": "overdue"}],
}  # fmt: skip


class Page(HTMLParser):
    """Reads a page; fails on tags that do not close in order."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.open: list[str] = []
        self.tags: list[str] = []
        self.words: list[str] = []
        self.told: list[str] = []  # attributes that a person hears or sees
        self.ids: list[str] = []
        self.feed(text)
        self.close()
        assert self.open == []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.note(tag, attrs)
        if tag != "meta":
            self.open.append(tag)

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.note(tag, attrs)

    def note(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.tags.append(tag)
        assert not any(name.startswith("on") or name in ("href", "src", "xlink:href", "action") for name, _ in attrs)
        self.told += [value or "" for name, value in attrs if name in ("title", "aria-label")]
        self.ids += [value or "" for name, value in attrs if name == "id"]

    def handle_endtag(self, tag: str) -> None:
        assert self.open.pop() == tag

    def handle_data(self, data: str) -> None:
        if data.strip() and "style" not in self.open:
            self.words.append(data.strip())
