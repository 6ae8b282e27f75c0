"""Every command that asks "is this wanted?" gives the wanted list's answer, and says what it could not compare."""

import json
import random
import re
import shlex
from itertools import chain, repeat
from pathlib import Path
from unittest.mock import Mock

import pytest

import hamkor.testing
from keys.keyfile import load_key_file
from ledger.hits.forms import read_selectors
from ledger.search.wanted_list import WantedAlert, WantedList, list_sought
from node.app.core.session import Session
from node.app.hits.on_record import find_on_record
from node.app.reading import discreet_search
from node.app.subjects.identity import mentions_in
from protocol import list_limits
from tests.support.library_network import ALERT, SEIZURE, carry, net, run, run_json
from tests.support.sealed_town import PASSPHRASE, town

__all__ = ["net", "town"]

# Each thing as a record's field has it, and as targets and texts may have it or something like it.
THINGS = {
    ("vehicles", "01M223MM"): ("01M223MM", "O1M223MM", "белая Нексия, 01 М 223 ММ"),
    ("vehicles", "01123ABC"): ("01 123 ABC", "01 KG 123 ABC"),
    ("vehicles", "34ABC123"): ("34 ABC 123", "DAF 34 ABC 123", "34 GHK 111 / 34 ABC 123"),
    ("vehicles", "01A555BC"): ("A 555 BC",),
    ("suspects", "Ahmad Ahmad 1980"): ("Ахмад Ахмад",),
    ("phones", "+998935550011"): ("93 555 00 11", "tel. +998 93 555-00-11"),
    ("suspects", "Ergashev Bobur 1980"): ("Ergashev Bobur, Nexia 2015", "Эргашев Бобур 1991", "Эргашев Б."),
    ("suspects", "Ahmadi Nasim 1981"): ("Ahmadi Mohammad Nasim 1981", "Nasim Ahmadi"),
    ("suspects", "Hamidov Rustam"): ("Hamidov Olim Rustam o‘g‘li", "Хамидов Рустам Алиевич"),
}
SPELLINGS = [spelling for spellings in THINGS.values() for spelling in spellings]
KINDS = ("wanted", "possibly_wanted")


def kinds_by_alert(notices):
    return {alert: notice.kind for notice in notices if notice.kind in KINDS for alert in notice.records}


def send_random_alerts(client, draw):
    """Return the alerts that must be on the list. Others are tests, are retracted, or only have a comment."""
    alerts = []
    for _ in range(8):
        targets, text = draw.sample(SPELLINGS, draw.randint(0, 2)), f"Stop. Note: {draw.choice(SPELLINGS)}"
        status = draw.choice(["actual"] * 5 + ["test"])
        id_ = client.add("alert", ALERT | {"targets": targets or None, "instruction": text, "status": status}).id
        client.step(id_, "comment", {"text": f"Checked and clean: {draw.choice(SPELLINGS)}"})
        if draw.random() < 0.15:
            client.retract(id_, "mistake")
        elif status == "actual":
            alerts.append(WantedAlert(id_, targets, [text]))
    return alerts


@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 30))])
def test_all_outputs_agree_with_the_list(net, seed, monkeypatch):
    client, draw = net.client("mia"), random.Random(seed)
    alerts = send_random_alerts(client, draw)
    cameras = next(client.wanted(allow="without-marked"))
    for number, (field, value) in enumerate(THINGS):
        sought = [one for _text, readings in list_sought({field: [value]}) for one in readings]
        matches = WantedList(alerts).compare(sought)
        expected = {match.alert: match.kind for match in matches}
        certain = {alert for alert, kind in expected.items() if kind == "wanted"}

        found = client.find(value)
        labelled = [*found, *found.partial, *(linked["record"] for linked in found.linked_alerts)]
        own = {row["id"]: row["wanted"] for row in labelled if row.get("wanted") in KINDS}
        assert own == expected, value

        monkeypatch.setattr(list_limits, "SOUGHT_BY_WORDS", draw.choice([0, 50]))  # the whole list, or a search
        seizure = SEIZURE | {"vehicles": None, "seized_at": f"2026-03-{number + 1:02} 10:00", field: [value]}
        written = client.add("seizure", seizure)
        assert kinds_by_alert(written.notices) == expected, value

        if field != "suspects":
            listed = {target["alert"] for target in cameras if target["value"] == value}
            assert listed == {match.alert for match in matches if match.target and not match.doubt}, value

        case = client.add("case", {"title": f"Case {number}"}).id
        run(net, "mia", "link", written.id, case, "--relation", "part_of")
        story = run(net, "mia", "show", case)[1]
        assert story.count("is still in force") == len(expected), value

        signed = run_json(net, "mia", "alert", "sighting", value, "seen") if certain else {"ids": []}
        assert len(signed["ids"]) == len(certain), value
        assert certain or run(net, "mia", "alert", "sighting", value, "seen")[0] != 0


