"""A person may name readers as they speak, and is asked about whatever is not certain."""

from node.app.sealing.seal import clarify_readers
from protocol.acts import Admit, Unit
from protocol.charter import Agency
from tests.support.sealing_officers import scripted, staff, talking

__all__ = ["staff"]


def clarify(staff, *typed):
    return clarify_readers(staff.session("Karimov"), staff.node, staff.directory("Karimov"), list(typed))


def test_only_a_person_may_join_names_with_a_word(staff):
    with talking() as lines:
        assert clarify(staff, "Saidov and Tosheva", "sss") == ["Saidov", "Tosheva", "sss"]
    assert lines == []
    with scripted():
        assert clarify(staff, "Saidov and Tosheva") == ["Saidov and Tosheva"]


def test_a_text_without_a_name_is_asked_about_with_all_agencies_and_units(staff):
    with talking("none of these") as lines:
        clarify(staff, ",")
    agencies = "mfa (MFA) | mia (MIA) | mod (MOD) | ncdc (NCDC) | scc (SCC) | sss (SSS)"
    assert lines[1:] == [
        f"Who do you mean by «,»? {agencies} | imt-4 | mia-1 | scc-1 | sss-1 | none of these",
        "nothing was changed; nothing was written",
    ]


def test_a_title_that_several_bear_is_asked_about_with_only_those(staff):
    for code, title in (("air", "Air Customs"), ("rail", "Rail Customs")):
        staff.decide(Admit(Agency(name=code, key=staff.key(code).public, title=title)), "mia", "scc", "sss")
    staff.act(staff.key("scc"), Unit("scc-1", "Customs post", ("UZ-FA",)))
    options = "air (Air Customs) | rail (Rail Customs) | scc-1 (Customs post) | none of these"
    for answer, name in (("rail (Rail Customs)", "agency rail"), ("scc-1 (Customs post)", "scc-1")):
        with talking(answer) as lines:
            names = clarify(staff, "customs", "air customs")
        assert (names, lines[1:]) == ([name, "agency air"], [f"Who do you mean by «customs»? {options}"])
