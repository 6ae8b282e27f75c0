"""The arguments with which a command names many records, and how it prints what became of them."""

import os
import sys
from argparse import ArgumentParser
from collections.abc import Sequence
from dataclasses import asdict
from typing import TYPE_CHECKING, Final

from keys.errors import UsageError
from keys.patterns import ID_PREFIX
from keys.quoting import quoted_line
from keys.translatable import translatable
from node.app.core.input_errors import parse_id_prefix
from node.app.reading.record_ids import resolve_plate_or_phone
from node.app.reading.typed_ids import typed_id
from node.cli.terminal.session import TerminalSession
from node.system.encodings import decoded
from node.text.i18n import _
lazy from node.app.many.plan import change_many
lazy from node.app.many.selection import ChosenRecords
lazy from node.cli.views.written import print_written

if TYPE_CHECKING:
    from node.app.many.actions import ManyAction

_INPUT_BYTES_MAX: Final = 1 << 20  # more than the whole ids of as many records as one command changes
_SHOWN_ID_DIGITS: Final = (7, 10, 64)


def add_records(parser: ArgumentParser, text: str = "") -> None:
    """Add the first id, and the options that stand in for ids. Further ids are among the command's other words."""
    text = text or _("the first digits of the record's id; give several for many records, or - to read them")
    parser.add_argument("id", nargs="?", help=text)
    add_record_query(parser)


def add_record_query(parser: ArgumentParser) -> None:
    parser.add_argument("--where", metavar="QUERY", help=_("take the records that this search finds, instead of ids"))
    parser.add_argument(
        "--expect", metavar="N", type=int, help=_("stop if there are more records; a script must give it with --where")
    )


class NamedRecords:
    """The records that a command line names, and its other `words`. Raises UsageError if it names none.

    With `is_text`, the other words are a sentence, which may mention an id: only those before it name records.
    """

    def __init__(
        self,
        session: TerminalSession,
        id_: str | None,
        words: Sequence[str],
        where: str | None,
        expect: int | None,
        *,
        is_text: bool = False,
    ) -> None:
        self._session, self._where, self._expect = session, where, expect
        self.ids: list[str] = []
        self.words: list[str] = []
        if id_ is None and where is None:
            raise UsageError("which record? give the first digits of its id")
        for index, word in enumerate([] if id_ is None else [id_, *words]):
            if word == "-" and not index:
                self.ids += _read_ids()
            elif not index and where is None and ID_PREFIX.fullmatch(word):
                self.ids.append(word)
            elif not (is_text and self.words) and (ids := self._find_ids(word)):
                self.ids += ids
            else:
                (self.words if index or where is not None else self.ids).append(word)
        self.is_many = len(self.ids) != 1 or id_ == "-" or where is not None or expect is not None

    def without_words(self) -> "NamedRecords":
        """Take the other words for plates or phones that name records. Raises UsageError if one does not."""
        self.ids += (parse_id_prefix(resolve_plate_or_phone(self._session, word)) for word in self.words)
        self.is_many |= bool(self.words)
        return self

    def _find_ids(self, word: str) -> list[str]:
        """Return the ids of which a word consists. One that is mistyped, or not on this node, is still no word."""
        parts = word.replace(",", " ").split()
        return (
            [*map(str.lower, parts)]
            if all(_looks_like_id(part) or typed_id(self._session, part) for part in parts)
            else []
        )

    def change(self, action: "ManyAction") -> int:
        """Plan and sign an action, and print the outcome. Return 1 if some records were refused."""
        outcome, written = change_many(self._session, ChosenRecords(self.ids, self._where, self._expect), action)
        return print_written(self._session, written, asdict(outcome)) or int(bool(outcome.refused))


def _looks_like_id(word: str) -> bool:
    """A plate in capitals is a word. So is a number, unless it has as many digits as an id that a command prints."""
    has_both = not word.isdigit() and not word.isalpha()
    return bool(ID_PREFIX.fullmatch(word)) and (has_both or len(word) in _SHOWN_ID_DIGITS)


def _read_ids() -> list[str]:
    raw = sys.stdin.buffer.read(_INPUT_BYTES_MAX + 1)
    if len(raw) > _INPUT_BYTES_MAX:
        raise UsageError("standard input has too many ids for one command")
    if sys.stderr.isatty():  # the person who has piped the ids in is still to confirm the plan
        with open(os.ttyname(sys.stderr.fileno()), "rb") as terminal:  # noqa: PTH123
            os.dup2(terminal.fileno(), sys.stdin.fileno())
    if (text := decoded(raw)) is None:
        raise UsageError("{file} cannot be read as text or as a table; save it as UTF-8", file="-")
    ids = text.lower().split()
    if other := next((word for word in ids if not ID_PREFIX.fullmatch(word)), None):
        hint = translatable("hamkor find QUERY --format ids prints only ids")
        raise UsageError("standard input has {word}, which is not an id", word=quoted_line(other), hint=hint)
    return ids
