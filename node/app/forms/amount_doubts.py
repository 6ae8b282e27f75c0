"""Asks whether an amount that was read is all that was seized: it may be that of one tablet or one package."""

import re
from collections.abc import Mapping, Sequence
from decimal import Decimal
from typing import Final

from keys.errors import UsageError
from keys.patterns import LazyPattern
from keys.translatable import translatable
from ledger.records.field_values import decimal
from ledger.records.seized_items import GRAMS
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import concepts
from ledger.search.language.unused_words import meaningful_words
from node.app.core.interaction import Choose
from node.app.forms.amount_phrases import (
    LINE_CHARS_MAX,
    cut_phrases,
    detach_suffixes,
    find_phrases,
    is_per_package,
    labels_amount,
    split_amount_qualifiers,
    with_digits,
)
from node.app.forms.amounts import NUMBER, PIECES, has_two_listed_masses, read_amount, read_unit, readings, split_words
from node.app.forms.drug_forms import USUAL_FORMS, counted_form
from node.app.forms.stray_numbers import StrayNumberError, check_numbers
from node.app.forms.substances import STRENGTHS, may_be_strength
from node.app.forms.unknown_words import confirm_or_raise
from node.app.forms.wrong_counts import refuse_wrong_count
from node.text.i18n import _
from node.text.labels import amount_text
from protocol.codec import Value

_EXAMPLE: Final = translatable("pregabalin 4 packages; or: 4 bags of heroin, in total 300 g")
_NAMED_STRENGTH: Final = LazyPattern(  # a number of tablets is not written so
    r"(?<=[^\W\d]-)(\d+)(?![\d.,]*\d| \d{3})"
    r"|(?<![\d.,])(\d+)(?=\W*$|, ?[^\W\d]| (?:таблетк[аи]|капсул[аы]|упаковка|пачка|в |in |"
    r"[^\W\d]+(?:si|lar|lari|da|си|лар|лари|да)\b))",
    re.IGNORECASE,
)
_AGREEING_COUNT: Final = LazyPattern(r"(?<![1-])[1-4] (?:таблетк|капсул|упаковк|пачк)", re.IGNORECASE)  # «2 таблетки»
_GRAMS_AND_STRENGTH: Final = LazyPattern(r"\d ?g[a-z]*\W+\d+ ?mg")  # folded: «прегабалин 42 г 300 мг»
_PACK_SIZE: Final = LazyPattern(r"(?:№|\bN) ?\d+\D*$")  # as a box says it: «таблетки №20»
_COUNT_IN_NAME: Final = LazyPattern(r"(?<![\w-])\d+ ?[^\W\d]{2}")  # «30 флаконов», but not JWH-018 or 5F-ADB
_EACH_IN_NAME: Final = LazyPattern(r"\b(?:kajd[a-z]+|each|apiece|[hx]ar bir[a-z]*|po\W*$)")  # for folded text
_COUNTING_FORM: Final = LazyPattern(  # folded. «таблетки» and «в пакете» say what was weighed; «таблеток» counts
    r"(?:^(?:tabl?|tup|upa?k?|amp|fl|kaps|kust[ai]?)|ov|etok|ovok|ek|ul|eniy)\.?$"
)
_OTHER_THING: Final = LazyPattern(r"\+|\bвес(?:ы|ах|ами)\b", re.IGNORECASE)  # «героин + пакет 50 г»; scales
_LEAST_NET_SHARE: Final = Decimal("0.7")  # of a gross mass; heavier packaging is asked about
_STRONGEST_TABLET_G: Final = Decimal("0.8")


