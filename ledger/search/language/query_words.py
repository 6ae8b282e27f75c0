"""The words of a query that a record need not have: prepositions, and the names of record types."""

import re
from collections.abc import Sequence
from functools import cache
from typing import Final

from keys.patterns import LazyPattern
from ledger.search.language.case_endings import plain_forms
from ledger.search.language.folding import fold
from ledger.search.language.unused_words import WordReading, accept_reading, changes_meaning, judge

# As they are typed, since folded «по» or «на» may be a Latin name or a part of a plate.
_PREPOSITIONS: Final = frozenset(
    "в во на у из с со к ко от до по за при для о об под над около возле через близ "  # noqa: SIM905
    "in at on from to of near with for about".split()
)
_POSTPOSITIONS: Final = frozenset(fold("bilan uchun haqida bo‘yicha orqali yaqinida yonida").split())
_UZBEK_LIMITS: Final = frozenset(fold("emas tashqari gacha qadar oldin avval keyin so‘ng yaqinida atrofida").split())
_TOKEN: Final = LazyPattern(r'(?:[^\s"]|"[^"]*"?)+')
_TYPE_NAMES: Final = {  # the index has the code of each record's type among its words
    "alert": "оповещение оповещения ориентировка ориентировки ogohlantirish alerts",
    "asset": "оборудование jihoz equipment",
    "case": "дело дела делу ish file",
    "document": "документ hujjat documents",
    "evidence": "вещдок вещественное доказательство ashyoviy dalil exhibit exhibits",
    "inject": "вводная mashg‘ulot hodisasi exercise event",
    "intel": "оперативное сообщение разведсообщение tezkor ma’lumot razvedka xabari intelligence report",
    "location": "место joy locations",
    "operation": "операция operatsiya operations",
    "person": "лицо лица shaxs persons",
    "phone": "телефон telefon phones",
    "retention": "правило хранения saqlash qoidasi rule",
    "rfi": "вопрос запрос savol so‘rov question questions",
    "roster": "график дежурств navbatchilik jadvali duty",
    "seizure": "изъятие изъятия изъятий изъятии olib qo‘yish musodara seizures",
    "sitrep": "сводка донесение обстановке vaziyat xabar hisoboti situation report",
    "sop": "порядок действий tartib procedure",
    "vehicle": "транспортное средство автомобиль transport vositasi avtomobil vehicles",
}


def split_tokens(text: str) -> list[str]:
    """Split a query at the spaces outside quotes."""
    return _TOKEN.findall(text)


def is_connecting_word(word: str) -> bool:
    """Return whether a word only joins the names in a request for figures, as in «героин и опий по Навои»."""
    return "." not in word and '"' not in word and judge([word], "names") == "ignore"  # «С.» is an initial


def is_question_word(word: str) -> bool:
    """Return whether a word only says that figures are wanted, as «всего» and «сколько» do."""
    return '"' not in word and judge([word.rstrip("?")], "question") == "ignore"


def check_neighbours(tokens: Sequence[str], start: int, end: int) -> None:
    """Raise UnusedWordsError if the period or name in `tokens[start:end]` has a word beside it such as «кроме».

    A word after it counts only if it can belong to nothing else: it is the last, or an Uzbek postposition.
    """
    before = [word for word in tokens[:start] if not is_connecting_word(word)][-1:]
    after = [word for word in tokens[end : end + 1] if end + 1 == len(tokens) or fold(word) in _UZBEK_LIMITS]
    unused = tuple(
        word for word in (*before, *after) if not re.search('[:"]', word) and changes_meaning(word.rstrip("?"))
    )
    accept_reading(WordReading(None, unused), "period", " ".join(tokens))


def drop_prepositions(words: Sequence[tuple[str, bool]]) -> list[tuple[str, bool]]:
    """Return a query's (word, is it a phrase) without prepositions. Initials and the letters of a plate stay."""
    is_all_capitals = all(word == word.upper() for word, _is_phrase in words)
    kept_words: list[tuple[str, bool]] = []
    for index, (word, is_phrase) in enumerate(words):
        following = words[index + 1][0] if index + 1 < len(words) else ""
        may_be_initial = word != word.lower() and index > 0 and not is_all_capitals
        is_before_word = len(following) > 3 and fold(following)[:2].isalpha()
        is_preposition = word.lower() in _PREPOSITIONS and is_before_word and not may_be_initial
        if is_phrase or not (is_preposition or (kept_words and fold(word) in _POSTPOSITIONS)):
            kept_words.append((word, is_phrase))
    return kept_words


def types_named(word: str) -> list[str]:
    """Return the record types in whose name a folded word occurs, in any case or in the Uzbek plural."""
    forms = {form.removesuffix("lar") for form in (word, *plain_forms(word))}
    return [code for code, names in _fold_type_names().items() if not forms.isdisjoint(names)]


@cache
def _fold_type_names() -> dict[str, list[str]]:
    return {code: fold(names).split() for code, names in _TYPE_NAMES.items()}
