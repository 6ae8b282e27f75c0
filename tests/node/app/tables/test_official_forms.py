"""A table that is dressed as an official form gives the records of the clean table, or is refused with the cause."""

from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from unittest.mock import patch

import pytest

from keys.errors import UsageError
from ledger.records.imported import row_content
from node.app.core.session import Session
from node.app.tables.import_file import preview_import
from node.app.tables.importing.checked_rows import CheckedRow
from node.app.tables.importing.options import ImportOptions
from node.app.tables.importing.preview import ImportPreview, PreviewBuilder
from tests.support.office import Office
from tests.support.official_forms import Form
from tests.support.open_store import store_stays_open as store_stays_open

pytestmark = pytest.mark.usefixtures("store_stays_open")


def signed(session: Session, path: Path) -> tuple[Counter[str], ImportPreview]:
    """Return the records that an import would sign, with each amount in grams, and its preview."""
    records = Counter[str]()

    def observe(_builder: PreviewBuilder, row: CheckedRow) -> None:
        content = row_content(row.fields)
        content["items"] = sorted((drug["substance"], drug["mass_g"]) for drug in content.get("items", ()))
        records[repr((row.type, sorted(content.items())))] += 1

    with patch.object(PreviewBuilder, "observe", observe):
        return records, preview_import(session, path, path.name, ImportOptions())


def outcomes_of(folder: Path, seeds: Iterable[int], **options: float) -> dict[str, list[int]]:
    office = Office(folder, nodes=1)
    session = Session(home_option=office.nodes[0].home.path, key_option=office.keys[0])
    outcomes: dict[str, list[int]] = {"same": [], "refused": [], "misread": [], "false difference": [], "remark": []}
    for seed in seeds:
        form = Form(seed, **options)
        clean_path, form_path = form.save(folder)
        expected, clean = signed(session, clean_path)
        assert not clean.left_out, seed
        doubts = ("not clear whether", "the remark is kept")  # beside "3 packets", a tiny amount may be that of each
        assert all(any(doubt in reason.text for doubt in doubts) for _line, reason in clean.problems), seed
        outcomes["remark"] += [seed] * any(doubts[1] in reason.text for _line, reason in clean.problems)
        try:
            records, preview = signed(session, form_path)
        except UsageError:
            outcomes["refused"].append(seed)
            continue
        is_refused = bool(preview.problems or preview.guesses or clean.problems)
        is_wrong = (records - expected).total() > len(clean.problems) or (expected - records).total() > len(
            preview.problems
        )
        outcomes["misread" if is_wrong else "refused" if is_refused else "same"].append(seed)
        outcomes["false difference"] += [seed] * (bool(preview.differences) and not is_refused)
    return outcomes


@pytest.mark.slow
@pytest.mark.parametrize("count", [pytest.param(20, marks=pytest.mark.medium), 1000])
def test_form_gives_the_records_of_its_clean_table(tmp_path: Path, count: int) -> None:
    outcomes = outcomes_of(tmp_path, range(count))
    assert (outcomes["misread"], outcomes["false difference"]) == ([], [])
    assert len(outcomes["remark"]) <= 0.02 * count  # no form is to blame for these
    assert len(outcomes["same"]) >= 0.95 * (count - len(outcomes["remark"])), outcomes["refused"]


@pytest.mark.slow
@pytest.mark.parametrize("count", [pytest.param(10, marks=pytest.mark.medium), 1000])
def test_record_that_looks_like_another_row_is_never_lost(tmp_path: Path, count: int) -> None:
    assert outcomes_of(tmp_path, range(count), disguised_share=1)["misread"] == []
