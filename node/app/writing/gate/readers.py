"""Who can read what a plan writes."""

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from ledger.records.imported import row_content
from node.app.core.interaction import QuestionKind, YesOrNo
from node.app.writing.change import RecordChange
from node.app.writing.findings import RuleFinding
from node.app.writing.protection import Protector
from node.app.writing.target import Target
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value
from protocol.field_meanings import FieldKind, texts_holding

if TYPE_CHECKING:
    from protocol.compartment import Definition

type Circle = frozenset[Definition]  # the audiences of a sealed record; empty for everybody

_FREE_TEXT_KINDS: Final[tuple[FieldKind, ...]] = (
    "prose", "label", "place", "person", "own_name", "plate", "phone", "number", "target",
)  # fmt: skip
_TEXTS_OF_STEPS: Final = ("text", "reason")


def circle_of(protector: Protector, change: RecordChange) -> Circle:
    """Return who will read a change that has its protection already."""
    return frozenset(protector.list_audiences(change) if change.is_sealed else ())


def is_wider(protector: Protector, circle: Circle, other: Circle) -> bool:
    """Return whether somebody is in a circle who is not in the other."""
    return bool(other) and circle != other and (not circle or bool(protector.planner.list_further([*circle], [*other])))


def is_beyond_named(protector: Protector, type_name: str, circle: Circle, named_readers: Sequence[str]) -> bool:
    """Return whether a record has readers whom a command's --to does not name."""
    if not named_readers:
        return False
    return not circle or is_wider(
        protector, circle, frozenset([protector.planner.resolve(type_name, {}, [*named_readers])])
    )


def check_readers(protector: Protector, step: RecordChange) -> Iterator[RuleFinding]:
    """Yield the risks of one step. A record keeps its readers, whomever a command names."""
    if step.target is None:
        return
    has_content = bool(row_content(step.assigned)) or step.step == "tag"
    if has_content and step.names.readers:
        circle = circle_of(protector, step)
        if is_beyond_named(protector, step.type, circle, step.names.readers):
            text = _("the row has changed, but its record is not sealed, so every agency could read the change")
            if circle:
                text = _("the row has changed, but its record has more readers than you name: {readers}")
            yield _risk(text.format(readers=_name_circle(protector, circle)), is_public=not circle)
    if step.names.is_selected_by_sealed and not step.is_sealed:
        text = _("Only something sealed makes the query match this record, but every agency will see the change.")
        yield _risk(text, is_public=True)


class ReaderEffects:
    """Collects the circles of a plan, and those of each text that it writes on existing records."""

    def __init__(self, protector: Protector) -> None:
        self._protector = protector
        self._circles: dict[Circle, None] = {}
        self._circles_by_text: dict[int, frozenset[Circle]] = {}  # by hash, since a plan may have a million texts

    def add(self, change: RecordChange, *, is_asked_for: bool) -> None:
        """A change that is not asked for was offered, and the offer has named its record."""
        circle = circle_of(self._protector, change)
        self._circles[circle] = None
        if change.target is not None and is_asked_for and not change.names.takes_back:
            for key in map(hash, _list_new_texts(change)):
                self._circles_by_text[key] = self._circles_by_text.get(key, frozenset()) | {circle}

    def add_selected(self, records: Sequence[Target]) -> None:
        """Take in all records that a command is about, after its changes. Some may have one of its texts already."""
        if len({record.audiences for record in records}) < 2:
            return
        holding: dict[int, set[Circle]] = {}
        for record in records:
            for key in self._circles_by_text.keys() & {*map(hash, _list_lines(record.values))}:
                holding.setdefault(key, set()).add(record.audiences)
        for key, circles in holding.items():
            is_news = (
                all(is_wider(self._protector, new, circle) for circle in circles) for new in self._circles_by_text[key]
            )
            if any(is_news):
                self._circles_by_text[key] |= circles

    def describe(self) -> list[str]:
        """Return a sentence for each circle that has other people than those before it."""
        if self._circles.keys() == {frozenset()}:
            return [_("Every agency will read it.")]
        protector, circles = self._protector, list[Circle]()
        for circle in filter(None, self._circles):
            if all(is_wider(protector, circle, other) or is_wider(protector, other, circle) for other in circles):
                circles.append(circle)
        sentences = [protector.planner.describe(_in_order(protector, circle)) for circle in circles]
        if frozenset() in self._circles:
            sentences.append(_("Every agency will read what goes on the records that are not sealed."))
        return sentences

    def list_risks(self) -> Iterator[RuleFinding]:
        groups = {circles for circles in self._circles_by_text.values() if len(circles) > 1}
        if any(frozenset() in circles for circles in groups):
            text = _("The same text goes on sealed records, and on records that every agency reads.")
            yield _risk(text, is_public=True)
        protector = self._protector
        sealed_groups = ([*filter(None, circles)] for circles in groups)
        uneven = [group for group in sealed_groups if any(is_wider(protector, a, b) for a in group for b in group)]
        if names := sorted({_name_circle(protector, circle) for group in uneven for circle in group}):
            text = _("The same text goes on sealed records with different readers: {readers}")
            yield _risk(text.format(readers=" / ".join(names)), is_public=False)


def _list_new_texts(step: RecordChange) -> set[str]:
    """Return the lines that somebody has worded, and that the record lacks. A code, a day or a tag is no such text."""
    if not step.assigned:  # the reason that an import gives is not typed
        return {str(step.fields[name]) for name in _TEXTS_OF_STEPS if step.typed.get(name) and name in step.fields}
    assigned = {name: value for name, value in row_content(step.assigned).items() if value is not None}
    return _list_lines(assigned) - _list_lines(step.before)


def _list_lines(fields: Mapping[str, Value]) -> set[str]:
    return {line for _field, text in texts_holding(fields, *_FREE_TEXT_KINDS) for line in text.splitlines() if line}


def _in_order(protector: Protector, circle: Circle) -> "list[Definition]":
    return sorted(circle, key=protector.planner.name)


def _name_circle(protector: Protector, circle: Circle) -> str:
    return ", ".join(protector.planner.name(audience) for audience in _in_order(protector, circle)) if circle else ""


def _risk(text: str, *, is_public: bool) -> RuleFinding:
    if is_public:
        question = YesOrNo(_("Publish it?"), _("Let every agency read it"))
        return RuleFinding(Notice(text, is_alarm=True), QuestionKind.PUBLISH, question)
    question = YesOrNo(_("May all of them read it?"), _("Let them read it"))
    return RuleFinding(Notice(text, is_alarm=True), QuestionKind.WIDER_READERS, question)
