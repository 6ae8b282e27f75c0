"""Plans and signs certificates: for a new key, or to move, promote, demote or rename somebody.

A key that has a certificate keeps whatever the command does not name, whatever its card says.
"""

import os
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import takewhile
from pathlib import Path
from typing import Final

from keys.errors import UsageError
from keys.keyfile import KeyOwner
from keys.paths import is_dir
from keys.signing import PublicKey, Signature, SigningKey
from keys.translatable import translatable
from ledger.authority.careers import Careers
from ledger.authority.erasure_orders import has_say
from ledger.authority.evaluate import Authority, Standing, has_consent
from ledger.compartments.people import People
from node.api.calls.members import KeyStanding, WhoRequest
from node.api.request import send
from node.app.admin.acts import NoEffectError, sign_acts, sign_as_certifier, with_next_acts, witnessing
from node.app.admin.departures import LeftBehind, find_left_behind
from node.app.core.files import read_card, read_cards
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import QuestionKind, insist
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.enrolment.new_key import roles_of
from node.app.sealing.exposure import ExposedRecord, exposed_records
from node.client import open_node
from node.home import Home
from node.requests.core.key_lookup import one_standing
from node.text.i18n import _
from node.text.notices import Notice
from protocol.acts import Certify, encode_act
from protocol.card import Card
from protocol.charter import Charter
from protocol.correction import KIND as CORRECTION
from protocol.correction import encode_correction
from protocol.entry import EntryId
from protocol.limits import REFS_MAX

_PROMOTED_ENTRIES_MAX: Final = 1000  # at 160 bytes each, 25 such admins fit into an invitation


@dataclass(frozen=True, slots=True)
class CertificateChange:
    """What a certificate changes for one key."""

    act: Certify
    before: Standing | None  # None for a key that is not certified yet
    is_needed: bool  # otherwise the present certificate says the same
    corrects: Sequence[Standing] = ()  # the certificates whose entries get this unit too
    lapsing_orders: Sequence[str] = ()  # ids of the texts that this key's order no longer closes
    reviving_orders: Sequence[str] = ()  # ids of the texts for which its earlier order counts from now on
    still_reads: Sequence[ExposedRecord] | None = None  # None if the key keeps all its access to sealed records


@dataclass(frozen=True, slots=True)
class CertifyPlan:
    """Certificates that are ready to be signed."""

    changes: list[CertificateChange]
    uncertified: list[Standing]  # the keys that lose their certificates because an admin loses that rank
    reinstated: list[Standing]  # the revoked keys that become valid again for the same reason
    left_behind: list[LeftBehind]


def _is_card_file(word: Path) -> bool:
    """Return whether a word stands for a card, not a name. A folder does not: a home often has its node's name."""
    is_file = os.path.lexists(word) and not is_dir(Path(word))
    return is_file or word == Path("-") or word.suffix == ".card" or len(word.parts) > 1


def find_key_cards(people: People, words: Sequence[Path]) -> list[Card]:
    """Return the cards in these files. For a name or a key's digits, the present certificate stands in for the card."""
    cards = []
    for word in words:
        cards += read_cards([word]) if _is_card_file(word) else [_card_of(people, str(word))]
    return cards


def _card_of(people: People, name: str) -> Card:
    """Return a card for the certified key that `name` means, with the consent that an earlier certificate carries."""
    owner = one_standing(people.authority, name, prefer_open=True, is_whole=True)
    earlier = (
        act for _signer, act in people.leaving.certified() if (act.subject, act.agency) == (owner.key, owner.agency)
    )
    consent = next((act.consent for act in earlier if has_consent(act)), None) or Signature(b"")
    return Card(owner.rank, owner.key, owner.name, owner.agency, owner.unit, owner.roles, consent=consent)


