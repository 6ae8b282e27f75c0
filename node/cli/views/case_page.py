"""Print a case's own record, and what the case contains."""

from dataclasses import replace

from node.api.calls.records import ShowAnswer
from node.app.case_contents.members import NAME_ONLY
from node.app.cases.case_file import load_case_file
from node.app.cases.sections import list_offers, list_sections
from node.app.reading.case_links import PART_OF
from node.app.reading.reader import open_reading
from node.cli.terminal.output import bold, hanging_lines, say, say_lines
from node.cli.terminal.session import TerminalSession
from node.cli.views.record_page import record_page
from node.text.cut_list import cut_list
from protocol import list_limits


def case_page(session: TerminalSession, case: ShowAnswer, now_ms: int, *, all_: bool) -> None:
    rows_max, links = None if all_ else list_limits.CASE_ROWS, case.get("linked_from", [])
    links = [link for link in links if link["relation"] != NAME_ONLY]  # its history has these labels
    if cut_list(links, rows_max).is_cut:  # its history counts the members, and lists the first
        links = [link for link in links if link["relation"] != PART_OF]
    record_page({**case, "linked_from": links}, now_ms)
    with open_reading(session) as node:
        case_file = load_case_file(session, node, case)
    events = [event for event in case_file.events if event.row["id"] != case["id"]]  # its own remarks are above
    sections = list_sections(replace(case_file, events=events), now_ms, rows_max, "--all")
    for section in (*sections, *list_offers(case_file, rows_max, "--all")):
        say()
        say_lines([bold(section.title)])
        for line in section.lines.rows:
            start = ("  " + bold(line.short) if line.short else "") + (f"  {line.start}  " if line.start else "  ")
            say_lines(hanging_lines(start, f"{line.text} ({line.details})" if line.details else line.text, 6))
        say_lines(section.lines.lines("  "))
