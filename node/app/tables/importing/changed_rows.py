"""Compares a row with the record that it became, and recognises a changed row that has no key."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final, NamedTuple, cast

from ledger.records.document import FIELD
from ledger.records.field_values import time_ms
from ledger.records.handling import handling_level, keep_mark, list_stated_parts
from ledger.records.imported import row_content
from ledger.records.merged_field import ITEM_WORDS, ITEMS
from ledger.records.qualifiers import AS_WRITTEN, QUALIFIERS, store_qualifiers, with_qualifiers
from ledger.records.seized_items import without_calculated_mass
from node.app.forms.kept_values import is_kept_line
from node.app.forms.substances import known_substance, own_code
from node.app.merging.three_way import ThreeWayMerge
from node.app.tables.column_maps import WHOLE_ITEMS, FieldSource
from node.app.tables.importing.checked_rows import CheckedRow
from node.app.tables.importing.record_facts import RecordFacts
from node.app.tables.wanted_columns import is_wanted_list
from node.app.writing.read import step_draft
from node.app.writing.target import Target
from node.text.field_lines import lines_of
from protocol.codec import Value
from protocol.frame import Draft
from protocol.own_fields import OWN, OWN_PREFIX

_EQUAL_VALUES_MIN: Final = 3  # that a changed row without a key must share with its record
_FRACTION: Final = re.compile(r"-?\d+\.\d+")
_TIME: Final = re.compile(r"\d{4}-\d\d-\d\d[Tt][\d:.]+(?:[Zz]|[+-]\d\d:\d\d)")
_Values = frozenset[tuple[str, str]]


class Correction(NamedTuple):
    """A step that makes a record say what its row now says."""

    row: CheckedRow
    record: bytes
    fields: tuple[str, ...]  # that changed
    draft: Draft
    before: tuple[Mapping[str, Value], str, str]  # the record's fields, its mark, and why it has ended
    is_sealed: bool
    notes_second_id: bool = False  # see `RowFindings.is_second_id_free`
    disputed: tuple[str, ...] = ()  # the fields in which an officer's change stays instead of the row's
    handling_steps: Sequence[str] = ()  # that it must name if it gives the record the mark of a new source


def changed_names(row: CheckedRow, facts: RecordFacts) -> list[str]:
    """Return the fields in which a row differs from what was last imported. An officer's corrections do not count."""
    content = row_content(row.fields)
    return [name for name in {**content, **facts.imported} if content.get(name) != facts.imported.get(name)]


def correction_for(row: CheckedRow, facts: RecordFacts, *, is_edit: bool = False) -> Correction:
    """Return the correction of what changed in the row. Raises UsageError if it is too large.

    Officers' changes stay, except where a row that `is_edit` of an export changes the same value.
    """
    changes: dict[str, Value] = {}
    disputed = []
    for name in changed_names(row, facts):
        merge, stated_value, current = ThreeWayMerge(overrides=is_edit), row.fields.get(name), facts.values.get(name)
        value = merge.apply(name, facts.imported.get(name), stated_value, current)
        would_remove_all_items = name == ITEMS and not value
        if name in facts.target.conflicting or would_remove_all_items:
            disputed.append(name)
            continue
        if merge.has_clash and not is_edit:
            disputed.append(name)
        if value == stated_value or value != current:
            changes[name] = value
    names = tuple(changes)
    others = {name + AS_WRITTEN: _words_for(name, changes[name], facts.values, row.fields) for name in names}
    others |= {} if is_edit else {name: row.fields.get(name) for name in ("import_key", "import_source")}
    changes |= {name: value for name, value in others.items() if value != facts.values.get(name)}
    changes |= {} if is_edit else {"import_id": row.ids.import_id}  # tells this step from an officer's own
    draft = operation_draft(facts.target, "amend", {"set": changes}, [FIELD + name for name in changes])
    noted_row = row._replace(digest=b"") if disputed else row  # so that it is compared, and named, each time
    before = facts.values, facts.target.marked, facts.target.cause
    return Correction(
        noted_row,
        facts.record,
        names,
        draft,
        before,
        facts.is_sealed,
        disputed=tuple(disputed),
        handling_steps=[*facts.target.live.get(FIELD + "handling", ())],
    )


