"""Renders an audit as CSV or as a page to print, and words its findings for `node/cli/views/audit.py`, too.

The input is the report as `hamkor audit --json` prints it. Users' text is escaped, so it cannot become a terminal
control, a formula or markup. The page has no script and fetches nothing. Sentences are in the reader's language; kinds
and column names are the same in every language.
"""

import csv
import io
import shlex
from collections.abc import Iterator, Mapping, Sequence
from html import escape
from itertools import groupby
from pathlib import Path
from typing import Any, Final, NamedTuple

from node.reports.audit_desks import hit_sections
from node.reports.audit_reach import REACH_LIMIT, REACH_TITLE, describe_agency_reach, describe_node_reach
from node.text.formatting import safe, when
from node.text.i18n import _, language, noted, translate
from node.text.transfers import duration_text
from protocol.ledger_size import ledger_size

KINDS: Final = {  # in the order in which they should worry the reader
    "unknown-act": noted("act from a newer version"),
    "network": noted("from another network"),
    "charter": noted("charter not valid"),
    "container": noted("file or store damaged"),
    "since": noted("mismatch with the earlier audit"),
    "hash": noted("content altered"),
    "signature": noted("signature not valid"),
    "fork": noted("two versions signed"),
    "differs": noted("checkpoint of another history"),
    "parts": noted("checkpoint of another branch"),
    "held-back": noted("entries that others attest are missing"),
    "gap": noted("entries missing from the middle"),
    "missing": noted("text missing, and no erasure of it in this copy"),
    "link": noted("chain broken"),
    "format": noted("entry unreadable"),
    "given": noted("encryption key given to non-readers"),
    "foreign": noted("sealed with a non-reader's key"),
    "hit": noted("a desk's question or answer"),
    "late": noted("sealed for a revoked key"),
    "boxes": noted("encryption key cannot be decrypted"),
    "sealed": noted("sealed text cannot be decrypted"),
    "uncertified": noted("author's certificate is not in this copy"),
    "checkpoint": noted("checkpoint malformed"),
    "checkpoint-note": noted("checkpoint's note not signed"),
    "alarm": noted("alarm"),
    "time": noted("dated before the previous entry"),
    "index": noted("the store's own tables are wrong"),
    "answers": noted("answers that the entries do not support"),
    "void": noted("entries made void by a revocation"),
    "stand-in": noted("written in place of another agency or unit"),
    "superseded": noted("written under an earlier certificate"),
    "disputed": noted("disputed: after a fork"),
    "clock": noted("dated later than its checkpoint"),
    "malformed": noted("malformed"),
    "erased": noted("text erased or withheld"),
    "resumed": noted("changed since the interruption"),
}
_NOTE_TITLES: Final = {  # of the kinds that are faults too
    "since": noted("unchanged since the earlier audit"),
    "fork": noted("two versions, settled by a revocation"),
    "parts": noted("checkpoint of entries that are not valid"),
    "held-back": noted("entries that would not be valid are absent"),
    "given": noted("encryption key that needs a further check"),
    "hit": noted("a desk's entry that could not be checked"),
    "boxes": noted("encryption key offered without effect"),
    "uncertified": noted("certificate not valid"),
    "checkpoint": noted("checkpoint by a key that is not a node's"),
    "alarm": noted("alarm that this copy does not refute"),
}
_INDEX_STATES: Final = {
    "unchecked": noted("not checked; to check it, add --answers"),
    "agrees": noted("agrees with the entries"),
    "differs": noted("DIFFERS from the entries"),
    "outdated": noted("not compared: this version would build it again"),
}
_FAULTS_OF_THE_COPY: Final = frozenset({"held-back", "gap", "missing", "since", "index", "answers"})  # in any source
_DIGEST_DIGITS: Final = 32  # that are read out over the telephone
_COLUMNS: Final = ("source", "class", "kind", "owner", "agency", "key", "seq", "id", "found", "expected", "means")
_SENTENCE_COLUMNS: Final = ("found", "expected", "means")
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


class FindingSection(NamedTuple):
    """Findings under one heading. `total` includes those that are not listed."""

    title: str
    findings: Sequence[Mapping[str, Any]]
    total: int


