"""Decides what follows from the words that a reader of amounts, drugs, headers, dates, periods or phones did not use.

No reader drops a word by itself. It returns a `WordReading`, and `judge` gives one of four verdicts:

| the unused words                               | in a remark or a header | in a drug's name | beside a number |
|------------------------------------------------|-------------------------|------------------|-----------------|
| are all on the short list of empty words       | ignore                  | ignore           | ignore          |
| are unknown                                    | keep, and show them     | ask              | refuse          |
| change a meaning, as «до» and "not" do         | ask                     | ask              | refuse          |

So an unknown word is never taken for harmless, and the lists here only decide how tiresome it is. Instead of being
refused, a person may confirm the value, if the record can keep its words and they can hold no denial, number or time.
"""

import re
from collections.abc import Callable, Iterable, Mapping
from typing import Final, Generic, Literal, NamedTuple, TypeAlias, TypeVar

from keys.errors import UsageError
from keys.patterns import LazyPattern
from keys.translatable import translatable
from ledger.search.language import word_kinds as kinds
from ledger.search.language.folding import fold
from ledger.search.language.uzbek_letters import restore_uzbek_letters

ValueKind: TypeAlias = Literal[
    "amount", "item", "date", "period", "after period", "phone", "drug", "remark", "header",
    "amount header", "names", "question",
]  # fmt: skip
WordVerdict: TypeAlias = Literal["ignore", "keep", "ask", "refuse"]
_Value = TypeVar("_Value")

