"""Commands as officers call them: in Russian or Uzbek, in capitals, or typed in the other keyboard layout."""

from typing import Final

from ledger.search.language.folding import fold, other_keyboard
from node.cli.parsing.table import COMMANDS

_NAMES: Final = {
    "news": "новости новое yangiliklar yangilik",
    "find": "search lookup найти поиск qidirish qidiruv topish",
    "seizure": "изъятие musodara",
    "ask": "спросить вопрос so‘rash savol",
    "reply": "ответить ответ javob",
    "alert": "ориентировка оповещение тревога ogohlantirish",
    "fix": "исправить tuzatish",
    "handover": "смена navbatchilik",
    "help": "помощь справка yordam",
    "report": "отчёт отчет hisobot ma’lumotnoma",
    "stats": "статистика statistika",
    "import": "импорт",
    "status": "статус состояние holat",
    "version": "версия versiya",
    "backup": "бэкап zaxira",
    "restore": "восстановить tiklash",
    "metrics": "метрики",
    "stolen": "украли украден o‘g‘irlandi",
}


def commands_called(word: str) -> list[str]:
    """Return the commands that `word` names in another language, letter case or keyboard layout.

    Without this the word would start a search, whose empty result would read as "there are no news".
    """
    typed = (word.lower(), other_keyboard(word).lower())
    return [name for name in COMMANDS if name in typed or fold(word) in fold(_NAMES.get(name, "")).split()]