def test_every_row_is_compared_and_only_the_print_is_cut(net, monkeypatch):
    monkeypatch.setattr(list_limits, "WANTED_NOTICES", 2)
    plates = [f"01A{number}BC" for number in range(100, 400)]
    net.client("mia").add("alert", ALERT | {"targets": plates[-5:]})
    table = net.folder / "cars.csv"
    table.write_text("Гос. номер;Марка\n" + "".join(f"{plate};Nexia\n" for plate in plates))
    _status, out, err = run(net, "mia", "import", table, "--yes", "--json")
    assert [notice["kind"] for notice in json.loads(out)["notices"]].count("wanted") == 5
    assert (err.count("is WANTED"), "Not shown: 3 more that are WANTED" in err) == (2, True)


@pytest.mark.parametrize("by_words", [0, 50])
@pytest.mark.medium
def test_only_matching_marked_alerts_are_logged_as_read(net, monkeypatch, by_words):
    monkeypatch.setattr(list_limits, "SOUGHT_BY_WORDS", by_words)
    marked = ALERT | {"handling": {"tlp": "AMBER"}}
    wanting, other = (
        net.client("mia").add("alert", marked | {"targets": [plate]}).id for plate in ("01A777BC", "Bekov Olim")
    )
    reader = hamkor.Client(net.home("mia"), key=net.key("mia"), why="post 3")
    written = reader.add("vehicle", {"plate": "01A777BC", "owner": "Saidov Timur"})
    assert kinds_by_alert(written.notices) == {wanting: "wanted"}
    assert ["post 3" in run(net, "mia", "consultations", id_)[1] for id_ in (wanting, other)] == [True, False]


def send_plain_and_sealed(town):
    options = ("", "--sealed")
    return [
        town.json(f"alert send --to scc-hq --target 01A555AA --yes {more} Stop", "Karimov")["ids"][0]
        for more in options
    ]


@pytest.mark.medium
def test_text_of_a_script_goes_to_no_alert_if_their_readers_differ(town):
    alerts = send_plain_and_sealed(town)
    told = town.ok("alert sighting 01A555AA stopped --place Boysun 'Lochin is in the cab'", "Karimov")
    for alert in alerts:
        assert f"hamkor comment {alert[:7]}" in told.replace("--home mia-hq ", "")
        assert ("Boysun" in town.page(alert, "Karimov"), "Lochin" in town.page(alert, "Karimov")) == (True, False)


@pytest.mark.medium
def test_text_goes_to_all_alerts_that_have_the_same_readers(town):
    alerts = [
        town.json("alert send --to scc-hq --target 01A555AA --yes Stop", by)["ids"][0] for by in ("Karimov", "Saidov")
    ]
    town.ok("alert sighting 01A555AA stopped 'Nothing found'", "Karimov")
    assert all("Nothing found" in town.page(alert) for alert in alerts)


@pytest.mark.medium
def test_person_chooses_the_alerts_that_get_the_text(town, monkeypatch):
    plain, sealed = send_plain_and_sealed(town)
    monkeypatch.setattr("node.cli.terminal.prompter.TerminalPrompter.is_present", lambda _self: True)
    monkeypatch.setattr(
        "node.cli.terminal.prompter.TerminalPrompter.agree", lambda _self, question, **_: plain[:7] not in question
    )
    town.ok("alert sighting 01A555AA stopped 'Lochin is in the cab'", "Karimov")
    assert ["Lochin" in town.page(alert, "Karimov") for alert in (plain, sealed)] == [False, True]


@pytest.mark.parametrize(
    ("target", "meaning", "is_asked"),
    [
        ("O1M223MM", "plate 01M223MM.", False),
        ("Karimov Olim 1985, Volvo KLM 482", "number KLM482; person Karimov Olim, born 1985.", False),
        ("Karimov Olim 1985, Volvo 482", "482 is not compared", True),
        ("01A777BC, прицеп 4821", "4821 is not compared", True),
        ("тел. 234-44-56", "2344456 may be only a part of a phone or number", True),
        ("90 123 45 67", "phone +998901234567; phone +992901234567.", False),
        ("паспорт AC 1239876", "number AC1239876.", False),
        ("Ergashev Bobur 1980, белая Нексия 01A777BC", "plate 01A777BC; person Ergashev Bobur, born 1980.", False),
        ("Ergashev Bobur, Nexia 2005", "of any year of birth. 2005 is not taken for the year of birth.", True),
        ("белый грузовик", "These words do not look like a name", True),
        ("070 123 4567", "phone +93701234567 / phone +996701234567.", True),
        ("Nexia", "only these words.", True),
    ],
)
@pytest.mark.medium
def test_sender_sees_how_a_target_is_understood_and_is_asked_if_that_is_unclear(
    town, monkeypatch, target, meaning, is_asked
):
    command = f"alert send --to scc-hq --target {shlex.quote(target)} Stop"
    assert meaning in town.ok(command, "Karimov")
    monkeypatch.setattr("node.cli.terminal.prompter.TerminalPrompter.is_present", lambda _self: True)
    monkeypatch.setattr(
        "node.cli.terminal.prompter.TerminalPrompter.agree", lambda _self, question, **_: "you mean" not in question
    )
    assert (town.run(command, "Karimov")[0] != 0) == is_asked


