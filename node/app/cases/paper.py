"""The case file as a document to print, with the id and signer of each record."""

from dataclasses import replace

from ledger.records.handling import strictest
from node.api.calls.records import FileRow, ShowAnswer
from node.api.calls.rows import RecordRow
from node.api.case_rows import case_status
from node.app.cases.case_file import CaseFile
from node.app.cases.sections import CaseSection, list_sections
from node.app.records.show import displayed_fields
from node.reports.html import escaped, marked_words, section, table, whole_page
from node.text.formatting import when, who_of
from node.text.i18n import _, language
from node.text.labels import code_label, label, page_lines, step_label, type_label, value_text
from node.text.record_state import state_sentences
from node.text.summaries import with_protections
from node.text.tasks import kind_label


def render_case_file(
    case_file: CaseFile,
    *,
    printed_by: str,
    network: str,
    caveats: list[str],
    now_ms: int,
) -> str:
    """Return a complete HTML page. Every sheet bears the strictest mark of its content.

    `caveats` are sentences on what the node could not know or show.
    """
    case, attached = case_file.case, case_file.files
    rows: dict[str, RecordRow] = {
        row["id"]: row
        for row in (case, *case_file.earlier_cases, *case_file.story_rows, *case_file.exhibits, *case_file.alerts)
    }
    quoted = (*rows.values(), *(event.row for event in case_file.events))
    unmasked_rows = [row for row in quoted if not row.get("masked")]
    is_sealed = any(row.get("sealed") for row in unmasked_rows) or any(file.get("sealed") for _row, file in attached)
    mark = marked_words(strictest(*(row["marked"] for row in unmasked_rows)), sealed=is_sealed, translate=_)
    fields = displayed_fields(case) | {"status": code_label("status", case_status(case))}
    title = value_text(fields.pop("title", case["short"]))
    signatures = [
        (f"<code>{row['id'][:20]}</code>", *map(escaped, (_name_type(row), who_of(row), when(row["time_ms"]))))
        for row in rows.values()
    ]
    files = [
        (*map(escaped, (_name_file(row, file), who_of({"author": file["by"]}), when(file["time_ms"]))), row["short"])
        for row, file in attached
    ]
    files_table = table((_("file"), _("signed by"), _("time"), "id"), files, ("", "", "s", "s"))
    printed = _("Printed on {time} by {name}").format(time=when(now_ms), name=printed_by)
    authorship = _(
        "Each record is shown as it stands now, with the name of its first author. Others may have corrected it since: "
        "its proof says who signed which value."
    )
    parts = [
        f'<h1>{escaped(title)}</h1>\n<p class="made">{escaped(printed)}</p>',
        f'<p class="note">{escaped(authorship)}</p>',
        *(f'<p class="warning">{escaped(sentence)}</p>' for sentence in state_sentences(case, now_ms)),
        *(f"<p><b>{escaped(label(name))}:</b> {escaped(page_lines(name, text))}</p>" for name, text in fields.items()),
        *map(_render_section, list_sections(replace(case_file, total_notes=case_file.printed_total_notes), now_ms)),
        section(_("Attached files"), files_table) if files else "",
        section(
            _("Who signed what"), table(("id", _("type"), _("signed by"), _("time")), signatures, ("s", "", "", "s"))
        ),
        *(f'<p class="note">{escaped(caveat)}</p>' for caveat in caveats),
    ]
    return whole_page(
        type_label("case"), language(), parts, mark, network, ".lines td:last-child { text-align: right; }"
    )


def _name_file(record: ShowAnswer, file: FileRow) -> str:
    """Return a file's name with its labels, and the beginning of the hash by which a copy can be checked."""
    labelled = {**record, "sealed": bool(record.get("sealed") or file.get("sealed"))}
    return with_protections(labelled, f"{value_text(file.get('name', ''))} (SHA-256 {str(file.get('sha256'))[:16]}…)")


def _name_type(row: RecordRow) -> str:
    return step_label(row["type"]) if row["type"] == "sighting" else kind_label(row)


def _render_section(part: CaseSection) -> str:
    rows = [
        (f'<td class="s">{escaped(line.start)}</td>' if line.start else "")
        + f'<td>{escaped(line.text)}<div class="note">{escaped(line.details)}</div></td>'
        + f'<td class="s"><code>{line.short}</code></td>'
        for line in part.lines.rows
    ]
    return section(part.title, '<table class="lines">' + "".join(f"<tr>{row}</tr>" for row in rows) + "</table>")
