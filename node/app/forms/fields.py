"""Parses the fields of a record from FIELD=VALUE words and from JSON."""

import copy
import json
import re
from collections.abc import Iterator, Mapping
from contextlib import nullcontext
from functools import lru_cache
from pathlib import Path
from typing import BinaryIO, Final

from keys.errors import FormatError, LocalError, UsageError
from node.system.encodings import encoding_of
from protocol.codec import Value

_INT_DIGITS_MAX: Final = 20  # 2^64 has as many
INPUT_BYTES_MAX: Final = 256 * 1024 * 1024
_PART: Final = re.compile(r"([^.\[\]]+)|\[(\d{0,9})\]")
_ITEMS_MAX: Final = 1000  # in one array given on the command line


def read_json(source: str, stream: BinaryIO | None = None) -> Iterator[dict[str, Value]]:
    """Yield the objects in the file `source`, which holds one JSON object, one on each line, or a list of them.

    If `stream` is given, it is read instead, and `source` only names it in messages.
    """
    text = _read_text(source, stream)
    if not text.strip():
        return
    try:
        whole = [parse_json(text)]
    except json.JSONDecodeError as mistake:
        lines = [(number, line) for number, line in enumerate(text.split("\n"), 1) if line.strip()]
        if len(lines) < 2 or not lines[0][1].rstrip().endswith("}"):  # one object, over one line or many
            raise FormatError(
                "{source}, line {lineno}: not JSON: {msg}", source=source, lineno=mistake.lineno, msg=mistake.msg
            ) from None
        whole = [_parse_line(line, f"{source}, line {number}") for number, line in lines]
    for value in whole[0] if len(whole) == 1 and isinstance(whole[0], list) else whole:
        if not isinstance(value, dict):
            raise FormatError("{source}: each entry is a JSON object of fields", source=source)
        yield value


def without_nothing(fields: Mapping[str, Value]) -> dict[str, Value]:
    """The fields without nulls and empty texts, which other programs write for no value."""
    kept = {name: without_nothing(one) if isinstance(one, dict) else one for name, one in fields.items()}
    return {name: value for name, value in kept.items() if value not in (None, "")}


def _read_text(source: str, stream: BinaryIO | None) -> str:
    """Return the text of a stream, or else of a file, in any Unicode encoding. Line ends become LF."""
    try:
        with Path(source).open("rb") if stream is None else nullcontext(stream) as file:
            raw = file.read(INPUT_BYTES_MAX + 1)
        encoding = encoding_of([raw])
        size, text = len(raw), raw.decode(encoding) if encoding and encoding.startswith("utf") else None
    except UnicodeDecodeError:
        size, text = 0, None
    except OSError as error:
        raise LocalError("{source} cannot be read: {strerror}", source=source, strerror=error) from None
    if size > INPUT_BYTES_MAX:
        raise FormatError(
            "{source} is over {input_bytes_max} bytes; cut it into parts",
            source=source,
            input_bytes_max=INPUT_BYTES_MAX,
        )
    if text is None:
        raise FormatError("{source} is not UTF-8 text", source=source)
    return text.replace("\r\n", "\n").replace("\r", "\n")


def _parse_line(line: str, where: str) -> Value:
    try:
        return parse_json(line)
    except json.JSONDecodeError as error:
        raise FormatError("{where}: not JSON: {msg}", where=where, msg=error.msg) from None
    except FormatError as error:
        raise FormatError("{where}: {error}", where=where, error=error) from None


def parse_json(text: str) -> Value:
    """JSON in which a number with a fraction becomes the text that was written. Raises also FormatError."""
    try:
        value: Value = json.loads(
            text, parse_float=str, parse_int=_whole, parse_constant=_refuse_constant, object_pairs_hook=_once_each
        )
    except RecursionError:
        raise FormatError("the JSON is nested too deeply") from None
    return value


def _whole(digits: str) -> int:
    if len(digits) > _INT_DIGITS_MAX:
        raise FormatError("the number {digits}... is too large; write it as text", digits=digits[:24])
    return int(digits)


def _refuse_constant(name: str) -> Value:
    raise FormatError("{name} is not a number that can be written", name=name)


