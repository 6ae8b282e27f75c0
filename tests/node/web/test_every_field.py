"""The page sets whatever `hamkor add`, `fix`, `tag` and `link` can: each field of each type, down to its parts."""

import re
from collections.abc import Iterator
from typing import Any

import pytest

from node.text.labels import LABELS, is_bookkeeping
from protocol.schema import resolve, type_names, type_schema
from tests.support.page_world import AGREE, Units, Window, entered_window, form_inputs, running_units

pytestmark = pytest.mark.live
# Two answers for each field, by its name or else by its kind: one to write, and one to correct it with.
TYPED = {
    "text": ("Lochin", "Burgut"), "narrative": ("Seen at night", "Seen by day"), "unit": ("oct", "imt-4"),
    "agency": ("scc", "mia"), "time": ("14.03.2025 22:40", "15.03.2025 21:10"), "date": ("2019-05-17", "2020-06-18"),
    "region": ("Buxoro", "Andijon"), "country": ("Turkmenistan", "Kazakhstan"), "amount": ("250", "260"),
    "phone": ("90 123 45 67", "91 765 43 21"), "plate": ("01 A 777 BC", "30 K 923 EN"), "count": ("0", "50"),
    "position": ("39.77, 64.42", "Asaka"), "radius_m": ("2000", "3000"), "counts": ("cars 40", "cars 41"),
    "valid_until": ("+5h", "+6h"), "due_at": ("+5h", "+6h"), "officer": ("Karimov", "Tosheva"),
    "window.to": ("+3h", "+4h"), "window.from": ("+1h", "+2h"), "period.to": ("16.03.2025 08:00", "17.03.2025 08:00"),
    "imei": ("490154203237518", "356938035643809"), "imsi": ("434051234567890", "434071234567890"),
    "vin": ("XWB3L32EDCA123456", "XWB3L32EDCA654321"), "hs_code": ("1302", "2939"), "tags": ("north", ""),
    "record_type": ("intel", "alert"), "review_months": ("12", "24"), "closed_days": ("0", "30"),
    "recipients": ("scc", "mia"), "review_at": ("2090", "2091"),
    "targets": ("01 A 777 BC", "30 K 923 EN"), "names": ("Saidov Rustam (Latin)", "Саидов Рустам (cyrillic)"),
    "items": ("tramadol 500 tablets = 120 g (scale) 80%", "geroin 2 kg kukun = 1950 g (laboratory) 61,5%"),
    "own": ("shift = night; late", "shift = day"),
}  # fmt: skip
RECIPIENTS = "handling.recipients"  # naming any would seal the record
STEP_FIELDS = ("tags", "links")  # a correction does not change them


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("fields"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


@pytest.fixture(scope="module")
def seizures(units: Units) -> list[str]:
    words = ("add", "seizure", "region=UZ-SU", "items=opiy 5 g kukun", "--yes")
    return [units.write("karimov", *words, f"seized_at=0{day}.02.2024 10:00") for day in (1, 9)]


def schema_parts(schema: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """Yield the path and schema of each part of a record that a person states. A list adds nothing to the path."""
    if resolve(schema).get("type") == "array":
        yield from schema_parts(resolve(schema)["items"], path)
        return
    if path:
        yield path, schema
    for name, part in resolve(schema).get("properties", {}).items():
        if not is_bookkeeping(name) and not name.startswith("import_"):
            yield from schema_parts(part, f"{path}.{name}".lstrip("."))


def value_at(value: Any, path: str) -> Any:
    for name in path.split("."):
        value = value[0] if isinstance(value, list) else value
        value = value.get(name) if value else None
    return value


def fill_in(type_name: str, screen: str, turn: int, seizures: list[str]) -> dict[str, Any]:
    """Return the form on a screen with answer number `turn` in each of its inputs."""
    typed = TYPED | {"record": [id_[:10] for id_ in seizures], "links": (f"{seizures[0][:10]}, paid by", "")}
    typed |= {"place": ("Olot, Buxoro", "Asaka, Andijon")} if type_name == "seizure" else {}
    form: dict[str, Any] = form_inputs(screen)
    for path, schema in schema_parts(type_schema(type_name)):
        if f'name="{path}"' in screen:
            kind = schema.get("$ref", "").rpartition("/")[2]
            codes = [code for code in resolve(schema).get("enum", ()) if code not in ("update", "cancel")]
            answers = typed.get(path) or typed.get(path.rpartition(".")[2]) or typed.get(kind) or codes[::-1] * 2
            form[path] = answers[turn]
    return form


@pytest.mark.slow
@pytest.mark.parametrize("type_name", type_names())
def test_every_part_of_every_field_is_set_and_corrected(
    units: Units, window: Window, seizures: list[str], type_name: str
) -> None:
    def show() -> Any:
        record = units.run("tosheva", "show", address.removeprefix("/r/"), "--why=case 7")
        return record["fields"] | {name: record[name] for name in STEP_FIELDS}

    paths = [path for path, _schema in schema_parts(type_schema(type_name)) if path != RECIPIENTS]
    form = fill_in(type_name, window.get(f"/new/{type_name}"), 0, seizures) | {":tlp": "CLEAR", ":choice": "*"}
    form |= {"handling.codes": "H0", RECIPIENTS: ""}
    address = window.send(f"/new/{type_name}", form)
    written = show()
    assert [path for path in paths if value_at(written, path) in (None, [])] == []

    window.send("/purpose", {"why": "case 7", ":back": address})
    screen = window.get(f"{address}/correct")
    assert "nothing was changed" in window.post(f"{address}/correct", form_inputs(screen)).json["dialog"]
    unmarked = fill_in(type_name, screen, 1, seizures) | {"handling.codes": [], RECIPIENTS: ""}
    window.send(f"{address}/correct", unmarked, press=[AGREE])  # to "Lower the mark?"
    corrected = show()
    unchanged = {path for path in paths if value_at(corrected, path) == value_at(written, path)}
    assert unchanged == {*STEP_FIELDS, "links.to", "links.relation", *(["kind"] if type_name == "alert" else [])}

    window.get(address)  # it shows the correction's notices, which are in English
    window.post("/language", {"language": "ru"})
    try:
        window.send("/purpose", {"why": "дело 7", ":back": address})
        text = re.sub("<[^>]*>", " ", window.get(address).partition("<main")[2].partition("</main")[0])
    finally:
        window.post("/language", {"language": "en"})
    assert "История" in text
    words = re.findall(r"\b[a-z_]+\b", text.replace("Seen at night", ""))  # whole words: an id may be "3add41f"
    assert set(words) & set(LABELS) == set()
    assert re.findall(r"[a-z]+_[a-z]+|UZ-[A-Z]{2}|[0-9a-f]{64}|: [+−] ", text) == []


@pytest.mark.medium
def test_tags_and_links_are_added_and_removed(units: Units, window: Window, seizures: list[str]) -> None:
    theirs, other = seizures
    units.write("karimov", "tag", theirs, "theirs")
    window.send(f"/r/{theirs}/tag", {"tags": "north, konvoy"})
    window.send(f"/r/{theirs}/link", {"words": other, "relation": "mentions"})
    screen = window.get(f"/r/{theirs}")
    removable = [value for value in ("north", "theirs", other) if f'name="remove" value="{value}"' in screen]
    assert removable == ["north", other]
    window.send(f"/r/{theirs}/tag", {"remove": "north"})
    window.send(f"/r/{theirs}/link", {"remove": other, "relation": "mentions"})
    record = units.run("tosheva", "show", theirs)
    assert (record["tags"], record["links"]) == (["konvoy", "theirs"], [])


@pytest.mark.medium
def test_link_that_cannot_be_made_is_refused(units: Units, window: Window, seizures: list[str]) -> None:
    sealed = units.write("tosheva", "add", "case", "title=Qora", "--to=oct", "--yes")
    for line, refusal in (
        (f"{sealed[:10]}", "would reveal it"),
        (f"{seizures[0][:10]}, same event", "only two seizures"),
        (f"{seizures[0][:10]}, платил", "cannot name a link"),
    ):
        assert refusal in window.post("/new/case", {"title": "Oq", "links": line}).text
    window.post("/new/case/draft", {"title": "Oq", "links": sealed[:10], ":began": 7})
    assert not units.key("tosheva").with_suffix(".key.drafts").exists()
    assert units.run("tosheva", "find", "Oq")["hits"] == []


@pytest.mark.medium
def test_all_matches_are_tagged_after_one_plan(units: Units, window: Window, seizures: list[str]) -> None:
    form = {"all": "type:seizure until:2024-02-10 since:2024-02"}
    question = window.post("/many/tag", form).json["dialog"]
    form[re.search(r'name="(:text[^"]*)"', question)[1]] = "february"
    assert "records that change: 2" in window.post("/many/tag", form).json["dialog"]
    window.send("/many/tag", form, ["Sign it as shown"])
    assert {row["id"] for row in units.run("tosheva", "find", "tag:february")["hits"]} == {*seizures}


@pytest.mark.medium
def test_proposals_of_one_command_are_one_card(units: Units, window: Window) -> None:
    words = ("add", "seizure", "region=UZ-SU", "items=opiy 5 g kukun", "--yes")
    own = [units.write("tosheva", *words, f"seized_at=0{day}.05.2024 10:00") for day in (1, 5, 9)]
    proposals = units.run("karimov", "fix", *own, "place=Uzun")["ids"]
    screen = window.get("/")
    assert "Proposed corrections: 3" in screen
    assert 'id="proposal-' not in screen
    window.send("/proposals", {"record": proposals[:2], "no": "0"}, ["Sign it as shown"])
    assert [units.run("tosheva", "show", id_)["fields"].get("place") for id_ in own] == ["Uzun", "Uzun", None]


@pytest.mark.medium
def test_undo_withdraws_proposals(units: Units, window: Window) -> None:
    words = ("add", "seizure", "region=UZ-SU", "items=opiy 6 g kukun", "--yes")
    theirs = [units.write("karimov", *words, f"seized_at=0{day}.06.2024 10:00") for day in (1, 5)]
    edition = units.run("tosheva", "fix", *theirs, "place=Uzun")["edition"]
    assert f'value="{edition}"' in window.get("/import")
    screen = window.get(window.send("/import/undo", {"edition": edition}, press=[AGREE]))
    assert "proposals withdrawn: 2" in screen
    assert f'value="{edition}"' not in screen
    assert [units.run("karimov", "show", id_)["proposals"] for id_ in theirs] == [[], []]


@pytest.mark.medium
def test_list_of_cases_shows_a_handover_that_waits(units: Units, window: Window) -> None:
    case = units.write("karimov", "case", "open", "Qirgʻiy")
    units.run("karimov", "case", "give", case, "imt-4", "theirs")
    assert "has not been taken over by imt-4 yet" in window.get("/cases")
