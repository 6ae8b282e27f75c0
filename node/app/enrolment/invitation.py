"""Builds the invitation with which another machine can reach this network."""

import io
from collections.abc import Iterator

from node.app.core.files import read_card
from node.app.reading.store import open_reader
from node.home import Home
from node.home.addresses import announced, as_typed, host_and_port, peer_id, reachable_at, whole_address
from node.home.bundle_export import write_bundle
from node.system.interfaces import machine_hosts
from protocol.invitation import Invitation
from protocol.limits import INVITATION_ADDRESSES_MAX


def invitation_of(home: Home) -> tuple[Invitation, int]:
    """Build an invitation from the charter, the logs of certifiers and nodes, and the known addresses.

    Returns it together with the number of logs in it.
    """
    with open_reader(home) as ledger:
        logs = {act.key for act in ledger.acts} | set(ledger.addresses())
        buffer = io.BytesIO()
        write_bundle(ledger, buffer.write, dict.fromkeys(logs, 0))
        published, authority = ledger.addresses(), ledger.authority
    unpublished_ids = tuple(
        peer_id(key) for key in authority.standings if authority.is_node(key) and not published.get(key)
    )
    own = read_card(home.card_path).key
    addresses = [whole_address(address, own) for address in own_addresses(home) or published.get(own, ())]
    addresses += [
        whole_address(address, key)
        for key, node_addresses in published.items()
        if key != own
        for address in node_addresses
    ]
    addresses += [address for address in home.settings.peers if address.endswith(unpublished_ids)]
    chosen = tuple(sorted(set(addresses[:INVITATION_ADDRESSES_MAX])))
    return Invitation(home.charter_file(), buffer.getvalue(), chosen), len(logs)


def own_addresses(home: Home) -> list[str]:
    """Return where this machine's node can be reached now, without its id. What it last published may be older."""
    hosts = machine_hosts()
    configured = announced(home, hosts)
    return (
        [address for address in configured if host_and_port(address)[1]]
        if configured
        else reachable_at(home.settings.listen, hosts)
    )


def own_hosts(home: Home) -> Iterator[str]:
    """Return `own_addresses` in the form that people type."""
    return map(as_typed, own_addresses(home))
