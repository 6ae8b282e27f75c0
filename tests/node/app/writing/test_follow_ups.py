"""What a writer is told about other records concerns this write, and shows no marked value without a purpose."""

import pytest

from node.app.forms.questions import questions_of
from tests.support.sealed_town import town as town


def write(town, line, by="Karimov"):
    return town.json(line, by)["ids"][0]


def test_operation_that_is_moved_clear_is_not_told_of_the_overlaps_of_others(town):
    line = "op add --kind surveillance --from +1h --to +5h --at 38.27,67.89 --radius 5000"
    *_others, moved = (write(town, line, officer) for officer in ("Tosheva", "Umarov", "Karimov"))
    assert "talk to the other unit" in town.ok(f"fix {moved} area.radius_m=4000", "Karimov")
    assert "talk to the other unit" not in town.ok(f"fix {moved} area.point.latitude=39.5", "Karimov")


def test_question_for_one_coordinate_takes_a_whole_position():
    questions = [question for question in questions_of("operation", 0) if question.name.endswith("itude")]
    assert [question.read("38.205, 67.206") for question in questions] == ["38.205", "67.206"]


def test_urgent_comment_on_a_replaced_sealed_alert_says_whom_it_misses(town):
    alert = write(town, "alert send --to imt-4 --target 25E480GA Stop --sealed --yes")
    write(town, f"alert send --update {alert} --to imt-4,scc-hq --yes")
    assert "Comment on the update" in town.ok(f"comment {alert} Armed --urgent", "Karimov")


@pytest.mark.parametrize(
    ("mark", "why", "is_named"), [("GREEN", "", True), ("AMBER", "", False), ("AMBER", "--why 'case 7'", True)]
)
def test_correction_names_the_alert_for_its_old_plate_only_if_that_plate_may_be_shown(town, mark, why, is_named):
    vehicle = write(town, f"add vehicle plate=25E480GA handling.tlp={mark}")
    write(town, "alert send --to imt-4 --target 25E480GA Stop")
    assert ("still wants 25E480GA" in town.ok(f"amend {vehicle} plate=25E840GA {why}", "Karimov")) == is_named
