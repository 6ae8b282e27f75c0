"""The bodies that officers and desks seal to find out who else is after a target (SPEC.md 20.3). Shapes only.

    officer -target-> own desk -question-> all desks -answer-> own desk -heard-> officer's unit

A `naming` holds a desk's secret, and an `order` a person's word on what waits or is kept. A mask has one bit for each
selector of a target, and is as long whatever is set in it.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from enum import IntEnum
from typing import Final, NamedTuple, TypeAlias, TypeVar

from keys.code_names import POINT_BYTES
from keys.errors import FormatError
from keys.sealing import SECRET_BYTES, Secret
from protocol.codec import Value, decode, encode
from protocol.compartment import ascending_ids
from protocol.entry import EntryId
from protocol.limits import (
    ASKED_MS,
    ASKER_NAME_BYTES_MAX,
    BODY_BYTES_MAX,
    FORMS_MAX,
    ITEMS_MAX,
    KEPT_MS,
    PHONE_BYTES_MAX,
    SELECTOR_FORMS_MAX,
    SELECTORS_MAX,
    TIME_MS_MAX,
    WHY_BYTES_MAX,
)
from protocol.shape import code, exactly, fixed_bytes, mapping, number, one_of, text, texts, written

TAG_BYTES: Final = 16  # of a key's name, a salt, a question's tag, and the first part of an item
ITEM_BYTES: Final = TAG_BYTES + SECRET_BYTES
PROOF_BYTES: Final = 4
WORDS_BYTES: Final = 4
CALLER_BYTES: Final = 400  # a box's text, filled up
QUESTION_BOX_BYTES: Final = CALLER_BYTES + 16
ONCE, KEEP, SILENT = "once", "keep", "mute"  # the modes of a target: equally long, or its size would tell
_FORM_BYTES_MAX: Final = 100


class Progress(IntEnum):
    """How far a desk has come with a question. Of several words on that, the greatest holds."""

    NONE = 0  # nothing new: the row is one of a round
    WAITS = 1  # for the next day's measure, or for a person
    PARTLY = 2  # some of what the desk keeps cannot be compared yet
    DONE = 3


class Selector(NamedTuple):
    """A plate, phone, number or person as it was typed, and the forms in which it is compared."""

    text: str
    forms: tuple[str, ...]


class Inquirer(NamedTuple):
    """Who asks and why, and the words that they will say on the telephone."""

    name: str
    unit: str
    phone: str
    why: str
    words: bytes


@dataclass(frozen=True, slots=True)
class TargetBody:
    """What an officer asks about. record: the sealed record that names it, if any."""

    selectors: tuple[Selector, ...]
    mode: str
    why: str
    phone: str = ""
    record: EntryId | None = None

    def masks(self) -> dict[str, int]:
        """Its forms, each once and in the order of a question's items, with the selectors that have each."""
        found: dict[str, int] = {}
        for index, selector in enumerate(self.selectors):
            for form in selector.forms:
                found[form] = found.get(form, 0) | 1 << index
        return found

    def mask(self, bits: int) -> bytes:
        """These selectors as a row has them."""
        return bits.to_bytes((len(self.selectors) + 7) // 8, "little")


@dataclass(frozen=True, slots=True)
class NamingBody:
    """A desk's secret. without: the hash of the keys that had left the desk when it was drawn."""

    secret: Secret
    without: bytes

    def __repr__(self) -> str:
        return "NamingBody()"


@dataclass(frozen=True, slots=True)
class QuestionBody:
    """A target in code names. blinds: one for each item if the target is kept, else none."""

    key: bytes
    tag: bytes
    salt: bytes
    items: tuple[bytes, ...]
    box: bytes
    blinds: tuple[bytes, ...]
    from_ms: int

    @property
    def until_ms(self) -> int:
        """When it no longer stands."""
        return self.from_ms + (KEPT_MS if self.blinds else ASKED_MS)


class DeskReply(NamedTuple):
    """A desk's word on a question: a proof for each item that it keeps; with `PARTLY` or `DONE`, zeros for the rest."""

    question: EntryId
    progress: Progress
    proofs: bytes


class Evaluation(NamedTuple):
    """A question's blinds, multiplied by the answering desk's key of that name."""

    question: EntryId
    key: bytes
    points: bytes


@dataclass(frozen=True, slots=True)
class AnswerBody:
    """What one desk tells another at one moment. fill: None, or in a round the zeros that give it its size."""

    replies: tuple[DeskReply, ...] = ()
    points: tuple[Evaluation, ...] = ()
    fill: bytes | None = None


class AskedAs(NamedTuple):
    """A target, and a question that the desk made of it."""

    target: EntryId
    question: EntryId


class Response(NamedTuple):
    """What an agency has answered about a target: for which selectors it says "call us", and what to say then."""

    target: EntryId
    agency: str
    progress: Progress
    mask: bytes
    words: bytes


class Inquiry(NamedTuple):
    """Somebody has asked about these selectors of a kept target. kept: 1 if they keep them too, else 0."""

    target: EntryId
    agency: str
    mask: bytes
    time_ms: int
    kept: int
    caller: Inquirer


@dataclass(frozen=True, slots=True)
class HeardBody:
    """What a desk tells a unit at one moment. more: the rows for which a round had no room. fill: as in an answer."""

    questions: tuple[AskedAs, ...] = ()
    responses: tuple[Response, ...] = ()
    inquiries: tuple[Inquiry, ...] = ()
    more: int = 0
    fill: bytes | None = None


@dataclass(frozen=True, slots=True)
class OrderBody:
    """A person's word. agree: targets and questions that may pass; drop: targets that are no longer kept."""

    agree: tuple[EntryId, ...] = ()  # ascending
    drop: tuple[EntryId, ...] = ()


HitBody: TypeAlias = TargetBody | NamingBody | QuestionBody | AnswerBody | HeardBody | OrderBody
_Fields: TypeAlias = Mapping[str, Value]
_Round = TypeVar("_Round", AnswerBody, HeardBody)


def kind_of(body: HitBody) -> str:
    """The kind that a body has inside its sealed entry."""
    return type(body).__name__.removesuffix("Body").lower()


def encode_hit(body: HitBody) -> bytes:
    """The bytes of a body. Raises FormatError."""
    return written(_value(body), lambda raw: parse_hit(kind_of(body), raw))


def parse_hit(kind: str, body: bytes) -> HitBody:
    """Parse a body of one of `HIT_KINDS`. Raises FormatError."""
    shape, parse = _PARSERS[kind]
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), kind)
    exactly(fields, shape.__slots__, kind)
    return parse(fields)