def as_exported(row: CheckedRow, facts: RecordFacts) -> dict[str, Value]:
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


def is_outdated(row: CheckedRow, facts: RecordFacts) -> bool:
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


def operation_draft(target: Target, step: str, fields: Mapping[str, Value], slots: Sequence[str]) -> Draft:
    """Return a step that replaces what these slots of a record hold now. Raises UsageError if it is too large."""
    return step_draft(target, step, fields, target.refs(slots))


def with_unread_values(row: CheckedRow, facts: RecordFacts, sources: Sequence[FieldSource]) -> CheckedRow:
    """Return a row with its record's imported values for whatever the table has no column for any longer.

    `sources` are those of the table's map. A row that has none, as in JSON, says everything itself. But no row lowers a
    mark by leaving it out, nor by an empty cell.
    """
    row = _with_unread_columns(row, facts, sources) if sources else row
    stated = row.fields.get("handling")
    handling = keep_mark(stated, handling_level(facts.imported.get("handling")), list_stated_parts(stated))
    return row if handling is stated else row._replace(fields=row.fields | {"handling": handling})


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
        unread_own = {label: text for label, text in imported_own.items() if OWN_PREFIX + label not in given_fields}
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


def may_adopt(row: CheckedRow, facts: RecordFacts) -> bool:
    """Return whether a source may take over a record that was imported under the same key, but without a source.

    Unrelated tables have equal keys too, such as 1, 2 and 3. So the record must be from this file, or mostly equal.
    """
    if facts.values.get("import_source") not in (None, row.fields.get("import_source")):
        return False
    new_values, old_values = _values_of(row_content(row.fields)), _values_of(facts.imported)
    is_mostly_equal = 2 * len(new_values & old_values) > max(len(new_values), len(old_values))
    return is_mostly_equal or facts.values.get("import_file") == row.fields.get("import_file")


class Lookalikes:
    """The records whose rows have vanished from a file. A new row may differ from one in just one value."""

    def __init__(self, records: Iterable[RecordFacts]) -> None:
        self._taken: set[bytes] = set()
        self._by_values: dict[int, list[RecordFacts]] = {}
        for facts in records:
            for signature in _signatures(facts.imported):
                self._by_values.setdefault(signature, []).append(facts)

    def take(self, row: CheckedRow) -> RecordFacts | None:
        """Return the record that a new row looks like, if any. No record is returned twice."""
        for signature in _signatures(row_content(row.fields)):
            candidates = self._by_values.get(signature, [])
            while candidates:
                if (facts := candidates.pop()).record not in self._taken:
                    self._taken.add(facts.record)
                    return facts
        return None


def _signatures(content: Mapping[str, Value]) -> Iterator[int]:
    """Yield a hash of all values, and then one without each value in turn."""
    hashes = [hash(value) for value in _values_of(content)]
    total = sum(hashes)
    if len(hashes) >= _EQUAL_VALUES_MIN:
        yield total
    if len(hashes) > _EQUAL_VALUES_MIN:
        yield from (total - field_hash for field_hash in hashes)


def _values_of(content: Mapping[str, Value]) -> _Values:
    """Return about one value for each cell of the row. What all rows have by default is left out."""
    values = {(name, repr(value)) for name, value in content.items() if name not in ("items", "counting_agency")}
    drugs = content.get("items")
    for index, drug in enumerate(drugs if isinstance(drugs, list) else ()):
        if isinstance(drug, dict):
            values.add((f"substance {index}", str(drug.get("substance"))))
            values.add((f"amount {index}", f"{drug.get('amount')} {drug.get('unit')}"))
    return frozenset(values)
