"""Parses values as people type them: "geroin 24,35 kg kukun", "kecha 22:40".

The user is asked about an ambiguous value (`Choose`): it is never guessed. An unreadable one is reported.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from datetime import date, timedelta
from decimal import Decimal
from typing import Final

from keys.errors import UsageError
from keys.patterns import TWO_LETTERS, LazyPattern
from keys.translatable import translatable
from ledger.records.qualifiers import add_qualifiers, split_tag, tagged
from ledger.search.language.date_words import (
    END_OF_DAY,
    count_days_ago,
    date_parts,
    distance_from_now,
    has_range_of_hours,
    is_day_part,
    is_last_night,
    says_about,
    says_from_and_to,
    says_night_before,
)
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import country_of, substance_codes, substance_name, unit_of
from ledger.search.language.moments import Tense, moments, typed_moments
from ledger.search.language.unused_words import (
    UnusedWordsError,
    WordReading,
    accept_reading,
    bounds_amount,
    changes_meaning,
    denies,
    may_be_number,
    meaningful_words,
    multiplier_of,
    read_among_words,
)
from node.app.core.interaction import Choose, Unranked, choose, notify
from node.app.forms.amount_doubts import check_amount_numbers, check_stated_mass
from node.app.forms.amount_phrases import (
    is_per_package,
    split_amount_qualifiers,
    split_name_qualifiers,
    split_total_mass,
)
from node.app.forms.amounts import (
    COUNTED,
    COUNTING_UNITS,
    NUMBER,
    PIECES,
    WrittenAmount,
    WrittenUnit,
    merge_two_units,
    parse_amount,
    read_unit,
    split_around_two_units,
    split_words,
)
from node.app.forms.drug_forms import FORMS, USUAL_FORMS, counted_form, form_of, is_unlikely_form, may_count_packages
from node.app.forms.past_dates import possible_date
from node.app.forms.stray_numbers import check_numbers
from node.app.forms.substances import (
    NamedDrug,
    judge_drug,
    may_be_strength,
    read_drug,
    resembles_a_drug,
    substance_code,
    substance_in_line,
)
from node.app.forms.unknown_words import confirm_reading, without_words
from node.text.i18n import _, language, noted
from node.text.labels import amount_text, describe_item, unit_text, value_text
from node.text.notices import Notice
from protocol.codec import Value
from protocol.zone import ZONE_SUFFIX, parse_iso

UNITS: Final = ("g", "kg", "mg", "l", "ml", "tablet", "plant", "package")
_UNIT_NAMES: Final = (noted("kg"), noted("g"), noted("mg"))  # the others are forms, or words of the report
_FORM_OF_UNIT: Final = {"tablet": "tablet", "plant": "plant", "l": "liquid", "ml": "liquid"}
_PARTIAL_DATE: Final = LazyPattern(
    r"(?:(?P<month>\d{1,2})[./-])?(?P<year>\d{4})(?: ?(?:yil|йил|года?|г|y|й)\b\.?)?(?: ?(?:р|т|t)\.?)?"
)
_NUMBERS_MAX: Final = 8  # in the line of one drug
_NAME_DIGITS: Final = LazyPattern(  # no amount begins with 0 and another digit, unless it stands for thousands
    r"(?<![\d.,])(?<!\d[ '])0\d+(?=[ ,]+[.,]?\d)|(?<=[^\W\d][-\u2010-\u2015])0\d+"
)
_JOINED_NAME: Final = LazyPattern(r"(?:[^\W\d][-\u2010-\u2015]?|[№#])$")  # digits that follow this continue a name
_ABBREVIATION: Final = LazyPattern(r"(?<![^\W\d])[^\W\d]{1,4}$")  # such as JWH
_JOINED_COUNT: Final = LazyPattern(r"\W?\d+[,;]?[^\W\d]{2,}\W*")  # such as «30фл.»
_RANGE_OF_CLOCKS: Final = LazyPattern(r" \d\d?:\d\d ?-\d\d:\d\d$")  # unless it is read as a time with its zone
_TIME_EXAMPLE: Final = translatable("14.03.2026 23:30")
_NUMBERED_LOT: Final = LazyPattern(  # its number is no part of the amount after it
    r"\s*(?:[№#] ?\d+|(?:пакет|св[её]рток|объект|paket|bag) \d(?= \d{3}))", re.IGNORECASE
)
_LETTER_FOR_DIGIT: Final = LazyPattern(r"\b(?:[ОоOoЗзlI][.,]?\d+|\d+[.,]?[ОоOoЗз]+)\b")  # «1О г»
_UNIT_WITHOUT_CODE: Final = LazyPattern(  # any answer to "in which unit?" would change the amount
    r" (?:мкг|микро|mkg|mcg|[µμu]g|mi[ck]ro|унци|oz|фунт|lb|центн|ц\b|га\b|сот[ок]|soti)", re.IGNORECASE
)
_PART_OF_PIECE: Final = LazyPattern(r"\b(?:list|trav|chast|fragment|kus[ok]|bolak|izmelch|maydalan|leaves|herb)")
_AND: Final = LazyPattern(r",|\b(?:и|va|ва|and)\b", re.IGNORECASE)
_LOST_COMMA: Final = LazyPattern(r"0\d+")  # «05 г» may be 0,5
_AMOUNT_EXAMPLE: Final = translatable("24.35 kg")
_DOUBTED_KG: Final = 500  # from here on a form asks whether grams were meant


# -- what was seized ----------------------------------------------------------------------------------


def notify_of_kept_words(text: str) -> None:
    if qualifiers := split_amount_qualifiers(text).qualifiers:
        message = _("{text}: it is shown and counted as {qualifiers}")
        notify(Notice(message.format(text=text, qualifiers=", ".join(map(_, qualifiers)))))
    else:
        notify(Notice(_("{text}: the remark is kept as written, and does not count in figures").format(text=text)))


def form_written(text: str, choose: Choose) -> str | None:
    """Return the form that a word stands for, asking if the word is unknown. Return None if nobody can be asked."""
    return form_of(text) or _ask_code(_("{name}: in what form?").format(name=text), FORMS, choose)


def _ask_code(question: str, codes: Sequence[str], choose: Choose) -> str | None:
    """Ask which of the codes is meant. Return None if nobody can be asked."""
    try:
        return codes[choose(question, Unranked(map(_, codes)))]
    except UsageError:
        return None


def unit_in_field(text: str, form: str, choose: Choose, drug_name: str = "") -> WrittenUnit | None:
    """Return the unit that a field names, asking if it is unknown. Return None if nobody can be asked.

    "Pieces" takes its unit from the form if it can. Raises UnusedWordsError for other words beside a unit.
    """
    reading = read_unit(split_words(text))
    if not reading.value.code:
        code = _ask_code(_("{column}: in which unit?").format(column=text), UNITS, choose)
        return None if code is None else reading.value._replace(code=code)
    unit = accept_reading(reading, "amount", text)
    if unit.code != PIECES:
        return unit
    subject = f"{drug_name}, {text}" if drug_name else text  # an import gives one answer to equal questions
    return unit._replace(code=form if form in COUNTED else _ask_counted_unit(subject, choose))


def _ask_counted_unit(text: str, choose: Choose) -> str:
    """Ask what "pieces" counts: tablets, packages or plants."""
    options = ("tablet", "package", "plant")
    return options[choose(_("{text} of what?").format(text=text), Unranked(map(unit_text, options)))]


def item_of(text: str, choose: Choose, *, earlier: Sequence[Value] = ()) -> dict[str, Value]:
    """Parse one seized drug: its substance, amount, unit, form and qualifiers. Raises UsageError.

    `earlier` holds the items that this one corrects. If the text names no form, the drug keeps the one it has there.
    The caller must keep the text as written, since a person may have confirmed it despite unknown words.
    """
    count_text, mass_text = split_total_mass(text)
    drug = read_qualified(count_text, lambda words: _read_item(words, text, choose, earlier), choose)
    if mass_text:
        mass_text, qualifiers, _declared = split_amount_qualifiers(mass_text)
        add_qualifiers(drug, qualifiers)
        mass = parse_amount(mass_text, "g", choose)
        if mass is None:
            raise UsageError("{number} is not a number; write 24.35 or 1250", number=mass_text)
        drug["mass_g"] = mass[0]
        if mass_text.casefold().rstrip(".").endswith(("mg", "мг")):  # «Лирика 14 капсул всего 300 мг»
            check_stated_mass(text, drug, choose)
    return drug


def read_qualified(
    text: str, read: Callable[[str], dict[str, Value]], choose: Choose, *, may_confirm: bool = True
) -> dict[str, Value]:
    """Return the item that `read` makes of a text without its qualifiers, with those. Raises UsageError."""
    rest, qualifiers, _declared = split_amount_qualifiers(text)
    if slip := _LETTER_FOR_DIGIT.search(rest):
        raise UsageError("{number} is not a number; write 24.35 or 1250", number=slip[0])
    if lot := _NUMBERED_LOT.match(rest):
        check_numbers(text, [rest[lot.end() :]], _AMOUNT_EXAMPLE)
    try:
        drug = add_qualifiers(read(rest), qualifiers)
    except UnusedWordsError as error:
        has_second_item = any(_is_unit(word) or read_drug(word).value.code for word in error.words)
        if not may_confirm or is_per_package(rest) or has_second_item:  # the amount is then in doubt
            raise
        qualifiers += ("approximate",) * any(map(bounds_amount, error.words))
        qualifiers += split_amount_qualifiers(without_words(rest, error.words)).qualifiers  # «с рваным пакетом»
        qualifiers += ("suspected", "approximate") * ("?" in error.words)
        drug = confirm_reading(
            error, rest, lambda words: add_qualifiers(read(words), qualifiers), describe_item, choose
        )
    check_amount_numbers(text, drug, choose)
    return drug


def _read_item(text: str, original: str, choose: Choose, earlier: Sequence[Value]) -> dict[str, Value]:
    """Do `item_of` for a text without qualifiers. `original` is the line as it was typed."""
    unmerged_text = text
    text, had_two_units = merge_two_units(text)
    if had_two_units and _may_weigh_two_things(unmerged_text):
        raise UsageError(
            "{text}: these may be the masses of two things; name each drug with its own amount, and put ; between them",
            text=original,
        )
    numbers = _amounts_in(text)
    if not numbers and any(map(may_be_number, filter(str.isalpha, split_words(text)))):
        raise UsageError("{text}: write the amount in digits, such as 1.5 kg", text=original)
    if len(numbers) != 1:
        raise UsageError(
            "{text}: write one substance and one amount per line, such as: heroin 24.35 kg powder; {advice}",
            text=repr(original),
            advice=translatable(
                "give the total in digits, and put a strength or the packages into the description. For a count "
                "with its mass: cannabis 45 plants, total weight 12 kg"
            ),
        )
    number = _without_name_digits(numbers[0], choose)
    before = text[: number.start()].strip(" ,;:-–—")
    unit, name = _read_unit_and_name(before, number[0], text[number.end() :], original, choose)
    substance, forms = substance_in_line(name, text, choose), read_drug(name).value.forms
    earlier_forms = {
        str(old_item.get("form"))
        for old_item in earlier
        if isinstance(old_item, dict) and old_item.get("substance") == substance
    }
    amount = WrittenAmount(number[0].replace(" ", "") if had_two_units else number[0], unit, had_two_units)
    if _LOST_COMMA.fullmatch(number[0]) or (plain_amount := amount.number(choose)) is None:
        raise UsageError("{number} is not a number; write 24.35 or 1250", number=number[0])
    if len(name.split()) > 2 and unit.code not in forms:
        forms = tuple(form for form in forms if form in earlier_forms or not is_unlikely_form(substance, form))
    if len(forms) == 1:
        form = forms[0]
    elif not forms and unit.code in _FORM_OF_UNIT:
        form = _FORM_OF_UNIT[unit.code]
    elif not forms and len(earlier_forms) == 1:
        form = earlier_forms.pop()
    elif not forms and substance in substance_codes():
        form = "unspecified"
    else:
        form = _ask_form(substance, choose)
    return {"substance": substance, "form": form, "amount": plain_amount, "unit": unit.code}


def _may_weigh_two_things(text: str) -> bool:
    """Return whether the grams after some kilograms have words of their own, as in «гашиш 1 кг и 200 г масла»."""
    before, after, is_divided = split_around_two_units(text)
    first, whole = read_drug(before).value, read_drug(f"{before} {after}").value
    if not (first.code or first.forms) or not TWO_LETTERS.search(after):
        return False
    return is_divided or first.code not in (None, whole.code or first.code)


def _read_unit_and_name(before: str, digits: str, after: str, line: str, choose: Choose) -> tuple[WrittenUnit, str]:
    """Return the unit and the drug's name from the words before and after an amount. Ask if there is no unit.

    Raises UnusedWordsError for a word that is part of neither.
    """
    unit, other_words = read_unit(split_words(after))
    name_before = read_drug(before)
    is_named_before = bool(name_before.value.code or meaningful_words(name_before.unused, "drug"))
    unknown_unit = ""  # as in «марихуана 2 стакана»
    has_known_word = any(_is_unit(word) or form_of(word) or changes_meaning(word) for word in other_words)
    if not unit.code and re.match(r" ?[^\W\d]+\.? ?/", after):  # «5 г/пакет» is a rate, and no amount
        raise UsageError("{number} is not a number; write 24.35 or 1250", number=digits + after.split("/")[0] + "/…")
    if is_named_before and not unit.code and not has_known_word:
        unknown_unit, other_words = "".join(other_words[:1]), other_words[1:]
    name = " ".join([before, *other_words]).strip(" ,;:-")
    drug = read_drug(name)
    needs_words_after = bool(drug.value.code) and not name_before.value.code
    strays = _find_stray_words(drug.unused, other_words, is_named_before=is_named_before and not needs_words_after)
    strays += [word for word in name.split() if word in drug.unused and _counts_or_denies(word) and word not in strays]
    if name_before.value.code and drug.value.code not in (None, name_before.value.code) and _AND.search(after):
        strays += meaningful_words(other_words, "drug")  # «марихуана 51 г, семена» may be two things
    if drug.value.code:
        strays += [word for word in name.split() if _JOINED_COUNT.fullmatch(word) and word not in strays]
        strays += [word for word in before.split() if unit.code and unit_of(word) == "kg"]  # «кило 200 г»
    accept_reading(WordReading(name, tuple(dict.fromkeys(strays))), "item", line)
    if unit.code == PIECES:
        may_count_containers = any(word.endswith(("da", "dagi")) for word in map(fold, other_words))  # "3 ta qutida"
        code = "" if may_count_containers else _find_counted_unit(drug.value, name)
        code = code or _ask_counted_unit(f"{digits} {after.split()[0]}", choose)
    elif not unit.code and not unknown_unit and _counts_tablets(digits, drug.value) and not may_count_packages(name):
        code = "tablet"
    elif not unit.code and drug.value.forms == ("blotter",):
        raise UsageError(
            "{text}: blotters have no unit of their own; give their mass, or count them so: LSD blotter 5 tablets",
            text=line,
        )
    else:
        code = unit.code or _ask_unit(f"{digits} {unknown_unit}".strip(), choose)
    return unit._replace(code=code), name


def _counts_or_denies(word: str) -> bool:
    """Return whether a word beside a drug's name is like «двадцать», "x3", «по» or «ошибочно»."""
    is_number = (word.isalpha() and may_be_number(word)) or re.fullmatch(r"[xх]\d+|\d+[xх]", word) is not None
    return bool(meaningful_words([word], "drug")) and (is_number or denies(word) or is_per_package(word))


