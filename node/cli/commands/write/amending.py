"""Changes a record's fields as typed or edited, for `hamkor amend` and `hamkor fix`."""

import json
from hashlib import sha256

from keys.errors import UsageError
from node.app.core.plain_text_rules import refuse_editor
from node.app.core.results import WriteResult
from node.app.forms.fields import amended_fields, check_removal_alone, removed_fields
from node.app.merging.list_edits import assigned_names
from node.app.records.correct import read_form_correction
from node.app.writing.path import write_changes
from node.app.writing.read import read_correction
from node.app.writing.target import shown_target, target_of
from node.cli.parsing.field_input import settle_amounts
from node.cli.terminal.editor import edited_fields, editor_hints, typed
from node.cli.terminal.output import note
from node.cli.terminal.session import TerminalSession
from node.text.changes import dropped
from node.text.i18n import _
from protocol.body import CORRECTING_STEPS
from protocol.schema import type_names


def amend(session: TerminalSession, *, id_: str, fields: list[str], unset: list[str] | None, edit: bool) -> WriteResult:
    """Change a record's fields. From an officer of another agency, the change is a proposal."""
    target = shown_target(session, id_=id_) if edit else target_of(session, id_, content=True, steps=CORRECTING_STEPS)
    if edit:
        refuse_editor(sealed=target.mine is not None)
        version = sha256(json.dumps(target.values, sort_keys=True, default=str).encode()).hexdigest()[:8]
        steps = [step for slot_steps in target.live.values() for step in slot_steps]
        with typed(session, version, target, steps) as text:  # an unsent text is offered only for the same version
            edited = edited_fields(
                target.values, editor_hints(target.type) if target.type in type_names() else [], text
            )
            changed = {name: value for name, value in edited.items() if target.values.get(name) != value}
            changed |= dict.fromkeys(set(target.values) - set(edited))
            if not changed:
                text.forget()
                raise UsageError("nothing was changed; nothing was written")
            return write_changes(session, [read_form_correction(session, target, changed)])
    else:
        check_removal_alone(fields, unset or [], target.values)
        changed = amended_fields(settle_amounts(session, fields), target.values)
        for name, count in dropped(target.values, changed).items():
            message = _(
                "{name}: {count} earlier values are replaced; to add a value instead: hamkor fix {id} '{name}+=...'"
            )
            note(message.format(name=name, count=count, id=id_))
        changed |= removed_fields(unset or [], {**target.values, **changed})
    if not changed:
        raise UsageError("no fields; give FIELD=VALUE, --unset FIELD, or --edit")
    assigned = assigned_names([*fields, *(unset or [])])
    return write_changes(session, [read_correction(session, target, changed, assigned=assigned)])