def audit_csv(found: Mapping[str, Any]) -> bytes:
    """Return CSV with a line for each finding, in UTF-8 with the byte order mark that spreadsheets look for."""
    out = io.StringIO()
    out.write("\ufeff")
    writer = csv.writer(out)
    writer.writerow(_COLUMNS)
    for part in audit_parts(found):
        if "damaged" in part.report:
            damage_row = {
                "class": "fault",
                "kind": "container",
                "source": part.name,
                "found": translate(part.report["damaged"]),
            }
            writer.writerow([_csv_cell(damage_row.get(column)) for column in _COLUMNS])
            continue
        for key, name in (("faults", "fault"), ("notes", "note")):
            for finding in part.report[key]:
                sentences = {column: translate(finding[column]) for column in _SENTENCE_COLUMNS}
                row = {**finding, **sentences, "class": name, "source": finding.get("source") or part.name}
                writer.writerow([_csv_cell(row.get(column)) for column in _COLUMNS])
    return out.getvalue().encode("utf-8", "replace")


def audit_page(found: Mapping[str, Any], network: str, explanation: Sequence[str] = ()) -> bytes:
    """Return the audit as an HTML page, with the lines of `explanation` below its verdict. Cost: O(findings)."""
    parts = [_section(part, network, is_compared="sources" in found) for part in audit_parts(found)]
    title = _("Audit of {network}").format(network=network)
    footer = _("Created by hamkor audit, which recomputes everything and trusts only the charter.")
    body = [
        f"<h1>{_escaped(title)}</h1>",
        f'<p class="verdict {escape(str(found["verdict"]))}">{_summary_html(found)}</p>',
        *(f"<p>{_escaped(line)}</p>" for line in explanation),
        *parts,
        f"<footer>{_escaped(footer)}</footer>",
    ]
    return (
        f'<!DOCTYPE html>\n<html lang="{language()}">\n<head>\n<meta charset="utf-8">\n'
        "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n"
        '<meta name="viewport" content="width=device-width, initial-scale=1">\n'
        f"<title>{_escaped(title)}</title>\n<style>{_STYLE}</style>\n</head>\n<body>\n"
        + "\n".join(body)
        + "\n</body>\n</html>\n"
    ).encode("utf-8", "replace")


def audit_parts(audit: Mapping[str, Any]) -> list[AuditPart]:
    """Return the findings of each source, and then those of their comparison if there are several."""
    if "sources" not in audit:
        return [AuditPart(str(audit["source"]), audit)]
    return [*(AuditPart(str(report["source"]), report) for report in audit["sources"]), AuditPart(None, audit)]


def verdict_text(report: Mapping[str, Any]) -> str:
    """Return the translated verdict of an audit, or of one of its sources."""
    if "damaged" in report or _only_damaged(report):
        return _("DAMAGED")
    if _needs_upgrade(report):
        return _("NO VERDICT: upgrade hamkor")
    if "behind_ms" in report:
        delays = (f"{name} {duration_text(delay // 1000 + 1)}" for name, delay in report["behind_ms"].items())
        return _("BEHIND: {delays}").format(delays=", ".join(delays))
    return _("SOUND") if report["verdict"] == "sound" else _("FAULTY")


def headline(report: Mapping[str, Any]) -> str:
    """Return the verdict on one source, which says at once if the copy itself is at fault."""
    if is_altered(report):
        return _("{verdict}: this copy was altered").format(verdict=verdict_text(report))
    if _lacks_certificates(report):
        return _("{verdict}: this copy lacks certificates").format(verdict=verdict_text(report))
    return verdict_text(report)


def _lacks_certificates(report: Mapping[str, Any]) -> bool:
    return bool(report.get("lacks_certificates")) and "damaged" not in report


def is_altered(report: Mapping[str, Any]) -> bool:
    """Return whether a source was changed, and no innocent cause of that is known."""
    return bool(report.get("altered")) and "damaged" not in report


def alteration_lines(report: Mapping[str, Any], *, is_compared: bool) -> list[str]:
    """Say what it means that a source is altered or lacks certificates, and what to do. Otherwise return []."""
    if _lacks_certificates(report):
        return [
            _(
                "Certificates were left out of this copy, or entries were put into it without them. The entries that "
                "depend on them are unchecked. That is no evidence against their authors. Audit a copy from "
                "another node."
            )
        ]
    if not is_altered(report):
        return []
    lines = [
        _(
            "A person or a failing disk changed this copy after its entries were signed. That is no evidence against "
            "their authors. Find out who made and kept the copy, and audit one from another node."
        )
    ]
    if is_compared:
        lines.append(_("It is compared with the other sources only for forks, as far as its logs verify."))
    return lines


