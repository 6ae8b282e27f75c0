"""An audit for people: a summary on the terminal, a table for a spreadsheet, a page to print. One report, three forms.

All take the report as `hamkor audit --json` prints it. Users' text is escaped, so it cannot become a terminal control,
a formula or markup. The page has no script and fetches nothing. Sentences are in the reader's language; kinds and
column names are the same in every language.
"""

import csv
import io
from collections.abc import Iterator, Mapping, Sequence
from html import escape
from itertools import groupby
from typing import Any, Final, NamedTuple

from node.reports.audit_desks import hit_sections
from node.text.formatting import safe, when
from node.text.i18n import _, language, noted, spoken

KINDS: Final = {  # in the order in which they should worry the reader
    "unknown-act": noted("act of a newer program"),
    "network": noted("of another network"),
    "charter": noted("charter not valid"),
    "container": noted("file or store damaged"),
    "since": noted("what was audited before"),
    "hash": noted("content altered"),
    "signature": noted("signature does not hold"),
    "fork": noted("two versions signed"),
    "differs": noted("checkpoint of another history"),
    "parts": noted("checkpoint of another branch"),
    "held-back": noted("entries that others attest are missing"),
    "gap": noted("entries missing from the middle"),
    "missing": noted("text missing, and not erased"),
    "link": noted("chain broken"),
    "format": noted("entry unreadable"),
    "given": noted("sealed key given to outsiders"),
    "foreign": noted("sealed under an outsider's key"),
    "hit": noted("a desk's question or answer"),
    "late": noted("sealed for a key that had ended"),
    "boxes": noted("sealed key that does not open"),
    "sealed": noted("sealed text that does not open"),
    "uncertified": noted("author without certificate"),
    "checkpoint": noted("checkpoint malformed"),
    "checkpoint-note": noted("checkpoint's note not signed"),
    "alarm": noted("alarm"),
    "time": noted("dated backwards"),
    "index": noted("the store's own tables are wrong"),
    "void": noted("void: after a cutoff"),
    "disputed": noted("disputed: after a fork"),
    "clock": noted("dated later than its checkpoint"),
    "malformed": noted("malformed"),
    "erased": noted("body erased or withheld"),
    "resumed": noted("changed since the interruption"),
}
_COLUMNS: Final = ("source", "class", "kind", "owner", "agency", "key", "seq", "id", "found", "expected", "means")
_SAID: Final = ("found", "expected", "means")  # in words
_STYLE: Final = """
:root { font: 15px/1.45 system-ui, "Noto Sans", "DejaVu Sans", sans-serif; color: #1c1c1c; background: #fff; }
body { max-width: 1080px; margin: 1.5rem auto; padding: 0 1rem; }
h1 { font-size: 1.6rem; margin: 0 0 .3rem; } h2 { font-size: 1.2rem; margin: 2rem 0 .5rem; border-bottom: 2px solid; }
h3 { font-size: 1rem; margin: 1.2rem 0 .3rem; } .verdict { border: 2px solid #1c1c1c; padding: .5rem .9rem; }
.faulty { border-left: 10px solid #a33; } .sound { border-left: 10px solid #287a3c; }
dl { display: grid; grid-template-columns: max-content 1fr; gap: .1rem 1rem; } dt { color: #444; } dd { margin: 0; }
table { border-collapse: collapse; width: 100%; font-size: .82rem; }
th, td { text-align: left; vertical-align: top; padding: .25rem .45rem; border-bottom: 1px solid #ccc; }
td, dd { overflow-wrap: anywhere; unicode-bidi: isolate; } td.n { text-align: right; }
code { font-size: .92em; white-space: nowrap; }
footer { margin-top: 2rem; border-top: 1px solid #888; font-size: .82rem; color: #444; }
@page { size: A4 landscape; margin: 14mm; }
@media print { body { max-width: none; margin: 0; } h2, h3 { break-after: avoid; } tr { break-inside: avoid; }
  thead { display: table-header-group; } * { print-color-adjust: exact; -webkit-print-color-adjust: exact; } }
"""


class AuditPart(NamedTuple):
    """The findings for one source, or for the comparison of all (name None)."""

    name: str | None
    report: Mapping[str, Any]


