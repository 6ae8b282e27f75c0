"""Orders an erasure and prints its outcome, for `hamkor erase` and `hamkor review erase`."""

from keys.errors import UsageError
from node.app.core.interaction import notify
from node.app.records.erase import erase_texts, erase_void_texts
from node.cli.terminal.output import say_row
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.outcome_json import print_outcome_json
from node.text.notices import Notice


def erase(
    session: TerminalSession,
    *,
    ids: list[str],
    reason: str,
    void: str | None = None,
    ground: str = "expired",
    undo: bool = False,
) -> int:
    """Order the erasure, and print the state of the texts afterwards. Exits with 1 if nothing was signed."""
    if bool(ids) == bool(void):
        raise UsageError("give either record ids, or --void with a revoked key")
    preview = notify if session.json else _print_line
    if void:
        erasure = erase_void_texts(session, name=void, reason=reason, ground=ground, undo=undo, preview=preview)
    else:
        erasure = erase_texts(session, ids=ids, reason=reason, ground=ground, undo=undo, preview=preview)
    if not erasure.ids:
        print_notices(erasure.notices)
        return 1
    if not session.json:
        for notice in erasure.notices:
            _print_line(notice)
    elif void:
        print_outcome_json({"id": erasure.ids[-1], "closed": erasure.closed_count, "erased": erasure.erased_count})
    else:
        print_outcome_json({"id": erasure.ids[-1], "rows": erasure.rows})
    return 0


def _print_line(notice: Notice) -> None:
    """Print a notice on standard output, because it is part of the command's answer."""
    say_row(notice.with_advice())