@pytest.mark.medium
def test_feed_leaves_an_updated_alert_in_force_and_names_it_until_it_ends(net):
    client = net.client("mia")
    rows = {number: ALERT | {"targets": [f"45J45{number}JJ"]} for number in (1, 2)}
    client.feed("alert", rows, source="stolen cars", whole=True)
    first = client.find("45J452JJ")[0]["id"]
    update = run_json(net, "mia", "alert", "send", "--update", first, "Armed")["ids"][0]

    def feed(rows):
        fed = client.feed("alert", rows, source="stolen cars", whole=True, expect=1)
        return (
            fed.corrected,
            fed.retracted,
            [notice.records[0] for notice in fed.notices if notice.kind == "updated_alert"],
        )

    assert feed(rows) == (0, 0, [])
    assert feed(rows | {2: ALERT | {"targets": ["45J459JJ"]}}) == (0, 0, [update])
    assert [feed({1: rows[1]}), feed({1: rows[1]})] == [(0, 1, [update]), (0, 0, [update])]  # the new plate goes
    assert "45J452JJ" in [target["value"] for target in next(client.wanted(allow="without-marked"))]
    run(net, "mia", "alert", "cancel", update, "found")
    assert feed({1: rows[1]}) == (0, 1, [])


def test_feed_does_not_retract_a_target_that_an_officer_has_added(net):
    client = net.client("mia")
    rows = {number: ALERT | {"targets": [f"46J46{number}JJ"]} for number in (1, 2, 3)}
    client.feed("alert", rows, source="wanted trucks", whole=True)
    extended, corrected = (client.find(f"46J46{number}JJ")[0]["id"] for number in (2, 3))
    run(net, "mia", "fix", extended, "targets+=46J468JJ")
    run(net, "mia", "fix", extended, "targets-=46J462JJ")
    client.fix(corrected, {"instruction": "Stop and search"})

    def feed():
        fed = client.feed("alert", {1: rows[1]}, source="wanted trucks", whole=True, expect=1)
        return fed.retracted, [notice.records[0] for notice in fed.notices if notice.kind == "updated_alert"]

    assert [feed(), feed()] == [(1, [extended]), (0, [extended])]
    assert "46J468JJ" in [target["value"] for target in next(client.wanted(allow="without-marked"))]
    run(net, "mia", "alert", "cancel", extended, "found")
    assert feed() == (1, [])


@pytest.mark.parametrize("plate", ["03 555 ABD KG", "KG 03 555 ABD", "03 KG 555 ABD"])
@pytest.mark.medium
def test_kyrgyz_plate_keeps_its_letters_when_it_is_signed(net, plate):
    client = net.client("mia")
    alert = client.add("alert", ALERT | {"targets": ["03 555 ABD KG"]}).id
    written = client.add("vehicle", {"plate": plate})
    assert (kinds_by_alert(written.notices), client.get(written.id)["fields"]["plate"]) == (
        {alert: "wanted"},
        "03KG555ABD",
    )


@pytest.mark.medium
def test_sighting_names_on_each_alert_only_what_that_one_wants(town):
    plain = town.json("alert send --to scc-hq --target 90P900PP --yes Stop", "Karimov")["ids"][0]
    sealed = town.json("alert send --to scc-hq --target 'Maxfiyev Anvar' --sealed --yes Stop", "Karimov")["ids"][0]
    town.ok("alert sighting '90P900PP, Maxfiyev Anvar' stopped", "Karimov")
    assert ("stopped: 90P900PP" in town.page(plain), "Maxfiyev" in town.page(plain)) == (True, False)
    assert "stopped: Maxfiyev Anvar" in town.page(sealed, "Karimov")


@pytest.mark.medium
def test_unchanged_and_restored_rows_of_a_feed_are_compared_too(net):
    client, rows = net.client("mia"), {number: {"plate": f"60H30{number}KK"} for number in (1, 2)}

    def feed(rows):
        return kinds_by_alert(client.feed("vehicle", rows, source="post", whole=True, expect=1).notices)

    assert feed(rows) == feed({1: rows[1]}) == {}
    alert = client.add("alert", ALERT | {"targets": ["60H302KK"]}).id
    assert feed(rows) == feed(rows) == feed(rows | {2: rows[2] | {"make": "MAN"}}) == {alert: "wanted"}


@pytest.mark.medium
def test_imei_is_found_with_its_check_digit(net):
    client = net.client("mia")
    client.add("alert", ALERT | {"targets": ["IMEI 35209900176148"]})
    assert [row["wanted"] for row in client.find("352099001761481")] == ["wanted"]