def check_amount_numbers(text: str, drug: Mapping[str, Value], choose: Choose) -> None:
    """Ask whether the item that was read from a text has the whole amount, if it may not.

    Raises UsageError if nobody can be asked, or if it has not.
    """
    if len(text) > LINE_CHARS_MAX:  # nothing was taken out of it
        return
    refuse_wrong_count(text, drug)
    rest, qualifiers, declared = split_amount_qualifiers(text)
    amount = amount_text(str(drug.get("amount")), str(drug.get("unit") or ""))
    try:
        check_numbers(with_digits(text), (rest, *declared), _EXAMPLE)
        doubts = (
            "gross" in qualifiers and find_phrases("net label", text),
            _misfits_gross_mass(text, drug, declared),
            is_per_package(rest),
            _OTHER_THING.search(rest),
            _names_one_of_many(text),
            _weighs_container(text),
            _repeats_box(text, drug),
            (decimal(drug.get("amount")) or 0) >= 1000 and find_phrases("two numbers", text),
        )
        if any(doubts):
            raise _doubt_amount(text, amount)
        _refuse_size(text, drug, amount)
    except StrayNumberError as error:
        _confirm_whole_amount(error, text, amount, choose)


def check_amount_beside_name(name: str, written_amount: str, drug: Mapping[str, Value], choose: Choose) -> None:
    """Do the same for a name and an amount in two cells, such as «Лирика (4 упаковки)» and «300 мг».

    A column of amounts holds totals, so only the size of a dose or a vial is doubted, or an amount "in each".
    """
    text, unit = f"{name} {written_amount}", str(drug.get("unit"))
    if len(text) > LINE_CHARS_MAX:
        return
    if not any(map(str.isalpha, written_amount)) and any(
        names_other_unit(part, drug) for part in re.split("[(),]", name)
    ):
        raise other_unit_error(name, unit)
    is_for_each = says_each(name, written_amount)
    if not (is_for_each or may_be_dose(drug)):
        return
    has_count = is_for_each or (unit in ("mg", "ml") and _COUNT_IN_NAME.search(name) is not None)
    amount = amount_text(str(drug.get("amount")), unit)
    try:
        _refuse_size(text, drug, amount, has_count=has_count)
    except StrayNumberError as error:
        _confirm_whole_amount(error, text, amount, choose)


def check_stated_mass(text: str, drug: Mapping[str, Value], choose: Choose) -> None:
    """Do the same for the mass after "=", which may be that of one piece, or contradict the amount before it."""
    unit, mass = str(drug["unit"]), str(drug["mass_g"])
    grams, number = decimal(mass) or 0, decimal(drug["amount"]) or 0
    if unit in GRAMS:
        is_doubtful = grams != number * GRAMS[unit] and "mass_from" not in drug
    else:
        written_mass, _bracket, source = text.rpartition("=")[2].partition("(")
        is_repeated = not {*NUMBER.findall(written_mass)}.isdisjoint(NUMBER.findall(source))  # «= 5 г (по 5 г)»
        is_doubtful = number > 1 and (is_repeated or grams <= _STRONGEST_TABLET_G)
    if is_doubtful:
        amount = amount_text(mass, "g")
        _confirm_whole_amount(_doubt_amount(text, amount), text, amount, choose)


def names_other_unit(remark: str, drug: Mapping[str, Value]) -> bool:
    """Return whether a remark only names a unit that the item does not have: «вес в кг», «кустов», «шт.»."""
    words = meaningful_words(split_words(remark), "amount")
    unit, unused = read_unit(tuple(re.sub("da$", "", word) for word in words))
    if unused or not unit.code:
        return unit.factor != 1 and not unused
    if unit.code in (*GRAMS, "l", "ml"):
        return unit.code != drug.get("unit") or unit.factor != 1
    if unit.code == PIECES:
        return drug.get("unit") in (*GRAMS, "l", "ml") or unit.factor != 1
    return unit.code != drug.get("unit") and _COUNTING_FORM.search(fold(words[-1])) is not None


def other_unit_error(text: str, unit: str) -> UsageError:
    return UsageError(
        "{text} names another unit than {unit}; give each row its unit in a column of units", text=text, unit=_(unit)
    )