def is_about_copy(finding: Mapping[str, Any]) -> bool:
    """Return whether a finding is about this copy of a log, and not about what the log's owner did."""
    return finding.get("cause") is not None or finding["kind"] in _FAULTS_OF_THE_COPY


def explain_older_sources(found: Mapping[str, Any], missing: Mapping[str, int], charter: Path) -> list[str]:
    """Explain a comparison whose only finding is that sound sources lack entries. Return [] for any other result.

    `missing` says how many entries each source lacks. The audit cannot tell an old backup from a node that was rolled
    back, so the exit status stays 1, and the lines say what it means in either case.
    """
    kinds = {finding["kind"] for finding in (*found["faults"], *found["notes"])} - {"resumed"}
    if not missing or kinds != {"held-back"} or any(source["verdict"] != "sound" for source in found["sources"]):
        return []
    counts = ", ".join(_("{source} lacks {count}").format(source=name, count=count) for name, count in missing.items())
    text = _("Each source is sound, but some lack entries that another has, as an older copy does: {counts}.")
    if found["verdict"] == "sound":  # the missing entries would not be valid anyway
        return [text.format(counts=counts)]
    return [
        text.format(counts=counts),
        _("For a backup this is normal: it lacks what was written later. To check a backup, audit it alone:"),
        *("  " + shlex.join(["hamkor", "audit", name, "--charter", str(charter)]) for name in missing),
        _(
            "A source that should be up to date has not received these entries yet, or has lost or withheld them. "
            "Let its node sync, and compare again."
        ),
    ]


def _only_damaged(report: Mapping[str, Any]) -> bool:
    """Return whether the only problem among several sources is that some were damaged in transit."""
    sources = [source for source in report.get("sources", ()) if source["verdict"] != "sound"]
    return bool(sources) and not report["fault_count"] and all("damaged" in source for source in sources)


def _needs_upgrade(report: Mapping[str, Any]) -> bool:
    """Return whether the only faults are acts that this version does not know."""
    kinds = {fault["kind"] for source in (report, *report.get("sources", ())) for fault in source["faults"]}
    return kinds == {"unknown-act"}


def _summary_html(audit: Mapping[str, Any]) -> str:
    """Return the verdict and its reasons as HTML."""
    sources = audit.get("sources", [audit])
    faults = sum(int(source["fault_count"]) for source in sources if "damaged" not in source)
    faults += int(audit["fault_count"]) if "sources" in audit else 0
    if "behind_ms" in audit:
        return f"<strong>{_escaped(verdict_text(audit))}</strong>"
    damaged = [str(source["source"]) for source in sources if "damaged" in source]
    altered = [str(source["source"]) for source in sources if is_altered(source)]
    reasons = [_("altered after signing: {names}").format(names=", ".join(altered))] if altered else []
    if lacking := [str(source["source"]) for source in sources if _lacks_certificates(source)]:
        reasons.append(_("certificates are missing from: {names}").format(names=", ".join(lacking)))
    if faults:
        reasons.append(f"{_('faults')}: {faults}")
    if damaged:
        reasons.append(_("damaged in transit, get new copies: {names}").format(names=", ".join(damaged)))
    reasons = reasons or [_("No fault was found.")]
    return f"<strong>{_escaped(verdict_text(audit))}</strong> · {_escaped('; '.join(reasons))}"


def audit_facts(report: Mapping[str, Any], network: str) -> Iterator[tuple[str, str]]:
    """Yield the label and text of each line on what was checked in one source."""
    yield _("network"), f"{network}, {report['network']}"
    size = translate(ledger_size(report["entries"], report["logs"]))
    signatures = _("{count} signatures on {size}").format(count=report["signatures"], size=size)
    yield _("checked"), f"{signatures}; " + _("{count} checkpoints agree").format(count=report["checkpoints"])
    yield _("root"), str(report["root"])
    if answers := report.get("answers"):
        digits = " ".join(answers["digest"][start : start + 4] for start in range(0, _DIGEST_DIGITS, 4))
        yield _("digest"), digits
        yield _("answers"), _("{records} records by rules {rules}, merged with the node's own code").format(**answers)
    elif "answers" in report:
        yield _("answers"), _("not checked, because of the faults below")
    if report.get("index") in _INDEX_STATES:
        yield _("index"), _(_INDEX_STATES[report["index"]])
    if "sealed" in report:
        sealed = report["sealed"]
        message = _("{count} entries that only their readers can decrypt, {in_compartments}")
        in_compartments = _("in {count} compartments").format(count=len(sealed["compartments"]))
        yield _("sealed"), message.format(count=sealed["entries"], in_compartments=in_compartments)


