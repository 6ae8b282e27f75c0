"""Parses the fields of a record from FIELD=VALUE words and from JSON."""

import copy
import json
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import nullcontext
from functools import lru_cache
from itertools import takewhile
from pathlib import Path
from typing import BinaryIO, Final

from keys.errors import FormatError, LocalError, UsageError
from keys.patterns import LazyPattern
from keys.translatable import translatable
from ledger.records.qualifiers import AS_WRITTEN, qualifiers_of_item, with_qualifiers
from protocol.codec import Value
from protocol.own_fields import OWN, OWN_PREFIX

_INT_DIGITS_MAX: Final = 20  # the number of digits of 2^64
INPUT_BYTES_MAX: Final = 256 * 1024 * 1024
_CONTAINERS_MAX: Final = 3_000_000  # objects and lists in a JSON file; each takes 70 bytes of memory or more
_DEPTH_MAX: Final = 32  # of objects and lists inside each other; no record needs more than 8
_BLOCK_BYTES: Final = 1 << 20
_NAME_PART: Final = LazyPattern(r"([^.\[\]]+)|\[(\d{0,9})\]")
_ITEMS_MAX: Final = 1000  # in one array given on the command line


def read_json(
    source: str, stream: BinaryIO | None = None, *, fraction: Callable[[str], str] = str
) -> Iterator[dict[str, Value]]:
    """Yield the objects in the file `source`, which holds one JSON object, one on each line, or a list of them.

    If `stream` is given, it is read instead, and `source` only names it in messages. See `parse_json` for
    `fraction`.
    """
    text = _read_text(source, stream)
    if not text.strip():
        return
    try:
        documents = [parse_json(text, fraction)]
    except FormatError as error:
        raise FormatError("{where}: {error}", where=source, error=error) from None
    except json.JSONDecodeError as error:
        lines = [(number, line) for number, line in enumerate(text.split("\n"), 1) if line.strip()]
        if len(lines) < 2 or not lines[0][1].rstrip().endswith("}"):  # one object, over one line or many
            raise FormatError(
                "{source}, line {lineno}: not JSON: {msg}", source=source, lineno=error.lineno, msg=error.msg
            ) from None
        documents = [_parse_line(line, f"{source}, line {number}", fraction) for number, line in lines]
    for value in documents[0] if len(documents) == 1 and isinstance(documents[0], list) else documents:
        if not isinstance(value, dict):
            raise FormatError("{source}: each entry must be a JSON object of fields", source=source)
        yield value


def without_nothing(fields: Mapping[str, Value]) -> dict[str, Value]:
    """Return the fields without nulls and empty texts, which other programs write to mean "no value"."""
    cleaned = {name: without_nothing(value) if isinstance(value, dict) else value for name, value in fields.items()}
    return {name: value for name, value in cleaned.items() if value not in (None, "")}


def _read_text(source: str, stream: BinaryIO | None) -> str:
    """Return the text of a stream, or else of a file, in any Unicode encoding. Line ends become LF."""
    try:
        if stream is None and Path(source).stat().st_size > INPUT_BYTES_MAX:
            raise _too_large(source)
        with Path(source).open("rb") if stream is None else nullcontext(stream) as file:
            raw = b"".join(_read_blocks(file, source))
        text = raw.decode(json.detect_encoding(raw))
    except UnicodeDecodeError:
        raise FormatError("{source} is not UTF-8 text", source=source) from None
    except OSError as error:
        raise LocalError("{source} cannot be read: {strerror}", source=source, strerror=error) from None
    return text.replace("\r\n", "\n").replace("\r", "\n")