def _find_stray_words(unused: Sequence[str], after_amount: Sequence[str], *, is_named_before: bool) -> list[str]:
    """Return the words that cannot be part of a drug's name, among those that reading the name left `unused`.

    If the drug `is_named_before` its amount, no word after the amount belongs to the name.
    """
    words_after = {part for word in after_amount for part in re.findall(r"[\w'‘’ʻʼ`]+", word)}

    def is_misplaced(word: str) -> bool:
        return word in words_after and (is_named_before or _is_unit(word))

    strays = [word for word in meaningful_words(unused, "drug") if changes_meaning(word) or is_misplaced(word)]
    return [word for word in strays if not _is_unit(word)] or strays  # in "5 xyz g", the unit is not at fault


def _find_counted_unit(drug: NamedDrug, name: str) -> str:
    """Return what «шт.» counts by the forms in a drug's name, or else by its only usual form; "" if that is unclear."""
    if names_part_of_piece(name) or (not drug.forms and has_unknown_remark(name)):
        return ""
    if not drug.forms or may_count_packages(name):
        return counted_form(drug.code or "", name)
    counted = [form for form in COUNTED if form in drug.forms]
    return counted[0] if len(counted) == 1 else ""


def names_part_of_piece(words: str) -> bool:
    """Return whether «шт.» beside these words may count less than a whole plant or tablet."""
    return _PART_OF_PIECE.search(fold(words)) is not None