def compartment_lines(report: Mapping[str, Any]) -> list[str]:
    """Return a line for each compartment (entries, readers, former readers, origin), and one for each shared record."""
    lines = []
    for compartment in report.get("sealed", {}).get("compartments", ()):
        if "readers" not in compartment:
            lines.append(_("{entries} whose reader list is missing").format(entries=compartment["entries"]))
            continue
        message = _("{entries} for {readers}").format(
            entries=compartment["entries"], readers=", ".join(compartment["readers"])
        )
        if compartment["by"] is not None:
            message += "; " + _("since {date}, as set by {who}").format(
                date=when(compartment["since_ms"]), who=compartment["by"]
            )
        if "opened" in compartment:
            message += "; " + _("decrypted: {count}").format(count=compartment["opened"])
        for name, text in (
            ("once", _("former readers: {names}")),
            ("without_key", _("readers without the key: {names}")),
        ):
            if compartment[name]:
                message += "; " + text.format(names=", ".join(compartment[name]))
        lines.append(message)
    share_text = _("{who} shared {id} with {readers}, {date}")
    return lines + [
        share_text.format(
            who=share["by"], id=share["record"][:10], readers=", ".join(share["readers"]), date=when(share["time_ms"])
        )
        for share in report.get("sealed", {}).get("tells", ())
    ]


def finding_sections(report: Mapping[str, Any]) -> list[FindingSection]:
    """Return the sections that have findings: the copy's defects, the other faults, the notes, and what may follow."""

    def select_faults(cause: str | None) -> list[Mapping[str, Any]]:
        return [fault for fault in report["faults"] if fault.get("cause") == cause]

    def select_notes(cause: str | None) -> list[Mapping[str, Any]]:
        return [{**note, "is_note": True} for note in report["notes"] if note.get("cause") == cause]

    altered, lacking = select_faults("altered"), select_faults("incomplete")
    faults, notes = select_faults(None), select_notes(None)
    following = [*select_faults("follows"), *select_notes("follows")]
    unchecked = [*select_faults("unchecked"), *select_notes("unchecked")]
    sections = [
        FindingSection(_("changes to this copy"), altered, len(altered)),
        FindingSection(_("missing from this copy"), lacking, len(lacking)),
        FindingSection(_("unchecked, because this copy is incomplete"), unchecked, len(unchecked)),
        FindingSection(_("faults"), faults, len(faults)),
    ]
    # Faults beyond the listed ones have no cause. They are counted in the first section, which is the copy's if any is.
    sections = [section for section in sections if section.findings]
    if sections:
        unlisted_faults = int(report["fault_count"]) - len(report["faults"])
        sections[0] = sections[0]._replace(total=sections[0].total + unlisted_faults)
    unlisted_notes = int(report["note_count"]) - len(report["notes"])
    sections += [
        FindingSection(_("notes"), notes, len(notes) + unlisted_notes),
        FindingSection(_("findings that may only follow from those changes"), following, len(following)),
    ]
    return [section for section in sections if section.findings]


def kind_title(finding: Mapping[str, Any]) -> str:
    """Return what a finding of `finding_sections` is called. Only a fault that stands bears a fault's title."""
    is_about_certificate = finding["kind"] == "uncertified" and not finding.get("is_note")
    if finding.get("cause") == "unchecked" and not is_about_certificate:
        return _("not checked")
    if finding.get("is_note") and finding["kind"] in _NOTE_TITLES:
        return _(_NOTE_TITLES[finding["kind"]])
    if finding["kind"] == "fork" and finding.get("cause") == "altered":
        return _("false proof of a fork")
    return _(KINDS.get(finding["kind"], finding["kind"]))


def group_by_kind(findings: Sequence[Mapping[str, Any]]) -> list[tuple[str, list[Mapping[str, Any]]]]:
    """Group findings by their kind, the most serious kind first."""
    order = {kind: position for position, kind in enumerate(KINDS)}

    def rank(finding: Mapping[str, Any]) -> tuple[int, str]:
        return order.get(str(finding["kind"]), len(order)), str(finding["kind"])

    return [(kind, list(group)) for (_position, kind), group in groupby(sorted(findings, key=rank), rank)]


