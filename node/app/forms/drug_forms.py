"""The forms in which drugs are seized, and the words for them."""

import re
from typing import Final

from ledger.search.language.folding import fold
from node.text.i18n import noted

_RESIN: Final = "resin smola smolasi смола смолы"
_WORDS: Final = {
    "powder": "powder kukun kukuni кукун порошок порошка",
    "tablet": "tablet tablets tabletka tabletkasi tabletkalari tabl таблеткаси таблетка таблетки таблеток таблетках "
    "табл таб kapsula капсула капсулы capsule",
    "crystal": "crystal crystals kristall kristal кристалл кристаллы кристаллов",
    "liquid": "liquid suyuq suyuqlik суюқ жидкость жидкий раствор eritma",
    "plant": "plant o‘simlik ўсимлик o‘t растение трава листья",
    "blotter": "blotter marka марка марки марок",
    "unspecified": f"unspecified {_RESIN} plitka плитка ko‘rsatilmagan",  # the types have no code for resin
}
FORMS: Final = tuple(_WORDS)
_FORMS_BY_WORD: Final = {fold(word): form for form, words in _WORDS.items() for word in words.split()}
_FORMS_BY_WORD[fold("не указано")] = "unspecified"
_ADJECTIVE: Final = re.compile(r"(?P<powder>poroshk)[a-z]*|(?P<tablet>tabletirov)[a-z]*|(?P<crystal>kristallich)[a-z]*")
_FORM_NAMES: Final = (noted("powder"), noted("crystal"), noted("liquid"), noted("blotter"), noted("unspecified"))
USUAL_FORMS: Final = {  # the default if no form was typed
    "cannabis": "plant",
    "poppy": "plant",
    "poppy_straw": "plant",
    "khat": "plant",
    "ephedra": "plant",
    "methamphetamine": "crystal",
    "alpha_pvp": "crystal",
    "lsd": "blotter",
    "mdma": "tablet",
    "heroin": "powder",
    "cocaine": "powder",
    "amphetamine": "powder",
    "mephedrone": "powder",
    "tramadol": "tablet",
}
NEVER_IN_TABLETS: Final = frozenset({
    "cannabis", "cannabis_oil", "cannabis_seeds", "hashish", "poppy", "poppy_straw", "poppy_seeds", "opium",
    "acetylated_opium", "heroin", "cocaine", "cocaine_base", "basuco", "coca_leaf", "khat", "ephedra", "lsd",
})  # fmt: skip


def form_of(text: str) -> str | None:
    """Return the form of a drug that a word stands for, or None."""
    word = fold(text.strip(" ."))
    if form := _FORMS_BY_WORD.get(word):
        return form
    adjective = _ADJECTIVE.fullmatch(word)
    return adjective.lastgroup if adjective else None


def is_resin(word: str) -> bool:
    return fold(word) in fold(_RESIN).split()
