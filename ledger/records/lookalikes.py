"""Numbers on plates, papers and seals: a Cyrillic letter that looks like a Latin one is that letter."""

from typing import Final

LOOKALIKES: Final = str.maketrans("АВЕКМНОРСТУХавекмнорстух", "ABEKMHOPCTYXABEKMHOPCTYX")


def compact_number(text: str) -> str:
    """A number as it is compared: its letters and digits only, in upper case and in Latin."""
    return "".join(filter(str.isalnum, text.translate(LOOKALIKES).upper()))
