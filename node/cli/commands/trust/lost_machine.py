"""Finds the keys that were on a lost machine, and revokes them together.

The ledger does not know where key files are stored. A small unit with one machine is assumed to keep them there. In
other cases the person must name them.
"""

import shlex
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from keys.errors import UsageError
from ledger.authority.evaluate import Authority, Standing
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import agreed, can_ask
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.cli.commands.enrol.invite import invite_by_code
from node.cli.terminal.output import alarm, note, say
from node.cli.views.written import print_delivery
from node.text.i18n import _
from protocol.acts import Revoke, encode_act
from protocol.entry import EntryId

_CREW_MAX: Final = 8  # officers who share one laptop; a larger unit is an office, whose server has no officer's key


def find_unit_node(authority: Authority, unit: str) -> Standing | None:
    """Return the node of a unit, or None unless it has exactly one."""
    nodes = _find_serving_keys(authority, unit.casefold(), "node")
    return nodes[0] if len(nodes) == 1 else None


def find_keys_on_machine(authority: Authority, node: Standing) -> list[Standing] | None:
    """Return the officers whose keys are assumed to have been on a machine, or None if that cannot be determined."""
    crew = _find_serving_keys(authority, node.serves, "officer") if node.rank == "node" else []
    if node.rank == "node" and _is_stolen(node):  # An earlier time of theft also applies to keys revoked with it.
        officers = (
            standing
            for standing in authority.standings.values()
            if standing.rank == "officer" and standing.serves == node.serves
        )
        crew += [standing for standing in officers if _is_stolen(standing) and standing.agency == node.agency]
    is_shared = (
        all(standing.key == node.key for standing in _find_serving_keys(authority, node.serves, "node"))
        and len(crew) <= _CREW_MAX
    )
    return crew if is_shared or not crew else None


def _is_stolen(key: Standing) -> bool:
    return key.ended is not None and key.ended.reason == "stolen"


def _find_serving_keys(authority: Authority, unit: str, rank: str) -> list[Standing]:
    """Return the unrevoked keys of this rank that serve in a unit, sorted by name."""
    standings = [
        standing for standing in authority.standings.values() if standing.rank == rank and standing.ended is None
    ]
    return sorted(
        (standing for standing in standings if authority.unit_of(standing.key) == unit),
        key=lambda standing: standing.name,
    )


def keys_text(keys: Sequence[Standing]) -> str:
    """Return the name, rank and agency of each key, in one line."""
    return ", ".join(f"{key.name} ({_(key.rank)}, {key.agency})" for key in keys)


def sign_revocations(session: Session, key: Path, acts: Sequence[Revoke], names: str) -> list[EntryId]:
    """Ask once, and sign all the revocations together. Return their ids, or [] if the person declines."""
    if not session.yes and not can_ask():
        raise UsageError("nothing was signed: to revoke these keys without confirmation, add --yes")
    if not session.yes and not agreed(_("Revoke permanently: {names}?").format(names=names), default=False):
        note(_("nothing was signed"))
        return []
    with as_usage_error():
        drafts = [("act", encode_act(act), ()) for act in acts]
    signer, _owner = session.memory.unlocked[key] = session.unlock(key, "agency", "admin", signs="act")
    with session.node() as node:
        return session.sign(node, signer, key, "act", drafts)


def warn_of_unrevoked_keys(others: Sequence[Standing]) -> None:
    """Name the keys on the machine that somebody else must revoke."""
    for standing in others:
        command = f"hamkor stolen {standing.key.hex()[:12]} --key {standing.agency}.key"
        text = _("NOT REVOKED: the key of {name}. Call {agency} and ask them to run: {command}")
        alarm(text.format(name=standing.name, agency=standing.agency, command=command))


def replace_machine(session: Session, key: Path, closed: Sequence[Standing], revocations: WriteResult) -> None:
    """Say how the officers get new keys and whether the revocations were sent, and offer to invite a new machine."""
    for standing in closed:
        if standing.rank == "officer":
            unit_option = ["--unit", standing.unit] if standing.unit else []
            say(
                _("create a new key for {name}; with the same name, it can read what the old key could:").format(
                    name=standing.name
                )
            )
            output_option = [] if can_ask() else ["-o", "NEW.key"]
            say(
                "  hamkor officer new "
                + shlex.join(["--name", standing.name, "--agency", standing.agency, *unit_option, *output_option])
            )
    has_node = any(standing.rank == "node" for standing in closed)
    if has_node:
        say(_("To get a code for the new machine at any time: hamkor invite --key {key}").format(key=key))
    print_delivery(session, revocations)
    with session.node() as node:
        can_invite = has_node and node.running and can_ask() and not session.yes
    if can_invite:
        try:
            if agreed(_("Is the new machine ready? Create its code now?"), default=False):
                note(_("Press Ctrl-C to stop waiting; the keys stay revoked."))
                invite_by_code(session, session.home, key=key)
        except (EOFError, KeyboardInterrupt):
            note("")