# All patterns are for folded words.
_OF_DRUGS: Final = (  # they leave a drug what it is
    r"(?:narkoti|sredstv|veshestv|psixotrop|silnodeystv|preparat|lekarstv|visushen|nevisushen|sushen|sux|izmelch"
    r"|rastiteln|proisxojd|pressovan|giyo[hx]vand|vosita|modda|dori|quritil|quruq|maydalan|kuchli|gidroxlorid"
    r"|hydrochlorid|narcotic|psychotropic|izyat)[a-z]*"
    r"|n|s|v|ns|pv|vide|sir(?:oy|aya|es|ets)|xom|turidagi|drugs?|substances?|dried|dry|fresh|raw|pressed|ground|hcl"
    r"|sul(?:f|ph)ate?|type|unspecified|other|non[- ]specified|illicit|seized|of|forme?"
    f"|{kinds.DRUG_WORD}"
)
_OF_PACKAGING: Final = f"{kinds.CONTAINER}|{kinds.MATERIAL}|{kinds.PACKED}|so?|vo?|in|with"
_OF_LOOKS: Final = f"{kinds.COLOUR}|{kinds.CONSISTENCY}"
_OF_AMOUNTS: Final = kinds.MASS_LABEL
_BESIDE_DRUG: Final = f"{_OF_DRUGS}|{_OF_AMOUNTS}|{_OF_LOOKS}|{_OF_PACKAGING}"
_EMPTY_PATTERNS: Final[Mapping[ValueKind, str]] = {
    "amount": f"{_OF_AMOUNTS}|v|in",
    "item": _OF_AMOUNTS,
    "date": r"at|on|of|the|vo?|god[au]?|g|yil(?:ning|da|gi)?|y|soat|kuni(?:da)?|da|chisla|oyining|sana(?:si)?da",
    "period": r"for|in|during|the|period|za|vo?|na|po itogam|techeniye|ves|vsyu",
    "after period": r"uchun|davomida|mobaynida|boyicha|ichida|oraligida|yakuni|yakunlari",
    "phone": r"(?!)",
    "drug": _BESIDE_DRUG,
    "remark": _BESIDE_DRUG,
    "header": r"(?!)",
    "amount header": f"{_OF_DRUGS}|{_OF_AMOUNTS}|in|chist[a-z]+|fakticheski[a-z]*|itogo|olingan|musodara|qilingan",
    "names": r"i|ili|and|or|va|yoki|hamda|vo?|na|po|za|so?|ob?|pri|dlya|in|at|on|of|for|with|bilan|uchun|boyicha|haqida"
    r"|izyat[oia]?|seized",  # they join the drugs and regions in a query
    "question": r"vsego|itogo|skolko|bilo|izyat[oia]?|narkotik[a-z]*|respublike|jami|hammasi|qancha|olingan|respublika"
    r"|total|how|much|many|was|were|seized|drugs",  # they only say that figures are wanted
}
_UNKNOWN_WORD_VERDICTS: Final[Mapping[ValueKind, WordVerdict]] = {
    "remark": "keep",
    "header": "keep",
    "drug": "ask",
    "amount header": "ask",
}
_EXAMPLES: Final = {  # of what is accepted
    "amount": translatable("24.35 kg"),
    "item": translatable("heroin about 24.35 kg gross, powder"),
    "date": translatable("14.03.2026 23:30"),
    "phone": translatable("+998 90 123 45 67"),
    "period": translatable("heroin in Navoiy from 1 to 15 March 2026"),
}
_MULTIPLIERS: Final = {
    1000: r"tis|tisyach(?:a|i|ax)?|ming(?:ta|da)?|thousands?|thous|ths",
    1_000_000: r"mln|million(?:a|ov|ax|s|ta)?",
}
_NEGATIONS: Final = (
    r"ne|net|bez|krome|pomimo|isklyuch[a-z]+|vne|predelami|not|no|without|except|excluding|excl|outside"
    r"|emas[a-z]*|tashqari|siz|yoq"
)
_DENIALS: Final = (  # they take back what stands beside them
    r"neverno|nevern[a-z]+|nepravil[a-z]+|oshib[a-z]+|nepodtver[a-z]+|otri(?:t?s)atel[a-z]+|otsut?stv[a-z]+|yakobi"
    r"|notogri|xato[a-z]*|[a-z]{3,}ma(?:di|gan)|wrong|incorrect|mistake[a-z]*|false|unconfirmed|negative|never|isnt|wasnt"
    r"|neprichast[a-z]+|aloqasiz|mas|vmesto|orniga|instead|mulyaj|vidom|imita[a-z]+|soxta|fake|okazal[a-z]+|otr|otrit?s"
    r"|manfiy|salbiy|otpa[ld][a-z]*|oprover[a-z]+|bekor|inkor|somnitel[a-z]+|vryad|nichego|neprichy?[eo]m|niprichy?[eo]m"
)
_AMOUNT_BOUNDS: Final = (
    r"do|ot|svishe|boleye|bolshe|meneye|menshe|over|under|above|below|more|less|least|up|gacha|ortiq|ziyod|kop|kam"
    r"|minimum|maksimum|vishe|nije"
    r"|lishnim|nebolshim|kamida|oshiq|yuqori|(?:kop|kam|ortiq|oshiq)roq|tyajeley?e|krupneye|legche|[<>≤≥±]"
)
_BOUNDS: Final = (
    rf"{_AMOUNT_BOUNDS}|{kinds.ABOUT}|posle|raneye|ranshe|pozdneye|pozje|nachal[aeo]|kon[sc][ae]|seredin[aei]"
    r"|predpolojitelno|vozmojno|vozle|bliz|pod|before|after|until|till|since|near|early|late|mid|end|start|beginning"
    r"|possibly|suspected|qadar|keyin|song|oldin|avval|beri|yaqin(?:ida)?|boshi(?:da)?|oxiri(?:da)?"
)
_MULTIPLYING_REMARK: Final = LazyPattern(r"\b(?:x ?\d|\d+ ?x\b|za (?:1|odin|odnu|sht|yed))|\* ?\d")  # «х3», «за 1 шт»
SIGNS: Final = "~≈<>≤≥±?×"  # each is a word by itself
_PUNCTUATION: Final = '.,;:()«»"“”„-–— '
_WORDS_MAX: Final = 12  # of a text in which `read_among_words` looks for a value
_UNUSED_RUN_MAX: Final = 3


class WordReading(NamedTuple, Generic[_Value]):
    """A value, and the words of its text that played no part in it, as they were written."""

    value: _Value
    unused: tuple[str, ...] = ()


class UnusedWordsError(UsageError):
    """A text has words that may change the meaning of its value."""

    words: tuple[str, ...] = ()
    kind: ValueKind = "amount"


