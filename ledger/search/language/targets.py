"""Says what the target of an alert is, in the form in which search compares it."""

from typing import Literal

from ledger.search.language.labels import split_label
from ledger.search.language.person_names import read_person
from ledger.search.language.phone_numbers import read_phone
from ledger.search.language.plate_numbers import plate_readings
from ledger.search.language.selectors import phones, plate_key, plates

TargetKind = Literal["plate", "phone", "name", "other"]


def read_alert_target(text: str) -> list[tuple[TargetKind, str]]:
    """Return (kind, value) for everything that a target may mean. What cannot be read is "other", and never dropped.

    >>> read_alert_target("01 а 777 вс"), read_alert_target("Каримов Олим, tel. 90 123 45 67")
    ([('plate', '01A777BC')], [('phone', '+998901234567'), ('name', 'karimov olim')])
    """
    if readings := plate_readings(text):
        return [("plate", plate) for plate in readings]
    if numbers := read_phone(text).numbers:
        return [("phone", number) for number in numbers]
    targets: list[tuple[TargetKind, str]] = [("plate", plate) for plate in plates(text)]
    targets += [("phone", number) for number in phones(text)]
    targets += [("name", f"{pair.surname.folded} {pair.given.folded}") for pair in read_person(text).pairs]
    compact = plate_key(split_label(text).value)  # such as a foreign plate of an unknown shape
    return targets or [("other", compact or " ".join(text.split()))]