def filled(body: _Round, size: int) -> _Round:
    """A round of exactly `size` bytes. Its rows must leave room for 256 zeros, whose length takes two bytes."""
    least = len(encode(_value(replace(body, fill=bytes(256)))))
    assert least <= size < 65_536, "or the size would tell of its rows"
    return replace(body, fill=bytes(256 + size - least))


def parse_caller(value: Value) -> Inquirer:
    """Who asks, as a box or a row has it. Raises FormatError."""
    fields = _row(value, Inquirer._fields, "caller")
    return Inquirer(
        text(fields, "name", bytes_max=ASKER_NAME_BYTES_MAX),
        code(fields, "unit", empty=True),
        text(fields, "phone", bytes_max=PHONE_BYTES_MAX, empty=True),
        text(fields, "why", bytes_max=WHY_BYTES_MAX, empty=True),
        fixed_bytes(fields, "words", WORDS_BYTES),
    )


def cut(raw: bytes, size: int) -> tuple[bytes, ...]:
    """The bytes in parts of that size."""
    return tuple(raw[at : at + size] for at in range(0, len(raw), size))


def _value(body: HitBody) -> dict[str, object]:
    if isinstance(body, QuestionBody):
        joined = {"items": b"".join(body.items), "blinds": b"".join(body.blinds)}
        return {name: joined.get(name, getattr(body, name)) for name in body.__slots__}
    return {name: plain_row(getattr(body, name)) for name in body.__slots__}


def plain_row(value: object) -> object:
    """A row, or rows, as the codec takes them."""
    if isinstance(value, tuple):
        return [plain_row(item) for item in value]
    return int(value) if isinstance(value, Progress) else value


def _target(fields: _Fields) -> TargetBody:
    selectors = tuple(
        Selector(text(row, "text"), texts(row, "forms", most=SELECTOR_FORMS_MAX, bytes_max=_FORM_BYTES_MAX))
        for row in _rows(fields, "selectors", Selector._fields)
    )
    record = None if fields["record"] is None else _id(fields, "record")
    target = TargetBody(
        selectors,
        one_of(fields, "mode", (ONCE, KEEP, SILENT)),
        text(fields, "why", bytes_max=WHY_BYTES_MAX, empty=record is not None),
        text(fields, "phone", bytes_max=PHONE_BYTES_MAX, empty=True),
        record,
    )
    number({"selectors": len(selectors)}, "selectors", 1, SELECTORS_MAX)
    number({"forms": min(len(one.forms) for one in selectors) and len(target.masks())}, "forms", 1, FORMS_MAX)
    return target