@pytest.mark.parametrize(
    ("alert", "suspect"),
    [
        ({"targets": ["Yusupova (Rahimova) Dilnoza 1985"]}, "Rahimova Dilnoza 1985"),
        ({"targets": None, "instruction": "Задержать: Ким Виктор, 1975 г.р."}, "Ким Виктор 1975"),
        ({"targets": ["Ganiyev Tohir 1967"]}, "Ganiyev T."),
    ],
)
def test_marked_seizure_gives_the_card_that_a_plain_one_would_and_no_other_is_read(net, alert, suspect):
    sender, writer = hamkor.Client(net.home("mia"), key=net.key("mia"), why="duty"), net.client("scc")
    sender.add("alert", ALERT | alert)
    marked = SEIZURE | {"handling": {"tlp": "AMBER"}}
    wanted, other = (writer.add("seizure", marked | {"suspects": [name]}).id for name in (suspect, "Bekov Timur"))
    carry(net, "scc", "mia")
    assert [id_ in repr([*sender.cards()]) for id_ in (wanted, other)] == [True, False]
    assert ["duty" in run(net, "mia", "consultations", id_)[1] for id_ in (wanted, other)] == [True, False]


def test_alert_under_another_name_is_named_to_a_stop_and_a_long_feed_says_that_it_stops_looking(net, monkeypatch):
    client = net.client("mia")
    client.add("person", {"names": [{"name": "Qodirov Akmal"}, {"name": "Bekov Timur"}], "date_of_birth": "1982"})
    alert = client.add("alert", ALERT | {"targets": ["Bekov Timur 1982"]}).id
    assert f"alert sighting {alert[:7]}" in run(net, "mia", "alert", "sighting", "Qodirov Akmal 1982", "stopped")[2]
    monkeypatch.setattr("node.app.subjects.prior_records.LOOKED_UP_MAX", 1)
    fed = client.feed("vehicle", {1: {"plate": "60H301KK", "owner": "Qodirov Akmal 1982"}}, source="post")
    assert "not_compared" in [notice.kind for notice in fed.notices]


@pytest.mark.parametrize("words", ['"01 A 777 BC"', '"+998 90 123 45 67"', '"Bobur Ergashev"'])
def test_target_in_quotes_is_wanted(net, words):
    client = net.client("mia")
    alert = client.add("alert", ALERT | {"targets": ["01A777BC", "+998901234567", "Ergashev Bobur 1980"]}).id
    assert kinds_by_alert(client.find(words).notices) == {alert: "wanted"}
    assert "nothing on record" not in "".join(run(net, "mia", "find", words)[1:])


@pytest.mark.parametrize("words", ["Ergashev Nexia", "Ergashev Bob", "phone:4567"])
def test_part_of_a_target_is_not_called_a_mention(net, words):
    client = net.client("mia")
    client.add("alert", ALERT | {"targets": ["+998901234567", "Ergashev Bobur 1980"], "instruction": "In a Nexia"})
    assert [row.get("wanted") for row in client.find(words)] == [None]


@pytest.mark.parametrize(
    ("target", "number"),
    [
        ("UZB AA1234560", "AA1234560"),
        ("1. AA1234562", "AA 1234562"),
        ("AA1234563 от 12.03.2020", "AA1234563"),
        ("Karimov Olim 1980 pasport AA 1234563 от 12.03.2020", "AA1234563"),
        ("Каримов Олим, паспорт серия AA номер 1234567", "AA1234567"),
        ("Karimov Olim, passport TJK 401234567", "401234567"),
        ("401234567 TJK", "TJK 401234567"),
        ("AA1234560", "UZB AA 1234560"),
    ],
)
@pytest.mark.medium
def test_what_stands_beside_a_document_is_no_part_of_its_number(town, target, number):
    town.ok(f"alert send --to scc-hq --target '{target}' --yes Stop", "Karimov")
    assert "is WANTED" in town.ok(f"add document kind=passport 'number={number}' --yes", "Karimov")


@pytest.mark.medium
def test_own_target_of_a_script_is_not_published_beside_a_sealed_alert(town):
    plain, _sealed = send_plain_and_sealed(town)
    town.ok("alert sighting 01A555AA stopped --target Lochin", "Karimov")
    assert "Lochin" not in town.page(plain, "Karimov")


@pytest.mark.parametrize(
    ("line", "is_hit"), [("comment {} '75A128BB is clean'", False), ("fix {} targets=75A128BB", True)]
)
@pytest.mark.medium
def test_question_to_the_desks_takes_what_is_wanted_from_the_list(town, line, is_hit):
    town.ok(line.format(town.json("alert send --to scc-hq --target 40A001AA Stop", "Karimov")["ids"][0]), "Karimov")
    on_record = find_on_record(Session(home_option=Path("mia-hq")), read_selectors("75A128BB"))
    assert (len(on_record.matches), on_record.has_alert) == (1, is_hit)


