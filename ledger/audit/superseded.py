"""Notes the entries that were written under a certificate which another has superseded (SPEC.md 11.3, 17).

That is no fault: people move, and their node may hear of it late. But somebody can also go on writing for their old
unit by ignoring a new certificate, so a note says how many of the entries are dated after it.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from keys.signing import PublicKey, verify
from keys.translatable import translatable
from ledger.audit.authority import HeldAct, parse_held_act
from ledger.audit.finding import Findings, short
from ledger.audit.log import Logs
from ledger.audit.readership import Readership
from protocol.acts import Certify
from protocol.card import consent_bytes
from protocol.entry import EntryId, Facts, read_row


class AuditedCertificate(NamedTuple):
    entry: HeldAct
    act: Certify
    time_ms: int


@dataclass(slots=True)
class AuditedPosting:
    """A run of a key's entries under one certificate."""

    key: PublicKey
    first_seq: int
    first_id: EntryId
    certificate: EntryId
    unit: str  # after any correction
    is_present: bool
    count: int = 0
    late: int = 0  # how many are dated after a certificate that supersedes this one


def note_superseded(people: Readership, logs: Logs, findings: Findings) -> None:
    """Add a note `superseded` for each run of entries under a certificate that is not their author's present one."""
    for posting in read_postings(people, logs):
        if not posting.is_present:
            observed = translatable(
                "{count} entries from here on were written under the superseded certificate {act}; {late}",
                count=posting.count,
                act=short(posting.certificate),
                late=translatable("{count} of them are dated after a newer one", count=posting.late),
            )
            means = translatable("they are valid, and belong to unit {unit}", unit=posting.unit or "-")
            findings.note("superseded", posting.key, posting.first_seq, posting.first_id, observed, means)


def read_postings(people: Readership, logs: Logs) -> list[AuditedPosting]:
    """Return the runs of entries of all keys with several certificates."""
    subjects = Counter(act.subject for act in map(parse_held_act, logs.all_acts()) if isinstance(act, Certify))
    keys = {key for key, count in subjects.items() if count > 1 and key in people.judgement.standing}
    if not keys:
        return []
    careers = AuditedCareers(people, keys, logs)
    postings: list[AuditedPosting] = []
    latest: dict[PublicKey, AuditedPosting] = {}
    known_positions: dict[
        PublicKey, int
    ] = {}  # the place in its career of the best certificate that each key has shown
    for key, seq, fact in counting_entries(logs, [key for key, career in careers.by_key.items() if len(career) > 1]):
        career = careers.by_key[key]
        known_positions[key] = max([known_positions.get(key, -1), *(careers.best_shown(key, ref) for ref in fact.refs)])
        place = known_positions[key] if known_positions[key] >= 0 else careers.first[key]
        if key not in latest or latest[key].certificate != career[place].entry.id:
            unit = careers.unit_of(key, place)
            latest[key] = AuditedPosting(key, seq, fact.id, career[place].entry.id, unit, place == len(career) - 1)
            postings.append(latest[key])
        latest[key].count += 1
        latest[key].late += any(fact.time_ms > newer.time_ms for newer in career[place + 1 :])
    return postings


