"""Print what a case contains, below the case's own record."""

from dataclasses import replace

from node.api.calls.records import ShowAnswer
from node.app.cases.case_file import load_case_file
from node.app.cases.sections import list_sections
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.cli.terminal.output import bold, hanging_lines, say, say_lines


def case_page(session: Session, case: ShowAnswer, now_ms: int) -> None:
    with open_reading(session) as node:
        case_file = load_case_file(session, node, case)
    events = [event for event in case_file.events if event.row["id"] != case["id"]]  # its own remarks are above
    for section in list_sections(replace(case_file, events=events), now_ms):
        say()
        say_lines([bold(section.title)])
        for line in section.lines:
            start = ("  " + bold(line.short) if line.short else "") + (f"  {line.start}  " if line.start else "  ")
            say_lines(hanging_lines(start, f"{line.text} ({line.details})" if line.details else line.text, 6))