def draft_certificates(
    authority: Authority,
    owner: KeyOwner,
    cards: Sequence[Card],
    *,
    rank: str | None = None,
    unit: str | None = None,
    roles: Sequence[str] | None = None,
    name: str | None = None,
) -> list[Certify]:
    """Return a certificate for each card, with the given changes. Raises UsageError if `owner` may not issue one."""
    acts = []
    for card in {card.key: card for card in cards}.values():
        start, granted = as_certified(authority, card), roles
        if roles is None and start is not card and rank in ("admin", "officer") and rank != start.rank:
            granted = [role for role in start.roles if role != "admin"]
        act = certificate(start, owner, rank, unit, granted)
        acts.append(act if name is None else replace(act, name=name))
    return acts


def as_certified(authority: Authority, card: Card) -> Card:
    """Return a card with the rank, name, unit and roles of its key's present certificate, if its agency gave one."""
    present = authority.of(card.key)
    if present is None or present.rank == "agency" or present.agency != card.agency:
        return card
    return replace(card, rank=present.rank, name=present.name, unit=present.unit, roles=present.roles)


def plan_certificates(
    session: Session, people: People, signer: PublicKey, acts: Sequence[Certify], *, correct: bool = False
) -> CertifyPlan:
    """Work out what certificates by `signer` would change. Raises NoEffectError if one would not take effect.

    With `correct`, a new unit also applies to what was written under the mistyped one.
    """
    before, charter = people.authority, session.home.charter()
    needed = find_needed(charter, people, signer, acts)
    for act in needed:
        _check_log_fits_invitations(session, before.of(act.subject), act)
    after = with_next_acts(charter, people, signer, needed)
    changes = [_describe_change(session, people, signer, act, is_needed=act in needed, correct=correct) for act in acts]
    leavers = [] if correct else _list_leavers(changes)
    left_behind = []
    if leavers:
        with session.node() as node:
            left_behind = find_left_behind(node, before, after, leavers)
    standings = sorted(before.standings.items())
    losing_standing = [standing for key, standing in standings if after.of(key) is None]
    writing_again = [standing for key, standing in standings if standing.ended and after.may_write(key)]
    return CertifyPlan(changes, losing_standing, writing_again, left_behind)


def _check_log_fits_invitations(session: Session, present: Standing | None, act: Certify) -> None:
    """Refuse to make an admin of a key that has written much. Every invitation would have a header of each entry."""
    if present is None or present.rank == "admin" or act.rank != "admin":
        return
    with open_reader(session.home) as ledger:
        count = ledger.heads.get(act.subject).size
    if count > _PROMOTED_ENTRIES_MAX:
        raise UsageError(
            "{name} has written {count} entries with this key, and an admin's log goes into every invitation",
            name=present.name,
            count=count,
            hint=translatable("make a separate key: hamkor officer new --role admin"),
        )


def _list_leavers(changes: Sequence[CertificateChange]) -> list[Standing]:
    """Return the present standings of the keys that get another unit or rank."""
    return [
        change.before
        for change in changes
        if change.before and (change.before.unit, change.before.rank) != (change.act.unit, change.act.rank)
    ]


def find_needed(charter: Charter, people: People, signer: PublicKey, acts: Sequence[Certify]) -> list[Certify]:
    """Return those of the certificates that do not hold yet. Raises NoEffectError if `signer` cannot make one hold."""
    authority, needed = people.authority, []
    for act in acts:
        present = authority.of(act.subject)
        if present is not None and present.ended is not None and present.agency == act.agency:
            raise NoEffectError(
                "the key of {name} was revoked, and that is permanent; they need a new key", name=present.name
            )
        if present is None or not authority.may_write(signer):  # the node refuses such a signer, and says why
            needed.append(act)
        elif not _holds(people, present, act):
            _check_takes_effect(charter, people, signer, present, act)
            needed.append(act)
    return needed


