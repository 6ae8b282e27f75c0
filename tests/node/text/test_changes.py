"""What changed, as a person would say it; and nothing is dropped from a list without a word."""

import pytest

from keys.errors import UsageError
from node.app.records.field_edits import changes
from node.cli.views.record_page import history_lines
from node.text.changes import change_lines, dropped
from node.text.labels import step_sentence, value_text

HEROIN = {
    "substance": "heroin",
    "form": "powder",
    "amount": "24.350",
    "unit": "kg",
    "mass_g": "24350",
    "mass_from": "amount in kg",
}


@pytest.mark.parametrize(
    ("before", "after", "lines"),
    [
        ({"items": [HEROIN]}, {"items": [HEROIN | {"amount": "24.410", "mass_g": "24410"}]},
         ["heroin 24.350 → 24.410 kg"]),
        ({"items": [HEROIN]}, {"items": []}, ["− heroin 24.350 kg powder"]),
        ({"items_as_written": [{"text": "geroin"}, {"text": "opiy"}]}, {"items_as_written": [{}, {"text": "opiy"}]},
         ["seized, as written: − geroin"]),
        ({"place": "Sariosiyo posti"}, {"place": "Sariosiyo posti, 2-yo‘lak"}, ['place: + ", 2-yo‘lak"']),
        ({"place": "Denov"}, {"place": "Termiz"}, ["place: Denov → Termiz"]),
        ({"suspects": ["A", "B"]}, {"suspects": ["B", "C"]}, ["suspects: − A, + C"]),
        ({"place": "Denov"}, {"place": None}, ["place: Denov removed"]),
        ({}, {"place": "Denov"}, ["place: Denov"]),
        ({"place": "Denov"}, {"place": "Denov"}, []),
    ],
)  # fmt: skip
def test_change_is_told_in_a_line(before, after, lines):
    assert list(change_lines(before, after)) == lines


def test_words_for_a_code_are_told_only_where_they_alone_changed():
    place = {"field": "region", "value": "UZ-SU", "replaces": [{"value": "UZ-TO"}]}
    words = {"field": "region_as_written", "value": "Surxon", "replaces": [{"value": "Toshkent"}]}
    row = {"step": "amend", "short": "a" * 7, "state": "", "fields": {}}
    assert "as written" not in "".join(history_lines(row | {"changes": [place, words]}, ""))
    assert "Toshkent → Surxon" in "".join(history_lines(row | {"changes": [words]}, ""))


def test_lists_are_added_to_and_taken_from():
    now = {"suspects": ["Aliyev Vali", "Karimov Olim"], "narrative": "first"}
    assert changes("seizure", ["suspects+=B. Rahimov"], now) == {"suspects": [*now["suspects"], "B. Rahimov"]}
    assert changes("seizure", ["suspects-=aliyev vali"], now) == {"suspects": ["Karimov Olim"]}
    assert changes("seizure", ["suspects-=Aliyev Vali", "suspects-=Karimov Olim"], now) == {"suspects": None}
    assert changes("seizure", ["vehicles+=01A777BC"], now) == {"vehicles": ["01A777BC"]}
    assert changes("seizure", ["narrative+=second"], now) == {"narrative": "first\nsecond"}
    assert changes("seizure", ["suspects=X"], now) == {"suspects": "X"}
    assert changes("seizure", ["vehicles-=01 a 777 bc"], {"vehicles": ["01A777BC"]}) == {"vehicles": None}
    assert changes("person", ["names-=Karimov Olim"], {"names": [{"name": "Karimov Olim"}]}) == {"names": None}
    seized = {"items": [HEROIN, HEROIN | {"substance": "opium"}]}
    assert changes("seizure", ["items-=opiy"], seized) == {"items": [HEROIN]}
    with pytest.raises(UsageError, match="several"):
        changes("seizure", ["items-=powder"], seized)
    with pytest.raises(UsageError, match="Karimov Olim"):
        changes("seizure", ["suspects-=Nobody"], now)


def test_what_a_list_loses_is_counted():
    assert dropped({"suspects": ["A", "B"]}, {"suspects": "X"}) == {"suspects": 2}
    assert dropped({"suspects": ["A", "B"]}, {"suspects": ["A", "B", "X"]}) == {}


def test_item_of_which_only_the_name_was_written_says_no_more() -> None:
    assert value_text([{"substance": "geroin"}]) == "geroin"
    assert value_text([{"form": "ампула", "unit": "флакон"}]) == "флакон ампула"


def test_a_change_to_the_weighed_mass_alone_is_shown() -> None:
    tablets = {"substance": "tramadol", "amount": "500", "unit": "tablet", "mass_g": "120", "mass_from": "scale"}
    (line,) = change_lines({"items": [tablets]}, {"items": [tablets | {"mass_g": "900"}]})
    assert line.endswith(" 120 → 900")


def test_removed_tag_does_not_read_as_an_added_one() -> None:
    assert step_sentence("tag", {"add": ["konvoy"]}) == "tag: konvoy"
    assert step_sentence("tag", {"remove": ["konvoy", "unclear"]}) == "tag: − konvoy, unclear"


def test_change_that_the_usual_form_would_hide_is_shown_exactly():
    before, after = ({"valid_until": f"2035-03-18T10:00:{second}+05:00"} for second in ("05", "47"))
    [line] = change_lines(before, after)
    assert line.endswith(": 2035-03-18T10:00:05+05:00 → 2035-03-18T10:00:47+05:00")
