"""Plans and signs the entry by which an agency names its desk."""

from dataclasses import replace
from pathlib import Path

from keys.errors import LocalError, UsageError
from keys.keyfile import KeyOwner
from keys.signing import PublicKey
from keys.translatable import translatable, with_advice
from ledger.authority.evaluate import Authority, Standing
from ledger.authority.units import owner_of
from ledger.compartments.people import People
from ledger.hits.desks import DESK, AgencyDesk, build_desk
from node.api.calls.status import StatusRequest
from node.api.request import send
from node.app.admin.acts import sign_acts, sign_as_certifier
from node.app.core.input_errors import as_usage_error
from node.app.core.session import Session
from node.client import Node
from node.client.sealed_access import fetch_people
from protocol.acts import Certify
from protocol.desk import DeskBody, encode_desk
from protocol.entry import EntryId
from protocol.frame import Draft


def plan_desk(
    node: Node, people: People, owner: KeyOwner, old_desk: AgencyDesk | None, unit: str | None
) -> tuple[DeskBody, Certify | None]:
    """Return the desk's entry, and a certificate if one is needed to give the desk a node.

    The certificate puts this node into the desk's unit. That is possible only if this node has no unit yet.
    """
    node_row = send(node, StatusRequest()).get("node")
    local_node = people.authority.of(PublicKey(bytes.fromhex(node_row["key"]))) if node_row else None
    awaits_certificate = bool(node_row) and local_node is None
    if local_node is not None and (local_node.agency != owner.agency or local_node.ended is not None):
        local_node = None  # it cannot serve this agency's desk
    if people.member(owner.agency) != people.agency(owner.public):
        raise LocalError("the key of {name} does not belong to a council member of this network", name=owner.name)
    unit = _choose_unit(people.authority, owner.agency, unit, old_desk, local_node)
    if not unit and awaits_certificate:
        raise UsageError(
            "this node's certificate has not arrived yet",
            hint=translatable("try again when it has synced, or give --unit"),
        )
    if owner_of(unit, people.authority.agencies) != owner.agency:
        raise UsageError(
            with_advice(
                translatable("a desk must be a unit of your own agency, such as {agency}-hq", agency=owner.agency),
                translatable("run this at that unit's node, or give --unit"),
            )
        )
    body = replace(old_desk.body, unit=unit, number=old_desk.body.number + 1) if old_desk else DeskBody(unit, "")
    new_desk = build_desk(people, owner.agency, body)
    if new_desk.nodes & new_desk.members:
        return body, None
    if local_node is None or local_node.unit:
        raise UsageError(
            "{unit} has no node",
            unit=unit,
            hint=translatable("certify one for it first: hamkor certify CARD --unit {unit}", unit=unit),
        )
    acts = (act for _signer, act in people.leaving.certified() if act.subject == local_node.key)
    consent = next((act.consent for act in acts if act.consent is not None and act.agency == local_node.agency), None)
    return body, Certify(local_node.key, "node", local_node.name, local_node.agency, unit, local_node.roles, consent)


def _choose_unit(
    authority: Authority, agency: str, typed_unit: str | None, old_desk: AgencyDesk | None, local_node: Standing | None
) -> str:
    """Return the desk's unit: the typed one, or else the old desk's, or else this node's. It is "" if there is none."""
    unit = typed_unit or (old_desk.body.unit if old_desk else "")
    if local_node is None:
        return unit
    unit = unit or authority.unit_of(local_node.key)
    # A node without a unit uses its own name, such as "server", which may be no unit of any agency.
    is_node_name = not local_node.unit and unit == local_node.name
    if is_node_name and owner_of(unit, authority.agencies) is None:
        return f"{agency}-desk"
    return unit


def sign_desk(session: Session, node: Node, key: Path, body: DeskBody, certificate: Certify | None) -> list[EntryId]:
    """Sign what `plan_desk` has returned. Raises LocalError if the node's certificate has no effect."""
    with as_usage_error():
        draft: Draft = (DESK, encode_desk(body), ())
    if certificate is not None:
        sign_acts(session, key, [certificate], node)
        people = fetch_people(session.home.charter(), node)
        if certificate.subject not in build_desk(people, certificate.agency, body).members:
            raise LocalError("this node's certificate from another key takes priority; sign with that key")
    return sign_as_certifier(session, key, [draft], node)
