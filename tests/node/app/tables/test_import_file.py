"""Import and export as any front end calls them: questions go to the prompter, and nothing is printed."""

from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from keys.errors import UsageError
from keys.keyfile import load_key_file
from node.app.core.session import Session
from node.app.tables.editions import undo_edition
from node.app.tables.export_table import export_records
from node.app.tables.import_file import import_records
from node.app.tables.importing.options import ImportOptions, RowCounts
from node.text import i18n
from node.text.notices import Notice, notice_of
from node.text.prompter import Prompter, prompting
from tests.support.office import SECRET, Office
from tests.support.open_store import store_stays_open as store_stays_open

pytestmark = pytest.mark.usefixtures("store_stays_open")
TABLE = """Дата;Область;Вещество;Вес
14.03.2026 22:40;Бухара;опий;1250
15.03.2026 07:05;Навоий;героин;8
16.03.2026 07:05;Навоий;героин;много
Итого;;;1258
"""


class ScriptedPerson(Prompter):
    """Picks the option with the next of the given texts, and always gives the same yes or no."""

    def __init__(self, *choices: str, agrees: bool) -> None:
        self.choices, self.agrees = list(choices), agrees
        self.notices: list[Notice] = []

    def is_present(self) -> bool:
        return True

    def notify(self, notice: Notice) -> None:
        self.notices.append(notice)

    def choose(self, question: str, options: Sequence[str]) -> int:
        return list(options).index(self.choices.pop(0))

    def agree(self, question: str, *, default: bool) -> bool:
        return self.agrees


@pytest.fixture
def session(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Iterator[Session]:
    """An officer's session at a stopped node. Afterwards, check that nothing was printed."""
    office = Office(tmp_path, nodes=1)
    session = Session(command="import", home_option=office.nodes[0].home.path, key_option=office.keys[0])
    session.memory.unlocked[office.keys[0]] = load_key_file(office.keys[0], SECRET)
    (tmp_path / "table").write_text(TABLE)
    i18n.use("en")
    yield session
    assert capsys.readouterr() == ("", "")


def test_table_is_previewed_imported_once_exported_and_retracted(session: Session, tmp_path: Path) -> None:
    person = ScriptedPerson("g", agrees=True)
    with prompting(person):
        first = import_records(session, tmp_path / "table", "march.csv", ImportOptions())
        again = import_records(session, tmp_path / "table", "march.csv", ImportOptions())
        export = export_records(session, tmp_path / "map.json", "type:seizure", "geojson")
        retracted = undo_edition(session, "march.csv")
    assert (first.written, first.counts) == (2, RowCounts(rows=3, new=2, refused=1))
    assert (again.written, again.counts) == (0, RowCounts(rows=3, known=2, refused=1))
    assert [line for line, _reason in first.problems] == [4]
    assert Notice("refused rows were NOT compared with the wanted list", kind="not_compared") in first.notices
    assert first.notices[-1].text == "line 5 is a total of other rows, and was left out"
    texts = [notice.text for notice in (*person.notices, *first.notices)]
    assert {"line 2 would be signed as:", "Every agency will read it."} <= set(texts)
    assert not [text for text in texts if " --" in text or "hamkor " in text]
    assert (export.records, export.without_position, len(export.notices)) == (0, 2, 2)
    assert export.notices[0].text.startswith("searched for: ")
    assert retracted.retracted == 2


def test_nothing_is_signed_when_the_person_stops_at_the_proposed_map(session: Session, tmp_path: Path) -> None:
    with prompting(ScriptedPerson("g", "none: stop", agrees=False)):
        result = import_records(session, tmp_path / "table", "march.csv", ImportOptions())
    assert result.declined_map is not None
    assert "Вещество" in result.declined_map.wanted()
    person = ScriptedPerson(agrees=True)
    with prompting(person):
        assert undo_edition(session, "march.csv", is_dry_run=True) is None
    assert "nothing to take back from march.csv" in person.notices[0].text


def test_unknown_columns_are_reported_with_the_option_as_advice(session: Session, tmp_path: Path) -> None:
    (tmp_path / "table").write_text("foo;bar\n1;2\n")
    with pytest.raises(UsageError) as raised:
        import_records(session, tmp_path / "table", "t.csv", ImportOptions())
    assert notice_of(raised.value) == Notice(
        "t.csv: none of the columns was recognised: foo, bar", "match the columns to fields with --map"
    )
