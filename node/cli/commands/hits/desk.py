"""`hamkor desk`: list the agencies' desks, or set up your agency's (SPEC.md 20.1)."""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Final

from keys.errors import UsageError
from ledger.compartments.people import People
from ledger.hits.desks import AgencyDesk, build_desk
from node.app.admin.desk import plan_desk, sign_desk
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import confirmed
from node.app.core.results import WriteResult
from node.app.hits.queries import load_desks
from node.cli.parsing.arguments import Parser, add_signing, add_yes, runs
from node.cli.terminal.output import hanging_lines, note, print_json, say_lines
from node.cli.terminal.session import TerminalSession
from node.cli.views.written import print_delivery
from node.client.sealed_access import fetch, fetch_people
from node.text.i18n import _
from protocol.acts import Certify
from protocol.codec import Value
from protocol.desk import encode_desk

_HOUR_MS: Final = 3_600_000


def declare(parser: Parser) -> None:
    """Declare the arguments of `desk`."""
    runs(parser, desk, "hamkor desk --phone '+998 71 120 76 00' --key scc.key")
    parser.add_argument("--phone", metavar="NUMBER", help=_("the number that others call about a hit, day or night"))
    parser.add_argument("--unit", help=_("a unit of your own agency (default: this node's unit)"))
    parser.add_argument(
        "--round",
        type=int,
        choices=(1, 2, 3, 4, 6, 8, 12, 24),
        metavar="HOURS",
        help=_(
            "hours between reports to units on who has asked (default: 24); use fewer if nobody is at the desk at night"
        ),
    )
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("the agency's root key, or an admin's"))
    add_yes(parser)
    add_signing(parser)


def desk(session: TerminalSession, *, phone: str | None, unit: str | None, round_: int | None, key: Path | None) -> int:
    """List the desks, or set up the agency's. Exits with 1 if no agency has a desk, or the person declines."""
    with session.node() as node:
        sealed = fetch(session.home, node, ())
        people, desks = sealed.held.people, load_desks(node, sealed)
        if (phone, unit, round_) == (None, None, None):
            _print_desks(session, people, desks)
            return 0 if desks else 1
        if key is None:
            raise UsageError("setting up a desk needs the agency's root key, or an admin's: --key FILE")
        owner = session.key_owner(key, "agency", "admin")
        old_desk = desks.get(owner.agency)
        body, certificate = plan_desk(node, people, owner, old_desk, unit)
        round_ms = round_ * _HOUR_MS if round_ else body.round_ms
        body = replace(body, phone=" ".join((phone or body.phone).split()), round_ms=round_ms)
        if not any(map(str.isdigit, body.phone)):
            raise UsageError("--phone takes a telephone number, such as '+998 90 123 45 67'")
        with as_usage_error():
            encode_desk(body)
        if old_desk is not None and certificate is None and replace(body, number=old_desk.body.number) == old_desk.body:
            note(_("{name} is already set up like this; nothing was signed").format(name=body.unit))
            _print_desks(session, people, desks)
            return 0
        if not _confirm_desk(session, people, build_desk(people, owner.agency, body), old_desk, certificate):
            note(_("nothing was signed"))
            return 1
        ids = sign_desk(session, node, key, body, certificate)
        people = people if certificate is None else fetch_people(sealed.charter, node)
    _print_desks(session, people, desks | {owner.agency: build_desk(people, owner.agency, body)})
    print_delivery(session, WriteResult(tuple(ids)))
    return 0


def _confirm_desk(
    session: TerminalSession,
    people: People,
    new_desk: AgencyDesk,
    old_desk: AgencyDesk | None,
    certificate: Certify | None,
) -> bool:
    """Explain what follows from making this unit the desk, and return whether the person agrees."""
    if old_desk is not None and old_desk.circle == new_desk.circle and certificate is None:
        return True
    if certificate is not None:
        note(_("node {name} now belongs to {unit}").format(name=certificate.name, unit=certificate.unit))
    note(
        _("everyone in {unit} will be able to read what your agency's officers ask about and watch").format(
            unit=new_desk.body.unit
        )
    )
    if old_desk is not None and old_desk.circle != new_desk.circle:
        note(
            _("this removes all targets from the watch list of {unit}; they must be added again").format(
                unit=old_desk.body.unit
            )
        )
    if not _member_names(people, new_desk, "officer"):
        note(
            _(
                "the desk has no officers yet: to take calls and approve requests, certify some with --unit {unit}"
            ).format(unit=new_desk.body.unit)
        )
    return confirmed(yes=session.yes)


def _member_names(people: People, agency_desk: AgencyDesk, rank: str) -> list[str]:
    """Return the names of the desk's members that have this rank, such as "node" or "officer"."""
    standings = (people.authority.standings[key] for key in agency_desk.members)
    return sorted({standing.name for standing in standings if standing.rank == rank})


def _print_desks(session: TerminalSession, people: People, desks: Mapping[str, AgencyDesk]) -> None:
    if session.json:
        rows: list[Value] = [
            {
                "agency": code,
                "unit": agency_desk.body.unit,
                "phone": agency_desk.body.phone,
                "round_ms": agency_desk.body.round_ms,
                "nodes": [*_member_names(people, agency_desk, "node")],
                "officers": [*_member_names(people, agency_desk, "officer")],
            }
            for code, agency_desk in sorted(desks.items())
        ]
        print_json({"desks": rows})
        return
    codes = sorted(people.authority.council.members)
    for code in codes:
        text = _("has no desk")
        if (agency_desk := desks.get(code)) is not None:
            text = _("{unit}, {phone}; reports every {hours} h; nodes: {nodes}; officers: {officers}").format(
                unit=agency_desk.body.unit,
                phone=agency_desk.body.phone,
                hours=f"{agency_desk.body.round_ms / _HOUR_MS:.2g}",
                nodes=", ".join(_member_names(people, agency_desk, "node")) or "–",
                officers=", ".join(_member_names(people, agency_desk, "officer")) or "–",
            )
        start = f"{code:<{max(map(len, codes))}}  "
        say_lines(hanging_lines(start, text, len(start)))
