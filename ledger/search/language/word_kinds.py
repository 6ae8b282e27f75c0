"""The phrases that qualify a drug, an amount or a time, built from the groups of `word_lists.py`.

Each is a pattern for folded words with a space between them. What it means is decided once, by its reader.
"""

from typing import Final

from ledger.search.language.word_lists import list_words

_PACKAGING: Final = "(?:@wrapping|@container)"
_LOOKS: Final = "(?:@colour|@material)"
_SMELL_QUALITIES: Final = "(?:@smell_quality (?:, )?)*"

# «с характерным запахом, весом 5 г» is the smell of the drug beside it. Any other is that of a drug that it may not be.
OWN_SMELL: Final = (
    rf"{_SMELL_QUALITIES}@smell_quality @own_smell.smell(?= [,;:()] (?!@own_smell.comparison\b)| \d| @own_smell.mass|$)"
    "|@own_smell.own (?:, )?@own_smell.odour(?: @own_smell.has)?"  # "o‘ziga xos hidga ega"
)
NET: Final = f"@net.without {_PACKAGING}|{_PACKAGING}siz"  # «без упаковки», "qadoqsiz"
_GROSS_PHRASES: Final = (
    "@gross.alone",  # «брутто»
    "(?:@gross.including|@gross.before_wrapping|@weight_of @in.short:ru) @wrapping",  # «с учётом тары»
    "@gross.including @container(?! @with.before:ru )",  # «включая пакет с опием» names a part of the whole
    f"@gross.with (?:@article )?(?:(?:[0-9]+|@gross.number|{_LOOKS}) )*{_PACKAGING}",  # «с двумя белыми пакетами»
    f"@weight_of @in:ru (?:{_LOOKS} )*@container",  # «вес в пакете»
    f"{_PACKAGING}(?<=dagi) @weight.subject:uz",  # "paketdagi og‘irligi"
    f"(?:@gross.before_weight|@gross.including) @weight_of {_PACKAGING}",  # «с весом упаковки»
    f"{_PACKAGING} (?:@weight.subject:uz )?@gross.after(?! @gross.not_before)",  # "o‘rami bilan"
    "@weight_of @container(?= @with.before:ru )",  # «масса пакета с героином»
)
GROSS: Final = "|".join(_GROSS_PHRASES)
ABOUT: Final = "[~≈]|@about.either_side|(?:lar )?@about.after"  # «около», "lar atrofida"
_SUSPECTED_PHRASES: Final = (
    "@suspected.similar(?: @suspected.link)?",  # «похожее на»
    "@suspected.alone",  # «предположительно»
    "(?:@suspected.to )?@suspected.like",  # "ga o‘xshash"
    "@suspected.doubt @suspected.under",  # "gumon ostida"
    "(?:@suspected.that )?@suspected.presumed",  # "deb gumon qilingan"
    "(?:s )?@suspected.suspicion(?: na)?",  # «с подозрением на»; these two prepositions belong to that noun alone
    f"(?:a )?{_SMELL_QUALITIES}@smell.itself(?: @smell.link)?",  # "a strong smell of"
    # "nashaga xos" is "typical of hashish". Looking back needs words of one length, so these are not in a group.
    "oziga xos(?= (?!otkir)[a-z]+ hid)|(?<!oziga )xos",
    "[?]",
)
SUSPECTED: Final = "|".join(_SUSPECTED_PHRASES)


def count_of(folded: str) -> int | None:
    """Return the number from one to ten that a folded word is, or None."""
    count = list_words("count").get(folded)
    return int(count) if count else None
