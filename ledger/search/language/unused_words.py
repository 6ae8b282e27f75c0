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

from collections.abc import Callable, Iterable, Mapping
from typing import Final, Literal, NamedTuple

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.search.language.folding import fold
from ledger.search.language.uzbek_letters import restore_uzbek_letters
from ledger.search.language.word_lists import WordPattern, is_listed, meaning_of

type ValueKind = Literal[
    "amount", "item", "date", "period", "phone", "drug", "remark", "header", "amount header", "names", "question"
]
type WordVerdict = Literal["ignore", "keep", "ask", "refuse"]

_BESIDE_DRUG: Final = (
    "drug_word", "mass_label", "colour", "consistency", "container", "material", "packed", "with.before", "in",
)  # fmt: skip
_EMPTY_GROUPS: Final[Mapping[ValueKind, tuple[str, ...]]] = {
    "amount": ("mass_label", "in.short"),
    "item": ("mass_label",),
    "date": ("in_date",),
    "period": ("around_period.before",),
    "phone": (),
    "drug": _BESIDE_DRUG,
    "remark": _BESIDE_DRUG,
    "header": (),
    "amount header": ("drug_word", "mass_label", "in_amount_header"),
    "names": ("and", "or", "between_names"),
    "question": ("asks_for_figures",),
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
_MULTIPLYING_REMARK: Final = WordPattern(r"\b(?:x ?\d|\d+ ?x\b|@for_one)|\* ?\d")  # «х3», «за 1 шт»
_BOUND_SIGNS: Final = frozenset("<>≤≥±")
SIGNS: Final = "~≈<>≤≥±?×"  # each is a word by itself
_PUNCTUATION: Final = '.,;:()«»"“”„-–— '
_WORDS_MAX: Final = 12  # of a text in which `read_among_words` looks for a value
_UNUSED_RUN_MAX: Final = 3
_STEM_LETTERS_MIN: Final = 3


class WordReading[Value](NamedTuple):
    """A value, and the words of its text that played no part in it, as they were written."""

    value: Value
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


def accept_reading[Value](reading: WordReading[Value], kind: ValueKind, text: str) -> Value:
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
    return tuple(word for word in words if (bare := _bare(word)) and not is_listed(bare, *_EMPTY_GROUPS[kind]))


def changes_meaning(word: str) -> bool:
    """Return whether a word is known to negate, bound or multiply what stands beside it."""
    if any(sign in word for sign in SIGNS):
        return True
    is_bound = bounds_amount(word) or is_listed(_bare(word), "other_bound", "about")
    return is_negation(word) or is_bound or multiplier_of(word) > 1


def may_be_confirmed(words: Iterable[str]) -> bool:
    """Return whether a value may be right despite these words: none of them denies or multiplies it."""
    return not any(denies(word) or multiplier_of(word) > 1 or "×" in word for word in words)


def bounds_amount(word: str) -> bool:
    """Return whether a word makes an amount a bound, as «более» does."""
    return _bare(word) in _BOUND_SIGNS or is_listed(_bare(word), "amount_bound")


def is_negation(word: str) -> bool:
    return is_listed(_bare(word), "negation", "exclusion")


def denies(word: str) -> bool:
    """Return whether a word may say that the value before or after it is not so."""
    bare = _bare(word)
    return is_negation(word) or is_listed(bare, "denial", "negative_result") or is_negated_verb(bare)


def is_negated_verb(folded: str) -> bool:
    """Return whether a folded word is an Uzbek verb like "topilmadi" or "topilmagan"."""
    stem = folded.removesuffix("madi") if folded.endswith("madi") else folded.removesuffix("magan")
    return stem != folded and len(stem) >= _STEM_LETTERS_MIN and stem.isalpha()


def may_be_number(word: str) -> bool:
    bare = _bare(word)
    if word.casefold() in ("a", "an", "on", "он"):  # "o‘n" folds to the last two
        return False
    return any(map(str.isnumeric, word)) or is_listed(bare, "count", "other_number")


def multiplier_of(word: str) -> int:
    """Return 1,000 for «тыс.» or "ming", a million for «млн», and 1 for any other word."""
    return int(meaning_of(_bare(word), "multiplier") or 1)


def read_among_words[Value](text: str, read: Callable[[str], Value]) -> WordReading[Value]:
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
    return fold("не") if word.casefold().strip(_PUNCTUATION) == "нет" else fold(restore_uzbek_letters(word))


def _bare(word: str) -> str:
    return fold_beside_amount(word).strip(_PUNCTUATION)