def _naming(fields: _Fields) -> NamingBody:
    return NamingBody(Secret(fixed_bytes(fields, "secret", SECRET_BYTES)), fixed_bytes(fields, "without", 32))


def _question(fields: _Fields) -> QuestionBody:
    items = cut(_parts(fields, "items", ITEM_BYTES, least=1), ITEM_BYTES)
    blinds = b"" if fields["blinds"] == b"" else fixed_bytes(fields, "blinds", POINT_BYTES * len(items))
    key, tag, salt = (fixed_bytes(fields, name, TAG_BYTES) for name in ("key", "tag", "salt"))
    box, from_ms = fixed_bytes(fields, "box", QUESTION_BOX_BYTES), number(fields, "from_ms", 0, TIME_MS_MAX)
    return QuestionBody(key, tag, salt, items, box, cut(blinds, POINT_BYTES), from_ms)


def _answer(fields: _Fields) -> AnswerBody:
    replies = tuple(
        DeskReply(_id(row, "question"), _progress(row), _parts(row, "proofs", PROOF_BYTES))
        for row in _rows(fields, "replies", DeskReply._fields)
    )
    points = tuple(
        Evaluation(_id(row, "question"), fixed_bytes(row, "key", TAG_BYTES), _parts(row, "points", POINT_BYTES))
        for row in _rows(fields, "points", Evaluation._fields)
    )
    return AnswerBody(replies, points, _fill(fields))


def _heard(fields: _Fields) -> HeardBody:
    questions = tuple(
        AskedAs(_id(row, "target"), _id(row, "question")) for row in _rows(fields, "questions", AskedAs._fields)
    )
    responses = tuple(
        Response(
            _id(row, "target"), code(row, "agency"), _progress(row), _mask(row), fixed_bytes(row, "words", WORDS_BYTES)
        )
        for row in _rows(fields, "responses", Response._fields)
    )
    inquiries = tuple(
        Inquiry(
            _id(row, "target"),
            code(row, "agency"),
            _mask(row),
            number(row, "time_ms", 0, TIME_MS_MAX),
            number(row, "kept", 0, 1),
            parse_caller(row["caller"]),
        )
        for row in _rows(fields, "inquiries", Inquiry._fields)
    )
    return HeardBody(questions, responses, inquiries, number(fields, "more", 0, TIME_MS_MAX), _fill(fields))


def _order(fields: _Fields) -> OrderBody:
    return OrderBody(*(ascending_ids(fields[name], name, most=ITEMS_MAX) for name in ("agree", "drop")))


def _rows(fields: _Fields, name: str, columns: tuple[str, ...]) -> Iterator[_Fields]:
    rows = fields[name]
    return (_row(row, columns, name) for row in (rows if isinstance(rows, list) else [None]))


def _row(row: Value, columns: tuple[str, ...], name: str) -> _Fields:
    if not isinstance(row, list) or len(row) != len(columns):
        raise FormatError("a row of {name} is [{columns}]", name=name, columns=", ".join(columns))
    return dict(zip(columns, row, strict=True))


def _parts(fields: _Fields, name: str, size: int, least: int = 0, most: int = FORMS_MAX) -> bytes:
    value = fields[name]
    if not isinstance(value, bytes) or len(value) % size or not least <= len(value) // size <= most:
        raise FormatError(
            "{name} is {least} to {most} parts of {size} bytes", name=name, least=least, most=most, size=size
        )
    return value


def _id(fields: _Fields, name: str) -> EntryId:
    return EntryId(fixed_bytes(fields, name, 32))


def _progress(fields: _Fields) -> Progress:
    return Progress(number(fields, "progress", 0, int(Progress.DONE)))


def _mask(fields: _Fields) -> bytes:
    return _parts(fields, "mask", 1, least=1, most=SELECTORS_MAX // 8)


def _fill(fields: _Fields) -> bytes | None:
    return None if fields["fill"] is None else _parts(fields, "fill", 1, most=BODY_BYTES_MAX)


_PARSERS: Final[dict[str, tuple[type[HitBody], Callable[[_Fields], HitBody]]]] = {
    "target": (TargetBody, _target),
    "naming": (NamingBody, _naming),
    "question": (QuestionBody, _question),
    "answer": (AnswerBody, _answer),
    "heard": (HeardBody, _heard),
    "order": (OrderBody, _order),
}
HIT_KINDS: Final = frozenset(_PARSERS)