def _once_each(pairs: list[tuple[str, Value]]) -> dict[str, Value]:
    """A JSON object in which no name comes twice: one of the two values would be lost in silence."""
    fields = dict(pairs)
    if len(fields) < len(pairs):
        names = [name for name, _ in pairs]
        raise FormatError("{value} is given twice", value=repr(next(name for name in names if names.count(name) > 1)))
    return fields


def parse_fields(words: list[str]) -> dict[str, Value]:
    """`name=text`, `name:=JSON`, `a.b=text`, `list[]=text`, `list[0].a=text` as one map. Raises UsageError."""
    fields: dict[str, Value] = {}
    for name, value in _assignments(words):
        _set(fields, name, value)
    return fields


def amended_fields(words: list[str], now: Mapping[str, Value]) -> dict[str, Value]:
    """The top-level fields that the words change, each whole, where the record's fields are `now`."""
    fields: dict[str, Value] = {}
    for name, value in _assignments(words):
        parts = _split(name)
        top = str(parts[0])
        if top not in fields:
            fields[top] = copy.deepcopy(now.get(top))
        fields[top] = _put(fields[top], parts[1:], value, name)
    return fields


def _put(here: Value, parts: tuple[str | int, ...], value: Value, name: str) -> Value:
    """A copy of `here` with `value` at the path `parts`."""
    if not parts:
        return value
    part = parts[0]
    if isinstance(part, int):
        items = here if isinstance(here, list) else []
        index = len(items) if part < 0 else part
        if index > min(len(items), _ITEMS_MAX):
            raise UsageError("{name}: there are {count} items; give the next one", name=name, count=len(items))
        rest = _put(items[index] if index < len(items) else None, parts[1:], value, name)
        return [*items[:index], rest, *items[index + 1 :]]
    fields = here if isinstance(here, dict) else {}
    return fields | {part: _put(fields.get(part), parts[1:], value, name)}


def put_field(fields: dict[str, Value], name: str, value: Value) -> None:
    """Set the field of a dotted name. Raises UsageError where another field contradicts it."""
    if name.isidentifier() and name not in fields:
        fields[name] = value
    else:
        _set(fields, name, value)


def _assignments(words: list[str]) -> Iterator[tuple[str, Value]]:
    """(name, value) of each word. Raises UsageError."""
    for word in words:
        name, equals, text = word.partition("=")
        if not equals or not name.strip(":"):
            raise UsageError(
                "{word} is not FIELD=VALUE; hamkor new and hamkor fix ask for the fields if none is given",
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


def _set(fields: dict[str, Value], name: str, value: Value) -> None:
    parts = _split(name)
    here: Value = fields
    for at, part in enumerate(parts):
        last = at == len(parts) - 1
        fresh: Value = value if last else ([] if isinstance(parts[at + 1], int) else {})
        if isinstance(part, int) and isinstance(here, list):
            index = len(here) if part < 0 else part
            if index > min(len(here), _ITEMS_MAX):
                raise UsageError(
                    "{name}: item {index} comes before item {count} was given", name=name, index=index, count=len(here)
                )
            if index == len(here):
                here.append(fresh)
            elif last:
                raise UsageError("{name} is given twice", name=name)
            here = here[index]
        elif isinstance(part, str) and isinstance(here, dict):
            if last and part in here:
                raise UsageError("{name} is given twice", name=name)
            here = here.setdefault(part, fresh)
        else:
            raise UsageError("{name} contradicts another field", name=name)


@lru_cache(256)  # a table has the same for each row
def _split(name: str) -> tuple[str | int, ...]:
    """The steps of a dotted name; -1 means [], after the last item."""
    parts: list[str | int] = []
    at = 0
    while at < len(name):
        match = _PART.match(name, at)
        if match is None or (at > 0 and match[1] and name[at - 1] != "."):
            raise UsageError("{name} is no field name; write a.b, list[] or list[0].a", name=repr(name))
        parts.append(match[1] if match[1] else int(match[2]) if match[2] else -1)
        at = match.end()
        if at < len(name) and name[at] == ".":
            at += 1
            if at == len(name):
                raise UsageError("{name} ends with a dot", name=repr(name))
    if not parts or not isinstance(parts[0], str):
        raise UsageError("{name} is no field name; write a.b, list[] or list[0].a", name=repr(name))
    return tuple(parts)
