"""Warns when an invitation or a code gives out an address that other machines probably cannot reach."""

from collections.abc import Sequence

from node.cli.terminal.output import note
from node.home.addresses import address_scope, as_typed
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
