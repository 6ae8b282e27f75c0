"""An alert gets its targets before it is signed, and a list of wanted people is imported as one."""

from pathlib import Path

import pytest

import hamkor
from tests.support.sealed_town import PASSPHRASE, Person, prompted
from tests.support.sealed_town import town as town

ADDRESS = '[fields]\nto = { value = "scc-hq" }\ninstruction = { value = "Detain" }\n'
HEADER = "СПИСОК лиц, находящихся в розыске\nДело;Ф.И.О.;Дата рождения;Гос. номер;Паспорт;Примечание\n"
ROWS = ["1;Турсунов Бахром Алишерович;07.03.1984;01 A 777 BC;AA1234567;вооружён\n", "2;Ким Артур;1995;;;\n"]
IMPORT = "import list.csv --type alert --map map.toml --yes"


class Writer(Person):
    def __init__(self, *answers):
        self.answers, self.questions = [*answers], []

    def ask_text(self, question, initial=""):
        self.questions.append(question)
        return self.answers.pop(0)

    def choose(self, question, options):
        return 0

    def agree(self, question, *, default):
        return True


def write_list(rows=ROWS, options='[options]\nignore = ["Дело"]\n'):
    Path("list.csv").write_text(HEADER + "".join(rows))
    Path("map.toml").write_text(ADDRESS + options)


def list_targets(town):
    return sorted(row["fields"]["targets"] for row in town.json("find type:alert")["hits"] if not row.get("retracted"))


def test_rows_become_alerts_with_their_columns_as_targets(town):
    write_list()
    town.ok(IMPORT, "Karimov")
    assert list_targets(town) == [
        ["Ким Артур, 1995"],
        ["Турсунов Бахром Алишерович, 07.03.1984", "01 A 777 BC", "AA1234567"],
    ]
    assert town.json("find 01A777BC")["hits"][0]["fields"]["instruction"] == "Detain\nвооружён"


def test_person_is_asked_once_for_the_addressees_and_the_instruction(town):
    write_list()
    with prompted(Writer("scc-hq", "Detain")):
        town.ok("import list.csv --type alert", "Karimov")
    assert len(list_targets(town)) == 2
    assert "addressees" in town.refused("import list.csv --type alert --yes", "Karimov")


def test_list_that_is_imported_as_persons_names_the_command(town):
    write_list()
    assert "hamkor import list.csv --type alert" in town.ok("import list.csv --yes --allow not-wanted", "Karimov")


def test_register_is_kept_current(town):
    write_list(options='[options]\nkey = "Дело"\n')
    town.ok(f"{IMPORT} --source register", "Karimov")
    write_list(["2;Ким Артур;1995;01 A 778 BC;;\n"], '[options]\nkey = "Дело"\n')
    assert "corrected: 1; retracted: 1" in town.ok(f"{IMPORT} --source register --whole", "Karimov")
    assert "778" in town.ok("wanted")
    assert "Турсунов" not in town.ok("wanted")


def test_addressee_gets_one_card_which_buries_no_other_alert(town):
    town.ok("alert send --to scc-hq --target 80A811AA 'the courier'", "Karimov")
    write_list([f"{number};;;01 A {100 + number} BC;;\n" for number in range(30)])
    town.ok(IMPORT, "Karimov")
    first = town.json("find 01A100BC")["hits"][0]["id"]
    town.ok(f"comment {first} seen", "Saidov")  # any step, such as a receipt, makes the index read a row again
    client = hamkor.Client("mia-hq", key="Tosheva.key", passphrase=PASSPHRASE)
    assert len(client.cards()) == 2
    assert len(town.json(f"alert ack {first} --list", "Tosheva")["ids"]) == 30
    assert len(client.cards()) == 1


def test_dialogue_asks_for_targets_one_by_one(town):
    with prompted(Writer("01A777BC", "AA1234567", "", "Stop them", "")):
        town.ok("alert send --to scc-hq", "Karimov")
    assert list_targets(town) == [["01A777BC", "AA1234567"]]


@pytest.mark.parametrize("protection", ["", "handling.tlp=AMBER", "--to mia-hq --yes"])
def test_net_reaches_alerts_through_the_index(town, protection):
    alert = f"add alert kind=alert status=actual to=mia-hq instruction=Stop targets='AG 1234 BH' {protection}"
    town.ok(alert, "Karimov")
    assert '"characters": "AG1234BH"' in town.run("find 'Nexia 3 AG 1234 BH' --why 'a stop' --json", "Karimov")[1]


def test_column_that_only_begins_like_a_target_makes_nobody_wanted_unasked(town):
    write_list()
    Path("list.csv").write_text("Гос. номер;Телефон инициатора\n01A777BC;90 123 45 67\n")
    assert "Телефон инициатора" in town.refused(IMPORT, "Karimov")
