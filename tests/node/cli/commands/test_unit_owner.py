"""`unit` and `team` refuse what the ledger would ignore because the unit belongs to one agency."""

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
