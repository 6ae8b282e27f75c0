"""A restriction that is stamped on a table is obeyed, or it stops the import."""

from pathlib import Path

import pytest

from node.app.tables.rows.stamps import find_stamps
from tests.support.open_store import store_stays_open as store_stays_open
from tests.support.sealed_town import town as town

pytestmark = pytest.mark.usefixtures("store_stays_open")
ROWS = "ФИО;Дата рождения\nАлиев Вали;12.03.1971\nСолиев Акмал;01.06.1971\n"
IMPORT = "import list.csv --yes"


@pytest.mark.parametrize(
    ("text", "marks"),
    [
        ("TLP:RED", ["RED"]), ("Список лиц (tlp amber)", ["AMBER"]), ("TLP:AMBER+STRICT", ["AMBER+STRICT"]),
        ("Секретно", [""]), ("С Е К Р Е Т Н О", [""]), ("Совершенно секретно\nЭкз. № 1", [""]), ("Гриф: ДСП", [""]),
        ("ДЛЯ СЛУЖЕБНОГО\nПОЛЬЗОВАНИЯ", [""]), ("ДСП экз. 2", [""]), ("Xizmatda foydalanish uchun", [""]),
        ("Махфий", [""]), ("List of persons - Confidential", [""]), ("Секретно, TLP:RED", ["RED", ""]),
        ("TLP:GREEN", []), ("Не секретно", []), ("Несекретно", []), ("Drugs in secret compartments", []),
        ("Тайник в листах ДСП", []), ("Restricted substances in 2026", []), ("Секретарь: Алиева", []),
    ],
)  # fmt: skip
def test_a_stamp_is_told_from_a_title(text, marks):
    assert [stamp.mark for stamp in find_stamps(1, ["", text])] == marks


def list_marks(town):
    return [hit["marked"] for hit in town.json("find type:person --why 'case 7'", "Karimov")["hits"]]


def test_a_stamp_without_a_mark_stops_the_import_wherever_it_stands(town):
    for table in (
        f";Секретно\nСписок лиц\n{ROWS}",
        f"{ROWS}\nДля служебного пользования\n",
        ROWS.replace("\n", ";ДСП\n", 1),
    ):
        Path("list.csv").write_text(table)
        assert "restricts the table" in town.refused(IMPORT, "Karimov")
        assert "restricts the table" in town.refused(f"{IMPORT} --to mia-hq", "Karimov")
    assert list_marks(town) == []
    Path("map.toml").write_text('[fields]\nnames = "ФИО"\n"handling.tlp" = { value = "AMBER" }\n')
    town.ok(f"{IMPORT} --type person --map map.toml", "Karimov")
    assert list_marks(town) == ["AMBER", "AMBER"]


def test_a_tlp_stamp_marks_every_record_and_red_needs_readers(town):
    Path("list.csv").write_text(f"TLP:RED\n{ROWS}")
    assert "cannot be written unencrypted" in town.refused(IMPORT, "Karimov")
    assert list_marks(town) == []
    assert "stamped TLP RED" in town.ok(f"{IMPORT} --to Saidov", "Karimov")
    assert list_marks(town) == ["RED", "RED"]