def _csv_cell(value: object) -> object:
    """Return a value as a cell that no spreadsheet takes for a formula."""
    if not isinstance(value, str):
        return value
    text = safe(value)
    return f"'{text}" if text[:1] in ("=", "+", "-", "@", "\t", "\r") else text


def _escaped(value: object) -> str:
    return escape(safe("" if value is None else str(value)))


def _section(part: AuditPart, network: str, *, is_compared: bool) -> str:
    """Return the HTML for one source or for the comparison; "" if the comparison found nothing."""
    rows: list[str] = []
    if part.name is not None:
        rows.append(f"<section><h2>{_escaped(part.name)}: {_escaped(headline(part.report))}</h2>")
        rows += [f"<p>{_escaped(line)}</p>" for line in alteration_lines(part.report, is_compared=is_compared)]
        facts = "".join(
            f"<dt>{_escaped(name)}</dt><dd>{_escaped(value)}</dd>" for name, value in audit_facts(part.report, network)
        )
        rows.append(f"<dl>{facts}</dl>")
        sealed = "".join(f"<li>{_escaped(line)}</li>" for line in compartment_lines(part.report))
        rows.append(f"<ul>{sealed}</ul>" if sealed else "")
        rows += _reach_html(part.report)
        for title, lines in hit_sections(part.report):
            rows.append(f"<h3>{_escaped(title)}</h3><ul>{''.join(f'<li>{_escaped(line)}</li>' for line in lines)}</ul>")
        if "damaged" in part.report:
            return "\n".join([*rows, f"<p>{_escaped(translate(part.report['damaged']))}</p>", "</section>"])
    elif part.report["faults"] or part.report["notes"]:
        rows.append(f"<section><h2>{_escaped(_('Comparison of the sources:').rstrip(':'))}</h2>")
    else:
        return ""
    for title, findings, count in finding_sections(part.report):
        rows.append(f"<h3>{_escaped(title)}: {count}</h3>")
        rows.append(_table(findings))
    if part.name is not None and not part.report["faults"]:
        rows.append(f"<p>{_escaped(_('No fault was found.'))}</p>")
    return "\n".join([*rows, "</section>"])


def _reach_html(report: Mapping[str, Any]) -> list[str]:
    """Return the paragraphs that say until when each agency, and each of its nodes, attests a source."""
    if report.get("reach") is None:
        return []
    items = []
    for agency in report["reach"]:
        nodes = "".join(f"<li>{_escaped(describe_node_reach(node))}</li>" for node in agency["nodes"])
        nodes_list = f"<ul>{nodes}</ul>" if nodes else ""
        items.append(f"<li>{_escaped(describe_agency_reach(agency))}{nodes_list}</li>")
    return [f"<h3>{_escaped(_(REACH_TITLE))}</h3>", f"<ul>{''.join(items)}</ul>", f"<p>{_escaped(_(REACH_LIMIT))}</p>"]


def _table(findings: Sequence[Mapping[str, Any]]) -> str:
    """Return findings as an HTML table, the most serious first."""
    heads = (_("kind"), _("whose log"), _("seq"), _("id"), _("found"), _("expected"), _("what it means"))
    head = "".join(f"<th>{_escaped(name)}</th>" for name in heads)
    rows = []
    for kind, group in group_by_kind(findings):
        for finding in group:
            owner = _escaped(finding["owner"])
            agency = f" ({_escaped(finding['agency'])})" if finding["agency"] else ""
            who = f"{owner}{agency}<br><code>{_escaped(str(finding['key'] or '')[:12])}</code>"
            if finding["key"] and is_about_copy(finding):
                who = _escaped(_("this copy of the log of {who}")).format(who=who)
            title = "" if finding.get("cause") == "follows" else f"{_escaped(kind_title(finding))}<br>"
            rows.append(
                f"<tr><td>{title}<code>{_escaped(kind)}</code></td><td>{who}</td>"
                f'<td class="n">{_escaped(finding["seq"])}</td>'
                f"<td><code>{_escaped(str(finding['id'] or '')[:12])}</code></td>"
                + "".join(f"<td>{_escaped(translate(finding[column]))}</td>" for column in _SENTENCE_COLUMNS)
                + "</tr>"
            )
    return f"<table><thead><tr>{head}</tr></thead><tbody>{''.join(rows)}</tbody></table>"
