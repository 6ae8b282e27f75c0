"""Whoever misreads SPEC.md fails a vector: each row of `misreadings.txt` is planted, and must be caught."""

import json
import re
import subprocess
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

import pytest
import trio

from keys.errors import HamkorError
from tests.conformance import test_bound_vectors as bounds
from tests.conformance import test_document_vectors, test_link_vectors, test_references, test_vectors
from tests.conformance import test_duty_vectors as duties
from tests.conformance import test_file_vectors as files
from tests.conformance import test_handshake_vectors as handshakes
from tests.conformance import test_home_vectors as homes
from tests.conformance import test_ledger_vectors as ledgers
from tests.conformance import test_opened_vectors as opened
from tests.conformance import test_stick_vectors as sticks
from tests.conformance import test_stop_vectors as stops
from tests.conformance import test_upgrade_vectors as upgrades
from tests.conformance import test_visit_vectors as visits
from tests.protocol import test_text_form
from tests.support.planting import plant
from tests.vectors import make_vectors

HERE = Path(__file__).parent
FOLDER = make_vectors.FOLDER
NO_SHARED_RULES = {
    "1": "an overview",
    "3.6": "an example, which make_vectors writes",
    "4.4.5": "examples",
    "6.8": "an example",
    "6.9": "a summary of other sections",
    "10.2.1": "which records a program shows for a name; it changes no slot and no figure",
    "10.2.2": "how a program shows a value; it changes no slot and no total",
    "11.5": "what a program shows of an asset; it changes no slot",
    "20": "it introduces its subsections",
    "21": "it introduces its subsections",
    "A": "it introduces its subsections",
    "A.3": "one program's store",
    "A.4": "one program's care for its own clock",
    "A.5": "one program's exit status",
    "A.6": "one program's memory",
    "B": "who could do what harm",
    "C": "a glossary",
}


class Misreading(NamedTuple):
    file: str
    families: list[str]
    name: str
    right: str
    wrong: str
    section: str = ""

    def source(self) -> str:
        return (HERE / self.file if self.file.endswith(".mjs") else HERE.parents[1] / self.file).read_text()


def misreadings(suffix: str = "") -> Iterator[Misreading]:
    file = families = section = ""
    for line in (HERE / "misreadings.txt").read_text().splitlines():
        if line.startswith("["):
            file, families = line.strip("[]").split(": ")
            section = ""
        elif line.startswith("# §"):
            section = line.removeprefix("# §")
        elif line and not line.startswith("#") and file.endswith(suffix):
            name, right, wrong = line.split("  ::  ")
            yield Misreading(file, families.split(), name, right, wrong, section)


def test_every_misreading_quotes_a_line_that_exists() -> None:
    assert [(one.file, one.right) for one in misreadings() if one.right not in one.source()] == []


def test_every_section_with_shared_rules_has_a_misreading() -> None:
    misread = {one.section for one in misreadings()} - {""}
    with_text = {number for number, text in test_references.TEXTS.items() if re.search(r"(?m)^[^#\n]", text)}
    assert misread <= with_text
    assert with_text - misread == NO_SHARED_RULES.keys()


