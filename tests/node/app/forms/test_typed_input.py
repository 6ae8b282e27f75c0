"""Forms, `add`, searches and imports read what people type in the same way; imports take nothing relative."""

from contextlib import suppress
from datetime import datetime
from decimal import Decimal
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from keys.errors import UsageError
from ledger.search.best_fit import find_partial_matches
from ledger.search.index import Hit
from ledger.search.language.moments import span, typed_moments
from ledger.search.language.periods import parse_period
from ledger.search.query import parse_query, with_period
from node.app.core.interaction import choose
from node.app.forms.normalize import fill_record, fill_step
from node.app.forms.parse_values import item_of, parse_item_with_checks, time_of
from node.app.forms.plates import plate_of
from node.app.forms.regions import place_of
from node.cli.terminal.prompter import TerminalPrompter
from node.text import i18n
from node.text.labels import amount_text
from protocol.schema import record_problems
from tests.support.name_index import Index
from tests.support.typed_seizure import ITEM, NOW, OWNER, nobody, seizure  # NOW: Friday, 2026-12-18 18:20


@pytest.mark.parametrize(
    ("texts", "time", "whole"),
    [
        ("23:40|вчера в 23:40|kecha soat 23:40 da|Кеча 23.40|yesterday at 11:40 pm", "2026-12-17T23:40", False),
        ("17.12 23:40|17 декабря в 23 ч. 40 мин.|23:40 17-dekabr|в четверг 23-40", "2026-12-17T23:40", False),
        ("15 декабря|15-dekabr|December 15th|seshanba", "2026-12-15T00:00", False),
        ("25 дек.|25.12", "2025-12-25T00:00", False),
        ("2 часа назад|2 soat oldin|120 minutes ago", "2026-12-18T16:20", False),
        ("2025-yil 12-yanvar|2025 йил 12 январь|«12» января 2025 г.|12.01.2025й.", "2025-01-12T00:00", True),
        ("2025-yil 12-yanvar soat 9:05|12 января 2025 года в 9.05|12.01.2025г. в 09:05", "2025-01-12T09:05", True),
    ],
)  # fmt: skip
def test_a_time_means_the_same_everywhere(texts, time, whole):
    right = time + ":00+05:00"
    for text in texts.split("|"):
        assert seizure(seized_at=text)["seized_at"] == right, text
        assert right.startswith(time_of(text, NOW, nobody, or_day=True))
        query = parse_query(f"since:{text} denov", NOW)
        assert query.since_ms == datetime.fromisoformat(right).timestamp() * 1000, text
        assert query.exact == parse_query("denov", NOW).exact
        imported = fill_record("seizure", seizure() | {"seized_at": text}, OWNER, NOW, nobody, typed=False)
        assert imported["seized_at"] == (right if whole else text)
        assert bool(record_problems("seizure", imported)) != whole


@pytest.mark.parametrize(
    ("text", "time"),
    [("March 5, 2024", "2024-03-05T00:00"), ("14.03.2025, 22:40", "2025-03-14T22:40"),
     ("вчера, 23:40", "2026-12-17T23:40"), ("14.03.2025 22:40,", "2025-03-14T22:40"), ("2026-03,", "2026-03-01T00:00")],
)  # fmt: skip
def test_a_comma_does_not_cut_a_time_in_a_query(text, time):
    meant = parse_query(f"since:{time} denov", NOW)
    assert parse_query(f"since:{text} denov", NOW) == parse_query(f'since:"{text}" denov', NOW) == meant


@pytest.mark.parametrize("text", ["since:,", "until:,, denov"])
def test_a_comma_alone_is_no_time(text):
    with pytest.raises(UsageError, match="is not a valid time"):
        parse_query(text, NOW)


def test_a_deadline_lies_ahead_and_a_birthday_needs_its_year():
    assert fill_step("rfi", "delay", {"until": "09:00"}, NOW)["until"] == "2026-12-19T09:00:00+05:00"
    window = fill_record("operation", {"window": {"from": "18:00", "to": "04:00"}}, OWNER, NOW)["window"]
    assert window == {"from": "2026-12-18T18:00:00+05:00", "to": "2026-12-19T04:00:00+05:00"}
    assert fill_record("person", {"date_of_birth": "15 мая"}, OWNER, NOW)["date_of_birth"] == "15 мая"