def _read_blocks(file: BinaryIO, source: str) -> Iterator[bytes]:
    """Yield the blocks of a JSON file. Raises FormatError as soon as it exceeds a limit, before anything is parsed."""
    size = containers = 0
    line = 1
    while block := file.read(_BLOCK_BYTES):
        size += len(block)
        containers += block.count(b"{") + block.count(b"[")
        if size > INPUT_BYTES_MAX:
            raise _too_large(source)
        if containers > _CONTAINERS_MAX:
            raise FormatError(
                "{source} has over {count} objects and lists, near line {line}; split it into parts",
                source=source,
                count=_CONTAINERS_MAX,
                line=line,
            )
        line += block.count(b"\n")
        yield block


def _too_large(source: str) -> FormatError:
    return FormatError(
        "{source} is over {input_bytes_max} bytes; split it into parts", source=source, input_bytes_max=INPUT_BYTES_MAX
    )


def _parse_line(line: str, where: str, fraction: Callable[[str], str]) -> Value:
    try:
        return parse_json(line, fraction)
    except json.JSONDecodeError as error:
        raise FormatError("{where}: not JSON: {msg}", where=where, msg=error.msg) from None
    except FormatError as error:
        raise FormatError("{where}: {error}", where=where, error=error) from None


def parse_json(text: str, fraction: Callable[[str], str] = str) -> Value:
    """Parse JSON, keeping a number with a fraction as the text that was written, passed through `fraction`.

    Raises FormatError or JSONDecodeError.
    """
    try:
        value: Value = json.loads(
            text,
            parse_float=fraction,
            parse_int=_parse_integer,
            parse_constant=_refuse_constant,
            object_pairs_hook=_build_object,
        )
    except RecursionError:
        raise _too_deep() from None
    except MemoryError:
        raise FormatError("the JSON does not fit into this computer's memory; split it into parts") from None
    if text.count("{") + text.count("[") > _DEPTH_MAX:
        _check_depth(value)
    return value


def _check_depth(value: Value) -> None:
    """Raise FormatError if objects and lists are nested more deeply than any record needs."""
    level = [value]
    for _depth in range(_DEPTH_MAX):
        children = (child for parent in level for child in _list_children(parent))
        level = [child for child in children if isinstance(child, dict | list)]
    if level:
        raise _too_deep()


def _list_children(value: Value) -> Iterable[Value]:
    """Return the values of an object or the elements of a list. Any other value has none."""
    if isinstance(value, dict):
        return value.values()
    return value if isinstance(value, list) else ()


def _too_deep() -> FormatError:
    return FormatError("the JSON is nested too deeply: more than {count} levels", count=_DEPTH_MAX)


def _parse_integer(digits: str) -> int:
    if len(digits) > _INT_DIGITS_MAX:
        raise FormatError("the number {digits}... is too large; write it as text", digits=digits[:24])
    return int(digits)


def _refuse_constant(name: str) -> Value:
    raise FormatError("{name} is not a number that can be written", name=name)


def _build_object(pairs: list[tuple[str, Value]]) -> dict[str, Value]:
    """Build a JSON object. Raises FormatError if a name occurs twice, since one value would silently be lost."""
    fields = dict(pairs)
    if len(fields) < len(pairs):
        counts = Counter(name for name, _ in pairs)
        raise FormatError("{value} is given twice", value=repr(next(name for name in counts if counts[name] > 1)))
    return fields


def parse_fields(words: list[str]) -> dict[str, Value]:
    """Parse `name=text`, `name:=JSON`, `a.b=text`, `list[]=text` and `list[0].a=text` into one map.

    Raises UsageError.
    """
    fields: dict[str, Value] = {}
    for name, value in _parse_assignments(words):
        _set_in_place(fields, name, value)
    return fields


def amended_fields(words: list[str], now: Mapping[str, Value]) -> dict[str, Value]:
    """Apply FIELD=VALUE words to a record's fields `now`, and return the complete top-level fields that they set."""
    fields: dict[str, Value] = {}
    for name, value in _parse_assignments(words):
        parts = _split_name(name)
        top_name = str(parts[0])
        if top_name not in fields:
            fields[top_name] = copy.deepcopy(now.get(top_name))
        fields[top_name] = _copy_with(fields[top_name], parts[1:], value, name)
    return fields


