"""Opens sealed entries with a reader's key, and reports those that should open and do not (SPEC.md 13.3, 13.4).

With a key open, the audit can recompute all its boxes. That reveals broken boxes, and boxes for people who never were
readers. It also checks that each body parses, and reads the same for everybody.
Cost: 100 us for each box, 30 us for each body; the logs with sealed entries are read once more.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator

from keys.errors import FormatError
from keys.sealing import SealingPair, Secret, carry, seal_secret, sealing_public
from keys.signing import PublicKey, SigningKey
from keys.translatable import told
from ledger.audit.facts import Hidden
from ledger.audit.finding import Findings
from ledger.audit.sealed_inventory import Given, SealedInventory
from protocol.compartment import Space
from protocol.entry import EntryId
from protocol.grant import handed_keys
from protocol.sealed_body import Content, body_key, context_of, epoch_of, is_key_of, open_content
from protocol.sealed_keys import EPOCH_BYTES, Keys, circle_pair, epoch_name, proof_of


class Opener:
    """All keys that one reader's key leads to."""

    def __init__(self, key: SigningKey, sealing: SealedInventory) -> None:
        self._own = key.public
        self._sealing = sealing
        self._pairs: dict[bytes, SealingPair] = {key.public: SealingPair.of(key)}
        self._secrets: dict[tuple[Space, bytes], Secret] = {}
        waiting = [(space, given) for space, listed in sealing.given.items() for given in listed]
        tried, before = set[tuple[bytes, bytes]](), -1
        while before != len(self._secrets):
            before = len(self._secrets)
            for space, given in waiting:
                self._open(space, given, tried)

    def _open(self, space: Space, given: Given, tried: set[tuple[bytes, bytes]]) -> None:
        """Open one entry's boxes and carried keys, using the keys that are open so far."""
        (row, keys), name = given, given.keys.key
        if (space, name) not in self._secrets:
            boxes: list[tuple[bytes, bytes]] = [*keys.people.items(), *keys.circles.items()]
            for one, box in boxes:
                if one in self._pairs and (row.fact.id, one) not in tried:
                    tried.add((row.fact.id, one))
                    self._keep(space, name, self._pairs[one].open(box, row.author))
        if (space, name) in self._secrets:
            for older, hidden in keys.carries.items():
                self._keep(space, older, carry(Secret(hidden), self._secrets[space, name], row.author, older))

    def _keep(self, space: Space, name: bytes, secret: Secret | None) -> None:
        if secret is None or (space, name) in self._secrets:
            return
        if len(name) == EPOCH_BYTES:
            if epoch_name(secret, space) == name:
                self._secrets[space, name] = secret
        elif (pair := circle_pair(secret, space)).public == name:
            self._secrets[space, name] = secret
            self._pairs[pair.public] = pair

    # -- keys ---------------------------------------------------------------------------------------------------------

    def check_keys(self, findings: Findings) -> None:
        """Look at every box of every key that is open."""
        for space in sorted(self._sealing.given):
            known = self._sealing.keys_of(self._sealing.ever(space))
            circles = {keys.key for keys in self._sealing.said(space) if len(keys.key) != EPOCH_BYTES}
            for given in [one for one in self._sealing.given[space] if one.row.counts]:
                secret = self._secrets.get((space, given.keys.key))
                if secret is not None:
                    self._check(space, secret, given, known, circles, findings)
                elif self._own in given.keys.people and given.row.author in known:
                    found = told("the box in it for this key does not open")
                    _fault(
                        findings, "boxes", given.row, found, told("one that does"), told("who wrote it sealed wrongly")
                    )

    def _check(
        self,
        space: Space,
        secret: Secret,
        given: Given,
        known: frozenset[PublicKey],
        circles: set[bytes],
        findings: Findings,
    ) -> None:
        row, keys = given
        wrong = [*_bad_boxes(secret, row.author, keys)]
        wrong += [
            name
            for name, hidden in keys.carries.items()
            if not self._is_open(space, name, carry(Secret(hidden), secret, row.author, name))
        ]
        right = (keys.people.keys() | keys.circles.keys() | keys.carries.keys()) - set(wrong)
        if keys.proof != proof_of(secret, row.author):
            found = told("its author does not have the key that it offers")
            findings.note("boxes", row.author, row.seq, row.fact.id, found, told("no reader heeds it"))
            return
        if wrong:
            found = told(
                "{count} of the keys in it do not open, the first for {one}", count=len(wrong), one=wrong[0].hex()[:12]
            )
            means = told("who wrote it sealed wrongly; others can give these readers the key")
            _fault(findings, "boxes", row, found, told("keys that all open"), means)
        others = (right & keys.people.keys()) - known | (right & keys.circles.keys()) - circles
        if others and known:
            found = told(
                "it gives a key to {count} who were never among its readers, the first {one}",
                count=len(others),
                one=min(others).hex()[:12],
            )
            if row.author in self._sealing.ahead:
                means = told("or their certificates are not here yet: its author knew acts that are not")
                findings.note("given", row.author, row.seq, row.fact.id, found, means)
            else:
                means = told("they can read what is sealed under it")
                _fault(findings, "given", row, found, told("readers alone"), means)

    def _is_open(self, space: Space, name: bytes, secret: Secret) -> bool:
        return self._secrets.get((space, name)) == secret

    # -- bodies -------------------------------------------------------------------------------------------------------

    def check_bodies(
        self, rows: Iterable[Hidden], findings: Findings, take: Callable[[Hidden, Content], None] | None = None
    ) -> Counter[Space]:
        """Open every sealed entry that counts, and show it to `take`; how many open in each compartment."""
        opened, handed = Counter[Space](), self._handed(findings)
        for row in rows:
            fact, space = row.fact, Space(row.fact.space or b"")
            if fact.kind != "sealed" or fact.body is None or not row.counts:
                continue
            try:
                secret = self._secrets.get((space, epoch_of(fact.body)))
            except FormatError:
                continue  # noted as malformed
            context = context_of(self._sealing.network_id, row.author, space)
            keys = [] if secret is None else [body_key(fact.body, secret, context)]
            for giver, key in handed.get(fact.id, ()):
                if is_key_of(fact.body, key):
                    keys.append(key)
                else:
                    _wrong_grant(findings, giver)
            if not keys:
                continue
            try:
                content = open_content(fact.body, keys[0], context)
            except FormatError as error:
                found = told("it names a key that opens here, and does not open ({error})", error=error)
                means = told("no reader can read it, or not all would read the same")
                _fault(findings, "sealed", row, found, told("a text for its readers"), means)
            else:
                opened[space] += 1
                if take is not None:
                    take(row, content)
        return opened

    def _handed(self, findings: Findings) -> dict[EntryId, list[tuple[Hidden, bytes]]]:
        """For each entry the grants that open here, and the key that each gives for it."""
        handed: dict[EntryId, list[tuple[Hidden, bytes]]] = {}
        for row, grant in self._sealing.grants:
            space = Space(row.fact.space or b"")
            secret = self._secrets.get((space, epoch_of(grant.keys)))
            if secret is None:
                continue
            context = context_of(self._sealing.network_id, row.author, space)
            try:
                content = open_content(grant.keys, body_key(grant.keys, secret, context), context)
                for entry, key in handed_keys(grant, content).items():
                    handed.setdefault(entry, []).append((row, key))
            except FormatError:
                _wrong_grant(findings, row)
        return handed


def _wrong_grant(findings: Findings, row: Hidden) -> None:
    found, means = told("a key that it hands on does not open its entry"), told("who wrote it sealed wrongly")
    _fault(findings, "boxes", row, found, told("keys that all open"), means)


def _bad_boxes(secret: Secret, giver: PublicKey, keys: Keys) -> Iterator[bytes]:
    """Yield the recipients whose box differs from the one that this giver should have made."""
    for key, box in keys.people.items():
        public = sealing_public(key)
        if public is None or seal_secret(secret, giver, public) != box:
            yield key
    for circle, box in keys.circles.items():
        if seal_secret(secret, giver, circle) != box:
            yield circle


def _fault(findings: Findings, kind: str, row: Hidden, found: str, expected: str, means: str) -> None:
    findings.fault(kind, row.author, row.seq, row.fact.id, found, expected, means)
