"""Reads the words by which a laboratory says that it has found no drug."""

import re
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.search.language.folding import fold, words_of

# Both patterns are for folded words.
_DENIAL: Final = re.compile(
    r"no|not|none|nothing|negative|nil|absent|undetected|ne|net|netu|bez|nichego|otri(?:t?s)atel\w*|otsut?stv\w*"
    r"|ne(?:obnaruj|viyavl|nayden|narkot)\w*|yoq|emas|hech|manfiy|salbiy|\w{3,}ma(?:di|gan|ydi)"
)
_GENERAL: Final = re.compile(
    r"drugs?|narcotics?|controlled|substances?|psychotropic|found|detected|identified|present|was|were|is|are|a|any"
    r"|or|and|result|narkot\w*|psixotrop\w*|sredstv\w*|veshestv\w*|prekursor\w*|obnaruj\w*|viyavl\w*|nayden\w*"
    r"|yavlya\w*|soderj\w*|otnosi\w*|ustanovl\w*|zapreshen\w*|kontrolir\w*|podkontroln\w*|rezultat|sled\w*|i|ili|k|ix"
    r"|giyo[hx]vand\w*|modda\w*|vosita\w*|mavjud|narsa|natija\w*|va|yoki|tarkibida"
)


def says_no_drug(text: str) -> bool:
    """Return whether words say that no drug at all was found. Raises UsageError if they deny something else.

    >>> says_no_drug("наркотические средства не обнаружены"), says_no_drug("sugar")
    (True, False)
    """
    words = words_of(fold(text.replace("_", " ")))
    others = [word for word in words if not _DENIAL.fullmatch(word)]
    if len(others) == len(words):
        return False
    if all(map(_GENERAL.fullmatch, others)):
        return True
    # «героин не обнаружен» does not say what the powder is.
    hint = translatable("name only what was found, or write: no drug")
    raise UsageError("{text} does not say plainly what was found; nothing was written", text=repr(text), hint=hint)
