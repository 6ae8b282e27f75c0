"""An answer is made only from what its reader may have, and says truly what it lacks."""

import re

import pytest

import hamkor
from tests.support.library_network import SEIZURE, net, run, run_json
from tests.support.paths import ROOT

__all__ = ["net"]
MARKED = {"handling": {"tlp": "AMBER"}}
LATE_CASE = {"title": "Muddat", "deadline": "2026-01-01"}


def test_no_handler_reads_the_purpose():
    reading = re.compile(r"""(?:request|question|self)(?:\.why\b|\.get\("why"\)|\["why"\])""")
    paths = [path for path in (ROOT / "node/requests").rglob("*.py") if reading.search(path.read_text())]
    assert sorted(path.name for path in paths) == ["access.py", "disclosure.py"]


# -- what is overdue ----------------------------------------------------------------------------------


def test_marked_question_that_is_overdue_has_a_masked_row(net):
    late = {"to": ["scc-hq"], "question": "Maxfiy", "urgency": "normal", "due_at": "2026-01-01 10:00"}
    question = net.client("mia").add("rfi", late | MARKED, allow="value").id
    status, out, _err = run(net, "mia", "due")
    assert (status, "scc-hq should have answered by" in out, "Maxfiy" in out) == (0, True, False)
    answer = run_json(net, "mia", "due")
    assert ([(row["id"], row["masked"]) for row in answer["rows"]], answer["total"]) == ([(question, True)], 1)


@pytest.mark.parametrize("fields", [LATE_CASE, {"title": "Muddat"}])
def test_answer_beside_a_marked_case_is_incomplete_whether_or_not_that_is_overdue(net, fields):
    net.client("mia").add("case", fields | MARKED)
    status, out, err = run(net, "mia", "due")
    assert (status, out, "among the records that were searched" in err) == (9, "", True)
    assert run(net, "mia", "due", "--allow=without-marked")[0] == 1
    assert run(net, "mia", "due", "--why", "duty officer")[0] == (0 if "deadline" in fields else 1)


def test_due_names_the_nodes_that_it_has_not_heard_from(net):
    assert run_json(net, "mia", "due")["not_heard"] == run_json(net, "mia", "stats")["not_heard"] != []


def test_marked_case_that_is_only_counted_is_logged_as_read(net):
    client = net.client("mia")
    client.add("case", LATE_CASE | {"deadline": "2025-01-01"})
    counted, other = (client.add("case", fields | MARKED).id for fields in (LATE_CASE, {"title": "Vaqtida"}))
    assert run_json(net, "mia", "due", "--limit=1", "--why", "duty officer")["total"] == 2
    assert ["duty officer" in run(net, "mia", "consultations", id_)[1] for id_ in (counted, other)] == [True, False]


# -- one reader of queries ----------------------------------------------------------------------------


@pytest.mark.parametrize(
    "query",
    ["geroin -Buxoro", "-Buxoro", "geroin –Buxoro", "type:seizure -geroin", "geroin -Karimov", "geroin -75K482MA",
     'geroin -"Olot posti"', "geroin -region:UZ-BU", "героин без Бухары"],
)  # fmt: skip
def test_every_command_refuses_to_leave_something_out(net, query):
    client = net.client("mia")
    client.add("seizure", SEIZURE | {"region": "UZ-BU", "place": "Olot posti", "suspects": ["Karimov Olim"]})
    commands = [
        ("find", "--", query), ("stats", "--", query), ("stats", "--by=phone", "--", query),
        ("export", net.folder / "table.csv", "--", query), ("report", "-o", net.folder / "report.html", "--", query),
        ("retract", f"--where={query}", "mistake", "--expect=1", f"--key={net.key('mia')}"),
    ]  # fmt: skip
    for words in commands:
        status, _out, err = run(net, "mia", *words, has_key=False)
        assert (status, "cannot leave something out" in err) == (2, True), words
    with pytest.raises(hamkor.Error, match="cannot leave something out"):
        client.find(query)


@pytest.mark.parametrize(
    "query", ["Olot-Buxoro", "Olot - Buxoro", '"-Olot posti"', "75-K-482-MA", "+998 90 -123-45-67"]
)
def test_hyphen_is_no_minus(net, query):
    client = net.client("mia")
    fields = {"region": "UZ-BU", "place": "Olot posti", "route": "Olot-Buxoro", "phones": ["+998901234567"]}
    seizure = client.add("seizure", SEIZURE | fields).id
    assert [record["id"] for record in client.find(query)] == [seizure]


@pytest.mark.parametrize("sign", ["🥷", "🤫", "₺", "\uf0b7", "\U0001faa8", "•"])
@pytest.mark.parametrize("readers", [None, ["mia-hq"]])
def test_word_beside_any_sign_is_found(net, sign, readers):
    client = net.client("mia")
    case = client.add("case", {"title": f"Kanal{sign}burgut24 Xolmurodov{sign} keldi"}, to=readers).id
    for words in ("burgut24", f"{sign}burgut24", '"Xolmurodov keldi"'):
        assert [record["id"] for record in client.find(words)] == [case], words