class AuditedCareers:
    """The certificates that count for `keys`, each key's in ascending precedence, and the certifiers' acts."""

    def __init__(self, people: Readership, keys: Collection[PublicKey], logs: Logs) -> None:
        self._judgement = judgement = people.judgement
        self._agencies = people.agencies
        self.acts: dict[EntryId, HeldAct] = {}
        self.dates: dict[EntryId, int] = {}  # of those acts
        self._corrections: list[tuple[PublicKey, Sequence[EntryId]]] = []
        certificates_by_key: dict[PublicKey, list[AuditedCertificate]] = {}
        certifiers = [key for key, standing in judgement.standing.items() if standing.rank in ("agency", "admin")]
        for signer, seq, fact in counting_entries(logs, certifiers):
            if fact.kind == "correction":
                self._corrections.append((signer, fact.refs))
            elif fact.kind == "act":
                entry = self.acts[fact.id] = HeldAct(signer, seq, fact.id, tuple(fact.refs), fact.plain or b"")
                act, self.dates[fact.id] = parse_held_act(entry), fact.time_ms
                if isinstance(act, Certify) and act.subject in keys and self._may_give(signer, act):
                    certificates_by_key.setdefault(act.subject, []).append(AuditedCertificate(entry, act, fact.time_ms))
        self.by_key: Mapping[PublicKey, Sequence[AuditedCertificate]] = {
            key: sorted(career, key=self._precedence) if len(career) > 1 else career
            for key, career in certificates_by_key.items()
        }
        self.first = {key: self._find_first(career) if len(career) > 1 else 0 for key, career in self.by_key.items()}

    def best_shown(self, key: PublicKey, ref: EntryId) -> int:
        """Return the place of the key's best certificate in the log of the act `ref` up to that act, or -1."""
        named = self.acts.get(ref)
        if named is None:
            return -1
        return max(
            (place for place, certificate in enumerate(self.by_key[key]) if _precedes(certificate.entry, named)),
            default=-1,
        )

    def unit_of(self, key: PublicKey, place: int) -> str:
        """Return the unit of a key's certificate, or that of the one which corrects it."""
        career, right = self.by_key[key], place
        for signer, refs in self._corrections:
            named = [index for index, certificate in enumerate(career) if certificate.entry.id in refs]
            if place in named and (signer == career[named[-1]].entry.key or self._is_root_of(signer, key)):
                right = max(right, named[-1])
        act = career[place].act
        return self.unit_of(key, right) if right > place else act.unit or (act.name if act.rank == "node" else "")

    def _is_root_of(self, signer: PublicKey, key: PublicKey) -> bool:
        return self._judgement.standing[signer].rank == "agency" and self._agencies[signer] == self._agencies[key]

    def _may_give(self, signer: PublicKey, act: Certify) -> bool:
        giver, subject = self._judgement.standing[signer], self._judgement.standing[act.subject]
        is_own = act.agency == giver.agency and self._agencies[signer] == self._agencies[act.subject]
        return is_own and subject.rank != "agency" and (giver.rank == "agency" or act.rank != "admin")

    def _precedence(self, certificate: AuditedCertificate) -> tuple[bool, bool, bool, int, int]:
        entry, act, _time_ms = certificate
        present = self._judgement.standing[act.subject]
        return (
            (present.certifier, present.seq) == (entry.key, entry.seq),
            verify(act.subject, consent_bytes(act.agency), act.consent or b""),
            self._judgement.standing[entry.key].rank == "agency",
            -int.from_bytes(entry.key, "big"),
            entry.seq,
        )

    def _find_first(self, career: Sequence[AuditedCertificate]) -> int:
        """Return the place of the lowest certificate whose signer had shown no other."""

        def follows_another(own: HeldAct) -> bool:
            refs = {ref for act in self.acts.values() if _precedes(act, own) for ref in act.refs}
            shown_acts = [own, *(self.acts[ref] for ref in refs & self.acts.keys())]
            return any(_precedes(other.entry, act) for other in career if other.entry != own for act in shown_acts)

        return next(place for place, certificate in enumerate(career) if not follows_another(certificate.entry))


def _precedes(act: HeldAct, other: HeldAct) -> bool:
    """Return True if `act` is `other`, or comes before it in the same log."""
    return act.key == other.key and act.seq <= other.seq


def counting_entries(logs: Logs, keys: Collection[PublicKey]) -> Iterator[tuple[PublicKey, int, Facts]]:
    """Yield the entries that count of these logs, each log in order. Records and steps lack their bodies."""
    for key, seq, prev, entry_id, row in logs.read_kept_rows(sorted(keys)):
        if seq < logs.logs[key].size:
            yield key, seq, read_row(row, key, seq, prev)._replace(id=entry_id)