def judge(unused: Iterable[str], kind: ValueKind) -> WordVerdict:
    """Return what follows from the words that the reader of this kind of value did not use."""
    words = meaningful_words(unused, kind)
    if not words:
        return "ignore"
    if kind == "remark" and (any(map(denies, words)) or _MULTIPLYING_REMARK.search(fold(" ".join(words)))):
        return "ask"
    verdict = _UNKNOWN_WORD_VERDICTS.get(kind, "refuse")
    return "ask" if verdict == "keep" and any(map(changes_meaning, words)) else verdict


def accept_reading(reading: WordReading[_Value], kind: ValueKind, text: str) -> _Value:
    """Return the value that was read from `text`. Raises UnusedWordsError unless all unused words are empty."""
    if words := meaningful_words(reading.unused, kind):
        error = UnusedWordsError(
            "{text}: «{words}» is not understood here, and may change the meaning; an accepted form is: {example}",
            text=text[:200],
            words=" ".join(words)[:200],
            example=_EXAMPLES[kind],
        )
        error.words, error.kind = words, kind
        raise error
    return reading.value


def meaningful_words(words: Iterable[str], kind: ValueKind) -> tuple[str, ...]:
    """Return the words that are neither punctuation nor empty beside this kind of value."""
    pattern = empty_words_pattern(kind)

    def is_meaningful(word: str) -> bool:
        bare = _bare(word)
        return bool(bare) and not re.fullmatch(pattern, bare)

    return tuple(filter(is_meaningful, words))


def empty_words_pattern(kind: ValueKind) -> str:
    """Return a regular expression for the folded words that mean nothing beside this kind of value."""
    return _EMPTY_PATTERNS[kind]


def changes_meaning(word: str) -> bool:
    """Return whether a word is known to negate, bound or multiply what stands beside it."""
    if any(sign in word for sign in SIGNS):
        return True
    return is_negation(word) or bool(re.fullmatch(_BOUNDS, _bare(word))) or multiplier_of(word) > 1


def may_be_confirmed(words: Iterable[str]) -> bool:
    """Return whether a value may be right despite these words: none of them denies or multiplies it."""
    return not any(denies(word) or multiplier_of(word) > 1 or "×" in word for word in words)


def bounds_amount(word: str) -> bool:
    """Return whether a word makes an amount a bound, as «более» does."""
    return re.fullmatch(_AMOUNT_BOUNDS, _bare(word)) is not None


def is_negation(word: str) -> bool:
    return re.fullmatch(_NEGATIONS, _bare(word)) is not None


def denies(word: str) -> bool:
    """Return whether a word may say that the value before or after it is not so."""
    return is_negation(word) or re.fullmatch(_DENIALS, _bare(word)) is not None


def may_be_number(word: str) -> bool:
    bare = _bare(word)
    if word.casefold() in ("a", "an", "on", "он"):  # "o‘n" folds to the last two
        return False
    return bare in kinds.COUNT_WORDS or any(map(str.isnumeric, word)) or bool(re.fullmatch(kinds.NUMBER_WORD, bare))


def multiplier_of(word: str) -> int:
    """Return 1,000 for «тыс.» or "ming", a million for «млн», and 1 for any other word."""
    return next((factor for factor, pattern in _MULTIPLIERS.items() if re.fullmatch(pattern, _bare(word))), 1)


def read_among_words(text: str, read: Callable[[str], _Value]) -> WordReading[_Value]:
    """Read a text with a function that accepts only a whole value, leaving out as few words as that takes.

    The value is false if no words can be left out so. Words with digits never are.
    """
    value, words = read(text), text.split()
    if value or len(words) > _WORDS_MAX:
        return WordReading(value)
    for size in range(1, min(_UNUSED_RUN_MAX + 1, len(words))):
        for start in range(len(words) - size + 1):
            unused = tuple(words[start : start + size])
            rest = " ".join([*words[:start], *words[start + size :]])
            if not any(map(str.isdigit, "".join(unused))) and (partial_value := read(rest.strip(" ,;"))):
                return WordReading(partial_value, unused)
    return WordReading(value)


def fold_beside_amount(word: str) -> str:
    """Fold a word, but keep the Russian «нет» apart from the English "net"."""
    return "ne" if word.casefold().strip(_PUNCTUATION) == "нет" else fold(restore_uzbek_letters(word))


def _bare(word: str) -> str:
    return fold_beside_amount(word).strip(_PUNCTUATION)
