"""Folds spellings to one form: case, apostrophes, and Uzbek in Latin and Cyrillic letters.

`fold("Қашқадарё")` and `fold("Qashqadaryo")` are equal. The rules are those of the Uzbek alphabets; Russian words
fold by the same letters, so a Russian name finds itself however it is typed, but not its Uzbek form.
"""

import re
from collections.abc import Callable
from typing import Final, Generic, TypeVar
from unicodedata import normalize

_APOSTROPHES: Final = re.compile("['\u2018\u2019\u02bb\u02bc`\u02bd]")  # one letter: left out
_WORDS: Final = re.compile(r"[^\W_]+").findall
_APART: Final = bytes(at if chr(at).isalnum() else 32 for at in range(128)).ljust(256)  # what parts ASCII words
_CYRILLIC: Final = {
    "а": "a", "б": "b", "в": "v", "г": "g", "ғ": "g", "д": "d", "е": "e", "ё": "yo", "ж": "j", "з": "z", "и": "i",
    "й": "y", "к": "k", "қ": "q", "л": "l", "м": "m", "н": "n", "о": "o", "п": "p", "р": "r", "с": "s", "т": "t",
    "у": "u", "ў": "o", "ф": "f", "х": "x", "ҳ": "h", "ц": "s", "ч": "ch", "ш": "sh", "щ": "sh", "ъ": "", "ы": "i",
    "ь": "", "э": "e", "ю": "yu", "я": "ya",
    # Tajik, Kazakh, Kyrgyz, Karakalpak, Turkmen and Azerbaijani
    "ӣ": "i", "ӯ": "u", "ҷ": "j", "ә": "a", "ң": "n", "ө": "o", "ұ": "u", "ү": "u", "һ": "h", "і": "i", "җ": "j",
    "ҹ": "j", "ҝ": "g", "ј": "y",
}  # fmt: skip
_STRESS: Final = dict.fromkeys(range(0x300, 0x370))  # marks that have no letter of their own to join, as in "Терме́з"
_LATIN: Final = dict(zip("áâäāəçčéëǵğíîīıńňñóöōşșšúûüūýž", "aaaaacceeggiiiinnnooosssuuuuyz", strict=True))
_LETTERS: Final = str.maketrans(_CYRILLIC | _LATIN) | _STRESS
_QWERTY: Final = "qwertyuiop[]asdfghjkl;'zxcvbnm,.`QWERTYUIOP{}ASDFGHJKL:ZXCVBNM<>~"
_JCUKEN: Final = "йцукенгшщзхъфывапролджэячсмитьбюёЙЦУКЕНГШЩЗХЪФЫВАПРОЛДЖЯЧСМИТЬБЮЁ"
_YE: Final = re.compile(r"(?<![^\W\d_аеёиоуўэюяыъь])е")  # at the start of a word and after a vowel or a sign
_PASSES_MAX: Final = 4  # one is enough for any text without rare marks
REMEMBERED_MAX: Final = 64  # letters of a word, bytes of a text
_FOLDED_MAX: Final = 1 << 14  # words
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
_DOUBLED: Final = re.compile(r"(.)\1+", re.DOTALL)


_Word = TypeVar("_Word", bound=str | bytes)
_Found = TypeVar("_Found")


class Remembered(dict[_Word, _Found], Generic[_Word, _Found]):
    """A cache of the results of `find` for short words. It is emptied when it reaches `most`."""

    def __init__(self, find: Callable[[_Word], _Found], most: int) -> None:
        super().__init__()
        self._find = find
        self._most = most

    def __missing__(self, word: _Word) -> _Found:
        found = self._find(word)
        if len(word) <= REMEMBERED_MAX:
            if len(self) >= self._most:
                self.clear()
            self[word] = found
        return found


def words_of(text: str) -> list[str]:
    """The runs of letters and digits in a text, as FTS5's unicode61 takes them. Cost: O(len)."""
    return text.encode().translate(_APART).decode().split() if text.isascii() else _WORDS(text)


def fold(text: str) -> str:
    """`text` as it is compared: lower-case Latin letters, digits and spaces as they came. Cost: O(len).

    `fold(fold(x)) == fold(x)`, and `fold(a + " " + b) == fold(a) + " " + fold(b)`.
    """
    if text.isascii():
        return text.lower().replace("'", "").replace("`", "")
    return " ".join(map(_FOLDED.__getitem__, text.split(" ")))


def _fold_word(text: str) -> str:
    folded = _folded(text)
    for _ in range(_PASSES_MAX):  # removing a character can make its neighbours combine
        if folded.isascii() or (again := _folded(folded)) == folded:
            break
        folded = again
    return folded


_FOLDED: Final = Remembered(_fold_word, _FOLDED_MAX)


def _folded(text: str) -> str:
    spaced = text.replace("\u00b4", "'").replace("№", " ")  # of which NFKC would make a space and a mark, and "no"
    folded = _APOSTROPHES.sub("", normalize("NFKC", spaced).casefold())
    return folded if folded.isascii() else _YE.sub("ye", folded).translate(_LETTERS)


def other_keyboard(word: str) -> str:
    """What the same keys type in the other layout, Russian or English: "yjhvfnjd" is "норматов"."""
    return word.translate(str.maketrans(_QWERTY, _JCUKEN) if word.isascii() else str.maketrans(_JCUKEN, _QWERTY))


def coarse(text: str) -> str:
    """A coarser form of a word, for what writers confuse: kh, x and h; q and k; j and zh; o and a; doubled letters.

    `coarse(coarse(x)) == coarse(x)`. Cost: O(len), some three times over.
    """
    word, before = fold(text), ""
    while word != before:  # each pass shortens the word or is one of the last two
        before = word
        for pair, letter in _CONFUSED:
            word = word.replace(pair, letter)
        word = _DOUBLED.sub(r"\1", word.translate(_COARSE))
    return word