def _holds(people: People, present: Standing, act: Certify) -> bool:
    """Return whether a key's present certificate says what `act` does, and has the key's consent if that has."""
    if _terms_of(present) != _terms_of(act):
        return False
    signed = (old for _signer, old in people.leaving.certified() if old.subject == act.subject)
    return not act.consent or any(_terms_of(old) == _terms_of(act) and has_consent(old) for old in signed)


def _terms_of(certificate: Certify | Standing) -> tuple[object, ...]:
    return certificate.agency, certificate.rank, certificate.name, certificate.unit, certificate.roles


def _check_takes_effect(charter: Charter, people: People, signer: PublicKey, present: Standing, act: Certify) -> None:
    """Raise NoEffectError, naming the keys that could do it, unless `signer` can supersede the present certificate."""
    authority = people.authority

    def can_supersede(key: PublicKey) -> bool:
        return with_next_acts(charter, people, key, [act]).standings[act.subject].act != present.act

    if can_supersede(signer):
        return
    certifiers = [key for key in sorted(authority.standings) if authority.certifies(key) and authority.may_write(key)]
    able = [authority.standings[key] for key in certifiers if authority.standings[key].agency == act.agency]
    if able := [standing for standing in able if can_supersede(standing.key)]:
        raise _other_key_error(present, able)
    raise NoEffectError(
        "no key can change the certificate of {name} any more, because the key that signed it has been replaced",
        name=present.name,
        hint=translatable("create a new key for them (hamkor rekey), and certify that"),
    )


def _other_key_error(present: Standing, able: Sequence[Standing]) -> NoEffectError:
    names = [
        translatable("the root key of {agency}", agency=key.agency) if key.rank == "agency" else key.name
        for key in sorted(able, key=lambda key: key.rank != "agency")
    ]
    return NoEffectError(
        "this key cannot change the certificate of {name}, and nothing was signed; it takes {keys}",
        name=present.name,
        keys=names[0]
        if len(names) == 1
        else translatable("{root}, or the key of {admins}", root=names[0], admins=", ".join(names[1:])),
    )


def _describe_change(
    session: Session, people: People, signer: PublicKey, act: Certify, *, is_needed: bool, correct: bool
) -> CertificateChange:
    present = people.authority.of(act.subject)
    if present is None and correct:
        raise UsageError("{name} has no certificate that could be corrected", name=act.name)
    if present is None or not (is_needed or correct):
        return CertificateChange(act, present, is_needed)
    row = send(session, WhoRequest(name=act.subject.hex(), history=True))[0][0]
    corrects = _find_mistyped(people, present, act, row) if correct else []
    if corrects and not is_needed and signer != present.certifier and signer not in people.roots:
        chain = people.authority.chain(act.subject)[1:]
        raise _other_key_error(present, [key for key in chain if key.rank == "agency" or key.ended is None])
    had_say, gets_say, orders = has_say(present), has_say(act), row.get("orders", [])
    keeps_access = (present.unit, present.name, present.rank) == (act.unit, act.name, act.rank)
    lapsing_orders = orders if had_say and not gets_say else ()
    reviving_orders = orders if gets_say and not had_say else ()
    still_reads = None if keeps_access else exposed_records(session, {act.subject})
    return CertificateChange(act, present, is_needed, corrects, lapsing_orders, reviving_orders, still_reads)


def _find_mistyped(people: People, present: Standing, act: Certify, row: KeyStanding) -> list[Standing]:
    """Return the key's latest run of certificates for one other unit than that of `act`.

    There is none if the unit stays and has been the subject of a correction: the earlier units are then real ones.
    """
    latest_first = [*reversed(Careers(people.authority, people.acts).of(present.key))]
    right = [*takewhile(lambda certificate: certificate.unit == act.unit, latest_first)]
    if any(certificate.act and certificate.act.hex() in row.get("corrections", ()) for certificate in right):
        return []
    earlier = latest_first[len(right) :]
    return [*takewhile(lambda certificate: certificate.unit == earlier[0].unit, earlier)]


