"""The qualifiers of a value: a drug is only suspected, an amount is gross, an amount or a time is approximate.

They are stored at the end of the value's original words, as in "около 5 кг [approximate]" (SPEC.md 10.2.2). So they
last as long as their value does, also when a version that does not know them corrects or merges the record.

Whatever shows or edits values takes them from `with_qualifiers`, and `store_qualifiers` puts them back.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import Final

from keys.patterns import LazyPattern
from protocol.codec import Value

AS_WRITTEN: Final = "_as_written"  # ends the name of the field that keeps the words given for another one's codes
_ITEMS: Final = "items"
_ITEM_WORDS: Final = _ITEMS + AS_WRITTEN
QUALIFIED_PARTS: Final = {"suspected": "substance", "approximate": "amount", "gross": "amount"}  # of a seized item
QUALIFIERS: Final = "qualifiers"  # the member that lists them in an item that is shown or edited; never signed
QUALIFIED_TIMES: Final = ("seized_at", "activity_at", "at")
_TAG: Final = LazyPattern(r" \[(suspected|approximate|gross|approximate, gross)\]\Z")
_TAG_CHARS_MAX: Final = len(" [approximate, gross]")


def split_tag(words: Value) -> tuple[str, list[str]]:
    """Return a value's original words without the qualifiers at their end, and those qualifiers."""
    if not isinstance(words, str):
        return "", []
    tag = _TAG.search(words, max(0, len(words) - _TAG_CHARS_MAX))
    return (words, []) if tag is None else (words[: tag.start()], tag[1].split(", "))


def tagged(words: str, qualifiers: Collection[str]) -> str:
    """Return a value's original words with exactly these qualifiers at their end."""
    bare = split_tag(words)[0]
    return f"{bare} [{', '.join(in_order(qualifiers))}]" if qualifiers else bare


def in_order(qualifiers: Iterable[Value]) -> list[str]:
    """Return each known qualifier among these once, in the order in which they are shown."""
    given_qualifiers = [*qualifiers]
    return [qualifier for qualifier in QUALIFIED_PARTS if qualifier in given_qualifiers]


def qualifiers_of_item(fields: Mapping[str, Value], index: int) -> list[str]:
    """Return the qualifiers of one item of a record."""
    all_words = fields.get(_ITEM_WORDS)
    words = all_words[index] if isinstance(all_words, list) and index < len(all_words) else None
    if not isinstance(words, dict):
        return []
    if not any(isinstance(text, str) and text.endswith("]") for text in words.values()):  # the usual case
        return []
    return [qualifier for qualifier, part in QUALIFIED_PARTS.items() if qualifier in split_tag(words.get(part))[1]]


def listed_qualifiers(item: Value) -> list[str]:
    """Return the qualifiers of an item that comes from `with_qualifiers` or from a reader."""
    qualifiers = item.get(QUALIFIERS) if isinstance(item, dict) else None
    return in_order(qualifiers) if isinstance(qualifiers, list) else []


def add_qualifiers(item: dict[str, Value], qualifiers: Collection[str]) -> dict[str, Value]:
    """Add qualifiers to those that an item lists. Changes `item`, and returns it."""
    if qualifiers:
        item[QUALIFIERS] = [*in_order([*listed_qualifiers(item), *qualifiers])]
    return item


def with_qualifiers(fields: Mapping[str, Value]) -> dict[str, Value]:
    """Return a record's fields for showing or editing: an item lists its qualifiers, and a time ends with its own."""
    shown_fields, items = dict(fields), fields.get(_ITEMS)
    if isinstance(items, list) and _ITEM_WORDS in fields:
        shown_fields[_ITEMS] = [
            add_qualifiers(dict(item), qualifiers_of_item(fields, index)) if isinstance(item, dict) else item
            for index, item in enumerate(items)
        ]
    for name in QUALIFIED_TIMES:
        time = fields.get(name)
        if isinstance(time, str) and "approximate" in split_tag(fields.get(name + AS_WRITTEN))[1]:
            shown_fields[name] = tagged(time, ["approximate"])
    return shown_fields


def qualify_like(items: Value, counted_items: Value, counted_words: Value) -> Value:
    """Return one version of items that are in conflict, with the qualifiers of those that are also counted.

    A record has the original words only of the version that counts, in which an item may have another position.
    """
    if not isinstance(items, list) or not isinstance(counted_items, list):
        return items
    unmatched, qualified = dict(enumerate(counted_items)), list[Value]()
    for item in items:
        index = next((index for index, counted in unmatched.items() if counted == item), None)
        if index is None or not isinstance(item, dict):
            qualified.append(item)
        else:
            del unmatched[index]
            qualified.append(add_qualifiers(dict(item), qualifiers_of_item({_ITEM_WORDS: counted_words}, index)))
    return qualified


def store_qualifiers(fields: dict[str, Value]) -> dict[str, Value]:
    """Move the qualifiers from the values to their original words. Changes `fields`, and returns it."""
    for name in QUALIFIED_TIMES:
        time, qualifiers = split_tag(fields.get(name))
        if qualifiers:
            fields[name] = time
            fields[name + AS_WRITTEN] = tagged(str(fields.get(name + AS_WRITTEN) or time), qualifiers)
    items, old_words = fields.get(_ITEMS), fields.get(_ITEM_WORDS)
    if isinstance(items, list) and any(map(listed_qualifiers, items)):
        padded = [*(old_words if isinstance(old_words, list) else ()), *[None] * len(items)]
        fields[_ITEM_WORDS] = [*map(_tag_item_words, items, padded, strict=False)]
        fields[_ITEMS] = [*map(_without_qualifiers, items)]
    return fields


def _tag_item_words(item: Value, old_words: Value) -> Value:
    words = dict(old_words) if isinstance(old_words, dict) else {}
    for qualifier in listed_qualifiers(item):
        assert isinstance(item, dict), "only a map lists qualifiers"
        part = QUALIFIED_PARTS[qualifier]
        text, earlier = split_tag(words.get(part) or str(item.get(part)))
        words[part] = tagged(text, [*earlier, qualifier])
    return words


def _without_qualifiers(item: Value) -> Value:
    return {name: part for name, part in item.items() if name != QUALIFIERS} if isinstance(item, dict) else item


def list_requalified(before: Mapping[str, Value], after: Mapping[str, Value]) -> list[str]:
    """Return the fields that keep their value from one version of a record to another, but not their qualifiers."""
    shown_before, shown_after = with_qualifiers(before), with_qualifiers(after)
    unchanged_names = [name for name in (_ITEMS, *QUALIFIED_TIMES) if before.get(name) == after.get(name)]
    return [name for name in unchanged_names if shown_before.get(name) != shown_after.get(name)]