def says_each(remark: str, amount: str = "") -> bool:
    """Return whether a remark says that the amount beside it is that of each package. «по акту» does not."""
    repeats_amount = not {*NUMBER.findall(amount.replace(",", "."))}.isdisjoint(
        NUMBER.findall(remark.replace(",", "."))
    )
    if repeats_amount and is_per_package(detach_suffixes(remark)):  # «по 15 г» beside 15
        return True
    return _EACH_IN_NAME.search(fold(remark)) is not None


def may_count_doses(remark: str, drug: Mapping[str, Value]) -> bool:
    """Return whether a remark such as «4 упаковки» stands beside what may be the size of one dose or vial."""
    has_count = _COUNT_IN_NAME.search(remark) and (find_phrases("tablet", remark) or find_phrases("pieces", remark))
    return may_be_dose(drug) and bool(has_count or find_phrases("packages", remark))


def may_be_dose(drug: Mapping[str, Value]) -> bool:
    """Return whether an item's amount may be the size of one tablet or vial."""
    return drug.get("unit") in ("mg", "ml") or _is_as_light_as_tablet(drug)


def _confirm_whole_amount(error: StrayNumberError, text: str, amount: str, choose: Choose) -> None:
    question = _("{text}: is {amount} all that was seized, in all packages together?")
    confirm_or_raise(error, question.format(text=text, amount=amount), _("yes, and keep the text as written"), choose)


def _names_one_of_many(text: str) -> bool:
    """Return whether a text is like «в пакетах, в пакете 2 г» or «расфасованный, 1 пакет 2 г»."""
    containers = find_phrases("container or portion", cut_phrases(text, find_phrases("gross or net", text)))
    stems = [phrase.last_word[:3] for phrase in containers]
    return len(set(stems)) < len(stems) or bool(find_phrases("divided", text) and find_phrases("one container", text))


def _weighs_container(text: str) -> bool:
    """Return whether a text is like «сумка 5 кг с героином»."""
    phrases = [] if find_phrases("gross", text) else find_phrases("weighed with its content", text)
    return any(concepts(phrase.after) for phrase in phrases)


def _misfits_gross_mass(text: str, drug: Mapping[str, Value], declared: Sequence[str]) -> bool:
    """Return whether the gross mass beside a net one may be a slip, or that of another lot."""
    net_grams = (decimal(drug.get("amount")) or 0) * GRAMS.get(str(drug.get("unit")), 0)
    for reading in filter(None, map(read_amount, declared)):
        digits, (unit, _factor), is_plain = reading.value
        if unit not in GRAMS or not net_grams:
            continue
        masses = (Decimal(number) * GRAMS[unit] for number in ([digits] if is_plain else readings(digits)))
        if not any(gross * _LEAST_NET_SHARE <= net_grams <= gross for gross in masses):
            return True
        if len(find_phrases("container or portion", cut_phrases(text, find_phrases("gross or net", text)))) > 1:
            return True
    return False


def _repeats_box(text: str, drug: Mapping[str, Value]) -> bool:
    """Return whether a line is only what a medicine's box says, as «Лирика 300 мг» is."""
    substance = str(drug.get("substance"))
    is_medicine = counted_form(substance, "") == "tablet" and substance != "mdma"
    is_named = bool(concepts(fold(text)))  # the cell of an amount holds a total
    is_weighed = labels_amount("mass label", text) or drug.get("form") in ("powder", "crystal")
    return is_medicine and is_named and _is_as_light_as_tablet(drug) and not is_weighed


def _is_as_light_as_tablet(drug: Mapping[str, Value]) -> bool:
    unit = str(drug.get("unit"))
    return unit in GRAMS and (decimal(drug.get("amount")) or 0) * GRAMS[unit] <= _STRONGEST_TABLET_G


