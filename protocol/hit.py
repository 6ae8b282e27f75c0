"""The bodies that officers and desks seal to find out who else is after a target (SPEC.md 20.3).

    officer -target-> own desk -question-> all desks -answer-> own desk -heard-> officer's unit

A `naming` holds a desk's secret, and an `order` holds a person's decision on what waits or is kept. A mask has one bit
for each selector of a target, and its length does not depend on which bits are set.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from enum import IntEnum
from typing import Final, NamedTuple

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
CALLER_BYTES: Final = 400  # the text in a box, with its padding
QUESTION_BOX_BYTES: Final = CALLER_BYTES + 16
# the modes of a target; equally long, so that the size does not reveal the mode
ONCE, KEEP, SILENT = "once", "keep", "mute"
_FORM_BYTES_MAX: Final = 100


class Progress(IntEnum):
    """How far a desk has got with a question. If it has reported several values, the greatest applies."""

    NONE = 0  # nothing new: the row is part of a routine round
    WAITS = 1  # for the next day's quota, or for a person's approval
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
        """Map each distinct form to a bit mask of the selectors that have it, in the order of a question's items."""
        masks: dict[str, int] = {}
        for index, selector in enumerate(self.selectors):
            for form in selector.forms:
                masks[form] = masks.get(form, 0) | 1 << index
        return masks

    def mask(self, bits: int) -> bytes:
        """Encode a bit mask of selectors as the bytes that a row contains."""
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
        """The time at which the question expires."""
        return self.from_ms + (KEPT_MS if self.blinds else ASKED_MS)


class DeskReply(NamedTuple):
    """A desk's reply to a question.

    `proofs` has a proof for each item that the desk keeps and, with `PARTLY` or `DONE`, zeros for the rest.
    """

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
    """One message from a desk to another. `fill` is None, or in a round the zeros that pad it to a fixed size."""

    replies: tuple[DeskReply, ...] = ()
    points: tuple[Evaluation, ...] = ()
    fill: bytes | None = None


class TargetQuestion(NamedTuple):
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
    """One message from a desk to a unit. `more` counts the rows that did not fit; `fill` is as in AnswerBody."""

    questions: tuple[TargetQuestion, ...] = ()
    responses: tuple[Response, ...] = ()
    inquiries: tuple[Inquiry, ...] = ()
    more: int = 0
    fill: bytes | None = None


@dataclass(frozen=True, slots=True)
class OrderBody:
    """A person's decision. `agree` lists approved targets and questions; `drop` lists targets to stop keeping."""

    agree: tuple[EntryId, ...] = ()  # ascending
    drop: tuple[EntryId, ...] = ()


type HitBody = TargetBody | NamingBody | QuestionBody | AnswerBody | HeardBody | OrderBody
type _Fields = Mapping[str, Value]


def hit_kind_of(body: HitBody) -> str:
    """Return the kind that a body has inside its sealed entry."""
    return type(body).__name__.removesuffix("Body").lower()


def encode_hit(body: HitBody) -> bytes:
    """Encode a body, and check that it parses. Raises FormatError."""
    return written(_body_to_map(body), lambda raw: parse_hit(hit_kind_of(body), raw))


def parse_hit(kind: str, body: bytes) -> HitBody:
    """Parse a body of one of `HIT_KINDS`. Raises FormatError."""
    shape, parse = _PARSERS[kind]
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), kind)
    exactly(fields, shape.__slots__, kind)
    return parse(fields)


def pad_round[Round: (AnswerBody, HeardBody)](body: Round, size: int) -> Round:
    """Pad a round to exactly `size` bytes. Its rows must leave room for 256 zeros, whose length takes two bytes."""
    size_min = len(encode(_body_to_map(replace(body, fill=bytes(256)))))
    assert size_min <= size < 65_536, "or the size would tell of its rows"
    return replace(body, fill=bytes(256 + size - size_min))


def parse_caller(value: Value) -> Inquirer:
    """Parse the asking officer's details, as a box or a row contains them. Raises FormatError."""
    fields = _parse_row(value, Inquirer._fields, "caller")
    return Inquirer(
        text(fields, "name", bytes_max=ASKER_NAME_BYTES_MAX),
        code(fields, "unit", empty=True),
        text(fields, "phone", bytes_max=PHONE_BYTES_MAX, empty=True),
        text(fields, "why", bytes_max=WHY_BYTES_MAX, empty=True),
        fixed_bytes(fields, "words", WORDS_BYTES),
    )


def split_bytes(raw: bytes, size: int) -> tuple[bytes, ...]:
    """Split `raw` into parts of `size` bytes."""
    return tuple(raw[start : start + size] for start in range(0, len(raw), size))


def _body_to_map(body: HitBody) -> dict[str, object]:
    if isinstance(body, QuestionBody):
        joined = {"items": b"".join(body.items), "blinds": b"".join(body.blinds)}
        return {name: joined.get(name, getattr(body, name)) for name in body.__slots__}
    return {name: row_to_lists(getattr(body, name)) for name in body.__slots__}


def row_to_lists(value: object) -> object:
    """Convert a row or rows for the codec: tuples become lists, and a Progress becomes an int."""
    if isinstance(value, tuple):
        return [row_to_lists(item) for item in value]
    return int(value) if isinstance(value, Progress) else value


