"""Warns when an invitation or a code gives out an address that other machines probably cannot reach."""

from collections.abc import Sequence

from keys.errors import UsageError
from node.app.enrolment.invitation import own_addresses
from node.cli.terminal.output import note
from node.home import Home
from node.home.addresses import address_scope, as_typed, host_and_port
from node.text.i18n import _


def warn_if_unreachable(addresses: Sequence[str], *, is_behind_proxy: bool = False) -> bool:
    """Print a warning, and return True, unless a machine elsewhere can probably dial one of `addresses`.

    `is_behind_proxy` says that they are this machine's own, and that it needs a proxy to get out.
    """
    by_scope = {address_scope(address): address for address in reversed(addresses)}
    if "public" in by_scope and not is_behind_proxy:
        return False
    if not addresses:
        note(_("WARNING: there is no address to give out, so no other machine can connect to this one."))
        return True
    if "public" in by_scope:
        text = _(
            "WARNING: this machine connects through a proxy, so a firewall probably blocks incoming connections to "
            "{address}."
        )
    elif "private" in by_scope:
        text = _("WARNING: {address} is a private address. Only machines on the same network or VPN can reach it.")
    else:
        text = _("WARNING: {address} can be reached only from this machine.")
    note(text.format(address=as_typed(by_scope.get("public") or by_scope.get("private") or addresses[0])))
    return True


def warn_if_invitation_is_useless(home: Home, addresses: Sequence[str]) -> None:
    """Warn if a new node elsewhere could probably dial none of the addresses that it is given, and say what helps."""
    dialable = [address for address in addresses if _is_valid(address)]
    own = () if home.settings.announce else tuple(f"{address}/" for address in own_addresses(home))
    are_all_own = all(f"{address}/".startswith(own) for address in dialable)
    if warn_if_unreachable(dialable, is_behind_proxy=bool(home.settings.proxy) and are_all_own):
        text = _(
            "If the new machine is on another network, invite it from a node that it can reach, or forward a port to "
            "this machine and set announce in {path}"
        )
        note(text.format(path=home.settings_path))


def _is_valid(address: str) -> bool:
    """Return whether an address has a host and a port. Other nodes may publish anything."""
    try:
        host_and_port(address)
    except UsageError:
        return False
    return True
