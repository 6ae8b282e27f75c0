"""Parses values as people type them: "geroin 24,35 kg kukun", "kecha 22:40", "Sariosiyo posti".

An ambiguous value is put to the user (`Choose`), never guessed. An unreadable one is reported.
"""

import re
from collections.abc import Sequence
from decimal import Decimal
from difflib import get_close_matches
from functools import cache
from typing import Final

from keys.errors import UsageError
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import (
    concepts,
    region_codes,
    region_name,
    region_of,
    substance_codes,
    substance_name,
    substance_names,
    substance_of,
    unit_of,
)
from ledger.search.language.moments import Tense, moments, typed_moments
from ledger.search.language.selectors import plain_gaps, plate_key, plates
from node.app.core.interaction import Choose, Likeliest, Unranked, choose
from node.app.forms.amounts import COUNTED, NUMBER, in_one_unit, number_written
from node.app.forms.regions import region_options, regions_named
from node.text.i18n import _, language, noted
from node.text.labels import amount_text, unit_text, value_text
from protocol.codec import Value

UNITS: Final = ("g", "kg", "mg", "l", "ml", "tablet", "plant", "package")
_PIECES: Final = frozenset(
    fold(word)
    for word in (
        "dona",
        "дона",
        "ta",
        "та",
        "шт",
        "штук",
        "штука",
        "штуки",
        "piece",
        "pieces",
        "pcs",
        "pc",
    )
)  # pieces of what? the words for units take them all for tablets
_FORMS: Final = {
    "powder": "powder kukun kukuni кукун порошок порошка",
    "tablet": "tablet tablets tabletka tabletkasi tabletkalari tabl таблеткаси таблетка таблетки таблеток табл таб "
    "kapsula капсула капсулы capsule",
    "crystal": "crystal crystals kristall kristal кристалл кристаллы кристаллов",
    "liquid": "liquid suyuq suyuqlik суюқ жидкость жидкий раствор eritma",
    "plant": "plant o‘simlik ўсимлик o‘t растение трава листья",
    "blotter": "blotter marka марка марки марок",
    "unspecified": "unspecified resin smola smolasi смола смолы plitka плитка",  # the types have no code for resin
}
_GENITIVES: Final = {"а": "", "ы": "а", "я": "й"}  # «400 г гашиша», «марихуаны», «опия»
_FILLERS: Final = ("of",)  # "40 tablets of tramadol"
_FORM_NAMES: Final = (noted("powder"), noted("crystal"), noted("liquid"), noted("blotter"), noted("unspecified"))
_UNIT_NAMES: Final = (noted("kg"), noted("g"), noted("mg"))  # the others are forms, or words of the report
_FORM_OF_UNIT: Final = {"tablet": "tablet", "plant": "plant", "l": "liquid", "ml": "liquid"}
_USUAL: Final = {  # offered first where no form was said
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
_LESS: Final = re.compile(
    r"(?:(?P<month>\d{1,2})[./-])?(?P<year>\d{4})(?: ?(?:yil|йил|года?|г|y|й)\b\.?)?(?: ?(?:р|т|t)\.?)?"
)
_MISSPELT: Final = 0.8  # how alike a word and a name are where one is probably the other
_DOUBTED_KG: Final = 500  # from here on a form asks whether grams were meant
_USUAL_PLATE: Final = re.compile(r"[0-9]{2} ?[A-Z] ?[0-9]{3} ?[A-Z]{2}")
_PLATE_WITH_O: Final = re.compile(r"([\dO]{2})([A-Z])([\dO]{3})([A-Z]{2})")


# -- what was seized ----------------------------------------------------------------------------------


def _forms() -> dict[str, str]:
    """Folded word -> form, including this program's own names for the forms."""
    return _forms_in(language())


@cache
def _forms_in(_language: str) -> dict[str, str]:
    known = {fold(word): form for form, words in _FORMS.items() for word in words.split()}
    return known | {fold(_(form).strip(".")): form for form in _FORMS}


def form_of(text: str) -> str | None:
    """The form that a word stands for, or None."""
    return _forms().get(fold(text.strip(" .")))


def form_written(text: str, choose: Choose) -> str | None:
    """The form that a word stands for. One that is not known here is asked about; None where nobody can be asked."""
    return form_of(text) or _ask_code(_("{name}: in what form?").format(name=text), list(_FORMS), choose)


def _ask_code(question: str, codes: Sequence[str], choose: Choose) -> str | None:
    try:
        return codes[choose(question, Unranked(map(_, codes)))]
    except UsageError:
        return None


def unit_written(text: str, form: str, choose: Choose) -> str | None:
    """The unit that a word means, asking if it is unknown. "Pieces" takes its unit from the form if it can."""
    if fold(text.strip(" .")) not in _PIECES:
        return unit_of(text) or _ask_code(_("{column}: in which unit?").format(column=text), UNITS, choose)
    return form if form in COUNTED else _pieces(text, choose)


def _pieces(text: str, choose: Choose) -> str:
    options = ("tablet", "package", "plant")
    return options[choose(_("{text} of what?").format(text=text), Unranked(map(unit_text, options)))]


def item_of(text: str, choose: Choose, *, earlier: Sequence[Value] = ()) -> dict[str, Value]:
    """One substance: what, how much, in what form. Raises UsageError with what is not understood.

    earlier: the items that it corrects. Where no form is said, the drug keeps the one that it has there.
    """
    typed, (text, joined) = text, in_one_unit(text)
    found = list(NUMBER.finditer(text))
    if len(found) != 1:
        raise UsageError(
            "{text}: say one substance with one amount a line, such as: heroin 24.35 kg powder", text=repr(typed)
        )
    number = found[0]
    before, after = text[: number.start()].split(), text[number.end() :].split()
    known = _forms()
    said = {known.get(fold(word.strip(".,;:"))) for word in (*before, *after)}
    unit, used = _unit(after, number[0], [form for form in COUNTED if form in said], choose)
    rest = [word.strip(".,;:") for word in (*before, *after[used:]) if word.casefold() not in _FILLERS]
    forms = {known[fold(word)] for word in rest if fold(word) in known}
    name = " ".join(word for word in rest if fold(word) not in known).strip(" ,;:-")
    substance = _substance(name, text, choose)
    form = forms.pop() if len(forms) == 1 else _FORM_OF_UNIT.get(unit, "") if not forms else ""
    had = {str(one.get("form")) for one in earlier if isinstance(one, dict) and one.get("substance") == substance}
    amount = number[0].replace(" ", "") if joined else number_written(number[0], unit, choose)
    if amount is None:
        raise UsageError("{number} is no number; write 24.35 or 1250", number=number[0])
    form = form or (had.pop() if len(had) == 1 and not forms else _asked_form(substance, choose))
    return {"substance": substance, "form": form, "amount": amount, "unit": unit}


def names_a_drug(text: str) -> bool:
    """Whether the words beside amounts, units and forms are the name of a drug, perhaps misspelt."""
    words = [word.strip(".,;:-") for word in NUMBER.sub(" ", in_one_unit(text)[0]).split()]
    name = " ".join(word for word in words if not (_is_unit(word) or form_of(word) or word.casefold() in _FILLERS))
    return bool(name.strip() and (substance_of(name) or get_close_matches(fold(name), _spellings(), 1, _MISSPELT)))


def is_one_item(text: str) -> bool:
    """Whether a text has a drug, one amount and its unit."""
    _before, *after = NUMBER.split(in_one_unit(text)[0])
    return len(after) == 1 and any(_is_unit(word.strip(".,;:")) for word in after[0].split()) and names_a_drug(text)


def _is_unit(word: str) -> bool:
    return fold(word) in _PIECES or unit_of(word) is not None


def _asked_form(substance: str, choose: Choose) -> str:
    codes = list(_FORMS)
    names = [_("resin, other, or not known") if code == "unspecified" else _(code) for code in codes]
    asked = _("{name}: in what form?").format(name=substance_name(substance, language()))
    return codes[choose(asked, Likeliest(names, codes.index(_USUAL.get(substance, "unspecified"))))]


def checked_item(text: str, choose: Choose, earlier: Sequence[Value] = ()) -> dict[str, Value]:
    """Like `item_of`, for a form: it asks before it takes half a tonne or more."""
    item = item_of(text, choose, earlier=earlier)
    if item["unit"] == "kg" and Decimal(str(item["amount"])) >= _DOUBTED_KG:
        units = ("kg", "g")
        options = Unranked(amount_text(str(item["amount"]), unit) for unit in units)
        item["unit"] = units[choose(_("That is very much. Which is right?"), options)]
    return item


def _unit(after: Sequence[str], number: str, counted: Sequence[str], choose: Choose) -> tuple[str, int]:
    """The unit after an amount, and how many words it took. counted: what the line names that comes in pieces."""
    words = [word.strip(".,;") for word in after[:2]]
    if words and fold(words[0]) in _PIECES:
        more = unit_of(words[1]) if len(words) > 1 else None
        if more is not None:  # "1200 dona tabletka"
            return more, 2
        return counted[0] if len(counted) == 1 else _pieces(f"{number} {words[0]}", choose), 1
    unit = unit_of(words[0]) if words else None
    if unit is not None:
        return unit, 1
    if counted == ["tablet"] and number.isdecimal():  # "1200 tramadol tabletka"
        return "tablet", 0
    units = ("kg", "g", "mg", "tablet", "package", "plant", "l", "ml")
    return units[choose(_("{number} of which unit?").format(number=number), Unranked(map(unit_text, units)))], 0


def _substance(name: str, text: str, choose: Choose) -> str:
    """The code of a drug. One whose name is not written as any known one is asked about."""
    if not name:
        raise UsageError("{text}: which substance?", text=repr(text))
    found = substance_of(name)
    spelled = _spellings()
    if name[-1] in _GENITIVES and (named := spelled.get(fold(name[:-1] + _GENITIVES[name[-1]]))):
        return spelled.get(fold(name), named)
    if found is not None and get_close_matches(
        fold(name), [word for word in spelled if spelled[word] == found], 1, 0.9
    ):
        return found
    near = [spelled[word] for word in get_close_matches(fold(name), spelled, 4, 0.6)]
    likely = [found] if found else [code for code in concepts(fold(name)) if code in substance_codes()]
    likely = likely or [spelled[word] for word in get_close_matches(fold(name), spelled, 1, _MISSPELT)]
    codes = list(dict.fromkeys([*likely, *near]))[:4]
    own = re.sub(r"[^a-z0-9]+", "_", fold(name)).strip("_")[:40]
    asked = _("{name} is no drug that is known here; is it one of these?").format(name=name)
    options = [substance_name(code, language()) for code in codes]
    options.append(_("none: keep the word {word}").format(word=own))
    at = choose(asked, options if len(likely) == 1 or not codes else Unranked(options))
    if at == len(codes) and not re.fullmatch("[a-z][a-z0-9_]{1,39}", own):
        raise UsageError("{text}: which substance?", text=repr(text))
    return codes[at] if at < len(codes) else own


def substance_written(text: str, choose: Choose) -> str | None:
    """The code of a drug in a drug's own field; None for a word that is like none known here, which is its own code."""
    found = substance_of(text)
    if found is not None or not text:
        return found
    spelled = _spellings()
    near = dict.fromkeys(spelled[word] for word in get_close_matches(fold(text), spelled, 4, _MISSPELT))
    if not near:
        return None
    own = re.sub(r"[^a-z0-9]+", "_", fold(text)).strip("_")[:40]
    options = [*(substance_name(code, language()) for code in near), _("none: keep the word {word}").format(word=own)]
    asked = _("{name} is no drug that is known here; is it one of these?").format(name=text)
    return [*near, own][choose(asked, options)]


@cache
def _spellings() -> dict[str, str]:
    """Folded names, in every language -> the code of the drug."""
    return {fold(name): code for code in substance_codes() for name in (code.replace("_", " "), *substance_names(code))}


# -- where, when, in what -----------------------------------------------------------------------------


def place_of(text: str, choose: Choose) -> dict[str, Value]:
    """A place and its region, which follows from the place where only one region has it."""
    parts = [part.strip() for part in text.split(",") if part.strip()]
    region = region_of(parts[-1]) if parts else None
    place = ", ".join(parts[:-1] if region else parts)
    if region is None:
        codes = [code for code in regions_named(text) if code in region_codes()] or list(region_codes())
        region = codes[0] if len(codes) == 1 else codes[choose(_("in which region?"), region_options(codes))]
    found_place: dict[str, Value] = {"region": region}
    return found_place | ({"place": place} if place else {})


def place_text(fields: Value) -> str:
    """A place as somebody would type it."""
    if not isinstance(fields, dict) or not fields.get("region"):
        return ""
    region = region_name(str(fields["region"]), language())
    return f"{fields['place']}, {region}" if fields.get("place") else region


def time_of(text: str, now_ms: int, choose: Choose = choose, *, or_day: bool = False) -> str:
    """RFC 3339 of a past time as it is typed. or_day: a day without an hour will do. Raises UsageError."""
    time = time_written(text, choose, now_ms)
    if time is None or not (or_day or "T" in time):
        raise UsageError(
            "{text} is no time; write now, 22:40, yesterday 22:40, 14.03 22:40 or 2026-03-14 22:40", text=repr(text)
        )
    return time


def time_written(text: str, choose: Choose, now_ms: int | None = None, tense: Tense = "past") -> str | None:
    """The one time, or day, that a text stands for; None if it is no date. Without now_ms it must be a whole date."""
    times = moments(text) if now_ms is None else typed_moments(text, now_ms, tense)
    if len(times) < 2:
        return times[0] if times else None
    options = Unranked(value_text(time) if time.endswith(":00+05:00") else time for time in times)
    return times[choose(_("{text}: which is it?").format(text=text), options)]


def date_written(text: str, choose: Choose, now_ms: int | None = None, tense: Tense = "past") -> str | None:
    """A date, or as much of it as is known: 1990, 1990-05, 1990-05-17; None where it is none."""
    found = _LESS.fullmatch(" ".join(text.split()))
    if found is not None:
        year, month = found["year"], found["month"]
        return f"{year}-{int(month):02}" if month and 1 <= int(month) <= 12 else None if month else year
    day = time_written(text, choose, now_ms, tense)
    return None if day is None else day[:10]


def plate_written(text: str) -> str | None:
    """Parse the value of a plate field; None unless it is exactly one plate."""
    if _USUAL_PLATE.fullmatch(text):  # in a tenth of the time
        return text.replace(" ", "")
    text = " ".join(plain_gaps(text).split())
    if (key := plate_key(text)) and "O" in key and not plates(key) and (match := _PLATE_WITH_O.fullmatch(key)):
        return match[1].replace("O", "0") + match[2] + match[3].replace("O", "0") + match[4]
    found = plates(text)
    if len(found) == 1 and len(re.sub(r"[\W_]", "", text)) == len(found[0]):
        return found[0]
    return plate_key(text) if not found and re.fullmatch(r"[\w -]+", text) else None


def plate_of(text: str) -> str:
    """Parse a typed plate. Raises UsageError unless it is exactly one plate."""
    key = plate_written(text)
    if key is None:
        raise UsageError("{text} is no plate alone; one looks like 01A777BC", text=repr(text))
    return key