def _parse_target(fields: _Fields) -> TargetBody:
    selectors = tuple(
        Selector(text(row, "text"), texts(row, "forms", most=SELECTOR_FORMS_MAX, bytes_max=_FORM_BYTES_MAX))
        for row in _parse_rows(fields, "selectors", Selector._fields)
    )
    record = None if fields["record"] is None else _parse_id(fields, "record")
    target = TargetBody(
        selectors,
        one_of(fields, "mode", (ONCE, KEEP, SILENT)),
        text(fields, "why", bytes_max=WHY_BYTES_MAX, empty=record is not None),
        text(fields, "phone", bytes_max=PHONE_BYTES_MAX, empty=True),
        record,
    )
    number({"selectors": len(selectors)}, "selectors", 1, SELECTORS_MAX)
    each_has_forms = all(selector.forms for selector in selectors)
    number({"forms": len(target.masks()) if each_has_forms else 0}, "forms", 1, FORMS_MAX)
    return target


def _parse_naming(fields: _Fields) -> NamingBody:
    return NamingBody(Secret(fixed_bytes(fields, "secret", SECRET_BYTES)), fixed_bytes(fields, "without", 32))


def _parse_question(fields: _Fields) -> QuestionBody:
    items = split_bytes(_parse_packed(fields, "items", ITEM_BYTES, least=1), ITEM_BYTES)
    blinds = b"" if fields["blinds"] == b"" else fixed_bytes(fields, "blinds", POINT_BYTES * len(items))
    key, tag, salt = (fixed_bytes(fields, name, TAG_BYTES) for name in ("key", "tag", "salt"))
    box, from_ms = fixed_bytes(fields, "box", QUESTION_BOX_BYTES), number(fields, "from_ms", 0, TIME_MS_MAX)
    return QuestionBody(key, tag, salt, items, box, split_bytes(blinds, POINT_BYTES), from_ms)


def _parse_answer(fields: _Fields) -> AnswerBody:
    replies = tuple(
        DeskReply(_parse_id(row, "question"), _parse_progress(row), _parse_packed(row, "proofs", PROOF_BYTES))
        for row in _parse_rows(fields, "replies", DeskReply._fields)
    )
    points = tuple(
        Evaluation(
            _parse_id(row, "question"), fixed_bytes(row, "key", TAG_BYTES), _parse_packed(row, "points", POINT_BYTES)
        )
        for row in _parse_rows(fields, "points", Evaluation._fields)
    )
    return AnswerBody(replies, points, _parse_fill(fields))


def _parse_heard(fields: _Fields) -> HeardBody:
    questions = tuple(
        TargetQuestion(_parse_id(row, "target"), _parse_id(row, "question"))
        for row in _parse_rows(fields, "questions", TargetQuestion._fields)
    )
    responses = tuple(
        Response(
            _parse_id(row, "target"),
            code(row, "agency"),
            _parse_progress(row),
            _parse_mask(row),
            fixed_bytes(row, "words", WORDS_BYTES),
        )
        for row in _parse_rows(fields, "responses", Response._fields)
    )
    inquiries = tuple(
        Inquiry(
            _parse_id(row, "target"),
            code(row, "agency"),
            _parse_mask(row),
            number(row, "time_ms", 0, TIME_MS_MAX),
            number(row, "kept", 0, 1),
            parse_caller(row["caller"]),
        )
        for row in _parse_rows(fields, "inquiries", Inquiry._fields)
    )
    return HeardBody(questions, responses, inquiries, number(fields, "more", 0, TIME_MS_MAX), _parse_fill(fields))


def _parse_order(fields: _Fields) -> OrderBody:
    return OrderBody(*(ascending_ids(fields[name], name, most=ITEMS_MAX) for name in ("agree", "drop")))


def _parse_rows(fields: _Fields, name: str, columns: tuple[str, ...]) -> Iterator[_Fields]:
    """Yield each row of the array field `name` as a map from `columns` to its values. Raises FormatError."""
    rows = fields[name]
    return (_parse_row(row, columns, name) for row in (rows if isinstance(rows, list) else [None]))


def _parse_row(row: Value, columns: tuple[str, ...], name: str) -> _Fields:
    """Return an array as a map from `columns` to its values. Raises FormatError if the lengths differ."""
    if not isinstance(row, list) or len(row) != len(columns):
        raise FormatError("a row of {name} must be [{columns}]", name=name, columns=", ".join(columns))
    return dict(zip(columns, row, strict=True))


def _parse_packed(fields: _Fields, name: str, size: int, least: int = 0, most: int = FORMS_MAX) -> bytes:
    """Return the field `name`, which must be `least` to `most` joined parts of `size` bytes. Raises FormatError."""
    value = fields[name]
    if not isinstance(value, bytes) or len(value) % size or not least <= len(value) // size <= most:
        raise FormatError(
            "{name} must be {least} to {most} parts of {size} bytes", name=name, least=least, most=most, size=size
        )
    return value


def _parse_id(fields: _Fields, name: str) -> EntryId:
    return EntryId(fixed_bytes(fields, name, 32))


def _parse_progress(fields: _Fields) -> Progress:
    return Progress(number(fields, "progress", 0, int(Progress.DONE)))


def _parse_mask(fields: _Fields) -> bytes:
    return _parse_packed(fields, "mask", 1, least=1, most=SELECTORS_MAX // 8)


def _parse_fill(fields: _Fields) -> bytes | None:
    return None if fields["fill"] is None else _parse_packed(fields, "fill", 1, most=BODY_BYTES_MAX)


_PARSERS: Final[dict[str, tuple[type[HitBody], Callable[[_Fields], HitBody]]]] = {
    "target": (TargetBody, _parse_target),
    "naming": (NamingBody, _parse_naming),
    "question": (QuestionBody, _parse_question),
    "answer": (AnswerBody, _parse_answer),
    "heard": (HeardBody, _parse_heard),
    "order": (OrderBody, _parse_order),
}
HIT_KINDS: Final = frozenset(_PARSERS)
