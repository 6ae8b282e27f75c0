"""Keeps track of what a command has signed, so that a failure can say whether to repeat the command."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import TYPE_CHECKING, Final

from node.app.core.interaction import check_reviewed, note_signature
from protocol import list_limits
from protocol.ids import EntryId

if TYPE_CHECKING:
    from protocol.frame import Draft

_KEY_KINDS: Final = ("readers", "keys")  # they define a compartment and share its keys, before what is sealed for it


class SignedEntries:
    """The entries that a command was asked for, and that are in the log or will enter it with the key's next write.

    What merely goes with them is left out, because repeating the command does not double it: keys for readers, the
    log of a reading, and steps that prepare the one that was asked for.
    """

    def __init__(self) -> None:
        self.ids: list[EntryId] = []  # the first ones
        self.is_earlier = False  # an earlier run of the same command has signed them
        self.before_first: Callable[[EntryId], None] | None = None  # if it raises, that entry is discarded
        self._is_incidental = False

    def announce(self, drafts: "Sequence[Draft]", ids: Sequence[EntryId]) -> None:
        """Take note of entries that are signed in memory only. Nobody else can have seen them yet."""
        if wanted_ids := self._select(drafts, ids):
            check_reviewed()
            if self.before_first is not None and not self.ids:
                self.before_first(wanted_ids[0])

    def add(self, drafts: "Sequence[Draft]", ids: Sequence[EntryId]) -> None:
        """Take note of entries that are durable."""
        wanted_ids = self._select(drafts, ids)
        if wanted_ids:
            note_signature()
        self.ids += wanted_ids[: list_limits.SIGNED_IDS - len(self.ids)]

    def add_earlier(self, entry_id: EntryId) -> None:
        """Take note that the entry that was asked for was signed by an earlier run."""
        self.is_earlier = True
        self.ids.append(entry_id)

    @contextmanager
    def leaving_out(self) -> Iterator[None]:
        """Return a block whose entries merely go with those that were asked for."""
        was_incidental, self._is_incidental = self._is_incidental, True
        try:
            yield
        finally:
            self._is_incidental = was_incidental

    def _select(self, drafts: "Sequence[Draft]", ids: Sequence[EntryId]) -> list[EntryId]:
        if self._is_incidental:
            return []
        return [entry_id for (kind, _body, _refs), entry_id in zip(drafts, ids, strict=True) if kind not in _KEY_KINDS]
