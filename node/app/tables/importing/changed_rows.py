"""Compares a row with the record that it became."""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any, Final, NamedTuple, cast

from ledger.records.field_values import time_ms
from ledger.records.imported import row_content
from ledger.records.merged_field import ITEM_WORDS, ITEMS
from ledger.records.qualifiers import AS_WRITTEN, QUALIFIERS, store_qualifiers, with_qualifiers
from ledger.records.seized_items import without_calculated_mass
from node.app.forms.kept_values import is_kept_line
from node.app.forms.substances import known_substance, own_code
from node.app.forms.value_doubts import list_drugs
from node.app.merging.three_way import ThreeWayMerge
from node.app.tables.column_maps import WHOLE_ITEMS, FieldSource
from node.app.tables.importing.checked_rows import CheckedRow, RowIdentity
from node.app.tables.importing.lookalikes import with_iso_days
from node.app.tables.importing.record_facts import RecordFacts
from node.app.tables.wanted_columns import is_wanted_list
from node.text.field_lines import lines_of
from protocol.codec import Value
from protocol.own_fields import OWN, OWN_PREFIX, fold_label, with_known_labels

_FRACTION: Final = re.compile(r"-?\d+\.\d+")
_TIME: Final = re.compile(r"\d{4}-\d\d-\d\d[Tt][\d:.]+(?:[Zz]|[+-]\d\d:\d\d)")


class Correction(NamedTuple):
    """What makes a record say what its row now says."""

    row: CheckedRow
    ids: RowIdentity
    facts: RecordFacts
    values: dict[str, Value]  # to set; the record may have some of them already, by an officer's correction
    tags: set[str]  # that it will have
    disputed: tuple[str, ...] = ()  # the fields in which an officer's change stays instead of the row's
    is_outdated: bool = False  # the row is of an export, and has an earlier value of the record

    @property
    def record(self) -> bytes:
        return self.facts.record

    @property
    def changed(self) -> dict[str, Value]:
        """The new values that a reader will notice."""
        values = {
            name: value for name, value in row_content(self.values).items() if value != self.facts.values.get(name)
        }
        return values if self.tags == {*self.facts.target.tags} else values | {"tags": [*sorted(self.tags)]}

    @property
    def fields(self) -> tuple[str, ...]:
        return tuple(self.changed)

    @property
    def changes_unit(self) -> bool:
        """Whether an amount gets another unit, as it does when only the name of its column has changed."""
        old, new = ([drug.get("unit") for drug in list_drugs(one)] for one in (self.facts.imported, self.row.fields))
        return old != new


def has_same_mark(row: Mapping[str, Value], handling: Value) -> bool:
    """Return whether a record's `handling` has all that its row states."""
    return _with_stated_handling(handling, row.get("handling")) == handling


def _with_stated_handling(handling: Value, stated: Value) -> Value:
    """No row lowers a mark by leaving it out, nor by an empty cell."""
    return handling | stated if isinstance(handling, dict) and isinstance(stated, dict) else stated or handling


def compare_row(
    row: CheckedRow, ids: RowIdentity, facts: RecordFacts, sources: Sequence[FieldSource], tags: Sequence[str] | None
) -> Correction:
    """Return what has changed in a row since it was last imported. Officers' changes stay.

    `sources` are those of the table's map, and `tags` is None unless the table has a column of them.
    """
    row = _with_imported_spellings(_with_unread_values(row, facts, sources), facts)
    values, disputed = _merge(row, facts, is_edit=False)
    change = Correction(row, ids, facts, values, _merge_tags(facts, tags), disputed)
    if values or change.fields:
        values["import_id"] = ids.import_id  # that field tells an import's step from an officer's
    return change


def compare_exported(
    row: CheckedRow, ids: RowIdentity, facts: RecordFacts, sources: Sequence[FieldSource], tags: Sequence[str] | None
) -> Correction:
    """Do `compare_row` for a row of an export. Only a value that its record never had is an edit."""
    row = _with_unread_values(row, replace(facts, imported=row_content(facts.values)), sources)
    values, disputed = _merge(row, replace(facts, imported=_as_exported(row, facts)), is_edit=True)
    is_outdated = not values and _is_outdated(row, facts)
    return Correction(row, ids, facts, values, _merge_tags(facts, tags), disputed, is_outdated)


