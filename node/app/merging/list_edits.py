"""The writer's rules for lists and maps, which keep a correction from dropping what others wrote (SPEC.md 10.1.1)."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Protocol

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.document import FIELD
from ledger.records.merged_field import ITEM_WORDS, ITEMS, MergedField, Option
from ledger.records.qualifiers import AS_WRITTEN, QUALIFIED_PARTS, list_requalified, qualifiers_of_item, split_tag
from node.app.forms.normalize import keep_words
from node.text.labels import MASS_PARTS, label
from node.text.prompter import shows_codes
from protocol.codec import Value
from protocol.schema import resolve, type_schema


class EditedRecord(Protocol):
    """The parts of `Target` that these rules read."""

    @property
    def record(self) -> bytes: ...
    @property
    def type(self) -> str: ...
    @property
    def values(self) -> Mapping[str, Value]: ...
    @property
    def live(self) -> Mapping[str, Sequence[str]]: ...
    @property
    def conflicting(self) -> Mapping[str, Sequence[Sequence[Value]]]: ...
    @property
    def merged(self) -> Mapping[str, MergedField]: ...


def assigned_names(words: Iterable[str]) -> set[str]:
    """Return the names to which NAME=VALUE words give a value. `name+=`, `name-=` and `name[]=` assign nothing."""
    names = (word.partition("=")[0].removesuffix(":") for word in words)
    return {name for name in names if not name.endswith(("+", "-")) and "[]" not in name}


def plain_field_names(changed: Mapping[str, Value]) -> set[str]:
    """Return the changed fields that a form sets outright: those that hold a single value."""
    return {name for name, value in changed.items() if isinstance(value, (str, int))}


def check_conflicts_answered(target: EditedRecord, changed: Mapping[str, Value], assigned: Collection[str]) -> None:
    """Raise UsageError if the change would settle a conflict about which the officer has said nothing.

    A step replaces all the values of a field, even if the officer edited only a part of the one that counts.
    `assigned` has the fields, elements and members that the officer set outright, such as "items[0].amount".
    """
    for name in changed:
        if name not in target.conflicting or name in assigned or name.endswith(AS_WRITTEN):
            continue
        merged = target.merged.get(name)
        if merged is None or not all(_is_answered(*conflict, assigned) for conflict in merged.conflicts().items()):
            raise unsettled_error(target, name)


def unsettled_error(target: EditedRecord, name: str) -> UsageError:
    return UsageError(
        "{field} is in conflict, and this change would drop one of its values. Resolve the conflict first; nothing "
        "was written",
        field=name if shows_codes() else label(name),
        hint=translatable("see the values with: hamkor conflicts {id}", id=target.record.hex()[:10]),
    )


def _is_answered(element: str, options: Iterable[Option], assigned: Collection[str]) -> bool:
    """Return True if the element was assigned, or something that contains it, or every member that is in dispute."""
    if any(element == name or element.startswith((f"{name}.", f"{name}[")) for name in assigned):
        return True
    values = [option.value for option in options]
    maps = [value for value in values if isinstance(value, dict)]
    if len(maps) < len(values):
        return False
    disputed = {key for members in maps for key in members if members[key] != maps[0].get(key)}
    disputed.update(key for members in maps for key in maps[0] if key not in members)
    typed = (disputed - MASS_PARTS) or disputed
    return all(f"{element}.{key}" in assigned for key in typed)


def with_words(target: EditedRecord, changed: dict[str, Value]) -> dict[str, Value]:
    """Return `changed` with the original words that still fit the new values.

    Where several lists of items stand, their words are replaced too. Otherwise the words of one would stay beside the
    items of another.
    """
    if ITEMS not in changed or len(target.live.get(FIELD + ITEMS, ())) < 2:
        return keep_words(target.values, changed)
    before = dict(target.values)
    if ITEMS in target.conflicting and ITEMS not in target.merged:
        before.pop(ITEM_WORDS, None)  # they may belong to any of the lists
    changed = keep_words(before, changed)
    if ITEM_WORDS in target.values or FIELD + ITEM_WORDS in target.live:
        changed.setdefault(ITEM_WORDS, before.get(ITEM_WORDS))
    return changed


def requalify(
    target: EditedRecord, given: Mapping[str, Value], changed: Mapping[str, Value], assigned: Collection[str]
) -> dict[str, Value]:
    """Return what a step must set besides `changed`, so that each `given` value has the qualifiers it was given with.

    So `items[0].substance=heroin` confirms a suspected drug, although the item itself stays the same.
    """
    wanted = {**target.values, **with_words(target, dict(given))}
    if isinstance(words := wanted.get(ITEM_WORDS), list) and ITEMS in given:
        kept_wordings = [_without_old_qualifiers(index, each, given, assigned) for index, each in enumerate(words)]
        wanted[ITEM_WORDS] = kept_wordings if any(kept_wordings) else None
    reached = {**target.values, **changed}
    # The value is set too, although it is the same: a step that sets only words says too little, and may be lost.
    requalified = [*list_requalified(reached, wanted), *list_requalified(target.values, wanted)]
    names = [name for name in requalified if name in given]
    return {field: wanted.get(field) for name in names for field in (name, name + AS_WRITTEN)}


def _without_old_qualifiers(index: int, words: Value, given: Mapping[str, Value], assigned: Collection[str]) -> Value:
    """Return an item's words without the qualified ones of a part that was assigned without a qualifier."""
    if not isinstance(words, dict):
        return words
    restated = {QUALIFIED_PARTS[qualifier] for qualifier in qualifiers_of_item(given, index)}
    qualified = [part for part, text in words.items() if split_tag(text)[1] and part not in restated]
    dropped = [part for part in qualified if f"{ITEMS}[{index}].{part}" in assigned]
    return {part: text for part, text in words.items() if not dropped or part not in (*dropped, "text")}


def fields_to_check(target: EditedRecord, changed: Mapping[str, Value]) -> dict[str, Value]:
    """Return the record's fields after the change, as they are to be checked against its type.

    A merge may have made a list longer than the type allows. Such a list may be edited as long as it does not grow, so
    only its new elements are checked.
    """
    fields: dict[str, Value] = {
        name: value for name, value in {**target.values, **changed}.items() if value is not None
    }
    properties = type_schema(target.type)["properties"]
    for name, value in changed.items():
        length_max = resolve(properties.get(name, {})).get("maxItems")
        if not isinstance(value, list) or length_max is None or len(value) <= length_max:
            continue
        versions = [version[1] for version in target.conflicting.get(ITEMS if name == ITEM_WORDS else name, ())]
        old_value = target.values.get(name)
        old_lengths = [len(old) for old in (old_value, *versions) if isinstance(old, list)]
        if name == ITEM_WORDS and isinstance(old_items := target.values.get(ITEMS), list):
            old_lengths.append(len(old_items))
        if len(value) <= max(old_lengths, default=0):
            old_elements = old_value if isinstance(old_value, list) else []
            fields[name] = sorted(value, key=old_elements.__contains__)[:length_max]
    return fields
