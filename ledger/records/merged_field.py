"""The result of merging a list or a map: its elements, each with one value or with several that are in conflict.

`merge.py` computes it. This module reads it, answers its conflicts, and converts it to and from its stored form.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Final, NamedTuple, cast

from keys.errors import FormatError
from protocol.codec import Value, decode, encode
from protocol.ids import EntryId
from protocol.limits import BODY_BYTES_MAX

ITEMS: Final = "items"
ITEM_WORDS: Final = "items_as_written"  # the words in which each of the `items` was typed, at the same position

type ElementPath = tuple[
    str | int, ...
]  # the keys that lead to an element, followed by its position if it is in a list


class Option(NamedTuple):
    """One value of an element, and the step that wrote it. A `value` of None means that the step removed it."""

    op: EntryId
    author: bytes
    agency: str
    time_ms: int
    value: Value
    words: Value = None  # for one of the `items`: how it was typed
    # True if nobody removed the element, but only the merge would repeat it. `op` is then the step that wrote it.
    is_repeat: bool = False


class Element(NamedTuple):
    """An element of a list, or a member of a map. If it has several options it is in conflict, and the first counts."""

    path: ElementPath
    options: tuple[Option, ...]


type Chooser = Callable[[str, tuple[Option, ...]], Option]  # given the name and options of an element in conflict


def choose_number(index: int) -> Chooser:
    """Return a chooser that takes the option at `index` in every conflict, or the last one if there are fewer."""
    return lambda _name, options: options[min(index, len(options) - 1)]


@dataclass(frozen=True, slots=True)
class MergedField:
    """The merge of the values that stand in one field."""

    name: str
    elements: tuple[Element, ...]

    def conflicts(self) -> dict[str, tuple[Option, ...]]:
        """Return the options of the elements in conflict, by names such as "items[1]" or "handling.tlp"."""
        return {self.name_of(path): options for path, options in self.elements if len(options) > 1}

    def fields(self, choose: Chooser | None = None) -> dict[str, Value]:
        """Return the field's value, and for `items` their words too. An empty value is None.

        `choose` answers each conflict. By default, the option that counts is taken.
        """
        return self._assemble(
            (path, choose(self.name_of(path), options) if choose and len(options) > 1 else options[0])
            for path, options in self.elements
        )

    def agreed(self) -> Value:
        """Return the field's value without the elements that are in conflict."""
        return self._assemble((path, options[0]) for path, options in self.elements if len(options) == 1)[self.name]

    def alternatives(self) -> list[Option]:
        """Return whole values of the field: the first with each conflict's first option, the next with the second...

        The list is empty if there is no conflict. The authors are those of the conflict that has the most options.
        """
        widest = max(self.conflicts().values(), key=len, default=())
        return [
            option._replace(value=self.fields(choose_number(index))[self.name]) for index, option in enumerate(widest)
        ]

    def name_of(self, path: ElementPath) -> str:
        """Return an element's name as it is typed in a command."""
        return self.name + "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in path)

    def _assemble(self, chosen: Iterable[tuple[ElementPath, Option]]) -> dict[str, Value]:
        """Build the field from one option of each element. A list or map is created only if something goes into it."""
        fields: dict[str, Value] = {}
        words: list[Value] = []
        for path, option in chosen:
            if option.value is not None:
                _insert(fields, (self.name, *path), option.value)
                words.append(option.words or {})
        fields.setdefault(self.name, None)
        if self.name == ITEMS:
            fields[ITEM_WORDS] = words if any(words) else None
        return fields

    def pack(self) -> list[Value]:
        """Convert the elements to plain lists. Values are encoded separately, so that they add no depth."""
        return [[list(path), [_pack_option(option) for option in options]] for path, options in self.elements]

    @classmethod
    def unpack(cls, name: str, packed: Value) -> "MergedField":
        """Reverse `pack`. Raises FormatError."""
        if not isinstance(packed, list):
            raise _damaged()
        return cls(name, tuple(map(_unpack_element, packed)))


def _insert(members: dict[str, Value], path: ElementPath, value: Value) -> None:
    """Put `value` into nested maps at `path`. If the path ends with a position, append it to that list."""
    key, rest = str(path[0]), path[1:]
    if not rest:
        members[key] = value
    elif isinstance(rest[0], int):
        cast("list[Value]", members.setdefault(key, [])).append(value)
    else:
        _insert(cast("dict[str, Value]", members.setdefault(key, {})), rest, value)


def _pack_option(option: Option) -> Value:
    op, author, agency, time_ms, value, words, is_repeat = option
    return [op, author, agency, time_ms, encode(value), encode(words), is_repeat]


def _unpack_element(packed: Value) -> Element:
    match packed:
        case [list() as path, [_, *_] as options]:
            return Element(cast("ElementPath", tuple(path)), tuple(map(_unpack_option, options)))
        case _:
            raise _damaged()


def _unpack_option(packed: Value) -> Option:
    match packed:
        case [bytes() as op, bytes() as key, str() as agency, int() as time_ms, bytes() as raw, bytes() as words, flag]:
            value, typed_words = decode(raw, size_max=BODY_BYTES_MAX), decode(words, size_max=BODY_BYTES_MAX)
            return Option(EntryId(op), key, agency, time_ms, value, typed_words, flag is True)
        case _:
            raise _damaged()


def _damaged() -> FormatError:
    return FormatError("a document's state is damaged; run: hamkor reindex")