def _merge(row: CheckedRow, facts: RecordFacts, *, is_edit: bool) -> tuple[dict[str, Value], tuple[str, ...]]:
    """Return the values to set, and the disputed fields. An edit overrides an officer's change of the same value."""
    content, values, disputed = row_content(row.fields), dict[str, Value](), list[str]()
    for name in [name for name in {**content, **facts.imported} if content.get(name) != facts.imported.get(name)]:
        merge, stated_value, current = ThreeWayMerge(overrides=is_edit), content.get(name), facts.values.get(name)
        value = merge.apply(name, facts.imported.get(name), stated_value, current)
        would_remove_all_items = name == ITEMS and not value
        if name in facts.target.conflicting or would_remove_all_items:
            disputed.append(name)
            continue
        if merge.has_clash and not is_edit:
            disputed.append(name)
        if value != current or (value == stated_value and not is_edit):
            values[name] = value
    words = {name + AS_WRITTEN: _words_for(name, value, facts.values, row.fields) for name, value in values.items()}
    return values | {name: text for name, text in words.items() if text != facts.values.get(name)}, tuple(disputed)


def _with_imported_spellings(row: CheckedRow, facts: RecordFacts) -> CheckedRow:
    """Return a row without the differences that come from saving its table in another format, such as 654,0."""

    def list_cells(value: Value) -> list[tuple[str, str]]:
        return [(path, with_iso_days(_as_in_spreadsheet(text))) for path, text in sorted(lines_of(value, ""))]

    differing = {name: old for name, old in facts.imported.items() if row.fields.get(name, old) != old}
    equal = {name: old for name, old in differing.items() if list_cells(old) == list_cells(row.fields[name])}
    return row._replace(fields=row.fields | equal)


def _merge_tags(facts: RecordFacts, stated: Sequence[str] | None) -> set[str]:
    """Return a record's tags with the change from the closest set that it has had to that of its row."""
    current = {*facts.target.tags}
    if stated is None:
        return current
    closest = min(reversed(facts.list_tag_sets()), key=lambda tags: len(tags ^ {*stated}))
    return current - (closest - {*stated}) | ({*stated} - closest)


def _as_exported(row: CheckedRow, facts: RecordFacts) -> dict[str, Value]:
    """Return what an export's row most likely said before anybody edited it: the closest value that each field had."""
    content, exported = row_content(row.fields), dict[str, Value]()
    for name in content | row_content(facts.values):
        value, versions = content.get(name), facts.versions(name)
        cells = _cells_of(value)
        shared = [len({*cells} & {*_cells_of(version)}) for version in versions]
        closest = [version for version, count in zip(versions, shared, strict=True) if count == max(shared)]
        if cells in map(_cells_of, versions) or (name == "handling" and not value):  # no edit lifts a marking
            exported[name] = value
        else:
            exported[name] = min(closest, key=lambda version: len(_cells_of(version))) if max(shared) else versions[0]
    return exported


def _is_outdated(row: CheckedRow, facts: RecordFacts) -> bool:
    """Return whether a row says something else than its record does now."""
    names = row_content({**row.fields, **facts.values})
    return any(_cells_of(row.fields.get(name)) != _cells_of(facts.values.get(name)) for name in names)


def _cells_of(value: Value) -> list[tuple[str, str]]:
    """Return the parts of a value as a table has them, without their positions, and with plain spaces.

    A spreadsheet drops the zeros at the end of a number and has all times in our zone, and a calculated mass is not
    what anybody wrote.
    """
    if isinstance(value, list):
        value = [without_calculated_mass(element) if isinstance(element, dict) else element for element in value]
    cells = ((re.sub(r"\d", "", path), " ".join(text.split())) for path, text in lines_of(value, ""))
    return sorted((path, _as_in_spreadsheet(text)) for path, text in cells if text)


def _as_in_spreadsheet(text: str) -> str:
    if _TIME.fullmatch(text) and (moment_ms := time_ms(text)) is not None:
        return f"second {moment_ms // 1000}"
    return text.rstrip("0").rstrip(".") if _FRACTION.fullmatch(text) else text


def _words_for(name: str, value: Value, record: Mapping[str, Any], row: Mapping[str, Any]) -> Value:
    """Return the words in which a new value was written. Each part of a merged item keeps those of its own side."""
    if value == row.get(name) or name != ITEMS:
        return row.get(name + AS_WRITTEN)
    sides = [pair for side in (record, row) for pair in zip(side[ITEMS], side.get(ITEM_WORDS, ()), strict=False)]
    words: list[Value] = [_words_for_item(item, sides) for item in cast("list[dict[str, Value]]", value)]
    return words if any(words) else None


def _words_for_item(item: Mapping[str, Value], sides: Iterable[tuple[Any, Any]]) -> dict[str, Value]:
    """Return the words for each part of a merged item. `sides` has the items before the merge, each with its words."""
    words: dict[str, Value] = {}
    for old, old_words in sides:
        words |= {part: word for part, word in old_words.items() if _has_part_of(item, old, part)}
    return words