@pytest.mark.parametrize(
    ("alert", "seizure", "kind"),
    [
        ({"targets": [], "instruction": "Oq Nexia 01 A 777 BCni to'xtating"}, {"vehicles": ["01A777BC"]}, "wanted"),
        ({"targets": [], "instruction": "01А777ВСни тўхтатинг"}, {"vehicles": ["01A777BC"]}, "wanted"),
        ({"targets": [], "instruction": "+998901234567dan gaplashadi"}, {"phones": ["901234567"]}, "wanted"),
        ({"targets": ["Ergashev Bobur, 01A777BCda yuradi"]}, {"vehicles": ["01A777BC"]}, "wanted"),
        ({"targets": ["AA1234567ni"]}, {"suspects": ["Aliyev Vali AA 1234567"]}, "wanted"),
        ({"targets": ["01A777BC"]}, {"narrative": "01A777BCdan topildi"}, "wanted"),
        (
            {"targets": ["Olim Rustam o'g'li 1990"]},
            {"suspects": ["Hamidov Olim Rustam o'g'li 1990"]},
            "possibly_wanted",
        ),
        ({"targets": ["Hamidov Olim Rustamovich"]}, {"suspects": ["Olim Rustam o'g'li"]}, "possibly_wanted"),
        ({"targets": ["Hamidov Olim Rustam o'g'li"]}, {"suspects": ["Olim Rustamovich"]}, "possibly_wanted"),
        ({"targets": ["Асанов Нурлан Бакыт уулу"]}, {"suspects": ["Бакыт уулу Нурлан"]}, "possibly_wanted"),
        ({"targets": ["Hamidov Olim Rustam o'g'li"]}, {"suspects": ["Olim Karim o'g'li"]}, ""),
        ({"targets": ["Ahmad Shah s/o Abdul Karim"]}, {"suspects": ["Abdul Karim"]}, ""),
        ({"targets": ["Noorzai Ahmad son of Abdul Karim"]}, {"suspects": ["Abdul Karim"]}, ""),
        ({"targets": ["KG 01 123 ABC"]}, {"narrative": "mashina KG 01 123 ABC"}, "wanted"),
    ],
)
@pytest.mark.medium
def test_seizure_is_told_what_the_alert_means(net, alert, seizure, kind):
    client = net.client("mia")
    client.add("alert", {name: value for name, value in (ALERT | alert).items() if value})
    kinds = {notice.kind for notice in client.add("seizure", SEIZURE | seizure).notices}
    assert kinds & {"wanted", "possibly_wanted"} == {*filter(None, [kind])}


@pytest.mark.parametrize(
    ("target", "words", "row"),
    [
        ("паспорт 400123456", "400123456", ("other", "400123456")),
        ("загранпаспорт 75 1234567", "паспорт 75 1234567", ("other", "751234567")),
        ("Kim Yan 1985", "Kim Yan 1985", ("name", "kim yan")),
        ("IMEI 352099001761481", "352099001761481", ("other", "352099001761481")),
    ],
)
def test_look_up_and_cameras_read_a_target_alike(net, target, words, row):
    client = net.client("mia")
    client.add("alert", ALERT | {"targets": [target]})
    assert [match.get("wanted") for match in client.find(words)] == ["wanted"]
    assert [(wanted["kind"], wanted["value"]) for wanted in next(client.wanted(allow="without-marked"))] == [row]


def test_feed_names_only_the_targets_that_are_doubtful(net):
    rows = {number: ALERT | {"targets": [target]} for number, target in enumerate(("01A7*7BC", "01A777BC"))}
    [notice] = [
        notice for notice in net.client("mia").feed("alert", rows, source="r").notices if notice.kind == "target"
    ]
    assert "01A7*7BC" in str(notice)


def test_new_record_that_no_marked_alert_wants_is_told_nothing_of_them(town):
    town.ok("add alert kind=alert status=actual to=scc-hq targets=01A111AA instruction=x handling.tlp=AMBER", "Karimov")
    for line in ("new vehicle plate=01A222AA", "add vehicle plate=01A333AA"):
        assert town.run(line, "Karimov")[2] == ""


def test_stop_names_the_alert_that_possibly_wants_what_may_also_be_an_id(town):
    alert = town.json("alert send --to mia-hq --target 01A777BC 'Call 93 555 00 11' --yes", "Karimov")["ids"][0]
    assert f"alert {alert[:7]}, which only possibly" in town.refused("alert sighting 935550011 stopped", "Karimov")


@pytest.mark.medium
def test_stop_on_several_alerts_signs_only_what_the_officer_typed(town):
    for target in ("Aliyev Sardor 1970, 01A777BC", "Aliyev Sardor 1995"):
        town.ok(f"alert send --to mia-hq --target '{target}' Stop --yes", "Karimov")
    ids = town.json("alert sighting 'Aliyev Sardor' stopped", "Karimov")["ids"]
    assert [town.json(f"show {id_}")["fields"]["target"] for id_ in ids] == ["Aliyev Sardor"] * 2


def send(town, *targets, more="Stop"):
    words = " ".join(f"--target {shlex.quote(target)}" for target in targets)
    return town.json(f"alert send --to scc-hq {words} {more}", "Karimov")["ids"][0]


def test_text_that_may_answer_a_sealed_alert_is_not_published_on_a_plain_one(town):
    plain = send(town, "33A102AA")
    send(town, "33A999AA", more="'It travels with 33A102AA' --sealed --yes")
    assert "NOT written" in town.ok("alert sighting 33A102AA seen 'The driver is Lochin'", "Karimov")
    assert "Lochin" not in town.page(plain)


