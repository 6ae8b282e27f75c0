"""Every screen and card that an officer can reach is in her language: it has no field name, code or English word."""

import re
from functools import cache
from html import unescape
from urllib.parse import urlsplit

import pytest

from node.system.clock import wall_ms
from node.web.app import ADDRESSES
from protocol.schema import type_names, type_schema
from protocol.zone import written
from tests.support.catalogues import english, forms, translated
from tests.support.page_world import entered_window, running_units

pytestmark = [pytest.mark.live, pytest.mark.medium]
PLATE = "01A777BC"
WORD = re.compile(r"(?<![\w‘’])[A-Za-z_]{2,}(?![\w‘’])")
# Names of products, formats, units and marks, which are the same in every language.
NAMES = {
    "hamkor",
    "excel",
    "csv",
    "json",
    "geojson",
    "unodc",
    "ibm",
    "xls",
    "xlsx",
    "ods",
    "pdf",
    "sha",
    "imei",
    "imsi",
}
NAMES |= {"vin", "tlp", "amber", "red", "green", "clear", "strict", "english", "enter", "ctrl", "esc"}
NAMES |= {"kg", "mg", "gb", "disk", "oct", "imt", "scc", "mia", "sss", "node", "tosheva", "karimov", "sariosiyo"}
NAMES |= {"geroin", "surxondaryo", "posti", "kukun", "test", "km", "minus", "radius", "operator", "mar", "apr", "may"}
QUOTED = re.compile(r"Natural Earth|GeoNames \(CC BY 4.0\)|01 A 777 BC|/media/|since:2020")


def list_words(text):
    return {word.lower() for word in WORD.findall(re.sub(r"\{\w*\}", " ", text))}


@cache
def list_machine_words():
    """Return the words of the English messages and of the schemas, apart from those that Uzbek has too."""
    words, uzbek = set(), set()
    for message in filter(english, translated("uz")):
        words |= list_words(english(message))
        uzbek |= list_words(" ".join(forms(message))) - list_words(english(message))
    for name in type_names():
        words |= list_words(str(type_schema(name)["properties"].keys()))
    return words - uzbek - NAMES


def find_machine_text(html):
    html = QUOTED.sub(" ", re.sub(r"(?s)<(script|style|code|kbd|svg)\b.*?</\1>", " ", html))
    labels = re.findall(r'(?:placeholder|aria-label|title)="([^"]*)"', html)
    lines = [" ".join(unescape(text).split()) for text in (*re.split("<[^>]*>", html), *labels)]
    return {
        line for line in lines if list_words(line) & list_machine_words() or re.search(r"\b[a-z_]+=|[a-z]_[a-z]", line)
    }