def has_unknown_remark(name: str) -> bool:
    """Return whether a drug's name has words that are not understood, apart from a strength and a country."""
    reading = read_drug(re.sub(r"[\d.,]+ ?(?:мг|mg)\b(?!/)", " ", split_name_qualifiers(name).text))
    return reading.value.code is not None and not all(map(country_of, meaningful_words(reading.unused, "drug")))


def _counts_tablets(digits: str, drug: NamedDrug) -> bool:
    """Return whether a number without a unit counts tablets, as in "1200 tramadol tabletka"."""
    return digits.isdecimal() and [form for form in COUNTED if form in drug.forms] == ["tablet"]


def substance_written(
    text: str, choose: Choose, *, typed: bool = True, keep: Callable[[str], None] = notify_of_kept_words
) -> str | None:
    """Return the code for a field that holds a drug's name, perhaps with its form. See `substance_code`.

    `keep` is given the text if it has a remark or a qualifier, which only the field of original words will have.
    """
    name, qualifiers, _declared = split_name_qualifiers(text)
    if qualifiers or judge_drug(read_drug(name)) == "keep":
        keep(text)
    return substance_code(name, choose, typed=typed)


def _amounts_in(text: str) -> list[re.Match[str]]:
    """Return the numbers in a line, apart from those in a name such as JWH-018 or 4-MMC."""
    numbers = list(NUMBER.finditer(_NAME_DIGITS.sub(lambda digits: "x" * len(digits[0]), text)))
    numbers = [match for number in numbers if (match := NUMBER.match(text, *number.span()))]
    if not 1 < len(numbers) <= _NUMBERS_MAX:
        return numbers
    amounts = []
    for number in numbers:
        ending = re.match(r"\S*", text[number.end() :])
        suffix = ending[0].strip(".,;:") if ending else ""
        follows_letters = _JOINED_NAME.search(text, 0, number.start()) is not None
        if _is_unit(suffix) or not (follows_letters or any(map(str.isalpha, suffix))):
            amounts.append(number)
    return amounts


