"""Offers to correct a plate, phone or name in a record's text too, when it is corrected in its field."""

import re
from bisect import bisect_left
from collections.abc import Mapping

from ledger.records.lookalikes import compact_number
from ledger.search.language.target_parts import spell_person
from ledger.search.language.targets import read_target
from ledger.search.named_targets import list_named_targets
from ledger.search.wanted_list import find_target_of, read_sought
from node.app.core.interaction import QuestionKind, YesOrNo, accepts
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.read import with_assigned
from node.app.writing.shown import notify_once
from node.text.i18n import _
from node.text.labels import label
from node.text.notices import Notice
from protocol.codec import Value
from protocol.field_meanings import texts_holding


def offer_corrected_texts(session: Session, change: RecordChange, before: Mapping[str, Value]) -> RecordChange:
    """Return a correction or an update with the texts that the person agrees to correct. `before` is what it replaces.

    A text that the change itself gives is left alone, since it may well say "X, and not Y".
    """
    old_values, new_values = _list_values(before), _list_values(change.after)
    for old, kind in old_values.items():
        if old in new_values:
            continue
        removed = [value for value, its_kind in old_values.items() if its_kind == kind and value not in new_values]
        added = [value for value, its_kind in new_values.items() if its_kind == kind and value not in old_values]
        new = added[0] if len(added) == len(removed) == 1 else ""
        for name in _list_kept_texts(change, before):
            change = _follow(session, change, name, old, new)
    return change


def _list_kept_texts(change: RecordChange, before: Mapping[str, Value]) -> list[str]:
    texts = {
        name: text
        for name, text in before.items()
        if isinstance(text, str) and any(texts_holding({name: text}, "prose"))
    }
    given = change.assigned if change.step else {name for name in texts if change.after.get(name) != texts[name]}
    return [name for name in texts if name not in given]


def _follow(session: Session, change: RecordChange, field: str, old: str, new: str) -> RecordChange:
    text = str(change.after[field])
    if not _names(text, old) or (new and (corrected := _replace(text, old, new)) == text):
        return change
    sentence = _("«{name}» still stands in the field «{field}».").format(name=old, field=label(field))
    if new:
        question = f"{sentence} {_('Write «{name}» there too?').format(name=new)}"
        if accepts(
            session, QuestionKind.OFFER, YesOrNo(question, _("Correct the text too"), _("Leave the text")), default=True
        ):
            return with_assigned(change, {field: corrected})
    notify_once(session, [Notice(sentence, kind="target")])
    return change


def _list_values(fields: Mapping[str, Value]) -> dict[str, str]:
    """Return the kind of each plate, phone, number and person in a record's fields, by the text that names it."""
    values: dict[str, str] = {}
    for _field, text in texts_holding(fields, "plate", "phone", "own_name", "person", "target"):
        reading = read_target(text)
        values |= {number.value: number.kind for number in reading.numbers[: 1 if reading.is_ambiguous else None]}
        values |= dict.fromkeys(map(spell_person, reading.persons), "person")
    return values


def _names(text: str, value: str) -> bool:
    """«у Каримова Олима» is read as a woman's name, but may as well be the man's."""
    matches = (find_target_of(read_sought(name), [value]) for name in list_named_targets(text, []))
    return any(match is not None and match.doubt in ("", "gender") for match in matches)


def _replace(text: str, old: str, new: str) -> str:
    """Return a text with `new` in the place of each shortest run of words that names `old`, however that is spelt."""
    words = [*re.finditer(r"(?:\((?=\+?\d{2,3}\))|[+\w])(?:\S*\w)?", text)]
    last = bisect_left(words, True, key=lambda word: _names(text[: word.end()], old))  # noqa: FBT003
    if last == len(words):
        return text
    end = words[last].end()
    first = next(index for index in range(last, -1, -1) if _names(text[words[index].start() : end], old))
    while first and compact_number(text[words[first - 1].start() : end]) in compact_number(old):
        first -= 1  # a phone is named without its country's code too
    start = words[first].start()
    rest = text[end:]
    if old_persons := read_target(old).persons:  # a name is named without its year, which may follow it
        person = read_target(new).persons[0]
        if old_persons[0].born and person.born:
            rest = re.sub(rf"^([,( ]{{1,3}}){re.escape(old_persons[0].born)}\b", rf"\g<1>{person.born}", rest)
        return text[:start] + person.name + _replace(rest, old, new)
    return text[:start] + new + _replace(rest, old, new)
