"""Exports seizures in the columns of UNODC's published table of individual drug seizures.

There is a row for each seized item, and a joint seizure appears once. No person, plate, phone or narrative is written.
"""

from collections.abc import Iterator, Mapping, Sequence
from decimal import Decimal
from pathlib import Path
from typing import IO, Any, Final

from ledger.records.qualifiers import qualifiers_of_item
from ledger.search.doc_columns import doc_row
from ledger.search.language.gazetteer import region_name, substance_name
from ledger.search.language.text_groups import find_meaning
from node.app.forms.countries import english_country, iso_region_name
from node.app.tables.cells import cell_text
from node.app.tables.write_workbook import Rows, mark_cell, open_table_writer
from protocol.zone import written

COLUMNS: Final = (
    "Seizure Date",
    "Country/Territory of Seizure",
    "ISO3 Code",
    "City",
    "Administrative Region",
    "Drug/Substance",
    "Measurement Unit",
    "Quantity Seized",
    "Physical Seizure Location",
    "Trafficking Mode of Transportation",
)
MARKED_COLUMN: Final = "Marked"
_NOT_AVAILABLE: Final = "Data not available"
_LOCATIONS: Final = {"home": "Private dwelling/Residence/Home/Private Garage", "warehouse": "Warehouse"}
_MODES: Final = {
    "air": "Airplane",
    "boat": "Vessel/boat",
    "bus": "Train/Bus",
    "car": "Car/motorcycle",
    "motorcycle": "Car/motorcycle",
    "post": "Postal/Mail/Express Parcel",
    "train": "Train/Bus",
    "truck": "Truck/lorry/van",
}
_DRUG_NAMES: Final = {  # where UNODC's name is not just the English one
    "alprazolam": "Alprazolam (Xanax, Pranax, Ksalol)",
    "buprenorphine": "Subutex (buprenorphine)",
    "cannabis": "Cannabis herb (marijuana)",
    "clonazepam": "Clonazepam (Rivotril)",
    "cocaine": "Non-specified cocaine-type",
    "hashish": "Cannabis resin (hashish)",
    "mephedrone": "Mephedrone (4-methylmethcathinone, 4-MMC)",
    "nps": "Other NPS",
    "other": "Other-miscellaneous",
    "poppy": "Poppy plants",
    "synthetic_cannabinoid": "Other synthetic cannabinoids (spice)",
}
_UNIT_NAMES: Final = {"tablet": "tablet/pill", "l": "lt", "package": "unit"}
_PLACE_CHARS_MAX: Final = 1000
type _Line = list[str | Decimal]


def write_unodc(
    rows: Rows, out: IO[bytes], folder: Path, substances: Sequence[str], *, is_workbook: bool
) -> tuple[int, int]:
    """Write the table as CSV or xlsx. Return the number of seizures written, and of second reports left out.

    If `substances` are given, only their items are written, as `stats` adds up only those. If any seizure is marked or
    sealed, or is from an exercise, one more column says so. Another does if an item is suspected,
    approximate or gross.
    """
    lines: list[_Line] = [[*COLUMNS, MARKED_COLUMN, "Qualifiers"]]
    count = repeated = 0
    for row in rows:
        if row["counted_as"]:
            repeated += 1
        else:
            count += 1
            lines += _make_lines(row, substances)
    extra_columns = [index for index in (-2, -1) if any(line[index] for line in lines[1:])]
    with open_table_writer(out, folder, is_workbook=is_workbook, to_text=_format_cell) as append:
        for line in lines:
            append([*line[:-2], *(line[index] for index in extra_columns)])
    return count, repeated


def _make_lines(row: Mapping[str, Any], substances: Sequence[str]) -> Iterator[_Line]:
    """Yield a line for each item of a seizure. The time and the amounts are read as they are for statistics."""
    (at_ms, region, _counting_agency), items, _position = doc_row(row["fields"], row["time_ms"], row["agency"])
    place = row["fields"].get("place")
    city = place[:_PLACE_CHARS_MAX] if isinstance(place, str) else ""
    country, country_code, region_text = _name_place(region)
    where = [written(at_ms)[:10], country, country_code, city, region_text]
    categories = [
        names.get(find_meaning(field, str(row["fields"].get(field, ""))), _NOT_AVAILABLE)
        for field, names in (("concealment", _LOCATIONS), ("transport", _MODES))
    ]
    for number, substance, unit, amount, grams, nanograms in items:
        if substances and substance not in substances:
            continue
        if grams is None:
            quantity: _Line = [_UNIT_NAMES.get(unit, unit), Decimal(amount)]
        else:
            quantity = ["g", grams + Decimal(nanograms or 0).scaleb(-9)]
        counted = ["packages"] if quantity[0] == _UNIT_NAMES["package"] else []  # a "unit" may also be a tablet
        qualifiers = ", ".join([*qualifiers_of_item(row["fields"], number), *counted])
        yield [*where, _name_drug(substance), *quantity, *categories, mark_cell(row), qualifiers]


def _name_place(region: str) -> tuple[str, str, str]:
    """Return the English name of a region's country, that country's three-letter code, and the region's name."""
    country, code = english_country(region.partition("-")[0]) or (_NOT_AVAILABLE, "")
    name = region_name(region, "en")
    return country, code, name if name != region else iso_region_name(region) or region


def _name_drug(substance: str) -> str:
    name = substance_name(substance, "en")
    return _DRUG_NAMES.get(substance, name[:1].upper() + name[1:])


def _format_cell(cell: object) -> str:
    return f"{cell.normalize():f}" if isinstance(cell, Decimal) else cell_text(cell)