def _has_part_of(item: Mapping[str, Value], old: Mapping[str, Value], part: str) -> bool:
    """Return whether a merged item is the old one, or is the same drug and has kept this part of it."""
    return old == item or (part in old and all(old[key] == item.get(key) for key in ("substance", part)))


def _with_unread_values(row: CheckedRow, facts: RecordFacts, sources: Sequence[FieldSource]) -> CheckedRow:
    """Return a row with its record's imported values for whatever the table has no column for any longer.

    A row that has no `sources`, as in JSON, says everything itself, apart from its mark.
    """
    if isinstance(own := row.fields.get(OWN), dict) and isinstance(known := facts.values.get(OWN), dict):
        row = row._replace(fields=row.fields | {OWN: with_known_labels(own, known)})
    row = _with_unread_columns(row, facts, sources) if sources else row
    handling = _with_stated_handling(facts.imported.get("handling"), row.fields.get("handling"))
    return row._replace(fields=row.fields | {"handling": handling}) if handling else row


def _with_unread_columns(row: CheckedRow, facts: RecordFacts, sources: Sequence[FieldSource]) -> CheckedRow:
    given_fields = {source.field for source in sources if source.columns or source.value != "unspecified"}
    heads = {re.split(r"[.\[]", name)[0] for name in given_fields}
    if is_wanted_list(sources):
        heads.add("targets")
    if "place" in heads and row.fields.get("place") != facts.imported.get("place"):
        heads.add("region")  # it is found from the place if no column gives it
    fields = dict(row.fields)
    for name in facts.imported.keys() - heads:
        fields[name] = facts.imported[name]
    if OWN in heads and isinstance(imported_own := facts.imported.get(OWN), dict):
        read_labels = {*map(fold_label, given_fields)}
        unread_own = {
            label: text for label, text in imported_own.items() if fold_label(OWN_PREFIX + label) not in read_labels
        }
        fields |= {OWN: unread_own | cast("dict[str, Value]", fields.get(OWN, {}))} if unread_own else {}
    if "narrative" not in heads:
        _renew_kept_lines(fields, str(row.fields.get("narrative", "")))
    _keep_unread_items(fields, facts.imported, sources, given_fields)
    return row._replace(fields=fields)


def _renew_kept_lines(fields: dict[str, Value], row_narrative: str) -> None:
    """Replace the lines of the narrative that keep values which were not understood by those that the row has now."""
    lines = [line for line in str(fields.pop("narrative", "")).split("\n") if not is_kept_line(line)]
    lines += filter(is_kept_line, row_narrative.split("\n"))
    if text := "\n".join(lines).strip():
        fields["narrative"] = text


def _keep_unread_items(
    fields: dict[str, Value], imported: Mapping[str, Value], sources: Sequence[FieldSource], given: set[str]
) -> None:
    """Put back the imported drugs, and parts of drugs, that have no column now. The fields in `given` have one."""
    drugs, old_drugs = with_qualifiers(fields).get("items"), with_qualifiers(imported).get("items")
    if not (isinstance(drugs, list) and isinstance(old_drugs, list)):
        return
    read_parts = {name.rpartition(".")[2] for name in given if name.startswith("items[")}
    if any(map(WHOLE_ITEMS.fullmatch, given)):
        read_parts |= {"substance", "amount", "unit", "form", "purity_pct"}
    read_parts |= {"mass_g", "mass_from", QUALIFIERS}
    drugs_with_columns = _drugs_with_own_columns(sources)
    new_drugs = [drug for drug in drugs if isinstance(drug, dict)]
    items: list[Value] = []
    for old in (drug for drug in old_drugs if isinstance(drug, dict)):
        new = next((drug for drug in new_drugs if drug["substance"] == old["substance"]), None)
        if new is not None:
            new_drugs.remove(new)
            items.append(new | {part: value for part, value in old.items() if part not in read_parts})
        elif drugs_with_columns and old["substance"] not in drugs_with_columns:
            items.append(old)
    if any(drug not in drugs for drug in items):
        fields["items"] = [*items, *new_drugs]
        fields.pop("items" + AS_WRITTEN, None)  # the words are by position, which may have changed
        store_qualifiers(fields)


def _drugs_with_own_columns(sources: Sequence[FieldSource]) -> set[str | None]:
    """Return the codes of the drugs after which a table names columns, as in «Героин, г»."""
    names = (source.value for source in sources if source.field.endswith(".substance") and source.value)
    return {known_substance(name) or own_code(name) for name in names}