def _without_name_digits(number: re.Match[str], choose: Choose) -> re.Match[str]:
    """Return the amount in a number whose first digits may end the drug's name, as in "UR-144 250 g".

    If both readings are likely, as in "geroin-1 250 g" and "tramadol 225 200 tablets", ask which is meant.
    """
    text, digits = number.string, re.split("[ ,.]", number[0])[0]
    gap_index, name = number.start() + len(digits), text[: number.start()].strip(" -–—№#")
    rest = NUMBER.match(text, gap_index + 1, number.end())
    if rest is None or re.match(r"0\d", rest[0]) or not name[-1:].isalpha():
        return number
    is_joined, is_listed = _JOINED_NAME.search(text, 0, number.start()) is not None, names_a_drug(name)
    is_numbered_name = not is_listed and len(digits) > 2 and _ABBREVIATION.search(name) is not None
    is_counted = read_unit(split_words(text[number.end() :])).value in COUNTING_UNITS
    has_strength = is_counted and may_be_strength(digits, read_drug(name).value.code)
    if text[gap_index] == ".":
        is_doubtful = has_strength and len(rest[0]) > 1
    elif text[gap_index] == ",":
        is_doubtful = (is_joined and is_numbered_name) or has_strength
    elif is_joined and (len(digits) > 2 or not is_listed):
        return rest
    else:
        is_doubtful = is_joined or is_numbered_name or has_strength
    if not is_doubtful:
        return number
    options = Unranked(f"{text[: match.start()].strip(' ,-–—')}: {text[match.start() :]}" for match in (rest, number))
    return (rest, number)[choose(_("{text}: which do you mean?").format(text=text), options)]