@pytest.mark.medium
def test_officer_says_which_of_two_wanted_namesakes_was_stopped(town, monkeypatch):
    older, younger = send(town, "Karimov Olim Aliyevich 1980"), send(town, "Karimov Olim Valiyevich 1991")
    monkeypatch.setattr("node.cli.terminal.prompter.TerminalPrompter.is_present", lambda _self: True)
    monkeypatch.setattr(
        "node.cli.terminal.prompter.TerminalPrompter.choose",
        lambda _self, _question, options: options.index("Karimov Olim Aliyevich 1980"),
    )
    town.ok("alert sighting 'Karimov Olim' stopped", "Tosheva")
    assert ["stopped" in town.page(alert) for alert in (older, younger)] == [True, False]


@pytest.mark.medium
def test_look_up_finds_the_alert_that_wants_a_name_in_another_division(town):
    alert = send(town, "Aminov Muhammad Ali 1990")
    assert town.run("find Aminov Muhammadali 1990 --format ids")[:2] == (0, f"{alert}\n")


@pytest.mark.medium
def test_news_say_that_a_marked_alert_was_not_compared_with_new_seizures(town):
    town.ok(
        "add alert kind=alert status=actual to=scc-hq instruction=Stop targets=01A777BC handling.tlp=AMBER", "Karimov"
    )
    assert "NOT compared" not in "".join(town.run("news", "Karimov")[1:])
    town.ok("add seizure seized_at=now region=UZ-SU items='heroin 1 kg' vehicles=01B111BB", "Tosheva")
    assert "marked alerts that were NOT compared" in "".join(town.run("news", "Karimov")[1:])


@pytest.mark.parametrize(
    ("target", "words"),
    [("паспорт АД 8812340", "AD8812340"), ("тел. 555-66-77", "+998905556677"), ("4412345", "AA4412345")],
)
@pytest.mark.medium
def test_look_up_of_a_phone_or_passport_lists_the_alert_that_wants_a_part_of_it(town, target, words):
    alert = town.json(f"alert send --to scc-hq --target '{target}' Stop --yes", "Karimov")["ids"][0]
    assert alert in json.dumps(town.json(f"find {words}"))


@pytest.mark.medium
def test_update_says_which_plate_was_wanted_only_by_the_earlier_text(town):
    alert = town.json("alert send --to scc-hq 'Stop 20A555BB' --yes", "Karimov")["ids"][0]
    assert "Will no longer be wanted: 20A555BB" in town.ok(
        f"alert send --update {alert} Armed --yes --allow not-wanted", "Karimov"
    )


@pytest.mark.parametrize(
    ("wanting", "naming"),
    [
        ("--target 'AC 1122334' Stop", "suspects='Aliyev Vali, pasport AC1122334'"),
        ("--target XWB3L32EDCA123456 Stop", "narrative='VIN XWB3L32EDCA123456'"),
        ("'Stop 30J333JA now'", "vehicles=30J333JA"),
    ],
)
@pytest.mark.medium
def test_case_offers_the_seizure_of_any_number_that_its_alert_wants(town, wanting, naming):
    case = town.json("add case title=Shamol", "Karimov")["ids"][0]
    alert = town.json(f"alert send --to scc-hq {wanting} --yes", "Karimov")["ids"][0]
    town.ok(f"link {alert} {case} --relation part_of", "Karimov")
    seizure = town.json(f"add seizure seized_at=now region=UZ-SU items='opium 1 kg' {naming}", "Tosheva")["ids"][0]
    assert seizure[:7] in town.page(case)


@pytest.mark.medium
def test_stop_for_two_alerts_keeps_the_driver_with_his_car(town):
    first = town.json("alert send --to scc-hq --target 20H222HA --target 'Tursunov Bekzod' Stop --yes", "Karimov")
    town.ok("alert send --to scc-hq --target 90F955FA Stop --yes", "Karimov")
    town.ok("alert sighting '20H222HA Tursunov Bekzod, 90F955FA' stopped", "Tosheva")
    assert town.json(f"show {first['ids'][0]}")["steps"][-1]["fields"]["target"] == "20H222HA, Tursunov Bekzod"


@pytest.mark.medium
def test_alert_that_only_the_key_opens_is_reported_once_signing_has_opened_it(town, monkeypatch):
    town.ok(
        "add alert kind=alert status=actual to=mia-hq targets=80E844EA instruction=Stop --to Karimov --yes", "Tosheva"
    )
    monkeypatch.setattr(discreet_search, "reader", Mock(side_effect=chain([None], repeat("the key"))))
    notices = " ".join(town.ok("add vehicle plate=80E844EA", "Karimov").split())
    assert notices.index("your key is locked") < notices.index("80E844EA is WANTED")


def test_question_to_the_desks_shows_an_alert_that_only_the_askers_key_opens(town):
    town.ok(
        "add alert kind=alert status=actual to=mia-hq targets=80E845EA instruction=Stop --to Karimov --yes", "Tosheva"
    )
    session = Session(home_option=Path("mia-hq"), key_option=Path("Karimov.key"))
    assert "your key is locked" in find_on_record(session, read_selectors("80E845EA")).notices[0].text
    session.memory.unlocked[Path("Karimov.key")] = load_key_file(Path("Karimov.key"), PASSPHRASE.encode())
    assert find_on_record(session, read_selectors("80E845EA")).has_alert


