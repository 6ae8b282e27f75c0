"""Tells each officer once of what others have done in place of their agency or unit (SPEC.md 11.6).

It also tells both sides of a handover that it was withdrawn or declined, or taken all the same (SPEC.md 11.4).

Such a step can take effect long after it has arrived, so it is remembered by its id and not by the cursor of the news.
"""

from collections.abc import Sequence
from typing import Final

from node.api.calls.questions import StandInRow
from node.app.core.officer_files import changing_seen, read_seen
from node.app.core.session import Session
from node.text.formatting import who_of
from node.text.i18n import _, noted
from node.text.notices import Notice
from protocol.codec import Value

_SEEN_KEY: Final = "stand-ins"  # in the officer's "seen" file
_EXHIBIT_HANDOVER_TEXTS: Final = {
    "recall": noted("{who} withdrew the handover of exhibit {id}. It stays with the giver."),
    "reject": noted("{who} declined the handover of exhibit {id}. It stays with the giver."),
    "take": noted(
        "{who} signed for exhibit {id}, although its handover was withdrawn or declined. The handover counts."
    ),
}


def leave_out_seen(session: Session, rows: list[StandInRow]) -> list[StandInRow]:
    seen_ids = _read_seen_ids(session) if rows else []
    return [row for row in rows if row["id"] not in seen_ids]


def mark_stand_ins_seen(session: Session, rows: Sequence[StandInRow]) -> None:
    if rows:
        with changing_seen(session) as seen:
            seen[_SEEN_KEY] = [*_read_seen_ids(session), *(row["id"] for row in rows)]


def is_about_exhibit_handover(row: StandInRow) -> bool:
    """Return whether a row is about a handover that was called off, and not about a step in somebody's place."""
    return row["step"] in _EXHIBIT_HANDOVER_TEXTS


def describe_stand_in(row: StandInRow) -> Notice:
    """Say what was done, with the command that reverses it or shows more."""
    if row["step"] == "end":
        text = _("{who} ended your agency's alert {id}, as if no officer answered for it. If it still holds:")
        command = f"hamkor alert cancel {row['short']} --undo"
    elif row["step"] == "give":
        text = _("{who} handed on your exhibit {id}, as if your unit had no officer. If you still have it:")
        command = f"hamkor evidence take {row['short']} --reclaim"
    elif is_about_exhibit_handover(row):
        text, command = _(_EXHIBIT_HANDOVER_TEXTS[row["step"]]), f"hamkor history {row['short']}"
    else:
        text = _("{who} reclaimed exhibit {id}, so your unit is no longer its holder.")
        command = f"hamkor history {row['short']}"
    return Notice(text.format(who=who_of(row), id=row["short"]), command=command, is_alarm=True)


def _read_seen_ids(session: Session) -> list[Value]:
    ids = read_seen(session).get(_SEEN_KEY)
    return ids if isinstance(ids, list) else []