def test_figures_are_asked_for_by_a_period_alone():
    assert parse_query(with_period("вчера", NOW), NOW) == parse_query("since:2026-12-17 until:2026-12-17", NOW)
    assert parse_query(with_period("март 2025", NOW), NOW) == parse_query("since:2025-03 until:2025-03", NOW)
    assert with_period("geroin za dekabr", NOW) == "since:2026-12-01 until:2026-12-31 geroin"
    assert with_period("dekabr geroin", NOW) == "since:2026-12-01 until:2026-12-31 geroin"
    assert with_period("last week Karimov", NOW) == "since:2026-12-07 until:2026-12-13 Karimov"
    kept = ("marixuana", "Maya Karimova", "Damas 2019", '"this month"', "since:2025 may", "05.12")
    assert tuple(with_period(words, NOW) for words in kept) == kept


@pytest.mark.parametrize(
    ("first", "last", "texts"),
    [
        ("2026-12-01", "2026-12-31", "this month|за декабрь|в этом месяце|за текущий месяц|shu oy|dekabr oyi uchun"),
        ("2026-11-01", "2026-11-30", "last month|за прошлый месяц|o'tgan oy|ўтган ой|ноябрь месяц|2026-11|in November"),
        ("2026-12-07", "2026-12-13", "last week|на прошлой неделе|o‘tgan hafta"),
        ("2026-12-14", "2026-12-20", "this week|за эту неделю|bu hafta"),
        ("2025-01-01", "2025-12-31", "2025|last year|за 2025 год|2025 г.|2025-yil|в прошлом году|o‘tgan yil"),
        ("2026-07-01", "2026-09-30", "last quarter|Q3|3 квартал|III квартал 2026 года|2026-yil 3-chorak|3rd quarter"),
        ("2026-12-12", "2026-12-18", "last 7 days|за последние 7 дней|oxirgi 7 kun|за 7 дней"),
        ("2026-09-19", "2026-12-18", "the last 3 months|so‘nggi 3 oy"),
        ("2026-12-01", "2026-12-15", "с 1 по 15 декабря|from 1 to 15 December|1-dekabrdan 15-dekabrgacha"),
        ("2026-03-01", "2026-03-15", "01.03.2026 - 15.03.2026"),
        ("2025-03-01", "2025-05-31", "с марта по май 2025|from March to May 2025"),
        ("2026-03-01", "2026-12-18", "since March|с марта|martdan beri"),
        ("2025-01-01", "2025-09-30", "за 9 месяцев 2025 года|2025 yilning 9 oyida|first nine months of 2025|9M 2025"),
        ("2025-01-01", "2025-09-30", "по итогам 9 мес. прошлого года|o‘tgan yil to‘qqiz oylik|январь-сентябрь 2025 г."),
        ("2026-01-01", "2026-09-30", "за 9 месяцев|девять месяцев т.г.|9 oy|joriy yilning 9 oyi|I-III кварталы|Q1-Q3"),
        (
            "2025-01-01",
            "2025-06-30",
            "I полугодие 2025|в первом полугодии 2025 года|за полугодие 2025|1-е полугодие 2025",
        ),
        ("2025-01-01", "2025-06-30", "H1 2025|first half of 2025|2025-yil 1-yarim yillik|2025 yilning birinchi yarmi"),
        ("2026-07-01", "2026-12-31", "второе полугодие|во 2 полугодии|second half of the year|ikkinchi yarim yillik"),
        ("2026-01-01", "2026-06-30", "прошлое полугодие|за 6 месяцев|last half-year|биринчи ярим йиллик"),
        ("2025-01-01", "2025-03-31", "январь-март 2025|Jan – Mar 2025|2025 yil yanvar-mart oylari|01.2025-03.2025"),
        ("2025-01-01", "2025-03-31", "1 кв. 2025|первый квартал 2025|2025 Q1|Q1/2025|2025 yilning 1-choragi|1кв 2025"),
        ("2025-03-01", "2025-03-31", "01.03.2025-31.03.2025|01.03-31.03.2025|2025-03-01..2025-03-31|03.2025|2025 mart"),
        ("2025-03-01", "2025-03-31", "март прошлого года|2025-yil mart oyida|за период с 01.03.2025 по 31.03.2025"),
        ("2025-03-01", "2025-03-15", "1-15 марта 2025|March 1-15, 2025|2025-yil 1-martdan 15-martgacha|01-15.03.2025"),
        ("2025-03-01", "2025-03-15", "2025 yil 1-15 mart|between 1 and 15 March 2025|2025-03-01 - 2025-03-15"),
        ("2026-12-01", "2026-12-31", "с 1 по 31 декабря|1-31 dekabr"),
        ("2025-11-01", "2026-02-28", "ноябрь-февраль 2026|с ноября 2025 по февраль|2025 yil noyabr - 2026 yil fevral"),
        ("2024-01-01", "2025-12-31", "2024-2025|за 2024–2025 гг.|2024-2025 yillar"),
        ("2026-01-01", "2026-12-18", "с начала года|с начала 2026 года|yil boshidan beri|йил бошидан|year to date|YTD"),
        ("2026-01-01", "2026-12-18", "since the start of the year|с начала текущего года|с января по настоящее время"),
        ("2026-11-19", "2026-12-18", "за месяц|за последний месяц|past month|oxirgi bir oy|last 30 days"),
        ("2026-06-19", "2026-12-18", "за полгода|последние шесть месяцев|oxirgi yarim yil"),
        ("2026-12-17", "2026-12-18", "since yesterday|from yesterday to today"),
    ],
)
def test_a_period_is_read_as_people_say_it(first, last, texts):
    read = {text: tuple(map(str, parse_period(text, NOW) or ())) for text in texts.split("|")}
    assert read == dict.fromkeys(read, (first, last))


