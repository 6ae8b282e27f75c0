"""`unit` and `team` refuse what the ledger would ignore because the unit belongs to one agency."""

import pytest

from tests.support.shell import SECRET
from tests.support.typed_network import Network, network

__all__ = ["network"]


def test_only_its_own_agency_can_give_a_unit_a_title(network: Network) -> None:
    words = ("--home", "scc", "unit", "scc-hq", "--title", "Customs headquarters", "--key")
    status, error = network.refused(*words, "mia.key", secret=SECRET)
    assert (status, "only scc can set its title" in error) == (2, True)
    network.run(*words, "scc.key")
    assert "scc-hq: Customs headquarters" in network.text("--home", "scc", "authority")


def test_unit_of_one_agency_cannot_become_a_joint_team(network: Network) -> None:
    status, error = network.refused("--home", "scc", "team", "scc-hq", "mia", "scc", "--key", "scc.key", secret=SECRET)
    assert (status, "scc-hq belongs to scc alone" in error) == (2, True)
    network.run("--home", "scc", "team", "scc-hq", "scc", "--key", "scc.key")


@pytest.mark.medium
def test_unit_and_team_start_from_the_present_state(network: Network) -> None:
    def ids(*words: str, agency: str = "scc") -> list[str]:
        return list(network.run("--home", "scc", *words, "--key", f"{agency}.key")["ids"])

    def named() -> str:
        return next(line for line in network.text("--home", "scc", "authority").splitlines() if "imt-7" in line)

    assert ids("unit", "imt-7", "--title", "Seven", "--region", "UZ-SU", "--region", "UZ-QA")
    assert not ids("unit", "imt-7", "--title", "Seven", "--region", "UZ-QA", "--region", "UZ-SU")
    assert ids("unit", "imt-7", "--title", "Mobile")
    assert all(word in named() for word in ("Mobile", "UZ-QA", "UZ-SU"))
    assert ids("unit", "imt-7", "--title", "Mobile", "--region", "UZ-BU", agency="mia")
    assert not ids("unit", "imt-7", "--title", "Mobile")  # the other agency's region does not become its own
    assert ids("unit", "imt-7", "--region", "none")
    assert ("Mobile" in named(), "UZ-BU" in named(), "UZ-SU" in named()) == (True, True, False)
    assert network.refused("--home", "scc", "unit", "imt-8", "--key", "scc.key", secret=SECRET)[0] == 2
    assert ids("team", "imt-7", "mia", "scc")
    assert not ids("team", "imt-7", "scc", "mia")
    assert ids("team", "imt-7", "scc")
