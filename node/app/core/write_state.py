"""What the write path keeps for one session: what the person has seen, and what has been signed."""

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from node.app.core.signed_entries import SignedEntries
from node.text.notices import Notice

if TYPE_CHECKING:
    from node.client.writing import BeforeSubmit


@dataclass(slots=True)
class WriteState:
    """A form checks its record several times before it signs, and must show and ask nothing twice."""

    # What a front end tells the write path:
    typed_words: dict[str, str] = field(default_factory=dict)  # by field, what it has read into a value
    has_secret_names: bool = False  # the form is for a record that the node cannot read, so it must not learn them

    # What the person has seen or accepted:
    accepted_warnings: set[Notice] = field(default_factory=set)  # despite which the command may go on
    readers_shown: str = ""  # the sentence on who will read
    shown: set[str] = field(default_factory=set)  # of the next write
    has_compared_while_locked: bool = False  # so the alerts that only the key opens are still to be compared

    # What has been signed:
    has_signed: bool = False  # anything at all, or it has tried to
    signed: SignedEntries = field(default_factory=SignedEntries)
    signed_names: dict[bytes, str] = field(default_factory=dict)  # by its first id, what each write has signed
    before_submit: "BeforeSubmit | None" = None  # learns the ids of all that is signed meanwhile, before the node does
    note_text_id: "BeforeSubmit | None" = None  # in its place, while a typed text is saved (`typed_text.py`)