def is_usually_in_tablets(substance: str) -> bool:
    """Return whether a drug's usual form is tablets."""
    return USUAL_FORMS.get(substance) == "tablet"


def names_a_drug(text: str) -> bool:
    """Return whether the words other than amounts, units and forms are the name of a drug, perhaps misspelt."""
    words = split_words(NUMBER.sub(" ", merge_two_units(split_amount_qualifiers(text).text)[0]))
    name = " ".join(word for word in words if not _is_unit(word) and multiplier_of(word) == 1).strip(" :-")
    drug = read_drug(name)
    own_name = name if drug.value.code else " ".join(meaningful_words(drug.unused, "drug"))
    return bool(own_name) and resembles_a_drug(own_name)


def is_one_item(text: str) -> bool:
    """Return whether a text has a drug, one amount and its unit."""
    text = split_total_mass(text.strip())[0]
    amounts = _amounts_in(merge_two_units(split_amount_qualifiers(text).text)[0])
    after = [number.string[number.end() :] for number in amounts]
    return len(after) == 1 and any(map(_is_unit, split_words(after[0]))) and names_a_drug(text)


def _is_unit(word: str) -> bool:
    return bool(read_unit((word,)).value.code)


def _ask_form(substance: str, choose: Choose) -> str:
    """Ask for the form of a drug whose words name several, or whose name is unknown.

    If nobody can be asked, the form is unspecified.
    """
    codes = FORMS
    names = [_("resin, other, or not known") if code == "unspecified" else _(code) for code in codes]
    question = _("{name}: in what form?").format(name=substance_name(substance, language()))
    try:
        return codes[choose(question, Unranked(names))]
    except UsageError:
        if substance not in substance_codes():  # without a form, nothing says that these words name a drug
            raise
        return "unspecified"


