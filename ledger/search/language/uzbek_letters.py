"""Restores ў, қ, ғ and ҳ in the Uzbek words that deny, qualify or count. A Russian keyboard lacks these letters."""

import re
from typing import Final

from keys.patterns import LazyPattern

_WITHOUT_OWN_LETTERS: Final = str.maketrans("ўқғҳ", "укгх")
_STEMS: Final = {  # no usual Russian word begins like one of these
    stem.translate(_WITHOUT_OWN_LETTERS): stem
    for stem in (
        "йўқ", "нотўғри", "бошқа", "ташқари", "тасдиқ", "аниқ", "ўхша", "бўлиш", "бўлса", "бўлган", "ҳидли", "яқин",
        "ортиқ", "қадоқ", "қадоғ", "ўрам", "қути", "миқдор", "ўттиз", "қирқ", "тўқсон", "тўққиз", "тўрт",
    )
}  # fmt: skip
_STEM: Final = LazyPattern(rf"\b(?:{'|'.join(_STEMS)})", re.IGNORECASE)
_TEN: Final = LazyPattern(r"\bун(?=(?:та|лаб)?\b)", re.IGNORECASE)


def restore_uzbek_letters(text: str) -> str:
    """Return a text with these words as they are properly spelt.

    >>> restore_uzbek_letters("героинга ухшаш, юк йук")
    'героинга ўхшаш, юк йўқ'
    """
    return text if text.isascii() else _STEM.sub(lambda stem: _STEMS[stem[0].casefold()], _TEN.sub("ўн", text))
