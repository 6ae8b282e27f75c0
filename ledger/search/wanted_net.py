"""Says which runs of characters an alert or a compared text gives the net (`language/number_net.py`).

The search index and the wanted list both take an alert's runs from here, so that a search finds all that the list has.
"""

from collections.abc import Iterable, Sequence

from ledger.records.lookalikes import compact_number
from ledger.search.language.number_net import NetKeys, list_net_keys, to_net_key
from ledger.search.language.targets import NumberReading, drop_common_figures, has_plate


def list_runs(text: str, readings: Sequence[NumberReading], *, is_prose: bool = False) -> NetKeys:
    """Return the runs of a text in which the readers have found these numbers.

    A run is strong too if it is all of the text, or one of those numbers. In prose, that holds only for a plate or a
    phone, since any other number may be that of an order or a file.
    """
    compact = compact_number(text)
    if any(kind != "number" and value.lstrip("+") == compact for kind, value in readings):
        return NetKeys(_to_keys([compact]))  # the usual case, which needs no cutting
    keys = list_net_keys(drop_common_figures(text), [reading.value for reading in readings if has_plate([reading])])
    known = _to_keys(value for kind, value in readings if kind != "number")
    others = _to_keys([compact, *(value for kind, value in readings if kind == "number" and not is_prose)])
    strong = keys.strong | known | (others & keys.weak)
    return NetKeys(strong, keys.weak - strong)


def _to_keys(numbers: Iterable[str]) -> frozenset[str]:
    return frozenset(filter(None, map(to_net_key, numbers)))
