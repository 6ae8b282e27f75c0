"""The shared parts of self-contained HTML pages, for the screen or for A4.

Users' text is cleaned and escaped. A page has no script or link, and fetches nothing.
"""

from collections.abc import Callable, Iterable, Sequence
from html import escape
from typing import Final

from node.text.formatting import exercise_banner
from node.text.i18n import _, noted
from protocol.charter import exercise_name
from protocol.zone import ZONE_NAME, written

_SEALED: Final = noted("sealed")
MS_MAX: Final = 253_402_214_400_000  # the last day of the year 9999, in any zone
STYLE: Final = """
:root { font: 15px/1.45 system-ui, "Noto Sans", "DejaVu Sans", sans-serif; color: #1c1c1c; background: #fff; }
body { max-width: 980px; margin: 1.5rem auto; padding: 0 1rem; }
h1 { font-size: 1.6rem; line-height: 1.25; margin: 0 0 .3rem; overflow-wrap: anywhere; }
h2 { font-size: 1.15rem; margin: 2rem 0 .7rem; padding-bottom: .15rem; border-bottom: 2px solid #1c1c1c; }
p.made { margin: 0; color: #444; }
ul.figures { display: flex; flex-wrap: wrap; list-style: none; margin: 1rem 0 0; padding: 0; border: 1px solid #888; }
ul.figures li { flex: 1 1 8rem; padding: .5rem .8rem; border-right: 1px solid #ccc; font-size: .82rem; color: #444; }
ul.figures li:last-child { border-right: 0; }
ul.figures strong { display: block; font-size: 1.35rem; line-height: 1.3; color: #1c1c1c; }
.warning { border: 2px solid #1c1c1c; border-left: 10px solid #a33; padding: .6rem .9rem; margin: 1rem 0; }
.warning ul { margin: .3rem 0 0; padding-left: 1.4rem; }
.warning strong::before { content: "\\26A0\\FE0E\\00A0"; }
table { border-collapse: collapse; width: 100%; font-size: .86rem; }
th, td { text-align: left; vertical-align: top; padding: .28rem .5rem; border-bottom: 1px solid #ccc; }
th { border-bottom: 1.5px solid #555; }
td { overflow-wrap: anywhere; unicode-bidi: isolate; white-space: pre-line; }
td.s, th.s { white-space: nowrap; }
td.n, th.n { text-align: right; font-variant-numeric: tabular-nums; white-space: nowrap; }
td.w { min-width: 14rem; } td.p { min-width: 7.5rem; } span.s { white-space: nowrap; }
table.chart { table-layout: fixed; } th.name, th.beside { width: 25%; } th.bar { width: 26%; } th.n { width: 12%; }
code { font-size: .95em; } .late { font-weight: 700; text-decoration: underline; } .mark { font-weight: 600; }
figure { margin: 0; } figcaption, .note { font-size: .82rem; color: #444; margin: .4rem 0 0; }
svg { display: block; max-width: 100%; height: auto; } svg text { font-family: inherit; }
ul.values { margin: 0; padding-left: 1.1rem; white-space: normal; }
table.sheets { font-size: inherit; } table.sheets > * > tr > td { border: 0; padding: 0; white-space: normal; }
table.sheets > thead > tr > td, table.sheets > tfoot > tr > td { padding: .3rem 0 .6rem; text-align: center; }
.handling { display: inline-block; border: 2px solid #a33; padding: 0 .8rem; font-weight: 700; }
footer { margin-top: 2rem; border-top: 1px solid #888; }
@page {
  size: A4; margin: 15mm 14mm 17mm;
  @bottom-center { content: counter(page) " / " counter(pages); font-size: 8pt; }
}
@media print {
  :root { font-size: 9.5pt; } body { max-width: none; margin: 0; padding: 0; }
  h1, h2 { break-after: avoid; } figure, tr, .warning, ul.figures { break-inside: avoid; }
  section.rows { break-before: page; } thead { display: table-header-group; } tfoot { display: table-footer-group; }
  table.sheets > tbody > tr { break-inside: auto; }
  * { print-color-adjust: exact; -webkit-print-color-adjust: exact; }
}
"""