def removed_fields(names: Sequence[str], now: Mapping[str, Value]) -> dict[str, Value]:
    """Remove fields, parts or list items from the fields `now`, and return the complete top-level fields that change.

    An index counts in the list as it is now. Raises UsageError if there is no such item.
    """
    paths = {(name,) if name in now else _split_name(name): name for name in names}
    fields: dict[str, Value] = {}
    for path in sorted(paths, key=lambda path: [f"{part:>9}" for part in path], reverse=True):
        top_name = str(path[0])
        elements, words_name = fields.get(top_name, now.get(top_name)), top_name + AS_WRITTEN
        fields[top_name] = _copy_without(elements, path[1:], paths[path])
        if len(path) == 2 and isinstance(elements, list) and words_name in now:
            _refuse_twin(elements, now, int(path[1]), paths[path])
    return fields


def _refuse_twin(elements: Sequence[Value], now: Mapping[str, Value], index: int, name: str) -> None:
    """A correction tells items apart by their values, so it cannot remove one of two that differ only in qualifiers."""
    twins = (position for position, element in enumerate(elements) if element == elements[index])
    if len({tuple(qualifiers_of_item(now, position)) for position in twins}) > 1:
        raise UsageError("{name}: another item differs only in its qualifiers; give the whole list again", name=name)


def check_removal_alone(words: Sequence[str], removed: Sequence[str], now: Mapping[str, Value]) -> None:
    """Raise UsageError if one command removes an item from a list and changes another, whose index would be unclear."""
    names = [word.partition("=")[0] for word in words]
    has_qualifiers = with_qualifiers(now).get("items") != now.get("items")  # only they could go to the wrong item
    shortened = {"items"} if has_qualifiers and "items-" in names else set()
    shortened.update(name.partition("[")[0] for name in removed if name.endswith("]"))
    for name in (*names, *(name for name in removed if not name.endswith("]"))):
        if "[" in name and name.partition("[")[0] in shortened:
            raise UsageError("{name}: remove one item and correct another in two commands", name=name)


def _copy_without(container: Value, parts: tuple[str | int, ...], name: str) -> Value:
    """Return a copy of `container` without what is at the path `parts`; None if nothing is left."""
    if not parts:
        return None
    part = parts[0]
    if isinstance(part, int):
        elements = container if isinstance(container, list) else []
        if not 0 <= part < len(elements):
            raise UsageError("{name}: there is no such item; the first one is [0]", name=name)
        rest = _copy_without(elements[part], parts[1:], name)
        return [*elements[:part], *([] if rest is None else [rest]), *elements[part + 1 :]] or None
    if container is not None and not isinstance(container, dict):
        raise UsageError("{name} is not a valid field name; write a.b, list[] or list[0].a", name=repr(name))
    fields = {**(container or {})}
    fields[part] = _copy_without(fields.get(part), parts[1:], name)
    return {key: value for key, value in fields.items() if value is not None} or None


def _copy_with(container: Value, parts: tuple[str | int, ...], value: Value, name: str) -> Value:
    """Return a copy of `container` with `value` at the path `parts`. `name` is the path as typed, for messages."""
    if not parts:
        return value
    part = parts[0]
    if isinstance(part, int):
        elements = container if isinstance(container, list) else []
        index = len(elements) if part < 0 else part
        if index > min(len(elements), _ITEMS_MAX):
            raise UsageError(
                "{name}: the list has {count} items; use an existing index or the next one",
                name=name,
                count=len(elements),
            )
        new_element = _copy_with(elements[index] if index < len(elements) else None, parts[1:], value, name)
        return [*elements[:index], new_element, *elements[index + 1 :]]
    fields = container if isinstance(container, dict) else {}
    return fields | {part: _copy_with(fields.get(part), parts[1:], value, name)}


