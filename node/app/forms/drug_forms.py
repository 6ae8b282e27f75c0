"""The forms in which drugs are seized, and the words for them."""

from functools import lru_cache
from typing import Final

from ledger.search.language.folding import fold, words_of
from ledger.search.language.word_lists import has_listed, is_listed, meaning_of
from node.text.i18n import noted

FORMS: Final = ("powder", "tablet", "crystal", "liquid", "plant", "blotter", "unspecified")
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
    "acetylated_opium", "poppy_straw_extract",
    "heroin", "cocaine", "cocaine_base", "basuco", "coca_leaf", "khat", "ephedra", "lsd",
})  # fmt: skip
_ONLY_IN_TABLETS: Final = frozenset({
    "tramadol", "mdma", "pregabalin", "gabapentin", "tapentadol", "trihexyphenidyl", "alprazolam", "clonazepam",
    "phenazepam", "zopiclone", "zolpidem", "zaleplon", "phenobarbital", "lorazepam", "oxazepam", "nitrazepam",
    "flunitrazepam", "oxycodone", "methaqualone",
})  # fmt: skip


@lru_cache(1 << 10)
def form_of(text: str) -> str | None:
    """Return the form of a drug that a word stands for, or None."""
    if text.casefold() == "от":  # it folds like the Uzbek word for grass
        return None
    word = fold(text.strip(" ."))
    return meaning_of(word, "form") or ("unspecified" if is_listed(word, "product.resin") else None)  # it has no code


def counted_form(substance: str, name: str) -> str:
    """Return what «шт.» counts of a drug that has only one usual form; "" if it has several. `name` is as written."""
    if may_count_packages(name):
        return ""
    if substance in _ONLY_IN_TABLETS:
        return "tablet"
    is_hemp = substance == "cannabis" and has_listed(fold(name), "hemp")  # «марихуана» comes in packages
    return "plant" if is_hemp or substance == "poppy" else ""


def may_count_packages(name: str) -> bool:
    """Return whether «шт.» may count the containers in a name: «в ампулах», «упаковка». «в пачке» is only one."""
    containers = (word for word in words_of(fold(name)) if is_listed(word, "container"))
    return any("lar" in word or not word.endswith(("e", "da", "dagi")) for word in containers)


def is_unlikely_form(substance: str, form: str) -> bool:
    """Return whether a word for this form more likely names something near the drug, as in «героин в траве»."""
    if form == "plant":
        return substance in _ONLY_IN_TABLETS or USUAL_FORMS.get(substance, form) != form
    return form in ("tablet", "blotter") and substance in NEVER_IN_TABLETS - {"lsd"}
