"""Detects the encoding of a CSV file. charset-normalizer is asked unless it is Unicode or plain Windows-1251."""

import codecs
import re
from collections.abc import Iterable
from itertools import chain
from typing import Final

from keys.patterns import LETTER_RUN
from node.system.encodings import CYRILLIC, encoding_of

_SAMPLE_BYTES: Final = 1 << 16
_RUSSIAN: Final = "абвгдеёжзийклмнопрстуфхцчшщъыьэюя"
_ALPHABETS: Final = {  # the letters beyond ASCII of the languages that each encoding is used for; the likeliest first
    CYRILLIC: (_RUSSIAN + "ўєіїґ",),
    "cp866": (_RUSSIAN + "ўєї",),
    "kz1048": (_RUSSIAN + "әғқңөұүһі",),
    "koi8-r": (_RUSSIAN,),
    "mac-cyrillic": (_RUSSIAN + "ўєіїґ",),
    "iso8859-5": (_RUSSIAN + "ўєії",),
    "cp1254": ("çğıi̇öşüâîû",),
    "cp1252": ("äöüßáéíñóúàâçèêëîïôùûœãõìòåæø",),
    "cp1257": ("āčēģīķļņšūžąęėįų", "äöõüšž"),
    "cp1250": ("ąćęłńóśźżáčďéěíňřšťúůýžäôľđ", "áéíóöőúüű", "ăâîşţ"),
    "cp1256": ("".join(map(chr, range(0x621, 0x6D3))),),
}
_SIGNS: Final = frozenset("№«»“”„‘’‚–—…°§±·•€©®™×µ\u00a0\u00ad،؛؟")  # any other sign is a misread letter
_USUAL_CYRILLIC_WORD: Final = re.compile(r"[А-ЯЁЎЄІЇҐ]*[а-яёўєіїґ]*")
_USUAL_WORDS_SHARE_MIN: Final = 0.8  # the rest may be plates that mix two alphabets
_CHAOS_MARGIN: Final = 0.01


def table_encoding(blocks: Iterable[bytes]) -> str | None:
    """Return the encoding of a text that is given in blocks; None if it is no text. Reads it at most once."""
    rest = iter(blocks)
    first = next(rest, b"")
    if (marked := encoding_of([first[:4096]])) not in (None, "utf-8", CYRILLIC):
        return marked
    decoder, is_utf8, sample = codecs.getincrementaldecoder("utf-8")(), True, bytearray()
    for block in chain([first], rest, [b""]):
        if b"\x00" in block:
            return None
        if is_utf8:
            try:
                decoder.decode(block, final=not block)
            except UnicodeDecodeError:
                is_utf8 = False
        if len(sample) < _SAMPLE_BYTES and not block.isascii():
            sample += b"\n".join(line for line in block.splitlines() if not line.isascii())[:_SAMPLE_BYTES]
    return "utf-8" if is_utf8 else _eight_bit_encoding(bytes(sample))


def _eight_bit_encoding(sample: bytes) -> str | None:
    """Return the code page in which a sample reads best; None if it reads well in none."""
    if _is_mostly_utf8(sample):
        return "utf-8"  # reading it reports the damaged place
    may_be_cyrillic = encoding_of([sample + b"\n"]) == CYRILLIC
    if may_be_cyrillic and _is_plain_cyrillic(sample):
        return CYRILLIC
    from charset_normalizer import from_bytes  # imported late: few files need it

    ranks = {}
    for match in from_bytes(sample, cp_isolation=list(_ALPHABETS), preemptive_behaviour=False):
        for name in {codecs.lookup(alias).name for alias in match.could_be_from_charset} & _ALPHABETS.keys():
            ranks[name] = (not _fits_one_alphabet(str(match), name), round(match.chaos / _CHAOS_MARGIN))
    return min(
        (name for name in _ALPHABETS if name in ranks),
        key=ranks.__getitem__,
        default=CYRILLIC if may_be_cyrillic else None,
    )


def _is_mostly_utf8(sample: bytes) -> bool:
    """Return whether a sample is UTF-8 with a few bytes that are not, as in a file that was cut off."""
    text = sample.decode("utf-8", "replace")
    return 3 * text.count("\ufffd") < sum(1 for letter in text if not letter.isascii())


def _is_plain_cyrillic(sample: bytes) -> bool:
    """Return whether Windows-1251 gives Cyrillic words with their capitals first, and no unusual letter."""
    text = sample.decode(CYRILLIC, "replace")
    words = [word for word in LETTER_RUN.findall(text) if not word.isascii()]
    usual_count = sum(1 for word in words if _USUAL_CYRILLIC_WORD.fullmatch(word))
    return _fits_one_alphabet(text, CYRILLIC) and usual_count >= _USUAL_WORDS_SHARE_MIN * len(words)


def _fits_one_alphabet(text: str, encoding: str) -> bool:
    """Return whether all characters beyond ASCII belong to one language. A few names are too little for statistics."""
    letters = {letter for letter in set(text.lower()) if not letter.isascii()} - _SIGNS
    return any(letters <= set(alphabet) for alphabet in _ALPHABETS[encoding])
