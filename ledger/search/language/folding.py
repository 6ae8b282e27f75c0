"""Folds spellings to one form: case, apostrophes, and Uzbek in Latin and Cyrillic letters.

`fold("Қашқадарё")` and `fold("Qashqadaryo")` are equal. The rules are those of the Uzbek alphabets; Russian words
fold by the same letters, so a Russian name finds itself however it is typed, but not its Uzbek form. A stray letter
from the other alphabet is read as what it looks like: «Саидов» may begin with a Latin C.
"""

import re
from collections.abc import Callable
from typing import Final
from unicodedata import normalize

from keys.patterns import LETTER_RUN, LazyPattern

# Apostrophes are part of a letter, as in o‘, and are dropped.
_APOSTROPHES: Final = LazyPattern("['\u2018\u2019\u02bb\u02bc`\u02bd]")
_WORDS: Final = LazyPattern(r"[^\W_]+").findall
# Turns everything that separates ASCII words into spaces.
_SEPARATORS_TO_SPACES: Final = bytes(code if chr(code).isalnum() else 32 for code in range(128)).ljust(256)
_CYRILLIC: Final = {
    "а": "a", "б": "b", "в": "v", "г": "g", "ғ": "g", "д": "d", "е": "e", "ё": "yo", "ж": "j", "з": "z", "и": "i",
    "й": "y", "к": "k", "қ": "q", "л": "l", "м": "m", "н": "n", "о": "o", "п": "p", "р": "r", "с": "s", "т": "t",
    "у": "u", "ў": "o", "ф": "f", "х": "x", "ҳ": "h", "ц": "s", "ч": "ch", "ш": "sh", "щ": "sh", "ъ": "", "ы": "i",
    "ь": "", "э": "e", "ю": "yu", "я": "ya",
    # Tajik, Kazakh, Kyrgyz, Karakalpak, Turkmen and Azerbaijani
    "ӣ": "i", "ӯ": "u", "ҷ": "j", "ә": "a", "ң": "n", "ө": "o", "ұ": "u", "ү": "u", "һ": "h", "і": "i", "җ": "j",
    "ҹ": "j", "ҝ": "g", "ј": "y",
}  # fmt: skip
_STRESS: Final = dict.fromkeys(range(0x300, 0x370))  # combining marks that NFKC leaves separate, as in "Терме́з"
_LATIN: Final = dict(zip("áâäāəçčéëǵğíîīıńňñóöōşșšúûüūýž", "aaaaacceeggiiiinnnooosssuuuuyz", strict=True))
_LETTERS: Final = str.maketrans(_CYRILLIC | _LATIN) | _STRESS
_QWERTY: Final = "qwertyuiop[]asdfghjkl;'zxcvbnm,.`QWERTYUIOP{}ASDFGHJKL:ZXCVBNM<>~"
_JCUKEN: Final = "йцукенгшщзхъфывапролджэячсмитьбюёЙЦУКЕНГШЩЗХЪФЫВАПРОЛДЖЯЧСМИТЬБЮЁ"
_YE: Final = LazyPattern(r"(?<![^\W\d_аеёиоуўэюяыъь])е")  # at the start of a word and after a vowel or a sign
_LATIN_TWINS, _CYRILLIC_TWINS = "ABCEHKMOPTXYËƏaceopxykëə", "АВСЕНКМОРТХУЁӘасеорхукёә"  # they look the same
_TO_CYRILLIC: Final = str.maketrans(_LATIN_TWINS, _CYRILLIC_TWINS)
_TO_LATIN: Final = str.maketrans(_CYRILLIC_TWINS, _LATIN_TWINS)
CYRILLIC_LETTER: Final = LazyPattern("[\u0400-\u052f]")
_HARD_SIGN: Final = LazyPattern(r"""(?<!\S)([A-Za-z']+)"(?=[A-Za-z']+[,.]?(?!\S))""")
_PASSES_MAX: Final = 4  # one is enough for any text without rare marks
REMEMBERED_MAX: Final = 64  # the longest cached key: letters of a word, or bytes of a text
_FOLDED_MAX: Final = 1 << 14  # cached words
_CONFUSED: Final = (
    ("dzh", "j"),
    ("dj", "j"),
    ("zh", "j"),
    ("kh", "h"),
    ("gh", "g"),
    ("ph", "f"),
    ("ts", "s"),
    ("yo", "o"),
    ("ye", "e"),
    ("yu", "u"),
    ("ya", "a"),
    ("iy", "i"),
    ("ey", "e"),
    ("ay", "a"),
    ("oy", "o"),
    ("uy", "u"),
    ("ch", "C"),  # which stays ch: a lone c is a k
)
_COARSE: Final = str.maketrans({"x": "h", "q": "k", "w": "v", "o": "a", "y": "i", "c": "k", "C": "ch"})
_DOUBLED: Final = LazyPattern(r"(.)\1+", re.DOTALL)