@pytest.mark.interop
@pytest.mark.slow
@pytest.mark.usefixtures("nodejs")
def test_no_misreading_passes_in_node(tmp_path: Path) -> None:
    planted = list(misreadings(".mjs"))
    right = Misreading("codec.mjs", sorted({family for one in planted for family in one.families}), "right", "", "")
    done = subprocess.run(
        ["node", str(HERE / "plant.mjs"), str(FOLDER), str(tmp_path)], capture_output=True, text=True, check=False,
        input=json.dumps([one._asdict() for one in (right, *planted)]),
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    caught = zip((right, *planted), json.loads(done.stdout), strict=True)
    assert [one.name for one, vector in caught if vector is None] == ["right"]


def check_text(case: Any) -> None:
    if "hex" not in case:
        test_text_form.test_words_are_said_in_any_case_and_alphabet(case)
    else:
        test_text_form.test_text_that_came_through_a_mail_is_the_file(case)


def check_link(case: Any) -> None:
    if "zstd" in case:  # the others are tried in Node.js
        test_link_vectors.check(case)


def check_handshake(case: Any) -> None:
    play = {
        "accept": handshakes.test_what_a_node_accepts, "dial": handshakes.test_what_a_dialler_offers,
        "second": handshakes.test_which_connection_is_the_link,
    }.get(case["is"])  # fmt: skip
    try:
        if play is not None:  # the others are tried in Node.js
            trio.run(play, case)
    except* (AssertionError, HamkorError) as errors:
        raise AssertionError(case["name"]) from errors


def on_disk(*checks: Callable[[Any, Path], None]) -> tuple[Callable[[Any], None], ...]:
    def run(check: Callable[[Any, Path], None], case: Any) -> None:
        with TemporaryDirectory() as folder:
            check(case, Path(folder))

    return tuple(partial(run, check) for check in checks)


CHECKS: dict[str, tuple[Callable[[Any], None], ...]] = {  # of the valid cases, and of the refused ones
    **{
        family: (
            partial(test_vectors.test_valid_is_accepted, family),
            partial(test_vectors.test_refused_is_refused_for_its_reason, family),
        )
        for family in ("bundle", "card", "message")
    },
    "answer": (test_vectors.test_answer_to_ranges,),
    "audit": (ledgers.test_what_an_audit_finds,),
    "bound": on_disk(bounds.test_what_happens_at_a_bound, bounds.test_what_happens_at_a_bound),
    "duty": on_disk(duties.test_what_a_node_writes_by_itself),
    "handshake": (check_handshake,),
    "document": (test_document_vectors.test_what_a_record_says,),
    "erasing": on_disk(homes.test_what_is_left_after_an_erasure),
    "heads": on_disk(files.test_heads_file_says_what_is_held, files.test_heads_file_that_is_refused),
    "keyfile": on_disk(files.test_key_file_holds_the_key, files.test_key_file_that_is_refused),
    "link": (check_link,),
    "mark": on_disk(files.test_mark_says_what_was_signed, files.test_mark_that_lets_nothing_be_signed),
    "opened": on_disk(opened.test_what_follows_from_sealed_records),
    "reading": (test_vectors.test_reading_is_signed, test_vectors.test_reading_is_not_signed),
    "reconcile": (test_vectors.test_fingerprint_of_a_range,),
    "sealed_file": (files.test_chunk_of_a_sealed_file_opens, files.test_another_chunk_does_not),
    "stick": (sticks.test_what_is_valid_is_read, sticks.test_what_is_not_is_refused),
    "stop": on_disk(stops.test_what_a_stop_takes_and_leaves),
    "text": (check_text, test_text_form.test_damaged_text_is_refused),
    "unit": on_disk(homes.test_whom_a_unit_means_and_what_its_node_opens),
    "upgrade": on_disk(upgrades.test_what_a_node_counts_and_tells_as_programs_change),
    "visit": (visits.test_a_visit_goes_as_the_case_says, visits.test_a_guest_refuses_the_answer),
}


def fails(family: str) -> bool:
    vectors = json.loads((FOLDER / f"{family}.json").read_text())
    try:
        for title, check in zip(("valid", "refused"), CHECKS[family], strict=False):
            for case in vectors[title]:
                check(case)
    except AssertionError, HamkorError, pytest.fail.Exception:
        return True
    return False


@pytest.mark.interop
@pytest.mark.slow
@pytest.mark.usefixtures("_in_2026")  # as in the files whose tests this one calls
def test_no_misreading_passes_in_python() -> None:
    assert [family for family in CHECKS if fails(family)] == []
    passing = []
    for one in misreadings(".py"):
        with pytest.MonkeyPatch.context() as patch:
            plant(one.file, one.right, one.wrong, patch)
            passing += [] if any(map(fails, one.families)) else [one.name]
    assert passing == []
