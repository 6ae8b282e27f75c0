"""Finds the cells that are read as a program means them, although a person may have meant something else."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from node.app.forms.value_doubts import list_drugs
from node.app.tables.column_formats import Column
from node.text.i18n import _
from protocol.codec import Value
from protocol.field_meanings import fields_holding

_CODES_LIKE_NOTHING: Final = ("NA", "NO")


def doubt_cells(fields: Mapping[str, Value], amount_columns: Sequence[Column]) -> Iterator[str]:
    """Yield a sentence for grams such as 1.250, and for a country that may stand for an empty cell."""
    for drug in list_drugs(fields):
        amount = str(drug.get("amount"))
        if drug.get("unit") == "g" and any(column.may_mean_thousands(amount) for column in amount_columns):
            message = _("{text} is read as a fraction of grams; if {whole} is meant, write it without the point")
            yield message.format(text=amount, whole=amount.replace(".", ""))
    if any(fields.get(name) in _CODES_LIKE_NOTHING for name in fields_holding("country")):
        yield _("«na» is read as Namibia, and «no» as Norway; leave the cell empty if no country is meant")
