"""`hamkor step`: add to a record: any step that its type has."""

from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.forms.normalize import fill_step
from node.app.records.custody import check_holder, check_taker
from node.app.records.steps import check_has_no_command
from node.app.records.write import check, step_refs, target_of, write_step, write_steps
from node.cli.parsing.arguments import Parser, add_fields_from, add_id, list_of, runs
from node.cli.parsing.field_input import given_fields
from node.cli.terminal.output import note
from node.system.clock import wall_ms
from node.text.i18n import _
from protocol.body import encode_step
from protocol.frame import Draft
from protocol.schema import step_problems


def declare(parser: Parser) -> None:
    runs(parser, step, "hamkor step 3fa9c1d grade source_grade=A info_grade=1 reason='two more sources'")
    add_id(parser)
    parser.add_argument("step", help=_("such as reply, ack, comment; see: hamkor types TYPE"))
    list_of(parser, "fields", str, "FIELD=VALUE", nargs="*", text=_("fields, as for hamkor add; an ack needs none"))
    add_fields_from(parser)


def step(session: Session, *, id_: str, step: str, fields: list[str], file: str | None) -> WriteResult:
    """Write any step that the record's type has, or many from a file."""
    target = target_of(session, id_)
    check_has_no_command(step)
    for_dissolved = check_holder(session, target)[1] if (target.type, step) == ("evidence", "give") else {}
    entries = given_fields(empty=True, fields=fields, file=file)
    entries = [(position, values | for_dissolved) for position, values in entries]
    if (target.type, step) == ("evidence", "take"):
        check_taker(session, target, [str(values.get("give", "")) for _position, values in entries])
    if len(entries) == 1:
        return write_step(session, target, step, entries[0][1])
    drafts: list[Draft] = []
    for position, values in entries:
        filled = fill_step(target.type, step, values, wall_ms())
        problems = step_problems(target.type, step, filled)
        if problems:
            note(f"{position}:")
        check(problems, f"{target.type} {step}")
        drafts.append(("step", encode_step(target.record, step, filled), step_refs(target, step)))
    return write_steps(session, target, drafts)
