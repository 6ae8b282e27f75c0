"""Reads the fields of a decoded map: each function returns a field of the right type or raises FormatError.

These rules decide which acts have an effect, so they must give one answer on every machine: none of them asks
Python what a letter is, because that changes with its Unicode tables.
"""

from collections.abc import Callable, Iterable, Mapping
from string import ascii_lowercase, digits

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import translatable
from protocol.codec import Value, encode
from protocol.limits import CODE_CHARS_MAX, NAME_BYTES_MAX

_CODE_LETTERS = frozenset(ascii_lowercase + digits + "-")
# Characters that can move a cursor or reverse text: C0, DEL, C1, line and paragraph separators, bidi.
_CONTROLS = frozenset(map(chr, [*range(0x20), *range(0x7F, 0xA0), 0x061C, 0x200E, 0x200F, *range(0x2028, 0x202F)]))
_ISOLATES = frozenset(map(chr, range(0x2066, 0x206A)))


def written(value: object, parse: Callable[[bytes], object]) -> bytes:
    """Encode `value` canonically, check that `parse` accepts the bytes, and return them. Raises FormatError."""
    try:
        raw = encode(value)
    except TypeError as error:
        raise FormatError("this cannot be written: {error}", error=error) from None
    parse(raw)
    return raw


def mapping(value: Value, what: str) -> dict[str, Value]:
    """Return `value`, which must be a map. Raises FormatError, in which `what` names the value."""
    if not isinstance(value, dict):
        raise FormatError("{what} must be a map", what=translatable(what))
    return value


def exactly(fields: Mapping[str, Value], names: Iterable[str], what: str) -> None:
    """Check that a map has the fields `names` and no others. Raises FormatError, in which `what` names the map."""
    wanted = set(names)
    if set(fields) != wanted:
        mismatched = sorted(set(fields) ^ wanted)
        raise FormatError(
            "{what} must have exactly the fields {wanted}; check {off}",
            what=translatable(what),
            wanted=", ".join(sorted(wanted)),
            off=", ".join(mismatched)[:100],
        )


def text(fields: Mapping[str, Value], name: str, *, bytes_max: int = NAME_BYTES_MAX, empty: bool = False) -> str:
    """Return the field `name`: text of at most `bytes_max` UTF-8 bytes, without control characters (SPEC.md 2.2)."""
    value = fields.get(name)
    if not isinstance(value, str) or len(value.encode()) > bytes_max or (not value and not empty):
        raise FormatError(
            "{name} must be text of {value} to {bytes_max} bytes",
            name=translatable(name),
            value=0 if empty else 1,
            bytes_max=bytes_max,
        )
    if not _CONTROLS.isdisjoint(value) or not _ISOLATES.isdisjoint(value):
        raise FormatError("{name} contains a control character", name=translatable(name))
    return value


def code(fields: Mapping[str, Value], name: str, *, empty: bool = False) -> str:
    """Return the field `name`: a short identifier made of a-z, 0-9 and '-'. It may be "" only if `empty` is set."""
    value = fields.get(name)
    if not isinstance(value, str) or len(value) > CODE_CHARS_MAX or not _CODE_LETTERS.issuperset(value):
        raise FormatError(
            "{name} must be up to {code_chars_max} characters (a-z, 0-9 and '-'), such as imt-4",
            name=translatable(name),
            code_chars_max=CODE_CHARS_MAX,
        )
    if not value and not empty:
        raise FormatError("{name} is missing", name=translatable(name))
    return value


def number(fields: Mapping[str, Value], name: str, least: int, most: int) -> int:
    """Return the field `name`: an integer from `least` to `most`, inclusive."""
    value = fields.get(name)
    if type(value) is not int or not least <= value <= most:
        raise FormatError("{name} must be a whole number from {least} to {most}", name=name, least=least, most=most)
    return value


def fixed_bytes(fields: Mapping[str, Value], name: str, size: int) -> bytes:
    """Return the field `name`: a byte string of exactly `size` bytes."""
    value = fields.get(name)
    if not isinstance(value, bytes) or len(value) != size:
        raise FormatError("{name} must be {size} bytes long", name=name, size=size)
    return value


def public_key(fields: Mapping[str, Value], name: str) -> PublicKey:
    """Return the field `name`: a public key of 32 bytes."""
    return PublicKey(fixed_bytes(fields, name, 32))


def texts(
    fields: Mapping[str, Value], name: str, *, most: int, bytes_max: int = NAME_BYTES_MAX, ascending: bool = False
) -> tuple[str, ...]:
    """Return the field `name`: an array of at most `most` texts, strictly ascending if `ascending` is set."""
    value = fields.get(name)
    if not isinstance(value, list) or len(value) > most:
        raise FormatError("{name} must be an array of at most {most} texts", name=name, most=most)
    strings = tuple(text({name: raw_text}, name, bytes_max=bytes_max) for raw_text in value)
    if ascending and list(strings) != sorted(set(strings)):
        raise FormatError("{name} must be in ascending order without repeats", name=name)
    return strings


def one_of(fields: Mapping[str, Value], name: str, allowed: Iterable[str]) -> str:
    """Return the field `name`: one of the `allowed` words."""
    value = fields.get(name)
    words = tuple(allowed)
    if not isinstance(value, str) or value not in words:
        raise FormatError("{name} must be one of {words}", name=name, words=", ".join(words))
    return value
