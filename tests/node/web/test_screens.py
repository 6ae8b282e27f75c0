"""The page's screens and forms, over HTTP, at a running node. What needs a browser is in `tests/browser`."""

import re
from collections.abc import Iterator
from functools import partial
from itertools import cycle
from typing import Any

import pytest

from ledger.search.language.gazetteer import region_codes, region_name
from node.app.core.session import Session
from node.app.forms.normalize import fill_record
from node.app.forms.questions import Answers, questions_of
from node.cli.views import questionnaire
from node.client import connection, open_node
from node.client.writing import write
from node.system.clock import wall_ms
from node.text.notices import Notice
from node.web.core.dialogue import Dialogue, UnansweredError
from node.web.core.rendering import static_files
from node.web.screens.exports import EXPORTS
from protocol.body import encode_record
from protocol.schema import type_names, type_schema
from tests.support.cluster import seeded, until
from tests.support.page_world import (
    AGREE,
    OFFICERS,
    PASSPHRASE,
    PLATE,
    Units,
    Window,
    button,
    buttons,
    form_inputs,
    running_units,
    serving,
)

pytestmark = pytest.mark.live
SEIZURE = {"seized_at": "14.03.2025 22:40", "place": "Termiz", "items": "geroin 2 kg kukun"}


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("page"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        running.fill(45)
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with serving(units) as served:
        served.window.enter()
        yield served.window


def shown(units: Units, address: str) -> Any:
    return units.run("tosheva", "show", address.removeprefix("/r/"))


@pytest.mark.medium
def test_screens_keep_to_their_requests_and_bytes(
    units: Units, window: Window, monkeypatch: pytest.MonkeyPatch
) -> None:
    record = units.run("tosheva", "find", "type:seizure")["hits"][0]["id"]
    requests_max = {
        "/": 21, "/frame": 9, "/board": 5, "/picture": 15, "/handover": 6, "/custody": 3, "/review": 3,
        f"/r/{record}": 5, "/new/seizure": 2, "/new/alert": 3, window.send("/find", {"words": "type:seizure"}): 5,
        window.send("/links", {"entity": f"Vehicle:{PLATE}"}): 4, window.send("/find", {"words": PLATE}): 11,
        "/network": 7, "/cases": 3, "/import": 5,
    }  # fmt: skip
    monkeypatch.setattr("node.web.core.request.STATUS_S", 1e-9)  # as when something has just arrived
    asked, request = [], connection.request
    monkeypatch.setattr(
        connection, "request", lambda path, fields, *wait: asked.append(fields["op"]) or request(path, fields, *wait)
    )
    for address, most in requests_max.items():
        asked.clear()
        html = window.get(address)
        assert asked[0] == "who", "every screen begins with the officer's present certificate"
        assert asked.count("program") <= 1, "whether the node was restarted is asked once"
        assert 0 < len([op for op in asked[1:] if op != "program"]) <= most, (address, asked)
        assert len(html.encode()) <= (48 if address == "/picture" else 28) * 1024, address
        assert sum(len(static_files()[file][0]) for file in set(re.findall('/static/[^"]*', html))) <= 56 * 1024


@pytest.mark.medium
@pytest.mark.parametrize("code", ["uz", "ru"])
def test_no_english_is_left_in_any_form(window: Window, code: str) -> None:
    def phrases() -> set[str]:
        html = "".join(window.get(address) for address in ("/picture", *(f"/new/{name}" for name in type_names())))
        html = re.sub("<a href=[^>]*>[0-9a-f]{7}</a>", "", html)  # an id is the same in every language
        texts = re.findall(r'>([^<]+)<|(?:placeholder|aria-label)="([^"]+)"', html)
        return {text for pair in texts if re.search("[a-z]{3}", text := "".join(pair).strip(" \n*"))}

    english = phrases()
    window.send("/language", {"language": code})
    names = {"English", "O‘zbekcha", "Z. Tosheva", "Ctrl+Enter", "imt-4", "oct", "model", "operator", "radius, m"}
    names |= {"mia/oct A. Karimov", "scc/imt-4 Z. Tosheva"}  # on the cards of urgent requests
    names |= {region_name(region, code).split()[0] for region in region_codes()}
    names |= {name for export in EXPORTS.values() for name in export}
    assert {text for text in english & phrases() if text.rpartition("· ")[2].strip("◆ 12") not in names} == set()


@pytest.mark.medium
def test_fifty_lines_mean_the_same_as_on_the_terminal(
    units: Units, window: Window, monkeypatch: pytest.MonkeyPatch
) -> None:
    times = ["14.03.2024 22:40", "2024-03-18 06:05", "15 декабря 2023 10:00", "2023-yil 12-yanvar 09:30", "22.07.2023"]
    places = ["Sariosiyo posti", "Сариосиё пости", "Термез", "Buxoro", "Андижан", "Фарғона", "Samarqand", "Нукус"]
    plates = ["01 a 777 bc", "01А777ВС", "75 123 ABC", "30-H-482-KA; 10 K 001 AA"]
    people = ["Saidov Rustam", "Саидов Рустам", "Ғаниев Ўткир", "G‘aniyev O‘tkir; Ким Олег"]
    items = [
        "geroin 24,35 kg kukun", "героин 2 кг 350 гр порошок", "гашиш 250 г кукун", "tramadol 400 tabletka",
        "опий 1,5 кг жидкость", "heroin 0.5 g powder", "трамадол 30 таблеток", "opiy 12 g kukun; geroin 3 g kukun",
        "метамфетамин 410 г кристаллы", "kokain 7 gramm kukun",
    ]  # fmt: skip
    session = Session(home_option=units.nodes["tosheva"].home.path, key_option=units.key("tosheva"))
    for time, place, plate, person, item in zip(cycle(times), cycle(places), cycle(plates), cycle(people), items):
        typed = iter([time, place, plate, "", person, "", item, "", "", "", ""])
        monkeypatch.setattr(questionnaire, "line", lambda *_, typed=typed: next(typed))
        questions, answers = questions_of("seizure", wall_ms()), Answers("seizure", kept=False)
        questionnaire.ask_all(session, questions, answers, again=True)
        form = {"seized_at": time, "place": place, "vehicles": plate, "suspects": person, "items": item}
        on_terminal = fill_record("seizure", answers.fields(questions), OFFICERS["tosheva"], wall_ms())
        assert shown(units, window.send("/new/seizure", form))["fields"] == on_terminal


@pytest.mark.medium
def test_line_that_reads_two_ways_is_asked_about(units: Units, window: Window) -> None:
    form = SEIZURE | {"items": ["opiy 5 g kukun", "geroin 1.020 kg kukun"]}
    refusal = window.post("/new/seizure", form).json
    assert refusal["line"] == ["items", 1]
    address = window.send("/new/seizure", form | {":items": ["", next(iter(buttons(refusal["html"]).values()))]})
    assert [item["mass_g"] for item in shown(units, address)["fields"]["items"]] == ["5", "1020"]
    assert window.post("/new/seizure", SEIZURE | {"place": ""}).json["line"] == ["place", 0]
    assert "On record" in window.post("/new/seizure/line", {"name": "vehicles", "text": "01 в 204 са"}).json["html"]


@pytest.mark.medium
def test_form_that_comes_twice_is_signed_once(window: Window) -> None:
    first, again, other = (window.send("/new/case", {"title": "twice", ":once": once}) for once in "aab")
    assert first == again != other


@pytest.mark.medium
def test_draft_is_offered_again_until_it_is_sent_or_secret(units: Units, window: Window) -> None:
    form, drafts = SEIZURE | {":began": 7, "seized_at": "now"}, units.key("tosheva").with_suffix(".key.drafts")
    window.post("/new/seizure/draft", form | {"items": "geroin 24,"})
    assert "?draft=7" in window.get("/new/seizure")
    assert form_inputs(window.get("/new/seizure?draft=7"))["items"] == ["geroin 24,", ""]
    for secret in ({":readers": "oct"}, {":tlp": "RED"}):
        window.post("/new/seizure/draft", form)
        assert drafts.exists()
        window.post("/new/seizure/draft", form | secret)
        assert not drafts.exists()
    window.send("/new/seizure", form | SEIZURE)
    window.post("/new/seizure/draft", form)
    assert not drafts.exists()


@pytest.mark.medium
def test_correction_changes_only_what_was_changed(units: Units, window: Window) -> None:
    address = window.send("/new/seizure", SEIZURE | {"narrative": "one\r\ntwo\u00a0", "suspects": "Kim Oleg"})
    form = form_inputs(window.get(f"{address}/correct"))
    assert "nothing was changed" in window.post(f"{address}/correct", form).json["dialog"]
    units.write("tosheva", "fix", address[3:], "narrative=meanwhile", "suspects=Kim Igor")
    window.send(f"{address}/correct", form | {"items": "geroin 3 kg kukun", "suspects": "Kim Olga"})
    view = shown(units, address)
    assert (view["fields"]["narrative"], view["fields"]["items"][0]["mass_g"]) == ("meanwhile", "3000")
    assert "IN CONFLICT" in window.get(address)
    chosen = view["conflicts"]["suspects"][1]
    window.send(f"{address}/step/settle", {"field": "suspects", "entry": chosen["op"]})
    assert shown(units, address)["fields"]["suspects"] == chosen["value"]


@pytest.mark.medium
def test_proposal_and_twin_take_one_button(units: Units, window: Window) -> None:
    fields = SEIZURE | {"seized_at": "20.05.2022 10:00", "vehicles": "40A111AA"}
    address = window.send("/new/seizure", fields)
    twin = units.write(
        "karimov", "add", "seizure", "region=UZ-SU", *(f"{name}={text}" for name, text in fields.items())
    )
    proposal = units.write("karimov", "fix", address[3:], "place=Denov")
    assert {twin, proposal} <= set(re.findall("[0-9a-f]{64}", window.get(address)))
    window.send(f"/r/{proposal}/step/accept", {"no": "0"})
    assert "The same seizure?" not in window.get(window.send(f"{address}/step/same", {"other": twin, "no": "0"}))
    assert shown(units, address)["fields"]["place"] == "Denov"
    assert "The same seizure?" in window.post("/new/seizure", fields).json["dialog"]


@pytest.mark.medium
def test_alert_is_read_only_when_a_window_says_so_and_its_end_stands_first(units: Units, window: Window) -> None:
    def progress(record: str) -> Any:
        return units.nodes["tosheva"].ask("progress", records=[bytes.fromhex(record)])["rows"][0]["units"][0]

    hidden, seen = (units.write("karimov", "alert", "send", "--to=imt-4", text) for text in ("hidden", "seen"))
    assert f'data-unread="{hidden}"' in window.get("/")
    window.post(f"/r/{seen}/read")
    until(lambda: progress(seen)["read_ms"], "read")
    assert progress(hidden)["read_ms"] is None
    window.send(f"/r/{seen}/step/ack")
    assert progress(seen)["acknowledged_ms"]
    form = {"kind": "alert", "status": "actual", "to": "oct", "targets": "60C414DA", "instruction": "Stop 60C414DA"}
    own = window.send("/new/alert", form)
    window.send(f"{own}/step/cancel", {"reason": "Child found"})
    for address in (own, window.send("/find", {"words": "60C414DA"})):
        assert re.search("(?s)CANCELLED[^<]*Child found.*Stop 60C414DA", re.sub("</?a[^>]*>", "", window.get(address)))


@pytest.mark.medium
def test_seen_covers_only_what_the_screen_showed(units: Units, window: Window) -> None:
    units.write("karimov", "add", "case", "title=before the look")
    cursor = re.search(r'name="cursor" value="(\d+)"', window.get("/"))[1]
    units.write("karimov", "add", "case", "title=after the look")
    assert re.findall(r"\w+ the look", window.get(window.send("/seen", {"cursor": cursor}))) == ["after the look"]


def readings(units: Units, officer: str, record: str) -> list[Any]:
    """Those of a record, once the node has written all that it noted: it does that after it has answered."""
    ask = partial(units.run, officer, "consultations", record)
    until(lambda: not (found := ask())["pending"] and bool(found["rows"]), "the readings are in the log")
    return ask()["rows"]


@pytest.mark.medium
def test_one_look_at_a_marked_record_is_written_down_once(units: Units, window: Window) -> None:
    record = units.write("karimov", "add", "case", "title=Qizil furgon", "handling.tlp=AMBER")
    address = f"/r/{record}"
    assert "furgon" not in window.get(address) + window.get("/") + window.request("GET", f"{address}/correct").text
    screen = window.get(window.send("/purpose", {"why": "case 7, duty officer", ":back": address}))
    assert "furgon" in screen.partition('id="history"')[2]
    assert "data-renews" not in screen
    assert "furgon" not in window.get(address, X_Renewal="1") + window.get("/") + window.get(address)
    assert len(readings(units, "karimov", record)) == 1


@pytest.mark.medium
def test_file_of_a_marked_record_is_refused_without_a_purpose_and_nothing_is_asked(window: Window) -> None:
    token = window.request("POST", "/upload", b"a picture", X_Name="a.png").json["token"]
    address = window.send("/new/case", {"title": "Surat", ":tlp": "AMBER", ":file": token})
    screen = window.get(window.send("/purpose", {"why": "case 9, duty officer", ":back": address}))
    picture = re.search('href="([^"]*/file/[^"]*)"', screen)[1]
    assert window.request("GET", picture).content == b"a picture"
    window.get("/")  # another screen ends the purpose
    refusal = window.request("GET", picture)
    assert refusal.status == 422
    assert "say why you need to read it" in refusal.text
    assert "--why" not in refusal.text


@pytest.mark.medium
def test_readers_are_shown_before_the_signature(units: Units, window: Window) -> None:
    form = {"to": "oct", "question": "Who is Lochin?", "urgency": "normal", ":sealed": "on"}
    dialog = window.post("/new/rfi", form).json["dialog"]
    assert "A. Karimov" in dialog
    assert [*buttons(dialog)] == ["Sign it as shown"]
    assert units.run("karimov", "find", "Lochin")["hits"] == []
    screen = window.get(window.send("/new/rfi", form, press=[AGREE]))
    assert re.search('(?s)id="readers".*A. Karimov.*id="history".*Lochin', screen)
    assert units.run("karimov", "find", "Lochin")["hits"][0]["sealed"]
    assert "A. Karimov" in window.post("/new/rfi", form).json["dialog"], "and the next time, too"


@pytest.mark.medium
def test_exhibit_is_taken_with_its_differences_and_handed_on(units: Units, window: Window) -> None:
    record = units.write("karimov", "add", "evidence", "exhibit_no=9", "object=bag")
    give = units.write("karimov", "evidence", "give", record, "--to=imt-4", "--seal=B 1", "--mass=100")
    assert f"/r/{give}/step/take" in window.get("/custody")
    window.get(
        window.send(f"/r/{give}/step/take", {"seal_no": "B 1", "net_mass_g": "97,5", ":back": "/"}, press=[AGREE])
    )
    assert "2.5 g" in window.get("/custody")
    window.send(f"/r/{record}/step/give", {"to": "oct", "seal_no": "B 1", "net_mass_g": "97,5"})
    assert "not taken yet" in window.get("/custody")


@pytest.mark.medium
def test_review_keeps_or_erases_and_erasing_needs_the_passphrase(units: Units, window: Window) -> None:
    kept, erased = (
        units.write("tosheva", "add", "case", f"title=old {n}", "handling.review_at=2020-01-01") for n in "ab"
    )
    assert kept in window.get("/review")
    window.send(f"/r/{kept}/step/review", {"reason": "the case is open", "erase": "0"})
    address, form = f"/r/{erased}/step/review", {"reason": "no ground is left", "erase": "1"}
    yes = button(window.post(address, form).json["dialog"])
    assert 'type="password"' in window.post(address, form | {":answer": yes}).json["dialog"]
    window.get(window.send(address, form | {":passphrase": PASSPHRASE}, press=[AGREE]))
    until(lambda: not re.search("old [ab]", window.get("/review") + window.get(f"/r/{erased}")), "closed")


@pytest.mark.medium
@pytest.mark.parametrize("name", sorted(set(type_names()) - {"seizure", "inject", "retention"}))
def test_every_type_can_be_written_and_opened(window: Window, name: str) -> None:
    texts = {"to": "oct", "plate": "01A777BC", "msisdn": "90 123 45 67", "from": "01.03.2025 10:00", "radius_m": "50"}
    texts |= {"window.to": "+1h", "period.to": "now", "latitude": "41.3", "longitude": "69.2"}
    form = {
        one.name: one.allowed.partition(" ")[0] or texts.get(one.name) or texts.get(one.name.split(".")[-1], "oct")
        for one in questions_of(name, 0) if one.needed
    }  # fmt: skip
    address = window.send(f"/new/{name}", form, press=["every agency"] if name == "intel" else [])
    assert 'id="history"' in window.get(address)
    assert form_inputs(window.get(f"{address}/correct"))[":seen"]


@pytest.mark.medium
def test_steps_on_a_sealed_marked_record(units: Units, window: Window) -> None:
    address = window.send("/new/case", {"title": "Burgut", ":tlp": "AMBER", ":readers": "Z. Tosheva"}, press=[AGREE])
    assert "Burgut" not in window.get(address)
    assert "Burgut" in window.get(window.send("/purpose", {"why": "case 8, duty officer", ":back": address}))
    assert len(readings(units, "tosheva", address[3:])) == 1
    assert "seen again" in window.get(window.send(f"{address}/step/comment", {"text": "seen again"}))
    shared = window.get(window.send(f"{address}/step/tell", {"recipients": "oct"}, press=[AGREE]))
    assert "A. Karimov" in shared
    assert "is shared with" in shared
    assert "Saved on this node; the network has no other node yet." in shared  # whether it was sent
    assert "RETRACTED: twice" in window.get(window.send(f"{address}/step/retract", {"reason": "twice"}))
    assert "RETRACTED" not in window.get(window.send(f"{address}/step/restore"))


@pytest.mark.medium
def test_records_that_fit_no_schema_break_no_screen(units: Units, window: Window) -> None:
    """Another agency may write with any program."""
    bodies = [
        encode_record(name, dict.fromkeys(fields, value) | {"to": ["imt-4"], "narrative": "95X959XX"})
        for name in ("alert", "rfi", "seizure", "operation", "evidence", "unknown")
        for fields in [set(type_schema("person" if name == "unknown" else name)["properties"]) - {"handling"}]
        for value in (7, "x", [{"name": [1]}, None], {"items": b"\xff"})
    ]
    with open_node(units.nodes["karimov"].home) as node:
        drafts = [("record", body, ()) for body in bodies]
        ids = write(node, seeded("karimov"), units.key("karimov"), "record", drafts)
    lists = [window.send("/find", {"words": "95X959XX"}), window.send("/links", {"entity": "Vehicle:95X959XX"})]
    lists += ["/?all=1", "/board", "/picture", "/handover", "/custody?all=1"]
    addresses = [*lists, *(f"/r/{one.hex()}" for one in ids)]
    assert [address for address in addresses if window.request("GET", address).status != 200] == []


@pytest.mark.medium
def test_garbage_gets_a_sentence(window: Window) -> None:
    for address in ("/r/zz", "/r/abcdef0", "/new/x", "/x", "/picture?since=x", "/new/case?draft=x", "/r/abc/file/x"):
        assert window.request("GET", address).status in (200, 404, 422), address
    for address in ("/new/case", "/new/x/line", "/r/abcdef0/step/x", "/purpose", "/r/abcdef0/correct", "/links"):
        assert window.request("POST", address, b"\xff=%ff&:began=-1&&=").status != 500, address
    assert window.request("POST", "/find", b"x" * (2 << 20)).status == 413
    assert "typ:" in window.get(window.send("/find", {"words": "typ:case"}))
    assert "<svg" in window.get("/picture/report")


@pytest.mark.medium
def test_answer_counts_only_for_the_words_that_were_shown() -> None:
    def ask(readers: str, *tokens: str) -> bool:
        dialogue = Dialogue(tokens)
        dialogue.notify(Notice(readers))
        return dialogue.agree("Sign?", default=False)

    with pytest.raises(UnansweredError) as stop:
        ask("oct")
    [yes] = stop.value.options
    assert ask("oct", yes)
    with pytest.raises(UnansweredError):
        ask("oct, sss", yes)