@pytest.mark.parametrize(
    "text",
    [
        "",
        "month",
        "с 15 по 1 декабря",
        "31 ноября",
        "01/02/2026",
        "Q3 0000",
        "25 год",
        "5 квартал",
        "3 полугодие",
        "13 месяцев 2025",
        "2025-2024",
        "12-15",
        "01-03-2025",
        "90-123-45-67",
        "5 г",
        "first",
    ],
)
def test_what_is_no_clear_period_is_none(text):
    assert parse_period(text, NOW) is None


def test_nine_months_are_last_years_until_september_begins():
    august_ms = NOW - 120 * 86_400_000
    assert [*map(str, parse_period("за 9 месяцев", august_ms))] == ["2025-01-01", "2025-09-30"]


@pytest.mark.medium
def test_no_jumble_of_the_words_of_periods_gives_one_that_ends_before_it_begins():
    text = "с по - dan 1 31 0001-01 9999-12 2025 31.12.9999 29 февраля last 99 years q1 вчера завтра ² ١٢"
    words = [*text.split(), "0", "h2", "кв", "полугодие", "мес", "начала"]
    random = Random(1)
    periods = [parse_period(" ".join(random.choices(words, k=random.randint(1, 4))), NOW) for _ in range(1000)]
    assert {days[0] <= days[1] for days in periods if days} == {True}


@pytest.mark.parametrize(
    ("read", "text"),
    [
        (lambda text, choose: time_of(text, NOW, choose, or_day=True), "05.12"), (place_of, "граница с Афганистаном"),
        (item_of, "марихуана 2 стакана"), (item_of, "geroin 2,350 g kukun"),
        (parse_item_with_checks, "geroin 2350 kg kukun"),
    ],
)  # fmt: skip
def test_enter_takes_nothing_where_nothing_is_likeliest(read, text, monkeypatch):
    enters = iter([""] * 9)
    monkeypatch.setattr(TerminalPrompter, "is_present", lambda _self: True)
    monkeypatch.setattr("node.cli.terminal.prompter.line", lambda _prompt: next(enters))
    with pytest.raises(StopIteration):
        read(text, choose)


def test_enter_takes_the_drug_that_is_named():
    assert item_of("гашиш плитка 200 г", lambda *_: 0)["substance"] == "hashish"


@pytest.mark.parametrize(("text", "grams"), [("2 кг 350 гр", "2350"), ("2kg 50g", "2050"), ("2,35 кг", "2350")])
def test_a_weight_means_the_same_everywhere(text, grams):
    i18n.use("ru")
    assert seizure(items=f"героин {text} порошок")["items"][0]["mass_g"] == grams
    assert seizure(items=[ITEM | {"amount": text, "unit": "g"}])["items"][0]["mass_g"] == grams
    assert fill_step("evidence", "take", {"net_mass_g": text}, NOW) == {"net_mass_g": grams}


@pytest.mark.parametrize("code", ["en", "ru", "uz"])
@pytest.mark.parametrize("typed", [True, False])
def test_three_digits_after_a_comma_are_asked_about_in_every_language(code, typed):
    i18n.use(code)
    for items in ([ITEM | {"amount": "2,410"}], "geroin 2,410 g kukun"):
        with pytest.raises(UsageError, match="2410"):
            fill_record("seizure", {"items": items}, OWNER, NOW, nobody, typed=typed)


