"""`hamkor step`: add to a record: any step that its type has."""

from node.app.core.results import WriteResult
from node.app.records.steps import check_has_no_command
from node.app.writing.path import write_changes
from node.app.writing.read import read_steps
from node.app.writing.target import target_of
from node.cli.parsing.arguments import Parser, add_fields_from, add_id, list_of, runs
from node.cli.parsing.field_input import given_fields
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, step, "hamkor step 3fa9c1d grade source_grade=A info_grade=1 reason='two more sources'")
    add_id(parser)
    parser.add_argument("step", help=_("such as reply, ack, comment; see: hamkor types TYPE"))
    list_of(parser, "fields", str, "FIELD=VALUE", nargs="*", text=_("fields, as for hamkor add; an ack needs none"))
    add_fields_from(parser)


def step(session: TerminalSession, *, id_: str, step: str, fields: list[str], file: str | None) -> WriteResult:
    """Write any step that the record's type has, or many from a file."""
    target = target_of(session, id_)
    check_has_no_command(step)
    entries = given_fields(session, empty=True, fields=fields, file=file)
    return write_changes(session, read_steps(session, target, step, entries))
