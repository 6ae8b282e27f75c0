"""`hamkor case`: open, list, fill, hand over, take, decline and conclude cases."""

import re
from typing import Final

from keys.errors import UsageError
from node.api.case_rows import case_status
from node.api.incomplete import Claim
from node.app.cases.closing import close_case
from node.app.cases.listing import case_title, list_cases
from node.app.cases.membership import link_records
from node.app.core.interaction import ask_text
from node.app.core.results import WriteResult
from node.app.core.typed_text import text_to_sign
from node.app.forms.fields import parse_fields
from node.app.questions.sending import stated_fields
from node.app.reading.case_links import PART_OF
from node.app.reading.reader import open_reading
from node.app.reading.record_ids import resolve_plate_or_phone
from node.app.writing.path import write_record, write_step
from node.app.writing.target import target_of
from node.cli.commands.boards import add_all, is_shortened
from node.cli.parsing.arguments import (
    Each,
    Parser,
    add_id,
    add_key,
    add_own_key,
    add_text,
    add_why,
    command,
    list_of,
    subcommands,
)
from node.cli.parsing.many_records import NamedRecords, add_record_query
from node.cli.terminal.output import note, print_json, say_lines
from node.cli.terminal.row_lines import row_lines
from node.cli.terminal.session import TerminalSession
from node.system.clock import wall_ms
from node.text.case_handovers import describe_waits
from node.text.cut_list import cut_list
from node.text.i18n import _
from node.text.labels import code_label
from node.text.record_state import sender_name
from protocol import list_limits
lazy from node.app.many.actions import linking

_FIELD: Final = re.compile(r"[a-z_][\w.\[\]]*:?=")


def declare(parser: Parser) -> None:
    commands = subcommands(parser)

    sub = command(commands, "open", open_case, _("open a case"), "hamkor case open 'Sariosiyo route' --to scc,mvd")
    list_of(sub, "words", str, "TITLE", text=_("the title, and then any more fields as FIELD=VALUE"))
    sub.add_argument("--to", dest="readers", action=Each, metavar="WHO,...", help=_("seal it for these readers"))
    add_key(sub)

    sub = command(commands, "list", list_, _("list the cases, the open ones first"), "hamkor case list")
    add_all(sub)
    add_own_key(sub)
    add_why(sub)

    for name, summary in (("add", _("put records into a case")), ("remove", _("take records out of a case"))):
        sub = command(commands, name, change_members, summary, f"hamkor case {name} 3fa9c1d 77be012 09ac4e1")
        add_id(sub, "case")
        list_of(sub, "others", str, "ID", nargs="*", text=_("the records; - reads their ids"))
        add_record_query(sub)
        sub.set_defaults(remove=name == "remove")
        add_why(sub)
        add_key(sub)

    sub = command(commands, "give", give, _("hand a case over to another unit"), "hamkor case give 3fa9c1d imt-4 ...")
    add_id(sub)
    sub.add_argument("unit", metavar="UNIT")
    add_text(sub, "reason")
    add_key(sub)

    sub = command(
        commands, "take", take, _("take over a case that was handed to your unit"), "hamkor case take 3fa9c1d"
    )
    add_id(sub)
    add_key(sub)

    summaries = {
        ("decline", "reject"): _("decline a case that was handed to your unit"),
        ("withdraw", "recall"): _("withdraw the handover of a case"),
    }
    for (name, step), summary in summaries.items():
        sub = command(commands, name, call_off, summary, f"hamkor case {name} 3fa9c1d ...")
        add_id(sub)
        add_text(sub, "reason")
        sub.set_defaults(step=step)
        add_key(sub)

    sub = command(commands, "close", close, _("conclude a case with its outcome"), "hamkor case close 3fa9c1d ...")
    add_id(sub)
    add_text(sub, "outcome")
    add_why(sub)
    add_key(sub)


def open_case(session: TerminalSession, *, words: list[str], readers: list[str] | None) -> WriteResult:
    fields = [word for word in words if _FIELD.match(word)]
    title = " ".join(word for word in words if word not in fields)
    return write_record(session, "case", stated_fields(title=title) | parse_fields(fields), readers=readers)


def list_(session: TerminalSession, *, all_: bool) -> int:
    """Exits with 1 if there is no case."""
    with open_reading(session) as node:
        cases = list_cases(session, node).cases
    session.coverage.claims(Claim.LIST if cases else Claim.ALL)
    if session.json:
        print_json(cases)
        return 0 if cases else 1
    rows_max = list_limits.BOARD_ROWS if is_shortened(session, all_=all_) else None
    listed = cut_list(cases, rows_max, "hamkor case list --all")
    for case in listed.rows:
        head = f"{sender_name(case)}  [{code_label('status', case_status(case))}]  " * (not case.get("masked"))
        say_lines(row_lines(case, " · ".join([case_title(case), *describe_waits(case)]), wall_ms(), head=head))
    say_lines(listed.lines())
    if not cases:
        note(_("no case was found"))
    return 0 if cases else 1


def change_members(
    session: TerminalSession, *, case: str, others: list[str], remove: bool, where: str | None, expect: int | None
) -> WriteResult | int:
    target_of(session, case, "case")
    first = resolve_plate_or_phone(session, others[0]) if others else None
    named = NamedRecords(session, first, others[1:], where, expect).without_words()
    if not named.is_many:
        return link_records(session, named.ids[0], case, PART_OF, remove=remove)
    return named.change(linking(session, case, PART_OF, remove=remove))


def give(session: TerminalSession, *, id_: str, unit: str, reason: list[str]) -> WriteResult:
    return _write_with_reason(session, id_, "transfer", reason, to=unit)


def take(session: TerminalSession, *, id_: str) -> WriteResult:
    return write_step(session, target_of(session, id_, "case"), "takeover", {})


def call_off(session: TerminalSession, *, id_: str, step: str, reason: list[str]) -> WriteResult:
    return _write_with_reason(session, id_, step, reason)


def _write_with_reason(session: TerminalSession, id_: str, step: str, reason: list[str], **fields: str) -> WriteResult:
    case = target_of(session, id_, "case")
    with text_to_sign(session, reason, _("Why?"), case.record.hex(), secret=case.is_secret) as text:
        return write_step(session, case, step, {**fields, "reason": text})


def close(session: TerminalSession, *, id_: str, outcome: list[str]) -> WriteResult:
    if not (text := " ".join(outcome).strip() or ask_text(_("Outcome")).strip()):
        raise UsageError("{field}: this field is required", field=_("Outcome"))
    return close_case(session, id_, text)