def test_plate_that_is_typed_in_cyrillic_by_its_sound_is_not_missed(town):
    alert = town.json("alert send --to imt-4 --target 50R612NA --target 40D318LB Stop", "Karimov")["ids"][0]
    for words in ("40 д 318 лб", "50 р 612 на"):
        assert alert[:7] in town.run(f"find '{words}' --json")[1], words
    assert alert[:7] in town.ok("add vehicle plate='50 р 612 на'", "Tosheva")


@pytest.mark.parametrize(("target", "typed"), [
    ("70B345DA", "70В345ДА"), ("70B345DN", "70 в 345 дн"), ("60 В 234 ДА", "60B234DA"), ("50R612HA", "50 Р 612 НА"),
])  # fmt: skip
def test_plate_that_is_typed_partly_by_look_and_partly_by_sound_is_not_missed(town, target, typed):
    alert = town.json(f"alert send --to imt-4 --target '{target}' Stop", "Karimov")["ids"][0]
    assert alert[:7] in town.run(f"find '{typed}' --json")[1]
    assert alert[:7] in town.run(f"find plate:{typed} --json")[1]
    assert alert[:7] not in town.run("find 70K345DA --json")[1]


def test_plate_filter_takes_all_three_letters_of_a_plate_that_is_typed_by_sound(town):
    vehicle = town.json("add vehicle plate=70345DLG", "Tosheva")["ids"][0]
    assert vehicle[:7] in town.ok("find plate:70 345 ДЛГ")


@pytest.mark.parametrize(("target", "name"), [
    ("Ochilov Bekzod Doston o'g'li 1999", "Ochilov Doston"),
    ("Hamroyev Bekzod 1981 va Sultonov Doston 1992", "Hamroyev Doston"),
])  # fmt: skip
def test_relative_with_a_rare_given_name_is_only_mentioned(net, target, name):
    client = net.client("mia")
    client.add("alert", ALERT | {"targets": [target]})
    assert [row.get("wanted") for row in client.find(name)] == ["known"]


@pytest.mark.parametrize(("target", "typed"), [
    ("01 X 456 YA", "X456YA01"), ("01 D 456 LA", "D 456 LA 01"), ("D456LA 01", "01D456LA"),
])  # fmt: skip
def test_plate_with_its_region_last_is_possibly_wanted(net, target, typed):
    client = net.client("mia")
    alert = client.add("alert", ALERT | {"targets": [target]}).id
    found = client.find(typed)
    assert kinds_by_alert(found.notices) | {row["id"]: row["wanted"] for row in found} == {alert: "possibly_wanted"}


def test_update_says_which_name_or_headline_it_takes_off_the_list(town):
    words = "alert send --to scc-hq 'Stop Yoqubov Temur 1980' --headline 20A555BB --yes"
    said = town.ok(words, "Karimov")
    assert "20A555BB" in town.ok("wanted", "Karimov")
    update = f"alert send --update {said.split()[0]} --yes"
    assert "no longer be wanted" not in town.ok(f"{update} 'Yoqubov Temur 1980 is armed'", "Karimov")
    assert "no longer be wanted: 20A555BB; Yoqubov Temur 1980" in town.ok(
        f"{update} Armed --headline Car --allow not-wanted", "Karimov"
    )


def test_retracting_an_updated_alert_says_that_its_update_stays(town):
    alert = town.json("alert send --to scc-hq --target 10C101AA Stop --yes", "Karimov")["ids"][0]
    update = town.json(f"alert send --update {alert} More --yes", "Karimov")["ids"][0]
    assert f"does not end the update {update[:7]}" in town.ok(f"retract {alert} mistake", "Karimov")


@pytest.mark.parametrize(("words", "plates"), [
    ("'Задержать Нексию 50 Д 614 НС'", []), ("--target 01A111AA 'Задержать DAF 34 TRM 882'", ["34TRM882"]),
    ("--target 'Ortiqov Vali 1980' 'Едет на 50 D 617 LB'", ["50D617LB"]),
    ("--target 50D617LB 'Едет на 50 D 617 LB, тел. 90 123 45 67'", []),
])  # fmt: skip
def test_sender_hears_of_each_plate_that_cameras_do_not_get(town, words, plates):
    assert re.findall(r"(\w+): only in the text", town.ok(f"alert send --to scc-hq {words} --yes", "Karimov")) == plates


def test_first_target_ends_no_search_for_what_the_text_names(town):
    alert = town.json("alert send --to scc-hq 'Stop 75X808XA, Zokirov Farhod 1981' --yes", "Karimov")["ids"][0]
    assert "no longer be wanted: Zokirov Farhod 1981" in town.refused(f"fix {alert} targets=75X808XA", "Karimov")
    said = town.ok(f"alert send --update {alert} --target 75X808XA --yes", "Karimov")
    assert "stay wanted: Zokirov Farhod 1981" in said


def test_given_name_that_the_alert_writes_apart_is_a_full_match(net):
    client = net.client("mia")
    client.add("alert", ALERT | {"targets": ["Abdullayev Abdul Aziz 1992"]})
    assert [row["wanted"] for row in client.find("Abdullayev Abdulaziz 1992")] == ["wanted"]


