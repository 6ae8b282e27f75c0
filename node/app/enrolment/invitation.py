"""Builds the invitation with which another machine can reach this network (SPEC.md 8.3).

It is mailed to a machine that nobody has certified, and its size is limited. So it holds nothing that grows with the
daily work: no node's log, and no body that may be withheld.
"""

import io
from collections.abc import Iterator, Mapping
from typing import Final

from keys.errors import LocalError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.entries.ledger import Ledger
from node.app.core.files import read_card
from node.app.core.store import open_reader
from node.home import Home
from node.home.addresses import announced, as_typed, host_and_port, peer_id, reachable_at, whole_address
from node.home.bundle_export import write_bundle
from node.system.interfaces import machine_hosts
from protocol.invitation import Invitation
from protocol.kinds import KINDS
from protocol.limits import ADDRESS_BYTES_MAX, INVITATION_ADDRESSES_MAX, INVITATION_BYTES_MAX

# Acts, and the kinds that count as acts here because only a certifier writes them. A key can sign at the new node only
# if that holds the key's whole log, and a root key's last entry is often a `team` or a `desk`.
_CERTIFIERS_KINDS: Final = frozenset(name for name, kind in KINDS.items() if set(kind.writers) <= {"agency", "admin"})
_ADDRESS_LIST_BYTES_MAX: Final = (INVITATION_ADDRESSES_MAX + 1) * (ADDRESS_BYTES_MAX + 3)  # with the map around it
_PAGE_ENTRIES: Final = 256


def invitation_of(home: Home, *, for_code: bool = False) -> tuple[Invitation, int]:
    """Build an invitation from the charter, the certifiers' logs and the known addresses.

    Returns it together with the number of logs in it. With `for_code` no log is cut, because a guest whose key has lost
    its mark signs at the end of what it is sent. That would fork a log that was cut.
    """
    with open_reader(home) as ledger:
        published, authority = ledger.addresses(), ledger.authority
        heads = [head for head in ledger.heads if authority.certifies(head.key) or authority.speaks(head.key)]
        # Nobody can tell which branch of a fork counts without the entry at its cutoff.
        ends = {head.key: head.size if for_code or head.forked else _end_of_acts(ledger, head.key) for head in heads}
        ends = {key: end for key, end in ends.items() if end or ledger.heads.get(key).forked}
        bundle = _pack_logs(ledger, ends)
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
    return Invitation(home.charter_file(), bundle, chosen), len(ends)


def _end_of_acts(ledger: Ledger, key: PublicKey) -> int:
    """Return the seq that follows the last act in a certifier's log, or 0 if it has none."""
    for stop in range(ledger.heads.get(key).size, 0, -_PAGE_ENTRIES):
        first = max(0, stop - _PAGE_ENTRIES)
        for stored in reversed(ledger.log_entries(key, first, stop - first)):
            if stored.entry.kind in _CERTIFIERS_KINDS:
                return stored.entry.seq + 1
    return 0


def _pack_logs(ledger: Ledger, ends: Mapping[PublicKey, int]) -> bytes:
    """Return a bundle of the logs up to their `ends`. Raises LocalError if no invitation can hold it."""
    bundle = io.BytesIO()
    write_bundle(ledger, bundle.write, dict.fromkeys(ends, 0), ends=ends, withholds=True, compresses=True)
    if bundle.tell() + len(ledger.charter_file) + _ADDRESS_LIST_BYTES_MAX > INVITATION_BYTES_MAX:
        raise LocalError(
            "the logs of the keys that certify are too long for an invitation; the longest is that of key {key}",
            key=max(ends, key=ends.__getitem__).hex()[:12],
            hint=translatable("create the node with hamkor init, and give it a bundle from hamkor export"),
        )
    return bundle.getvalue()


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
