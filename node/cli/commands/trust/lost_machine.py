"""Which keys lay on a lost machine, and ending them together.

The ledger does not know where key files lie. A small unit with one machine keeps them there; otherwise the person says.
"""

import shlex
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from keys.errors import UsageError
from ledger.authority.evaluate import Authority, Standing
from node.app.core.input_errors import misuse
from node.app.core.interaction import agreed, can_ask
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.cli.commands.enrol.invite import invite_by_code
from node.cli.terminal.output import alarm, note, say
from node.cli.views.written import print_delivery
from node.text.i18n import _
from protocol.acts import Revoke, encode_act
from protocol.entry import EntryId

_CREW_MAX: Final = 8  # officers who share one laptop; a larger unit is an office, whose server holds no officer's key


def machine_of(authority: Authority, unit: str) -> Standing | None:
    """The node of a unit that has exactly one."""
    nodes = _serving(authority, unit.casefold(), "node")
    return nodes[0] if len(nodes) == 1 else None


def crew_of(authority: Authority, node: Standing) -> list[Standing] | None:
    """The officers whose keys are taken to have been on a machine; None: that cannot be told."""
    crew = _serving(authority, node.serves, "officer") if node.rank == "node" else []
    if node.rank == "node" and _is_stolen(node):  # an earlier time of the theft holds for those closed with it, too
        officers = (one for one in authority.standings.values() if one.rank == "officer" and one.serves == node.serves)
        crew += [one for one in officers if _is_stolen(one) and one.agency == node.agency]
    is_shared = all(one.key == node.key for one in _serving(authority, node.serves, "node")) and len(crew) <= _CREW_MAX
    return crew if is_shared or not crew else None


def _is_stolen(key: Standing) -> bool:
    return key.ended is not None and key.ended.reason == "stolen"


def _serving(authority: Authority, unit: str, rank: str) -> list[Standing]:
    standings = [one for one in authority.standings.values() if one.rank == rank and one.ended is None]
    return sorted((one for one in standings if authority.unit_of(one.key) == unit), key=lambda one: one.name)


def keys_text(keys: Sequence[Standing]) -> str:
    """Keys as people know them."""
    return ", ".join(f"{one.name} ({_(one.rank)}, {one.agency})" for one in keys)


def close_keys(session: Session, key: Path, acts: Sequence[Revoke], names: str) -> list[EntryId]:
    """Ask once, and sign all revocations in one go; returns their ids, or none if the person says no."""
    if not session.yes and not can_ask():
        raise UsageError("nothing was signed: to close these keys without a question, give --yes")
    if not session.yes and not agreed(_("Close for good: {names}?").format(names=names), default=False):
        note(_("nothing was signed"))
        return []
    with misuse():
        drafts = [("act", encode_act(act), ()) for act in acts]
    signer, _owner = session.memory.unlocked[key] = session.unlock(key, "agency", "admin")
    with session.node() as node:
        return session.sign(node, signer, key, "act", drafts)


def say_open_keys(others: Sequence[Standing]) -> None:
    """Name the keys on the machine that another key must close."""
    for one in others:
        command = f"hamkor stolen {one.key.hex()[:12]} --key {one.agency}.key"
        text = _("STILL OPEN: the key of {name}. Telephone {agency}, who close it with: {command}")
        alarm(text.format(name=one.name, agency=one.agency, command=command))


def replace_machine(session: Session, key: Path, closed: Sequence[Standing], revocations: WriteResult) -> None:
    """Say how the people get new keys and whether the revocations were sent, and give the code for the new machine."""
    for one in closed:
        if one.rank == "officer":
            unit = ["--unit", one.unit] if one.unit else []
            say(_("a new key for {name}; under the same name it reads what the old one did:").format(name=one.name))
            file = [] if can_ask() else ["-o", "NEW.key"]
            say("  hamkor officer new " + shlex.join(["--name", one.name, "--agency", one.agency, *unit, *file]))
    has_node = any(standing.rank == "node" for standing in closed)
    if has_node:
        say(_("A code for the new machine, at any time: hamkor invite --key {key}").format(key=key))
    print_delivery(session, revocations)
    with session.node() as node:
        can_invite = has_node and node.running and can_ask() and not session.yes
    if can_invite:
        try:
            if agreed(_("Is the new machine at hand, for a code now?"), default=False):
                note(_("Ctrl-C ends the wait; the keys stay closed."))
                invite_by_code(session, session.home, key=key)
        except (EOFError, KeyboardInterrupt):
            note("")
