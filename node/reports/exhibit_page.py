"""Renders what a judge reads first of an exhibit: which it is and who signed last, every alarm, and the chain."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import count
from typing import Any, Final

from node.reports.custody import (
    CUSTODY_APART_TITLE,
    CUSTODY_TITLE,
    ChainRow,
    Sentence,
    describe_last_signers,
    describe_outcome,
    list_chain,
)
from node.reports.html import escaped, table
from node.reports.proof_answers import render_sentence
from node.reports.signers import Translate
from node.text.labels import value_text

type _View = Mapping[str, Any]
EXHIBIT_STYLE: Final = """
h3 { font-size: 1.05rem; margin: 1rem 0 .35rem; break-after: avoid; }
h1 + p, h3 ~ p, table.chain p, ol.alarms p { margin: 0 0 .2rem; } ol.alarms { margin: 0; padding-left: 1.6rem; }
table.chain td:nth-child(2) { width: 28%; } table.answers tr:has(th[colspan]) { break-after: avoid; }
table.chain td { white-space: normal; } table.chain td.s { white-space: nowrap; } table.chain strong { color: #a33; }
"""


def name_exhibit(view: _View) -> str:
    """Return an exhibit's number and object, with all values of a field that is in conflict."""
    values = {field["field"]: [value_text(side["value"]) for side in field["values"]] for field in view["fields"]}
    return " ".join(", ".join(" / ".join(values[name]) for name in ("exhibit_no", "object") if name in values).split())


def render_exhibit(view: _View, _: Translate) -> str:
    view = _with_titles(view, {member["agency"]: member["title"] for member in view["members"]})
    chain, numbers = list_chain(view, _), count(1)
    outcome = describe_outcome(view, chain, _)
    alarms = "".join(f"<li>{render_sentence(sentence)}</li>" for sentence in outcome if sentence.is_alarm)
    parts = [
        _heading(_("Who signed for it last in this proof?")),
        *(render_sentence(Sentence(line)) for line in describe_last_signers(view, _)),
        _heading(_("Alarms")),
        f'<ol class="alarms">{alarms}</ol>' if alarms else render_sentence(outcome[0]),
    ]
    for title, is_apart in ((CUSTODY_TITLE, False), (CUSTODY_APART_TITLE, True)):
        if rows := [row for row in chain if row.is_apart == is_apart]:
            parts += [_heading(_(title)), _render_chain(rows, numbers, _)]
    return "\n".join(parts)


def _with_titles(value: Any, titles: Mapping[str, str]) -> Any:
    """Return a part of a view in which each signer's agency has its title."""
    if isinstance(value, Mapping):
        named = {name: _with_titles(part, titles) for name, part in value.items()}
        return (
            named | {"agency": titles.get(value["agency"]) or value["agency"]}
            if {"agency", "name"} <= value.keys()
            else named
        )
    return [_with_titles(part, titles) for part in value] if isinstance(value, list) else value


def _heading(title: str) -> str:
    return f"<h3>{escaped(title)}</h3>"


def _render_chain(chain: Sequence[ChainRow], numbers: Iterator[int], _: Translate) -> str:
    """Return a table of the rows. An alarm stands above it in full, and here by its number."""
    rows = []
    for row in chain:
        lines = [render_sentence(Sentence(line)) for line in row.lines]
        marks = [_("See alarm {number}.").format(number=next(numbers)) for _alarm in row.alarms]
        lines += (f"<p><strong>{escaped(mark)}</strong></p>" for mark in marks)
        rows.append((row.when, escaped(row.who), "".join(lines)))
    return table((_("when"), _("who"), _("what")), rows, ("s", "", "w"), "chain")