def test_search_for_several_things_gives_the_alert_of_each(net):
    client = net.client("mia")
    others = ("AE7700112", "35ZRT771", "Qosimov Anvar 1980")
    for target in ("Hamidov Olim 1975", *others):
        client.add("alert", ALERT | {"targets": [target]})
    for other in others:
        alerts = client.find(f"Hamidov Olim 1975, {other}").linked_alerts
        named = {(alert["via"]["value"], *alert["record"]["fields"]["targets"]) for alert in alerts}
        assert named == {("Hamidov Olim 1975",) * 2, (other, other)}


def test_wanted_namesake_is_not_lost_when_a_name_is_respelt(net):
    client = net.client("mia")
    for year in (1980, 1992):
        client.add("alert", ALERT | {"targets": [f"Abdullayev Abdul Aziz {year}"]})
    assert len(client.find("Abdullayev Abdulaziz").linked_alerts) == 2


def test_table_of_alerts_needs_no_map_and_may_address_all(town):
    rows = 'alert,actual,all,Stop,34 KLT 582\nalert,actual,"scc-hq, mia-hq",Detain,"Karimov Ali, 1980"\n'
    Path("wanted.csv").write_text(f"kind,status,to,instruction,targets\n{rows}")
    town.ok("import wanted.csv --type alert --yes", "Karimov")
    assert "scc-hq" in town.json("find 34KLT582", "Karimov")["hits"][0]["fields"]["to"]
    fields = town.json("find Detain", "Karimov")["hits"][0]["fields"]
    assert (sorted(fields["to"]), fields["targets"]) == (["mia-hq", "scc-hq"], ["Karimov Ali, 1980"])
    assert "Stop" in town.ok("find 34KLT582 Yilmaz Mehmet", "Karimov")


def test_foreign_driver_is_wanted_beside_a_plate_but_a_make_is_not(net):
    client = net.client("mia")
    for target in ("Yilmaz Mehmet", "Chevrolet Cobalt 10A111AA"):
        client.add("alert", ALERT | {"targets": [target]})
    assert [alert["record"]["wanted"] for alert in client.find("Yilmaz Mehmet 01B555BC").linked_alerts] == ["wanted"]
    assert not client.find("Chevrolet Cobalt 01B555BC").linked_alerts


@pytest.mark.parametrize(("target", "words", "verdict"), [
    ("IMEI 3520990017614823", "352099001761481", "wanted"),
    ("IMEI 3520990017614823", "3520990017614807", "wanted"),
    ("IMEI 352099001761481", "352099001761481 / 01", "wanted"),
    ("IMEI 352099001761481/01", "352099001761480", "wanted"),
    ("MSKU 123456", "MSKU1234567", "possibly_wanted"),
    ("karta 8600123456789012", "8600123456789020", "possibly_wanted"),
    ("Вольво, турецкий номер 06 KLM 914", "Volvo 35 DEF 111", "known"),
    ("Volvo KLM 914", "Volvo RST 111", "known"),
    ("To‘rayev Bekzod 1986", "Тураев Бекзод, паспорт AB1112223 выдан 12.03.2019", "wanted"),
])  # fmt: skip
def test_roadside_gets_one_verdict_wherever_the_alert_is_listed(net, target, words, verdict):
    client = net.client("mia")
    client.add("alert", ALERT | {"targets": [target]})
    found = client.find(words)
    rows = [*found, *found.partial, *(alert["record"] for alert in found.linked_alerts)]
    assert {row.get("wanted") for row in rows} == {verdict}


@pytest.mark.parametrize(("change", "words"), [
    ("--target 25H802AA", ""), ("--sealed", ""), ("--sealed --target 25H802AA", "--target 25H802AA"),
])  # fmt: skip
def test_stop_on_a_replaced_alert_is_not_lost_and_publishes_no_secret(town, change, words):
    alert = town.json("alert send --to scc-hq --target 25H801AA Stop --yes", "Karimov")["ids"][0]
    town.ok(f"alert send --update {alert} Again --yes", "Karimov")
    update = town.json(f"alert send --update {alert} {change} More --yes --allow not-wanted", "Karimov")["ids"][0]
    assert f"its update {update[:7]}" in town.ok(f"alert sighting {alert} stopped informer {words}", "Karimov")
    assert ("informer" in town.ok(f"show {alert}", "Umarov")) == ("--sealed" not in change)
    town.ok(f"alert sighting {update} stopped informer {words}", "Karimov")


def test_feed_says_which_plate_cameras_do_not_get(net):
    fed = net.client("mia").feed("alert", {1: ALERT | {"instruction": "Stop 95 A 402 AA"}}, source="register")
    assert [notice.kind for notice in fed.notices if "95A402AA: only in the text" in notice] == ["target"]


def test_car_that_a_target_describes_is_no_person():
    mentions = mentions_in({"targets": ["Кобальт белый, г/н 30 В 714 КА", "Wang Lei 1977"]}, ["Person"])
    assert [mention.text for mention in mentions] == ["Wang Lei 1977"]
