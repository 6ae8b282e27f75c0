"""A program joins records, and its look-up of a name follows the person's other names."""

import pytest

import hamkor
from tests.support.library_network import ALERT, SEIZURE, carry
from tests.support.library_network import net as net


def add_person(client, name):
    return client.add("person", {"names": [{"name": name}], "date_of_birth": "1979"})


@pytest.mark.medium
def test_a_look_up_has_the_records_of_a_joined_person(net):
    mia, scc = net.client("mia"), net.client("scc")
    theirs, alert = add_person(scc, "Nazarov Firuz").id, scc.add("alert", {**ALERT, "targets": ["Nazarov Firuz"]}).id
    carry(net, "scc", "mia")
    ours = add_person(mia, "Saidov Rustam").id
    assert mia.find("Saidov Rustam").followed == ()
    assert [mia.same(ours, theirs, once="pair 1").is_new for _attempt in range(2)] == [True, False]
    found = mia.find("Saidov Rustam")
    assert [record["id"] for record in found] == [ours]
    assert [row["record"] for row in found.followed] == [mia.get(alert), mia.get(theirs)]
    assert found.followed[0]["via"]["according_to"] == ["mia"]
    assert [notice.records for notice in found.notices if notice.kind == "wanted"] == [(alert,)]
    twin = add_person(mia, "Саидов Рустам")
    assert [notice.records for notice in twin.notices if notice.kind == "same_person"] == [(ours,)]
    with pytest.raises(hamkor.RefusedError, match="only two persons"):
        mia.same(ours, alert)
    mia.same(ours, theirs, remove=True)
    assert mia.find("Saidov Rustam").followed == ()


def test_two_reports_that_a_program_has_joined_count_once(net):
    client = net.client("mia")
    reports = [client.add("seizure", SEIZURE).id for _report in range(2)]
    client.same(*reports)
    totals = client.stats()
    assert [total["count"] for total in totals] == [1]
    assert [notice for notice in totals.notices if "the same event is counted once" in notice]
    client.same(*reports, no=True)
    assert [total["count"] for total in client.stats()] == [2]