def whole_page(
    title: str,
    lang: str,
    parts: Iterable[str],
    mark: str = "",
    network: str = "",
    style: str = "",
    translate: Callable[[str], str] = _,
) -> str:
    """Return a complete page. `parts` are HTML; empty ones are left out.

    `mark` is the handling mark, which is shown at the top and on every sheet. If `network` is an exercise, that is
    shown beside it. On paper the mark is the header and footer of an enclosing table, which browsers repeat on each
    sheet.
    """
    body = "\n".join(part for part in parts if part)
    mark = " · ".join(word for word in (exercise_banner(exercise_name(network), translate), mark) if word)
    if mark:
        mark_row = f'<tr><td><span class="handling">{escaped(mark)}</span></td></tr>'
        body = (
            f'<table class="sheets" role="presentation">\n<thead>{mark_row}</thead>\n<tfoot>{mark_row}</tfoot>\n'
            f"<tbody><tr><td>\n{body}\n</td></tr></tbody>\n</table>"
        )
    return (
        f'<!DOCTYPE html>\n<html lang="{escape(lang)}">\n<head>\n<meta charset="utf-8">\n'
        '<meta http-equiv="Content-Security-Policy" '
        "content=\"default-src 'none'; style-src 'unsafe-inline'; img-src data:\">\n"
        '<meta name="viewport" content="width=device-width, initial-scale=1">\n'
        f"<title>{escaped(title)}</title>\n<style>{STYLE}{style}</style>\n</head>\n<body>\n"
        + body
        + "\n</body>\n</html>\n"
    )


def marked_words(mark: str, *, sealed: bool, translate: Callable[[str], str]) -> str:
    """Return the handling mark as it is printed, such as "SEALED TLP:AMBER"; "" if no restriction applies."""
    # a mark that starts with H has handling codes and no TLP
    mark_text = mark if mark[:1] in ("", "H") else f"TLP:{mark}"
    return " ".join(word for word in (translate(_SEALED).upper() if sealed else "", mark_text) if word)


def section(title: str, body: str, kind: str = "") -> str:
    """Return a section with a heading. `title` is text, `body` is HTML, and `kind` is a CSS class."""
    start_tag = f'<section class="{kind}">' if kind else "<section>"
    return f"{start_tag}\n<h2>{escape(title)}</h2>\n{body}\n</section>"


def table(head: Sequence[str], rows: Iterable[Sequence[object]], kinds: Sequence[str], whole: str = "") -> str:
    """Return a table whose cells are HTML already.

    `kinds` has each column's CSS class or "", and `whole` the table's.
    """
    start_tag = f'<table class="{whole}">' if whole else "<table>"
    classes = [f' class="{kind}"' if kind else "" for kind in kinds]
    titles = "".join(f"<th{kind}>{escape(title)}</th>" for title, kind in zip(head, classes, strict=True))
    lines = "\n".join(
        "<tr>" + "".join(f"<td{kind}>{cell}</td>" for cell, kind in zip(row, classes, strict=True)) + "</tr>"
        for row in rows
    )
    return f"{start_tag}\n<thead><tr>{titles}</tr></thead>\n<tbody>\n{lines}\n</tbody>\n</table>"


def cleaned(value: object) -> str:
    """Return a value as text, without characters that could reverse its direction or hide in it."""
    text = "" if value is None else str(value)
    if text.isprintable():
        return text
    return "".join(map(_clean_letter, text))


def _clean_letter(letter: str) -> str:
    if letter.isprintable() or letter == "\n":
        return letter
    return " " if letter.isspace() else "\ufffd"


def escaped(value: object) -> str:
    """Return a value as cleaned text that is escaped for HTML."""
    return escape(cleaned(value))


def when_of(time_ms: object) -> str:
    """Format a time in Uzbekistan's zone; return "" if it is not a time."""
    return written(time_ms) if isinstance(time_ms, int) else ""


def zone_of(time_ms: object) -> str:
    """Return the name of the zone in which a time is shown, which is the same for all times."""
    return ZONE_NAME
