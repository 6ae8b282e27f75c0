"""Notes each plain step by which a coordinator acts for another agency or unit, and judges its claim (SPEC.md 11.6).

A node warns only those concerned, and only while such a step is in effect. An auditor sees them all.
"""

from collections.abc import Callable, Collection, Iterable, Iterator
from typing import NamedTuple

from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.audit.authority import HeldAct, parse_held_act
from ledger.audit.finding import Findings, short
from ledger.audit.log import Logs
from ledger.audit.readership import Readership
from ledger.audit.superseded import AuditedCareers, AuditedCertificate, counting_entries
from protocol.acts import Certify, Propose, Remove, Revoke
from protocol.body import Step, time_ref, written_ms
from protocol.entry import EntryId, Facts


class _Signed(NamedTuple):
    """An entry, the certificate under which it was written, and the acts that its log has named so far."""

    seq: int
    fact: Facts
    certificate: AuditedCertificate
    named_acts: frozenset[EntryId]


def note_stand_ins(people: Readership, logs: Logs, findings: Findings) -> None:
    """Add the notes `stand-in`. This reads the coordinators' logs, and looks for the records of their steps."""
    certificates = (act for act in map(parse_held_act, logs.all_acts()) if isinstance(act, Certify))
    coordinators = {act.subject for act in certificates if "coordinator" in act.roles}
    if not coordinators:
        return
    careers = AuditedCareers(people, people.judgement.standing, logs)
    claims = list(_find_claims(logs, _read_logs(careers, logs, coordinators)))
    predecessors = _find_predecessors(people, careers, logs, claims)
    for signed, step in claims:
        predecessor, writer = predecessors.get(_predecessor_id(step)), signed.certificate.act
        if predecessor is None or (step.step == "end" and predecessor.act.agency == writer.agency):
            continue
        post = predecessor.act.agency if step.step == "end" else str(step.fields["for_unit"])[:64]
        observed = translatable("a coordinator acts for {post} on record {id}", post=post, id=short(step.record))
        if _is_vacant(people, careers, signed, step, predecessor):
            means = translatable("they can have seen it without an officer; ask whether that was so")
        else:
            means = translatable("the acts in this copy show that it had an officer, so the step has no effect")
        findings.note("stand-in", writer.subject, signed.seq, signed.fact.id, observed, means)


def _find_predecessors(
    people: Readership, careers: AuditedCareers, logs: Logs, claims: list[tuple[_Signed, Step]]
) -> dict[str, AuditedCertificate]:
    """Return, by `_predecessor_id`, the certificates under which the entries that these steps act on were written."""
    wanted = {_predecessor_id(step) for _signed, step in claims}
    stored = logs.read_kept_rows(careers.by_key) if claims else ()
    authors = {entry_id.hex(): key for key, _seq, _prev, entry_id, _row in stored if entry_id.hex() in wanted}
    # Nearly all ends are on the writer's own agency's alerts, and their logs need not be parsed.
    foreign_authors: set[PublicKey] = set()
    for signed, step in claims:
        author = authors.get(_predecessor_id(step))
        if author is None:
            continue
        if step.step == "give" or people.judgement.standing[author].agency != signed.certificate.act.agency:
            foreign_authors.add(author)
    rows = _read_logs(careers, logs, foreign_authors)
    return {row.fact.id.hex(): row.certificate for row in rows if row.fact.id.hex() in wanted}


def _read_logs(careers: AuditedCareers, logs: Logs, keys: Collection[PublicKey]) -> Iterator[_Signed]:
    """Yield the records and steps of those of the keys that have certificates."""
    named: dict[PublicKey, tuple[frozenset[EntryId], int]] = {}  # with the place of the best certificate among them
    for key, seq, fact in counting_entries(logs, careers.by_key.keys() & keys):
        act_ids, place = named.get(key, (frozenset(), -1))
        new_ids = [ref for ref in fact.refs if ref in careers.acts and ref not in act_ids]
        if new_ids:
            place = max(place, *(careers.best_shown(key, ref) for ref in new_ids))
            act_ids = act_ids.union(new_ids)
            named[key] = act_ids, place
        if fact.kind in ("record", "step"):
            yield _Signed(seq, fact, careers.by_key[key][place if place >= 0 else careers.first[key]], act_ids)


