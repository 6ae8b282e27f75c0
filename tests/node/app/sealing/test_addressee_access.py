"""Whoever addresses a sealed record learns who cannot read it."""

from node.app.sealing.addressee_access import find_shut_out_units
from tests.support.sealing_officers import staff

__all__ = ["staff"]


def test_a_unit_is_shut_out_if_it_has_people_and_none_of_them_reads(staff):
    audiences = [staff.audience("Karimov"), staff.audience("scc/imt-4")]
    units = ["mia-1", "scc-1", "imt-4", "sss-1", "imt-9"]
    assert find_shut_out_units(staff.fetch(), audiences, units) == ["scc-1", "sss-1"]
