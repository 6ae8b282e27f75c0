"""`hamkor fix --edit`: changes a record's fields in the editor."""

import json
from hashlib import sha256

from keys.errors import UsageError
from node.app.core.plain_text_rules import refuse_editor
from node.app.core.results import WriteResult
from node.app.records.correct import read_form_correction
from node.app.writing.path import write_changes
from node.app.writing.target import Target
from node.cli.terminal.editor import edited_fields, editor_hints, typed
from node.cli.terminal.session import TerminalSession
from protocol.schema import type_names


def fix_in_editor(session: TerminalSession, target: Target) -> WriteResult:
    """Change a record's fields. From an officer of another agency, the change is a proposal."""
    refuse_editor(sealed=target.mine is not None)
    version = sha256(json.dumps(target.values, sort_keys=True, default=str).encode()).hexdigest()[:8]
    steps = [step for slot_steps in target.live.values() for step in slot_steps]
    with typed(session, version, target, steps) as text:  # an unsent text is offered only for the same version
        edited = edited_fields(target.values, editor_hints(target.type) if target.type in type_names() else [], text)
        changed = {name: value for name, value in edited.items() if target.values.get(name) != value}
        changed |= dict.fromkeys(set(target.values) - set(edited))
        if not changed:
            text.forget()
            raise UsageError("nothing was changed; nothing was written")
        return write_changes(session, [read_form_correction(session, target, changed)])