def confirm_side_effects(session: Session, plan: CertifyPlan) -> None:
    """Raise UsageError if a plan changes other keys or texts than it names, and nobody accepts that."""

    def confirm(kind: QuestionKind, text: str, **named: Sequence[str]) -> None:
        if any(named.values()):
            warning = text.format(**{place: ", ".join(values) for place, values in named.items()})
            insist(session, kind, Notice(warning, is_alarm=True), _("Is that what you mean?"))

    text = _("These keys and their entries become invalid until they are certified again: {names}")
    confirm(QuestionKind.VOID, text, names=[standing.name for standing in plan.uncertified])
    text = _(
        "This cancels the revocation of {names}: they can read and write again. Revoke them again right "
        "afterwards: hamkor revoke"
    )
    confirm(QuestionKind.WIDER_READERS, text, names=[standing.name for standing in plan.reinstated])
    for change in plan.changes:
        text = _("This key's orders to erase these texts lapse, so they can be read again: {ids}")
        confirm(QuestionKind.WIDER_READERS, text, ids=[text_id[:10] for text_id in change.lapsing_orders])
        text = _("This key's earlier orders to erase these texts count again: {ids}")
        confirm(QuestionKind.VOID, text, ids=[text_id[:10] for text_id in change.reviving_orders])


def sign_certificates(session: Session, key: Path, plan: CertifyPlan) -> list[EntryId]:
    """Sign a plan with the key in the file `key`. Return for each change the id of the certificate that now holds."""
    confirm_side_effects(session, plan)
    needed = [change.act for change in plan.changes if change.is_needed]
    new_ids = iter(sign_acts(session, key, needed) if needed else ())
    ids = [next(new_ids) if change.is_needed else _act_of(change.before) for change in plan.changes]
    corrections = [
        (
            CORRECTION,
            encode_correction(change.act.subject),
            (act_id, *map(_act_of, change.corrects[start : start + REFS_MAX - 1])),
        )
        for change, act_id in zip(plan.changes, ids, strict=True)
        for start in range(0, len(change.corrects), REFS_MAX - 1)
    ]
    if corrections:
        sign_as_certifier(session, key, corrections)
    return ids


def _act_of(certificate: Standing | None) -> EntryId:
    assert certificate is not None, "only a key that has a certificate can keep it"
    assert certificate.act is not None, "a root key cannot be certified"
    return certificate.act


def certificate(
    card: Card,
    owner: KeyOwner,
    other_rank: str | None = None,
    unit: str | None = None,
    roles: Sequence[str] | None = None,
) -> Certify:
    """Build the certificate that a card asks for, with any overrides. Raises UsageError if `owner` may not issue it."""
    if card.rank == "agency":
        raise UsageError(
            "{name} is an agency, which cannot be certified; agencies are listed in the charter", name=card.name
        )
    if card.agency != owner.agency:
        raise UsageError(
            "{name} belongs to {agency}; {own} can certify only its own people and nodes",
            name=card.name,
            agency=card.agency,
            own=owner.agency,
        )
    rank = other_rank or card.rank
    if owner.rank == "admin" and rank == "admin":
        raise UsageError(
            "{owner} is an admin; only the agency's root key can make {name} an admin",
            owner=owner.name,
            name=card.name,
        )
    granted_roles = card.roles if roles is None and rank == card.rank else roles_of(rank, roles or ())
    unit = card.unit if unit is None else unit
    return Certify(card.key, rank, card.name, card.agency, unit, granted_roles, card.consent or None)


def certify_own_node(session: Session, home: Home, signer: SigningKey, owner: KeyOwner, key_path: Path) -> None:
    """Sign the certificate of a new home's node, and store it in that home."""
    with as_usage_error():
        act = certificate(read_card(home.card_path), owner)
        body = encode_act(act)
    with witnessing(home, signer.public, [act]), open_node(home) as node:
        session.sign(node, signer, key_path, "act", [("act", body, ())])
