"""The country for which hamkor is made, and its languages.

Its time zone is in `zone.py`, its regions are in `ledger/search/language/gazetteer.json`, and its dialling rules are in
`ledger/search/language/phone_numbers.py`. SPEC.md depends on the zone and on those rules, so they are not settings.
"""

from typing import Final

COUNTRY: Final = "UZ"  # ISO 3166-1; the code of each region begins with it
LANGUAGE_NAMES: Final = {"uz": "O‘zbekcha", "ru": "Русский", "en": "English"}  # by ISO 639-1, as the page offers them
TRANSLATIONS: Final = tuple(code for code in LANGUAGE_NAMES if code != "en")  # the code's messages are English
LANGUAGES: Final = ("en", *TRANSLATIONS)