class Remembered[Word: str | bytes, Result](dict[Word, Result]):
    """A cache of the results of `find` for short words. It is emptied when it reaches `most`."""

    def __init__(self, find: Callable[[Word], Result], most: int) -> None:
        super().__init__()
        self._compute = find
        self._size_max = most

    def __missing__(self, word: Word) -> Result:
        result = self._compute(word)
        if len(word) <= REMEMBERED_MAX:
            if len(self) >= self._size_max:
                self.clear()
            self[word] = result
        return result


def words_of(text: str) -> list[str]:
    """Return the runs of letters and digits in a text: its words, in the index and in a query. Cost: O(len)."""
    return text.encode().translate(_SEPARATORS_TO_SPACES).decode().split() if text.isascii() else _WORDS(text)


def fold(text: str) -> str:
    """Return `text` in the form used for comparison: lower-case Latin letters, without apostrophes.

    Digits and spaces stay as they are. `fold(fold(x)) == fold(x)`, and `fold(a + " " + b) == fold(a) + " " + fold(b)`.
    Cost: O(len).
    """
    if text.isascii():
        return text.lower().replace("'", "").replace("`", "")
    return " ".join(map(_FOLDED.__getitem__, text.split(" ")))


def _fold_word(text: str) -> str:
    """Fold one word repeatedly, until it no longer changes."""
    folded = _fold_once(text)
    for _ in range(_PASSES_MAX):  # removing a character can make its neighbours combine
        if folded.isascii() or (refolded := _fold_once(folded)) == folded:
            break
        folded = refolded
    return folded


_FOLDED: Final = Remembered(_fold_word, _FOLDED_MAX)


def _fold_once(text: str) -> str:
    """Normalise a text, lower its case, drop apostrophes, and transliterate it to plain Latin letters."""
    # NFKC would turn these into a space with a mark, and into "No".
    spaced = text.replace("\u00b4", "'").replace("№", " ")
    plain = LETTER_RUN.sub(_unify_alphabet, _APOSTROPHES.sub("", normalize("NFKC", spaced)))
    folded = _APOSTROPHES.sub("", plain.casefold())
    return folded if folded.isascii() else _YE.sub("ye", folded).translate(_LETTERS)


def _unify_alphabet(letters: re.Match[str]) -> str:
    """Return a word in one alphabet, if its few letters from the other one look like letters of that."""
    word = letters[0]
    cyrillic, latin = CYRILLIC_LETTER.findall(word), CYRILLIC_LETTER.sub("", word)
    if not cyrillic or not latin:
        return word
    if len(latin) <= len(cyrillic) and all(letter in _LATIN_TWINS for letter in latin):
        return word.translate(_TO_CYRILLIC)
    if len(cyrillic) <= len(latin) and all(letter in _CYRILLIC_TWINS for letter in cyrillic):
        return word.translate(_TO_LATIN).replace("ë", "yo").replace("Ë", "Yo")  # as in Fёdorov
    return word


def mend_hard_signs(text: str) -> str:
    """Return a text with an apostrophe for each quotation mark that stands for ъ, as in the passport of Yakh"yaev."""
    return _HARD_SIGN.sub(r"\1'", text) if '"' in text else text


def other_keyboard(word: str) -> str:
    """Return what the same keys type in the other layout, Russian or English: "yjhvfnjd" is "норматов"."""
    return word.translate(str.maketrans(_QWERTY, _JCUKEN) if word.isascii() else str.maketrans(_JCUKEN, _QWERTY))


def coarse(text: str) -> str:
    """Merge the spellings that writers confuse in a word: kh, x and h; q and k; j and zh; o and a; doubled letters.

    `coarse(coarse(x)) == coarse(x)`. Cost: O(len), in about three passes.
    """
    word, previous = fold(text), ""
    while word != previous:  # each pass shortens the word or is one of the last two
        previous = word
        for pair, letter in _CONFUSED:
            word = word.replace(pair, letter)
        word = _DOUBLED.sub(r"\1", word.translate(_COARSE))
    return word