def _refuse_size(text: str, drug: Mapping[str, Value], amount: str, *, has_count: bool = False) -> None:
    """Raise StrayNumberError if an amount may be that of one tablet or package, or the sum of two masses."""
    unit, is_in_tablets = str(drug.get("unit")), bool(find_phrases("tablet", text))
    if unit in ("tablet", "package"):  # «трамадол-225 таблетки», "tramadol 10 talik pachka"
        may_be_size = _may_count_milligrams(text, drug) or _is_adjective(text) or bool(_PACK_SIZE.search(text))
    elif counted_form(str(drug.get("substance")), "") == "tablet" and _GRAMS_AND_STRENGTH.search(fold(text)):
        may_be_size = True
    elif has_two_listed_masses(text):  # «1 кг, 950 г нетто»
        if find_phrases("gross", text) or find_phrases("net label", text):  # so their sum is not proposed
            raise UsageError("{text}: give only the net mass, or write one mass without the comma", text=text)
        may_be_size = any(find_phrases(kind, text) for kind in ("total", "approximate", "container or portion"))
    elif _measures_containers(text, drug):
        may_be_size = True
    elif labels_amount("total", text) or labels_amount("quantity", text):
        may_be_size = False
    elif _may_be_capacity(text, unit) or (is_in_tablets and _is_as_light_as_tablet(drug)):
        may_be_size = True
    elif labels_amount("mass label", text):
        may_be_size = False
    else:
        is_medicine = counted_form(str(drug.get("substance")), "") == "tablet"
        is_dose = unit == "mg" or (is_medicine and _is_as_light_as_tablet(drug))
        may_be_size = (is_dose and bool(find_phrases("container", text))) or has_count or _has_uncounted_packages(text)
    if may_be_size:
        raise _doubt_amount(text, amount)


def _may_count_milligrams(text: str, drug: Mapping[str, Value]) -> bool:
    """Return whether a number of tablets stands where their strength does, or has a fraction other than a half."""
    digits = str(drug.get("amount"))
    if (decimal(digits) or 0) * 2 % 1:
        return True
    if digits not in map("".join, _NAMED_STRENGTH.findall(text)) or _AGREEING_COUNT.search(text):
        return False
    return may_be_strength(digits, str(drug.get("substance"))) if concepts(fold(text)) else digits in STRENGTHS


def _measures_containers(text: str, drug: Mapping[str, Value]) -> bool:
    """Return whether a text is like «общий вес свертков» or «марихуана в мешках общим объемом 50 л»."""
    is_plant = USUAL_FORMS.get(str(drug.get("substance"))) == "plant"
    if is_plant and drug.get("unit") in ("l", "ml") and find_phrases("container", text):
        return True
    return bool(find_phrases("mass of a container", cut_phrases(text, find_phrases("gross or net", text))))


def _doubt_amount(text: str, amount: str) -> StrayNumberError:
    return StrayNumberError(
        "{text}: {amount} may not be the amount that was seized; an accepted form is: {example}",
        text=text,
        amount=amount,
        example=_EXAMPLE,
    )


def _may_be_capacity(text: str, unit: str) -> bool:
    """Return whether an amount may say what a container can hold: «в банке 3 л», "50 kg lik qopda"."""
    is_adjective = _is_adjective(text) or bool(find_phrases("capacity", text))
    return bool(find_phrases("container", text)) and (unit in ("l", "ml") or is_adjective)


def _is_adjective(text: str) -> bool:
    return bool(find_phrases("adjective ending", detach_suffixes(text)))


def _has_uncounted_packages(text: str) -> bool:
    """Return whether a text has packages in the plural without their number, as "5 grammlik paketlar" does."""
    containers = find_phrases("container", split_amount_qualifiers(text).text)
    plurals = (phrase for phrase in containers if phrase.last_word.endswith(("lar", "lari", "i", "s")))
    return any(phrase.before[-1:] != ["in"] and not phrase.last_word.endswith(("gi", "quti")) for phrase in plurals)
