"""`hamkor desk`: list the agencies' desks, or set up your agency's (SPEC.md 20.1)."""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Final

from keys.errors import LocalError, UsageError
from keys.keyfile import KeyOwner
from keys.signing import PublicKey
from ledger.authority.units import owner_of
from ledger.compartments.people import People
from ledger.hits.desks import DESK, AgencyDesk, desk_at
from node.app.core.input_errors import misuse
from node.app.core.interaction import confirmed
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.hits.queries import desks_at
from node.app.reading.reader import answer_map
from node.cli.parsing.arguments import Parser, add_signing, runs
from node.cli.terminal.output import hanging, note, print_json, say_lines
from node.cli.views.written import print_delivery
from node.client import Node
from node.client.sealed_access import fetch, fetch_people
from node.text.i18n import _
from protocol.acts import Certify, encode_act
from protocol.codec import Value
from protocol.desk import DeskBody, encode_desk
from protocol.frame import Draft

_HOUR_MS: Final = 3_600_000


def declare(parser: Parser) -> None:
    """The arguments of `desk`."""
    runs(parser, desk, "hamkor desk --phone '+998 71 120 76 00' --key scc.key")
    parser.add_argument("--phone", metavar="NUMBER", help=_("which others call on a hit, by day and night"))
    parser.add_argument("--unit", help=_("one of your agency's own; by default that of this node"))
    parser.add_argument(
        "--round",
        type=int,
        choices=(1, 2, 3, 4, 6, 8, 12, 24),
        metavar="HOURS",
        help=_("how often units hear who has asked (default: 24); less if nobody is at the desk at night"),
    )
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("the agency's root key, or an admin's"))
    parser.add_argument("--yes", action="store_true", help=_("do not ask whether to sign"))
    add_signing(parser)


def desk(session: Session, *, phone: str | None, unit: str | None, round_: int | None, key: Path | None) -> int:
    """`desk`: exit 1 where no agency has one, or nothing was signed."""
    with session.node() as node:
        sealed = fetch(session.home, node, ())
        who, desks = sealed.held.people, desks_at(node, sealed)
        if (phone, unit, round_) == (None, None, None):
            _show(session, who, desks)
            return 0 if desks else 1
        if key is None:
            raise UsageError("a desk is set up with the agency's root key, or an admin's: --key FILE")
        signer, owner = session.unlock(key, "agency", "admin")
        before = desks.get(owner.agency)
        said, certificate = _plan(node, who, owner, before, unit)
        round_ms = round_ * _HOUR_MS if round_ else said.round_ms
        said = replace(said, phone=" ".join((phone or said.phone).split()), round_ms=round_ms)
        if not any(map(str.isdigit, said.phone)):
            raise UsageError("--phone takes a telephone number, such as '+998 90 123 45 67'")
        with misuse():
            draft: Draft = (DESK, encode_desk(said), ())
        if not _is_agreed(session, who, desk_at(who, owner.agency, said), before, certificate):
            note(_("nothing was signed"))
            return 1
        if certificate is not None:
            session.sign(node, signer, key, "act", [("act", encode_act(certificate), ())])
            who = fetch_people(sealed.charter, node)
            if certificate.subject not in desk_at(who, owner.agency, said).members:
                raise LocalError("another key's certificate for this node comes first; sign with that key")
        ids = session.sign(node, signer, key, DESK, [draft])
    _show(session, who, desks | {owner.agency: desk_at(who, owner.agency, said)})
    print_delivery(session, WriteResult(tuple(ids)))
    return 0


def _plan(
    node: Node, who: People, owner: KeyOwner, before: AgencyDesk | None, unit: str | None
) -> tuple[DeskBody, Certify | None]:
    """What to say, and a certificate that puts this node into the unit if it has none and the unit has no node."""
    status = answer_map(node.ask("status")).get("node")
    here = who.authority.of(PublicKey(bytes.fromhex(str(status["key"])))) if isinstance(status, dict) else None
    here = here if here is not None and here.agency == owner.agency and here.ended is None else None
    if who.member(owner.agency) != who.agency(owner.public):
        raise LocalError("{name} is no key of a member of the council here", name=owner.name)
    unit = unit or (before.said.unit if before else "") or (who.authority.unit_of(here.key) if here else "")
    if here is not None and not here.unit and unit == here.name and owner_of(unit, who.authority.agencies) is None:
        unit = f"{owner.agency}-desk"
    if owner_of(unit, who.authority.agencies) != owner.agency:
        raise UsageError(
            "a desk is a unit of your agency's own, such as {agency}-hq: type this at its node, or give --unit",
            agency=owner.agency,
        )
    said = replace(before.said, unit=unit, number=before.said.number + 1) if before else DeskBody(unit, "")
    found = desk_at(who, owner.agency, said)
    if found.nodes & found.members:
        return said, None
    if here is None or here.unit:
        raise UsageError(
            "no node serves in {unit}; certify one for it first: hamkor certify CARD --unit {unit}", unit=unit
        )
    acts = (act for _signer, act in who.leaving.certified() if act.subject == here.key)
    consent = next((act.consent for act in acts if act.consent is not None and act.agency == here.agency), None)
    return said, Certify(here.key, "node", here.name, here.agency, unit, here.roles, consent)


def _is_agreed(
    session: Session, who: People, new: AgencyDesk, before: AgencyDesk | None, certificate: Certify | None
) -> bool:
    """Say what follows from naming that unit, and ask."""
    if before is not None and before.circle == new.circle and certificate is None:
        return True
    if certificate is not None:
        note(_("node {name} serves in {unit} from now on").format(name=certificate.name, unit=certificate.unit))
    note(_("all who serve in {unit} will read what your agency's officers ask and keep").format(unit=new.said.unit))
    if before is not None and before.circle != new.circle:
        note(_("the targets that {unit} keeps end with this, and must be asked again").format(unit=before.said.unit))
    if not _names(who, new, "officer"):
        note(
            _("no officer serves there yet: to take calls and to agree, certify some with --unit {unit}").format(
                unit=new.said.unit
            )
        )
    return confirmed(yes=session.yes)


def _names(who: People, found: AgencyDesk, rank: str) -> list[str]:
    standings = (who.authority.standings[key] for key in found.members)
    return sorted({one.name for one in standings if one.rank == rank})


def _show(session: Session, who: People, desks: Mapping[str, AgencyDesk]) -> None:
    if session.json:
        rows: list[Value] = [
            {
                "agency": code,
                "unit": one.said.unit,
                "phone": one.said.phone,
                "round_ms": one.said.round_ms,
                "nodes": [*_names(who, one, "node")],
                "officers": [*_names(who, one, "officer")],
            }
            for code, one in sorted(desks.items())
        ]
        print_json({"desks": rows})
        return
    codes = sorted(who.authority.council.members)
    for code in codes:
        text = _("has no desk")
        if (one := desks.get(code)) is not None:
            text = _("{unit}, {phone}; a round every {hours} h; nodes: {nodes}; officers: {officers}").format(
                unit=one.said.unit,
                phone=one.said.phone,
                hours=f"{one.said.round_ms / _HOUR_MS:.2g}",
                nodes=", ".join(_names(who, one, "node")) or "–",
                officers=", ".join(_names(who, one, "officer")) or "–",
            )
        start = f"{code:<{max(map(len, codes))}}  "
        say_lines(hanging(start, text, len(start)))