def _find_claims(logs: Logs, rows: Iterable[_Signed]) -> Iterator[tuple[_Signed, Step]]:
    """Yield the coordinators' steps that end an alert, or that give an exhibit for a unit."""
    for row in rows:
        writer = row.certificate.act
        if writer.rank == "officer" and "coordinator" in writer.roles and row.fact.kind == "step":
            step = logs.step_gists.find(row.fact.id)
            if step is not None and {"end": "cause", "give": "for_unit"}.get(step.step) in step.fields:
                yield row, step


def _predecessor_id(step: Step) -> str:
    """Return the id of the entry whose writer last held the post: the record, or the `take` that a `give` names."""
    return str(step.fields["after"]) if step.step == "give" and "after" in step.fields else step.record.hex()


def _is_vacant(
    people: Readership, careers: AuditedCareers, signed: _Signed, step: Step, predecessor: AuditedCertificate
) -> bool:
    """Return whether nobody holds the post in the smallest view of the acts that the step's writer can have had."""
    holds_post, fact = _make_post_check(people, step, predecessor), signed.fact
    known_act_ids = [*signed.named_acts, predecessor.entry.id]
    if step.step == "end":
        ended_ms = _find_end_time_ms(step, fact)
        officers = (officer for career in careers.by_key.values() for officer in career if holds_post(officer))
        known_act_ids += [officer.entry.id for officer in officers if officer.time_ms <= ended_ms]
    while True:
        view, departures = _close(careers, known_act_ids), list[EntryId]()
        for key, career in careers.by_key.items():
            place = max(
                (place for place, certificate in enumerate(career) if certificate.entry.id in view), default=None
            )
            if place is None or not holds_post(career[place]):
                continue
            ways_out = _list_ending_acts(people, careers, key)
            if view.isdisjoint(ways_out):
                ways_out += [later.entry.id for later in career[place + 1 :] if not holds_post(later)]
                timely = sorted((careers.dates[act], act) for act in ways_out if careers.dates[act] <= fact.time_ms)
                if not timely:
                    return False
                departures.append(timely[0][1])
        if not departures:
            return True
        known_act_ids += departures


def _find_end_time_ms(step: Step, fact: Facts) -> int:
    """Return when an end was written: at the time that its step states if the refs confirm it, else at its entry's."""
    stated_ms = written_ms(step.time_ms, fact.time_ms)
    return stated_ms if time_ref(stated_ms) in fact.refs else fact.time_ms


def _list_ending_acts(people: Readership, careers: AuditedCareers, key: PublicKey) -> list[EntryId]:
    """Return the ids of the acts that end a key. There are none unless it has a cutoff."""
    if key not in people.judgement.cutoffs:
        return []
    return [act.id for act in careers.acts.values() if _ends(people, act, key)]


def _make_post_check(
    people: Readership, step: Step, predecessor: AuditedCertificate
) -> Callable[[AuditedCertificate], bool]:
    """Return a function that says whether a certificate is that of an officer for whom `step` claims to act."""
    agencies = {standing.agency for standing in people.judgement.standing.values() if standing.rank == "agency"}

    def holds_post(certificate: AuditedCertificate) -> bool:
        act = certificate.act
        if step.step == "end":
            return act.rank == "officer" and people.agencies[act.subject] == people.agencies[predecessor.act.subject]
        owners = [agency for agency in agencies if f"{act.unit}-".startswith(f"{agency}-")]
        place = act.unit if act.unit and max(owners, key=len, default=act.agency) == act.agency else act.agency
        return certificate == predecessor or (act.rank == "officer" and place == step.fields["for_unit"])

    return holds_post


def _close(careers: AuditedCareers, act_ids: Iterable[EntryId]) -> set[EntryId]:
    """Return these acts with the earlier ones of their logs, and with all that those name in turn."""
    view, pending, sizes = set[EntryId](), set(act_ids), dict[PublicKey, int]()
    while named := [careers.acts[act_id] for act_id in pending - view if act_id in careers.acts]:
        for act in named:
            sizes[act.key] = max(act.seq + 1, sizes.get(act.key, 0))
        view = {act.id for act in careers.acts.values() if act.seq < sizes.get(act.key, 0)}
        pending = {ref for act_id in view for ref in careers.acts[act_id].refs}
    return view


def _ends(people: Readership, entry: HeldAct, key: PublicKey) -> bool:
    """Return whether an act is the revocation of a key by its agency, or proposes the removal of that former member."""
    judgement = people.judgement
    signer, agency = judgement.standing[entry.key], judgement.standing[key].agency
    match parse_held_act(entry):
        case Revoke(subject=subject):
            return subject == key and signer.agency == agency
        case Propose(change=Remove(name=name)):
            return name == agency and name not in judgement.members
        case _:
            return False