def parse_item_with_checks(text: str, choose: Choose, earlier: Sequence[Value] = ()) -> dict[str, Value]:
    """Parse a drug with `item_of`, and ask whether grams were meant if it is half a tonne or more."""
    drug = item_of(text, choose, earlier=earlier)
    if drug["unit"] == "kg" and Decimal(str(drug["amount"])) >= _DOUBTED_KG:
        units = ("kg", "g")
        options = Unranked(amount_text(str(drug["amount"]), unit) for unit in units)
        drug["unit"] = units[choose(_("That is a very large amount. Which is correct?"), options)]
    return drug


def _ask_unit(amount: str, choose: Choose) -> str:
    units = ("kg", "g", "mg", "tablet", "package", "plant", "l", "ml")
    if _UNIT_WITHOUT_CODE.search(amount):
        names = ", ".join(map(unit_text, units))
        raise UsageError("{text}: give the amount in one of these units: {units}", text=amount, units=names)
    return units[choose(_("{number}: in which unit?").format(number=amount), Unranked(map(unit_text, units)))]


# -- when --------------------------------------------------------------------------------------------


def time_of(text: str, now_ms: int, choose: Choose = choose, *, or_day: bool = False, earlier: str = "") -> str:
    """Parse the typed time of a seizure into RFC 3339. With `or_day`, it may lack an hour. Raises UsageError.

    An approximate time ends with its qualifier (`with_qualifiers`).
    """
    earlier, old_qualifiers = split_tag(earlier)
    earlier = day_if_midnight(earlier) if or_day else earlier

    def read(words: str) -> str | None:
        return time_written(words, choose, now_ms, earlier=earlier)

    time = read(text) or read_time_among_words(text, now_ms, read, choose)
    if time is None or not (or_day or "T" in time):
        raise UsageError(
            "{text} is not a valid time; write now, 22:40, yesterday 22:40, 14.03 22:40 or 2026-03-14 22:40",
            text=repr(text),
        )
    qualifiers = qualifiers_of_time(text, now_ms, time) or (old_qualifiers if names_only_day(text, now_ms) else [])
    return tagged(possible_date("seized_at", time, text, now_ms), qualifiers)


def names_only_day(text: str, now_ms: int) -> bool:
    """Return whether a text has no hour. As a correction, it leaves the old hour as exact or approximate as it was."""
    return any("T" not in time for time in typed_moments(text, now_ms))


def read_time_among_words(
    text: str, now_ms: int | None, read: Callable[[str], str | None], choose: Choose | None
) -> str | None:
    """Return what `read` makes of a time's known words, for a field that keeps its text as written; None if nothing.

    A part of the day beside a day needs no question. For other words the person is asked, unless `choose` is None.
    Raises UsageError.
    """
    reading = read_time(text, now_ms)
    if not reading.value and says_from_and_to(text):
        raise UsageError(
            "{text} is a span of time; give one time, such as: about 22:30. The span belongs in the description",
            text=text,
        )
    known_words = without_words(text, reading.unused)
    if is_day_part(" ".join(reading.unused)) and (now_ms is None or names_only_day(known_words, now_ms)):
        day = read(known_words)
        if day is not None and "T" not in day:
            if choose is not None:
                warning = _("{text}: only the day counts, and it is shown as 00:00. Give the hour if you know it.")
                notify(Notice(warning.format(text=text)))
            days = [day, str(date.fromisoformat(day) + timedelta(days=1))] if is_last_night(text) else [day]
            return choose_time(text, days, choose) if choose and days[1:] else day
    try:
        accept_reading(reading, "date", text)
    except UnusedWordsError as error:
        if choose is None:
            raise

        def describe(time: str | None) -> str:
            return value_text(tagged(str(time), qualifiers_of_time(text, now_ms, str(time))))

        return confirm_reading(error, text, read, describe, choose)
    return None