def audit_csv(found: Mapping[str, Any]) -> bytes:
    """One line for each finding, UTF-8 with a mark at the beginning that spreadsheets look for."""
    out = io.StringIO()
    out.write("\ufeff")
    writer = csv.writer(out)
    writer.writerow(_COLUMNS)
    for part in audit_parts(found):
        if "damaged" in part.report:
            told = {"class": "fault", "kind": "container", "source": part.name, "found": spoken(part.report["damaged"])}
            writer.writerow([_cell(told.get(column)) for column in _COLUMNS])
            continue
        for of, name in (("faults", "fault"), ("notes", "note")):
            for item in part.report[of]:
                said = {column: spoken(item[column]) for column in _SAID}
                row = {**item, **said, "class": name, "source": item.get("source") or part.name}
                writer.writerow([_cell(row.get(column)) for column in _COLUMNS])
    return out.getvalue().encode("utf-8", "replace")


def audit_page(found: Mapping[str, Any], network: str) -> bytes:
    """The page. Cost: O(findings)."""
    parts = [_section(part, network) for part in audit_parts(found)]
    title = _("Audit of {network}").format(network=network)
    made = _("Made by hamkor audit, which recomputes everything and believes only the charter.")
    body = [
        f"<h1>{_text(title)}</h1>",
        f'<p class="verdict {escape(str(found["verdict"]))}">{_summary(found)}</p>',
        *parts,
        f"<footer>{_text(made)}</footer>",
    ]
    return (
        f'<!DOCTYPE html>\n<html lang="{language()}">\n<head>\n<meta charset="utf-8">\n'
        "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n"
        '<meta name="viewport" content="width=device-width, initial-scale=1">\n'
        f"<title>{_text(title)}</title>\n<style>{_STYLE}</style>\n</head>\n<body>\n"
        + "\n".join(body)
        + "\n</body>\n</html>\n"
    ).encode("utf-8", "replace")


def audit_parts(found: Mapping[str, Any]) -> list[AuditPart]:
    """The findings of each source, then those of their comparison."""
    if "sources" not in found:
        return [AuditPart(str(found["source"]), found)]
    return [*(AuditPart(str(report["source"]), report) for report in found["sources"]), AuditPart(None, found)]


def verdict_text(report: Mapping[str, Any]) -> str:
    if "damaged" in report or _only_damaged(report):
        return _("DAMAGED")
    if _is_behind(report):
        return _("NOT JUDGED: upgrade this program")
    return _("SOUND") if report["verdict"] == "sound" else _("FAULTY")


def _only_damaged(report: Mapping[str, Any]) -> bool:
    """Whether of several sources nothing is wrong but that some were damaged on their way."""
    sources = [one for one in report.get("sources", ()) if one["verdict"] != "sound"]
    return bool(sources) and not report["fault_count"] and all("damaged" in one for one in sources)


def _is_behind(report: Mapping[str, Any]) -> bool:
    """Whether nothing is wrong but that this program does not know all acts."""
    kinds = {fault["kind"] for one in (report, *report.get("sources", ())) for fault in one["faults"]}
    return kinds == {"unknown-act"}


def _summary(found: Mapping[str, Any]) -> str:
    """The verdict and its reasons."""
    sources = found.get("sources", [found])
    faults = sum(int(one["fault_count"]) for one in sources if "damaged" not in one)
    faults += int(found["fault_count"]) if "sources" in found else 0
    damaged = [str(one["source"]) for one in sources if "damaged" in one]
    told = [f"{_('faults')}: {faults}"] if faults else [] if damaged else [_("No fault was found.")]
    told += [_("damaged in transit, get them again: {names}").format(names=", ".join(damaged))] if damaged else []
    return f"<strong>{_text(verdict_text(found))}</strong> · {_text('; '.join(told))}"


def audit_facts(report: Mapping[str, Any], network: str) -> Iterator[tuple[str, str]]:
    yield _("network"), f"{network}, {report['network']}"
    checked = _("{signatures} signatures on {entries} entries in {logs} logs; {checkpoints} checkpoints agree")
    yield _("checked"), checked.format(**{name: report[name] for name in _CHECKED})
    yield _("root"), str(report["root"])
    if "sealed" in report:
        sealed = report["sealed"]
        message = _("{entries} entries that only their readers can open, in {count} compartments")
        yield _("sealed"), message.format(entries=sealed["entries"], count=len(sealed["compartments"]))