def fill(units):
    """Write a record of every type and most steps, all in Russian, so that no Latin word is a user's own."""
    write, seized = (
        units.write,
        (f"seized_at={written(wall_ms() - 60_000)}", "region=UZ-SU", "items=героин 2 кг порошок", f"vehicles={PLATE}"),
    )
    seizure = write("karimov", "add", "seizure", *seized, "suspects=Саидов Рустам 1984", "phones=901234567")
    second = write("tosheva", "add", "seizure", *seized)
    write("tosheva", "fix", seizure, "place=Бойсун")
    write("tosheva", "fix", second, "items=героин 3 кг", "--yes")
    write("tosheva", "add", "person", "names=Саидов Рустам", "role=courier", "citizenship=TJ")
    write("tosheva", "add", "vehicle", f"plate={PLATE}", "country=UZ")
    write("tosheva", "add", "asset", "serial=12", "kind=test_kit")
    write("tosheva", "add", "document", "number=1234567", "kind=driving_licence")
    write("tosheva", "add", "location", "address=Термез, склад")
    write("tosheva", "add", "roster", "unit=imt-4", "officer=Алиев")
    write("tosheva", "add", "sitrep", "unit=imt-4", "period.from=2026-01-01 08:00", "period.to=2026-01-02 08:00")
    write("tosheva", "add", "sop", "title=Досмотр", "version=1")
    write("tosheva", "add", "phone", "msisdn=901234567")
    write("tosheva", "add", "intel", "narrative=Ожидается груз", "report_no=9", "source_grade=B", "info_grade=2")
    write(
        "karimov",
        "op",
        "add",
        "--kind=controlled_delivery",
        "--from=+1h",
        "--to=+8h",
        "--at=38.41,67.96",
        "--radius=2000",
    )
    bag = write(
        "tosheva", "add", "evidence", f"record={second}", "exhibit_no=1", "object=пакет", "net_mass_g=3000", "seal_no=7"
    )
    result = ("--substance=no drug", "--left=2990", "--used=10", "--report=5")
    write("tosheva", "evidence", "result", bag, *result, "--yes")
    write("tosheva", "evidence", "give", bag, "--to=oct", "--seal=7", "--mass=2990", "--yes")
    other = write(
        "karimov",
        "add",
        "evidence",
        f"record={seizure}",
        "exhibit_no=2",
        "object=свёрток",
        "net_mass_g=2000",
        "seal_no=8",
    )
    write("karimov", "evidence", "give", other, "--to=imt-4", "--seal=8", "--mass=2000", "--yes")
    case = write("tosheva", "add", "case", "title=Сокол")
    for member in (seizure, second):
        write("tosheva", "case", "add", case, member)
    write("tosheva", "comment", seizure, "Проверить")
    write("tosheva", "tag", seizure, "важно")
    question = write("tosheva", "ask", "oct", "Известен ли он?", "--urgent")
    write("karimov", "reply", question, "Да, известен", "--sealed", "--yes")
    write("karimov", "ask", "imt-4", "Проезжал ли он?", "--urgent")
    for protection in ((), ("--sealed",)):
        task = write(
            "karimov", "rfi", "task", "--to=imt-4", "--urgency=urgent", "Осмотреть склад", *protection, "--yes"
        )
        units.run("tosheva", "news")
        write("karimov", "retract", task, "Не нужно", "--yes")
    alert = write("karimov", "alert", "send", "--to=imt-4", "--target=01A778BC", "Задержать", "--yes")
    write("karimov", "alert", "send", "--update", alert, f"--target={PLATE}", "--drop-target=01A778BC", "--yes")
    own = write("tosheva", "alert", "send", "--to=oct", "--target=Назаров Бахром 1991", "Задержать", "--yes")
    write("karimov", "alert", "sighting", own, "stopped", "--place=Термез", "--yes")
    marked = (
        "kind=alert",
        "status=actual",
        "to=imt-4",
        "instruction=Задержать",
        "targets=30B444BB",
        "handling.tlp=AMBER",
    )
    write("karimov", "add", "alert", *marked, "--yes")


@pytest.fixture(scope="module")
def window(tmp_path_factory):
    with running_units(tmp_path_factory.mktemp("words"), 1) as units, entered_window(units) as entered:
        fill(units)
        yield entered


def walk(window):
    """Yield each screen that links lead to, from every address without a parameter and from some searches."""
    waiting = [name.removeprefix("GET ") for name in ADDRESSES if name.startswith("GET ") and "{" not in name]
    searches = (PLATE, "01A778BC", "30B444BB", "Саидов Рустам", "героин", "since:2020")
    waiting += (window.send("/find", {"words": words}) for words in searches)
    waiting.append(window.send("/links", {"entity": f"Vehicle:{PLATE}"}))
    seen = set()
    while waiting:
        address = waiting.pop()
        # Each visit to a blank form begins a new draft, and each period leads to the one before it.
        if (name := re.sub(r"/\d{10,}$", "", urlsplit(address).path)) in seen:
            continue
        seen.add(name)
        reply = window.request("GET", address)
        if reply.status == 303:
            waiting.append(reply.headers["location"])
        elif reply.status == 200 and reply.text.lstrip().lower().startswith(("<!doctype", "<aside")):
            yield address, reply.text
            waiting += (unescape(link) for link in re.findall(r'<a [^>]*href="(/[^"#]*)"', reply.text))


@pytest.mark.parametrize("language", ["ru", "uz"])
def test_no_screen_has_a_field_name_a_code_or_an_english_word(window, language):
    window.post("/language", {"language": language})
    screens = dict(walk(window))
    faults = {line: address for address, html in screens.items() for line in find_machine_text(html)}
    assert len(screens) > 50
    assert not faults, "\n".join(f"{address}: {line}" for line, address in faults.items())


def test_called_off_task_is_named_by_its_sender_and_a_sealed_answer_is_shown_itself(window):
    window.post("/language", {"language": "en"})
    screen = window.get("/")
    assert re.search(r"(?s)request to a unit.{,400}from oct, [-\d :]+; its text is withdrawn", screen)
    cards = screen.partition('id="alarms"')[2].partition("</aside>")[0]
    assert ("Да, известен" in cards, "sealed entry" in cards) == (True, False)


def test_machine_text_is_noticed():
    for text in ("to=imt-2", "Подписано: give", "Ответ: hamkor show 978b09c874", "no drug", "valid_until"):
        assert find_machine_text(f"<p>{text}</p>") == {text}