def qualifiers_of_time(text: str, now_ms: int | None, time: str) -> list[str]:
    """Return "approximate" in a list if the text of a `time` has "about" or «после», or is a range."""
    unused = read_time(text, now_ms).unused
    is_range = ":00:00" in time and has_range_of_hours(without_words(text, unused))
    is_range = is_range or (time.endswith(ZONE_SUFFIX) and _RANGE_OF_CLOCKS.search(text) is not None)
    is_days_ago = (distance_from_now(text) or timedelta()) <= timedelta(days=-1)  # «2 дня назад» names no hour
    return ["approximate"] if is_range or is_days_ago or says_about(text) or any(map(changes_meaning, unused)) else []


def read_time(text: str, now_ms: int | None) -> WordReading[bool]:
    """Return whether a text has a time or a date, and the words beside it. See `time_written` for `now_ms`."""

    def is_date(words: str) -> bool:
        return date_written(words, lambda _question, _options: 0, now_ms) is not None

    return read_among_words(text, is_date)


def refuse_words_beside_time(text: str, now_ms: int | None) -> None:
    """Raise UnusedWordsError if a text would be a time or a date without some of its words."""
    accept_reading(read_time(text, now_ms), "date", text)


def day_if_midnight(time: str) -> str:
    """Return only the day of a stored time at midnight, which is how a day without an hour is stored."""
    return time.removesuffix(f"T00:00:00{ZONE_SUFFIX}")


def time_written(
    text: str, choose: Choose, now_ms: int | None = None, tense: Tense = "past", earlier: str = ""
) -> str | None:
    """Return the time or day that a text stands for, asking if there are several. Return None if it is no date.

    Without `now_ms`, the text must be a complete date. `earlier` is the value that the text corrects.
    """
    times = moments(text) if now_ms is None else typed_moments(text, now_ms, tense, earlier)
    if not times:
        return None
    if TWO_LETTERS.search(text) and date_parts(text):  # any other form has a place for each of its numbers
        check_numbers(text, (number for time in times for number in _list_parts(time, text)), _TIME_EXAMPLE)
    return times[0] if len(times) == 1 else choose_time(text, times, choose)


def _list_parts(time: str, text: str) -> Iterator[object]:
    """Yield the numbers by which a text may give an ISO time or day."""
    moment = parse_iso(time)
    yield from (time.removesuffix(ZONE_SUFFIX), moment.year % 100, moment.hour % 12 or 12)
    if says_night_before(text):
        yield (moment - timedelta(days=1)).day
    if any(parts.clock == END_OF_DAY for parts in date_parts(text)) and moment.date() > date.min:
        day = moment.date() - timedelta(days=1)
        yield from (day, day.year % 100, *END_OF_DAY)
    if days_ago := count_days_ago(text):
        yield days_ago


def choose_time(text: str, times: Sequence[str], choose: Choose) -> str:
    def describe(time: str) -> str:
        is_range = (":00:00" in time and has_range_of_hours(text)) or _RANGE_OF_CLOCKS.search(text) is not None
        return value_text(tagged(time, ["approximate"] * is_range)) if time.endswith(f":00{ZONE_SUFFIX}") else time

    return times[choose(_("{text}: which do you mean?").format(text=text), Unranked(map(describe, times)))]


def date_written(
    text: str, choose: Choose, now_ms: int | None = None, tense: Tense = "past", earlier: str = ""
) -> str | None:
    """Parse a date, or as much of it as is known: 1990, 1990-05, 1990-05-17. Return None if the text is no date."""
    match = _PARTIAL_DATE.fullmatch(" ".join(text.split()))
    if match is not None:
        year, month = match["year"], match["month"]
        if not month:
            return year
        return f"{year}-{int(month):02}" if 1 <= int(month) <= 12 else None
    day = time_written(text, choose, now_ms, tense, earlier)
    for parts in date_parts(text) if day is None else ():
        if parts.year and parts.month and parts.day is None and parts.clock is None:  # «май 1985»
            return f"{parts.year:04}-{parts.month:02}"
    return None if day is None else day[:10]
