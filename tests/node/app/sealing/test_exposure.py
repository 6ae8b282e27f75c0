"""What the holder of a stolen key can read."""

from node.app.sealing.exposure import exposed_records
from protocol.body import Consultation, encode_consultation
from protocol.sealed_body import contents
from tests.support.sealing_officers import staff

__all__ = ["staff"]


def test_each_exposed_record_is_listed_once_and_so_is_a_sealed_step_on_a_plain_record(staff):
    agencies, plain = staff.audience("mia", "scc"), staff.add("Karimov", "intel")
    record = staff.add("Karimov", "intel", agencies)
    staff.add_step("Karimov", record, "comment", agencies, text="This goes with its record.")
    reading = Consultation((record,), "show", staff.public("Karimov"), "karimov", "case 7")
    staff.seal(staff.officers["Karimov"], agencies, contents("consultation", (), encode_consultation(reading)))
    lone_step = staff.add_step("Karimov", plain, "comment", agencies, text="This is all that is exposed.")
    closed_to_node = staff.report("Umarov", "Umarov", "Tosheva")
    staff.report("Karimov", "mia")
    rows = exposed_records(staff.session("Karimov"), {staff.public("Tosheva")})
    assert [(row["id"], row["type"], row["author"]["name"], row["readers"]) for row in rows] == [
        (closed_to_node.hex(), "", "Umarov", "scc Tosheva, sss Umarov"),
        (lone_step.hex(), "comment", "Karimov", "mia, scc"),
        (record.hex(), "intel", "Karimov", "mia, scc"),
    ]