def compartment_lines(report: Mapping[str, Any]) -> list[str]:
    """A line for each compartment: its entries, readers and former readers, and who defined it when."""
    lines = []
    for item in report.get("sealed", {}).get("compartments", ()):
        if "readers" not in item:
            lines.append(_("{entries} whose list of readers is not here").format(entries=item["entries"]))
            continue
        message = _("{entries} for {readers}").format(entries=item["entries"], readers=", ".join(item["readers"]))
        if item["by"] is not None:
            message += "; " + _("since {date}, as set by {who}").format(date=when(item["since_ms"]), who=item["by"])
        if "opened" in item:
            message += "; " + _("opened: {count}").format(count=item["opened"])
        for name, text in (("once", _("could read it once: {names}")), ("without_key", _("lack a key: {names}"))):
            if item[name]:
                message += "; " + text.format(names=", ".join(item[name]))
        lines.append(message)
    handed = _("{who} handed {id} on to {readers}, {date}")
    return lines + [
        handed.format(
            who=one["by"], id=one["record"][:10], readers=", ".join(one["readers"]), date=when(one["time_ms"])
        )
        for one in report.get("sealed", {}).get("tells", ())
    ]


_CHECKED: Final = ("signatures", "entries", "logs", "checkpoints")


def faults_and_notes(report: Mapping[str, Any]) -> Iterator[tuple[str, Sequence[Mapping[str, Any]], int]]:
    for title, of, count in ((_("faults"), "faults", "fault_count"), (_("notes"), "notes", "note_count")):
        if report[of]:
            yield title, report[of], int(report[count])


def group_by_kind(items: Sequence[Mapping[str, Any]]) -> list[tuple[str, list[Mapping[str, Any]]]]:
    order = {kind: at for at, kind in enumerate(KINDS)}

    def rank(item: Mapping[str, Any]) -> tuple[int, str]:
        return order.get(str(item["kind"]), len(order)), str(item["kind"])

    return [
        (str(group[0]["kind"]), group) for _, found in groupby(sorted(items, key=rank), rank) for group in [[*found]]
    ]


def _cell(value: object) -> object:
    """A cell that no spreadsheet takes for a formula."""
    if not isinstance(value, str):
        return value
    text = safe(value)
    return f"'{text}" if text[:1] in ("=", "+", "-", "@", "\t", "\r") else text


def _text(value: object) -> str:
    return escape(safe("" if value is None else str(value)))


def _section(part: AuditPart, network: str) -> str:
    rows: list[str] = []
    if part.name is not None:
        rows.append(f"<section><h2>{_text(part.name)}: {_text(verdict_text(part.report))}</h2>")
        facts = "".join(
            f"<dt>{_text(name)}</dt><dd>{_text(value)}</dd>" for name, value in audit_facts(part.report, network)
        )
        rows.append(f"<dl>{facts}</dl>")
        sealed = "".join(f"<li>{_text(line)}</li>" for line in compartment_lines(part.report))
        rows.append(f"<ul>{sealed}</ul>" if sealed else "")
        for title, lines in hit_sections(part.report):
            rows.append(f"<h3>{_text(title)}</h3><ul>{''.join(f'<li>{_text(line)}</li>' for line in lines)}</ul>")
        if "damaged" in part.report:
            return "\n".join([*rows, f"<p>{_text(spoken(part.report['damaged']))}</p>", "</section>"])
    elif part.report["faults"] or part.report["notes"]:
        rows.append(f"<section><h2>{_text(_('Side by side:').rstrip(':'))}</h2>")
    else:
        return ""
    for title, items, count in faults_and_notes(part.report):
        rows.append(f"<h3>{_text(title)}: {count}</h3>")
        rows.append(_table(items))
    if part.name is not None and not part.report["faults"]:
        rows.append(f"<p>{_text(_('No fault was found.'))}</p>")
    return "\n".join([*rows, "</section>"])


def _table(items: Sequence[Mapping[str, Any]]) -> str:
    heads = (_("kind"), _("whose log"), "seq", "id", _("found"), _("expected"), _("what it means"))
    head = "".join(f"<th>{_text(name)}</th>" for name in heads)
    rows = []
    for kind, group in group_by_kind(items):
        for item in group:
            owner = _text(item["owner"])
            agency = f" ({_text(item['agency'])})" if item["agency"] else ""
            who = f"{owner}{agency}<br><code>{_text(str(item['key'] or '')[:12])}</code>"
            rows.append(
                f"<tr><td>{_text(_(KINDS.get(kind, kind)))}<br><code>{_text(kind)}</code></td><td>{who}</td>"
                f'<td class="n">{_text(item["seq"])}</td><td><code>{_text(str(item["id"] or "")[:12])}</code></td>'
                + "".join(f"<td>{_text(spoken(item[column]))}</td>" for column in _SAID)
                + "</tr>"
            )
    return f"<table><thead><tr>{head}</tr></thead><tbody>{''.join(rows)}</tbody></table>"
