"""`hamkor add`: write a record, or many from a file."""

import sys
from io import BufferedReader
from pathlib import Path
from typing import Final, cast

from keys.errors import UsageError
from keys.translatable import translatable
from node.app.core.interaction import can_ask
from node.app.core.plain_text_rules import Readers, refuse_editor
from node.app.core.results import WriteResult
from node.app.forms.fields import parse_fields
from node.app.forms.ledger_names import LedgerNames
from node.app.forms.normalize import fill_record
from node.app.writing.path import write_changes, write_record
from node.app.writing.protection import Protector
from node.app.writing.read import read_records
from node.cli.parsing.arguments import Parser, add_fields_from, add_why, add_yes, list_of, runs
from node.cli.parsing.field_input import given_fields
from node.cli.parsing.options import add_hit, add_readers
from node.cli.terminal.editor import Typed, edited_fields, editor_hints, typed
from node.cli.terminal.session import TerminalSession
from node.system.clock import wall_ms
from node.text.i18n import _, translate
from protocol.codec import Value
from protocol.schema import record_problems, type_schema
lazy from node.app.records.write_again import write_again
lazy from node.app.submission.submit import submit_record
lazy from node.app.tables.importing.options import ImportOptions
lazy from node.cli.commands.import_export.importing import import_file
lazy from node.cli.commands.write.form import choose_type, new

_TABLE_SUFFIXES: Final = (".csv", ".tsv", ".xlsx", ".xls", ".ods")


def declare(parser: Parser) -> None:
    runs(
        parser,
        add,
        "hamkor add seizure seized_at=now region=Surxondaryo 'items[0].substance=geroin'"
        " 'items[0].form=powder' 'items[0].amount=2.5' 'items[0].unit=kg'",
    )
    parser.add_argument("type", nargs="?", help=_("such as seizure, intel, alert, rfi; see: hamkor types"))
    list_of(
        parser,
        "fields",
        str,
        "FIELD=VALUE",
        nargs="*",
        text=_("name=text, a.b=text, a[0]=text, a[]=text (one more item), a:=JSON; - reads JSON"),
    )
    add_readers(parser)
    add_hit(parser)
    add_yes(parser)
    add_fields_from(parser)
    parser.add_argument("--edit", action="store_true", help=_("write the fields in $EDITOR"))
    parser.add_argument("--again", metavar="ID", help=_("write a void record again, with its type and fields"))
    add_why(parser)


def add(
    session: TerminalSession,
    *,
    type_: str | None,
    fields: list[str],
    readers: Readers = None,
    file: str | None,
    edit: bool,
    again: str | None = None,
) -> int | WriteResult:
    """Write one record, or many from a file. If any of them is invalid, nothing is written."""
    if again is not None:
        if type_ or file or edit:
            raise UsageError("--again takes the type and the fields from the void record; correct them afterwards")
        return write_again(session, again, readers)
    if type_ is None and not can_ask():
        fault = translatable("the following arguments are required: {names}", names="type")
        raise UsageError("{fault}; see: {command} --help", fault=fault, command="hamkor add")
    if can_ask() or type_ is None:
        type_, fields = choose_type(type_, fields)
        has_other_input = file or edit or fields == ["-"]
        if not (has_other_input or session.json) and _lacks_fields(session, type_, fields):
            return new(session, fields=fields, photo=[], type_=type_, readers=readers)
    type_schema(type_)
    if _is_table(file=file, fields=fields):
        return _add_table(session, readers=readers, file=file, type_=type_)
    if edit:
        template = _build_template(session, type_=type_, fields=fields, file=file)
        refuse_editor(sealed=Protector(session).plan(type_, template, readers).is_sealed)
        with typed(session, type_) as text:
            return write_record(session, type_, _edit_until_valid(session, type_, template, text), readers=readers)
    records = given_fields(session, empty=False, fields=fields, file=file)
    changes = read_records(session, type_, records, readers)
    if len(changes) == 1 and changes[0].is_sealed:
        return submit_record(session, changes[0]).written
    return write_changes(session, changes)


def _lacks_fields(session: TerminalSession, type_name: str, words: list[str]) -> bool:
    """Return whether the command line leaves out a required field that the program cannot fill in."""
    present_names = {*parse_fields(words), *fill_record(type_name, {}, session.officer, 0)}
    return not present_names.issuperset(type_schema(type_name)["required"])


def _is_table(*, fields: list[str], file: str | None) -> bool:
    """Return whether the fields come as a table. Peeks at standard input without consuming it."""
    if file == "-" or (file is None and fields == ["-"]):
        start = cast("BufferedReader", sys.stdin.buffer).peek().lstrip(b"\xef\xbb\xbf\xff\xfe\x00 \t\r\n")
        return start[:1] not in (b"", b"{", b"[")
    return file is not None and Path(file).suffix.lower() in _TABLE_SUFFIXES


def _add_table(session: TerminalSession, *, type_: str, readers: Readers = None, file: str | None) -> int:
    """Run `add TYPE --file TABLE` as `import TABLE --type TYPE`."""
    assert readers is None or isinstance(readers, list), "a command line names its readers"
    return import_file(
        session, file=Path(file or "-"), undo=None, list_=False, options=ImportOptions(type=type_, readers=readers)
    )


def _edit_until_valid(
    session: TerminalSession, type_name: str, fields: dict[str, Value], text: Typed
) -> dict[str, Value]:
    """Get the fields from an editor, reopening it with the mistakes named until they are valid."""
    mistakes: list[str] = []
    while True:
        fields = edited_fields(fields, [*mistakes, *editor_hints(type_name)], text)
        text.before = ""
        if not sys.stdin.isatty():
            return fields
        try:
            filled = fill_record(type_name, LedgerNames(session).read(type_name, fields), session.officer, wall_ms())
        except UsageError as error:
            mistakes = [">>> " + translate(error.told)]
            continue
        if not (problems := record_problems(type_name, filled)):
            return fields
        mistakes = [">>> " + _(problem.template).format(**problem.values) for problem in problems]


def _build_template(session: TerminalSession, *, type_: str, fields: list[str], file: str | None) -> dict[str, Value]:
    """Return the editor's initial fields: those of the command line, then the missing required ones, empty."""
    typed_fields = given_fields(session, empty=True, fields=fields, file=file)[0][1]
    required: list[str] = type_schema(type_)["required"]
    return typed_fields | {name: "" for name in required if name not in typed_fields and name != "counting_agency"}
