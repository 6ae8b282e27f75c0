"""Compares a row with the record that it became, and recognises a changed row that has no key."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final, NamedTuple

from ledger.records.document import FIELD
from ledger.records.imported import row_content
from node.app.forms.normalize import AS_WRITTEN
from node.app.tables.importing.checked_rows import CheckedRow
from node.app.tables.importing.record_facts import RecordFacts
from protocol.body import encode_step
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.frame import Draft
from protocol.limits import REFS_MAX

_EQUAL_VALUES_MIN: Final = 3  # that a changed row without a key must share with its record
_Values = frozenset[tuple[str, str]]


class Correction(NamedTuple):
    """A step that makes a record say what its row now says."""

    row: CheckedRow
    record: bytes
    fields: tuple[str, ...]  # that changed
    draft: Draft
    is_sealed: bool
    notes_second_id: bool = False  # see `RowFindings.is_second_id_free`


def changed_names(row: CheckedRow, facts: RecordFacts) -> list[str]:
    """Return the fields in which a row differs from what was last imported. An officer's corrections do not count."""
    content = row_content(row.fields)
    return [name for name in {**content, **facts.imported} if content.get(name) != facts.imported.get(name)]


def correction_for(row: CheckedRow, facts: RecordFacts) -> Correction:
    """Return the correction of the fields that changed in the row. Raises FormatError if it is too large."""
    names = changed_names(row, facts)
    changes: dict[str, Value] = {name: row.fields.get(name) for name in names}
    for name in (*(name + AS_WRITTEN for name in names), "import_key", "import_source"):
        if row.fields.get(name) != facts.values.get(name):
            changes[name] = row.fields.get(name)
    changes["import_id"] = row.ids.import_id  # tells this step from an officer's own
    seen = dict.fromkeys(bytes.fromhex(op) for name in changes for op in facts.live.get(FIELD + name, ()))
    refs = tuple(map(EntryId, [facts.record, *seen][:REFS_MAX]))
    draft: Draft = ("step", encode_step(refs[0], "amend", {"set": changes}), refs)
    return Correction(row, facts.record, tuple(names), draft, facts.is_sealed)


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
