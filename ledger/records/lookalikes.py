"""Normalizes numbers on plates, documents and seals, reading Cyrillic letters that look Latin as Latin ones."""

from typing import Final

LOOKALIKES: Final = str.maketrans("АВЕКМНОРСТУХавекмнорстух", "ABEKMHOPCTYXABEKMHOPCTYX")


def compact_number(text: str) -> str:
    """Normalize a number for comparison: only its letters and digits, in upper case, with lookalikes in Latin."""
    return "".join(filter(str.isalnum, text.translate(LOOKALIKES).upper()))