def put_field(fields: dict[str, Value], name: str, value: Value) -> None:
    """Set the field with a dotted name. Raises UsageError if another field contradicts it."""
    if name.isidentifier() and name not in fields:
        fields[name] = value
    else:
        _set_in_place(fields, name, value)


def check_quotes(words: Sequence[str]) -> None:
    """Raise UsageError if a FIELD=VALUE word is followed by what seems to be the rest of its value."""
    for index, word in enumerate(words):
        if "=" in word and (rest := list(takewhile(lambda later: "=" not in later, words[index + 1 : index + 20]))):
            hint = translatable('if a value has spaces, put it in quotes: "{text}"', text=" ".join([word, *rest]))
            raise UsageError("{word} is not FIELD=VALUE", hint=hint, word=repr(rest[0]))


def _parse_assignments(words: list[str]) -> Iterator[tuple[str, Value]]:
    """Yield (name, value) for each `name=text` or `name:=JSON` word. Raises UsageError."""
    check_quotes(words)
    for word in words:
        name, equals, text = word.partition("=")
        if not equals or not name.strip(":"):
            raise UsageError(
                "{word} is not FIELD=VALUE",
                hint=translatable("hamkor new and hamkor fix ask for the fields if none is given"),
                word=repr(word),
            )
        value: Value = text
        if name.endswith(":"):
            name = name[:-1]
            try:
                value = parse_json(text)
            except json.JSONDecodeError as error:
                raise UsageError(
                    "{name}: {text} is not JSON: {msg}; for text write {name}=...",
                    name=name,
                    text=repr(text),
                    msg=error.msg,
                ) from None
            except FormatError as error:
                raise UsageError("{name}: {error}", name=name, error=error) from None
        yield name, value


def _set_in_place(fields: dict[str, Value], name: str, value: Value) -> None:
    """Set the field with a dotted name, creating maps and lists on the way. Raises UsageError if it is set already."""
    parts = _split_name(name)
    container: Value = fields
    for depth, part in enumerate(parts):
        is_last = depth == len(parts) - 1
        new_child: Value = value if is_last else ([] if isinstance(parts[depth + 1], int) else {})
        if isinstance(part, int) and isinstance(container, list):
            index = len(container) if part < 0 else part
            if index > min(len(container), _ITEMS_MAX):
                raise UsageError(
                    "{name}: give item {count} before item {index}",
                    name=name,
                    index=index,
                    count=len(container),
                )
            if index == len(container):
                container.append(new_child)
            elif is_last:
                raise UsageError("{name} is given twice", name=name)
            container = container[index]
        elif isinstance(part, str) and isinstance(container, dict):
            if is_last and part in container:
                raise UsageError("{name} is given twice", name=name)
            container = container.setdefault(part, new_child)
        else:
            raise UsageError("{name} contradicts another field", name=name)


@lru_cache(256)  # every row of a table has the same names
def _split_name(name: str) -> tuple[str | int, ...]:
    """Split a name such as "items[0].unit" into keys and indexes. The index -1 stands for "[]", which appends."""
    if name.startswith(OWN_PREFIX):
        return OWN, name.removeprefix(OWN_PREFIX).strip()
    parts: list[str | int] = []
    position = 0
    while position < len(name):
        match = _NAME_PART.match(name, position)
        if match is None or (position > 0 and match[1] and name[position - 1] != "."):
            raise UsageError("{name} is not a valid field name; write a.b, list[] or list[0].a", name=repr(name))
        parts.append(match[1] if match[1] else int(match[2]) if match[2] else -1)
        position = match.end()
        if position < len(name) and name[position] == ".":
            position += 1
            if position == len(name):
                raise UsageError("{name} ends with a dot", name=repr(name))
    if not parts or not isinstance(parts[0], str) or len(parts) > _DEPTH_MAX:
        raise UsageError("{name} is not a valid field name; write a.b, list[] or list[0].a", name=repr(name))
    return tuple(parts)