@pytest.mark.parametrize(
    ("code", "amount", "unit", "text"),
    [("uz", "2.410", "g", "2 g 410 mg"), ("ru", "2.050", "kg", "2 кг 50 г"), ("ru", "2410.5", "g", "2410,5 г"),
     ("en", "2.000", "kg", "2 kg"), ("en", "0.840", "kg", "0.840 kg"), ("en", "40", "tablet", "40 tablets")],
)  # fmt: skip
def test_an_amount_is_shown_so_that_it_reads_one_way(code, amount, unit, text):
    i18n.use(code)
    assert amount_text(amount, unit) == text


@given(st.sampled_from(i18n.LANGUAGES), st.decimals(0, 1200, places=3), st.sampled_from(["kg", "g", "mg", "l", "ml"]))
@pytest.mark.medium
def test_an_amount_that_is_shown_is_read_back_without_a_question(code, amount, unit):
    i18n.use(code)
    item = item_of(f"geroin {amount_text(str(amount), unit)} kukun", nobody)
    assert (Decimal(item["amount"]), item["unit"]) == (amount, unit)


@pytest.mark.parametrize("text", ["70\u00a0В\u00a0403\u00a0КА", "\u200e70\u202fB\u2011403 KA\u200b", "7О В 4О3 КА"])
def test_a_pasted_plate_is_a_plate(text):
    assert plate_of(text) == seizure(vehicles=text)["vehicles"][0] == "70B403KA"


PIECES = (
    "12", "31", "0000", "9999", "99999", "24:00", "05.12", *"0²٣.,:-+\"'*(", "mart", "kecha", "yil", "hafta", "oldin",
    "kg", "g", "geroin", "Karimov",
    "o‘g‘li", "Д.", "ь", "Ş", "plate:", "phone:", "tag:", "since:", "NEAR", " ", " ", " ", " ",
)  # fmt: skip


@given(st.lists(st.sampled_from(PIECES) | st.text(max_size=2), max_size=10).map("".join))
@pytest.mark.medium
def test_any_text_is_read_or_refused(text):
    for moment in typed_moments(text, NOW):
        assert datetime.fromisoformat(moment)
    with suppress(UsageError):
        span("since", text, NOW)
    with suppress(UsageError):
        parse_item_with_checks(text, lambda *_: 0)
    with suppress(UsageError):
        seizure(items=[ITEM | {"amount": text}], vehicles=text)
    try:
        parse_query(text, NOW)
    except UsageError:
        return
    nearest(text)


PEOPLE = [
    "Норматов Шерзод", "Каримова Д.", "Иванов И.И.", "Normatov Sherzod Karim o‘g‘li", "Норматов Олим", "Каримова Т.",
    "geroin, тел. 90 123 45 67", "Рустамов Камол Алиевич",
]  # fmt: skip
INDEX = Index([[text] for text in PEOPLE])


def nearest(text):
    def find(query, most):
        return [Hit(at, bytes([at])) for at in INDEX.matching(query)][:most]

    query = parse_query(text, NOW)
    return [
        (fit.hit.arrival, " ".join(fit.words)) for fit in find_partial_matches(text, query, find(query, 9), 9, find)
    ]


@pytest.mark.parametrize(
    ("text", "fits"),
    [
        ("НОРМАТОВ ШЕРЗОД КАРИМОВИЧ", [(3, "НОРМАТОВ ШЕРЗОД КАРИМОВИЧ"), (0, "НОРМАТОВ ШЕРЗОД")]),
        ("Rustamov Kamol Ali o'g'li", [(7, "Rustamov Kamol Ali o'g'li")]),
        ("Karimova Dilnoza", [(1, "Karimova D.")]), ("Иван Иванов 1984 г.р.", [(2, "Иванов И.")]),
        ("Рустамов К.А.", [(7, "Рустамов К.")]), ("Рустамов по кличке Кора", [(7, "Рустамов")]),
        ("Норматов Олим phone:901234567", [(6, "901234567"), (4, "Норматов Олим")]),
        ("hecnfvjd", [(7, "рустамов")]), ("Норматов Олим", []), ("geroin Toshpo‘latov", []),
    ],
)  # fmt: skip
def test_more_words_never_hide_a_person(text, fits):
    assert nearest(text) == fits
