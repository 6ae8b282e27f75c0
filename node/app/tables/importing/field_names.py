"""Names a record's field in a message about an imported row, by the column from which it was read."""

import re
from collections.abc import Mapping, Sequence
from typing import Final

from node.text.i18n import _
from node.text.labels import label
from protocol.own_fields import OWN, is_own

_INDEX: Final = re.compile(r"\[\d*\]")
_LEADING_PATH: Final = re.compile(r"^[a-z_]+(?:\[\d+\]|\.[a-z_]+)*(?=: )")
_COLUMNS_MAX: Final = 4  # named for one field


def field_label(name: str) -> str:
    """Return the translated label of a field that a map names, such as "items[0].amount"."""
    if is_own(name):
        return _("an own field") if name == OWN else label(name)
    if name == "items":
        return _("drug and amount together")
    return _("unit of measure") if name.endswith("].unit") else label(_INDEX.sub("", name).rpartition(".")[2])


class FieldNames:
    """`columns` has the headers of the columns of each field in the map; it is empty for a file without a map.

    A script also gets the field's path, which is what a map uses.
    """

    def __init__(self, columns: Mapping[str, Sequence[str]], *, is_for_person: bool) -> None:
        self._columns, self._is_for_person = columns, is_for_person

    def columns_of(self, path: str) -> list[str]:
        """Return the columns that fill a field, a part of it, or the field that contains it.

        Indexes are ignored, because empty cells and joined rows change the position of an element in its list.
        """
        wanted = _INDEX.sub("", path) + "."
        columns: list[str] = []
        for field, headers in self._columns.items():
            filled = _INDEX.sub("", field) + "."
            if filled.startswith(wanted) or wanted.startswith(filled):
                columns += headers
        return [*dict.fromkeys(columns)]

    def name(self, path: str) -> str:
        """Return the words for a field such as "items[0].amount"."""
        columns = self.columns_of(path)
        if not columns or len(columns) > _COLUMNS_MAX:
            return field_label(path) if self._is_for_person else path
        template = _("column {name}") if len(columns) == 1 else _("columns {name}")
        text = template.format(name=", ".join(f"«{column}»" for column in columns))
        return text if self._is_for_person else f"{path} ({text})"

    def in_question(self, question: str) -> str:
        """Replace the path with which a question about a value begins."""
        return _LEADING_PATH.sub(lambda path: self.name(path[0]), question)
