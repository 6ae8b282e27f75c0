"""Decrypts sealed entries with a reader's key, and reports those that should decrypt and do not (SPEC.md 13.3, 13.4).

Once it has a secret, the audit can recompute every box that contains it. That reveals broken boxes, and boxes for
people who never were readers. It also checks that each body parses, and reads the same for everybody.

Cost: 100 us per box and 30 us per body. The logs with sealed entries are read once more.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator

from keys.errors import FormatError
from keys.sealing import SealingPair, Secret, mask_secret, seal_secret, sealing_public
from keys.signing import PublicKey, SigningKey
from keys.translatable import translatable
from ledger.audit.facts import SealingEntry
from ledger.audit.finding import Findings
from ledger.audit.sealed_inventory import ParsedKeysEntry, SealedInventory
from protocol.compartment import Space
from protocol.entry import EntryId
from protocol.grant import split_granted_keys
from protocol.sealed_body import Content, body_key, context_of, epoch_of, is_key_of, open_content
from protocol.sealed_keys import EPOCH_BYTES, Keys, circle_pair, epoch_name, proof_of


class Opener:
    """Recovers every secret that one reader's key leads to, and checks `keys` entries and sealed bodies with them."""

    def __init__(self, key: SigningKey, sealing: SealedInventory) -> None:
        self._reader_key = key.public
        self._sealing = sealing
        self._pairs: dict[bytes, SealingPair] = {key.public: SealingPair.of(key)}
        self._secrets: dict[tuple[Space, bytes], Secret] = {}
        keys_entries = [
            (space, keys_entry) for space, space_entries in sealing.given.items() for keys_entry in space_entries
        ]
        tried, previous_count = set[tuple[bytes, bytes]](), -1
        while previous_count != len(self._secrets):
            previous_count = len(self._secrets)
            for space, keys_entry in keys_entries:
                self._open_keys_entry(space, keys_entry, tried)

    def _open_keys_entry(self, space: Space, keys_entry: ParsedKeysEntry, tried: set[tuple[bytes, bytes]]) -> None:
        """Open the boxes and carried keys of one `keys` entry with the secrets recovered so far.

        `tried` records each (entry id, recipient) whose box was attempted, so that none is attempted twice.
        """
        (row, keys), name = keys_entry, keys_entry.keys.key
        if (space, name) not in self._secrets:
            boxes: list[tuple[bytes, bytes]] = [*keys.people.items(), *keys.circles.items()]
            for recipient, box in boxes:
                if recipient in self._pairs and (row.fact.id, recipient) not in tried:
                    tried.add((row.fact.id, recipient))
                    self._store_if_valid(space, name, self._pairs[recipient].open(box, row.author))
        if (space, name) in self._secrets:
            for older_name, carried in keys.carries.items():
                self._store_if_valid(
                    space, older_name, mask_secret(Secret(carried), self._secrets[space, name], row.author, older_name)
                )

    def _store_if_valid(self, space: Space, name: bytes, secret: Secret | None) -> None:
        """Remember `secret` if it really is the secret of the epoch or circle key called `name` in `space`."""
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
        """Check every box of each recovered key, and report boxes for the auditor's own key that do not open."""
        for space in sorted(self._sealing.given):
            reader_keys = self._sealing.keys_of(self._sealing.ever(space))
            circles = {keys.key for keys in self._sealing.said(space) if len(keys.key) != EPOCH_BYTES}
            for keys_entry in [candidate for candidate in self._sealing.given[space] if candidate.row.counts]:
                secret = self._secrets.get((space, keys_entry.keys.key))
                if secret is not None:
                    self._check_keys_entry(space, secret, keys_entry, reader_keys, circles, findings)
                elif self._reader_key in keys_entry.keys.people and keys_entry.row.author in reader_keys:
                    observed = translatable("the key that this entry gives to this reader cannot be decrypted")
                    _report_fault(
                        findings,
                        "boxes",
                        keys_entry.row,
                        observed,
                        translatable("a key that can be decrypted"),
                        translatable("the author encrypted it incorrectly"),
                    )

    def _check_keys_entry(
        self,
        space: Space,
        secret: Secret,
        keys_entry: ParsedKeysEntry,
        reader_keys: frozenset[PublicKey],
        circles: set[bytes],
        findings: Findings,
    ) -> None:
        """Report the broken boxes of one `keys` entry, and its boxes for anybody but `reader_keys` and `circles`."""
        row, keys = keys_entry
        bad_names = [*_find_bad_boxes(secret, row.author, keys)]
        bad_names += [
            name
            for name, carried in keys.carries.items()
            if not self._matches_known_secret(space, name, mask_secret(Secret(carried), secret, row.author, name))
        ]
        good_names = (keys.people.keys() | keys.circles.keys() | keys.carries.keys()) - set(bad_names)
        if keys.proof != proof_of(secret, row.author):
            observed = translatable("the author does not have the key that this entry offers")
            findings.note(
                "boxes", row.author, row.seq, row.fact.id, observed, translatable("readers ignore this entry")
            )
            return
        if bad_names:
            observed = translatable(
                "{count} of the keys in this entry cannot be decrypted; the first is for {one}",
                count=len(bad_names),
                one=bad_names[0].hex()[:12],
            )
            means = translatable(
                "the author encrypted them incorrectly; other readers can share the key with these readers"
            )
            _report_fault(findings, "boxes", row, observed, translatable("keys that can all be decrypted"), means)
        outside_people = (good_names & keys.people.keys()) - reader_keys
        outside_circles = (good_names & keys.circles.keys()) - circles
        outsiders = outside_people | outside_circles
        if outsiders and reader_keys:
            observed = translatable(
                "this entry gives a key to {count} whom no reader list in this copy includes; the first is {one}",
                count=len(outsiders),
                one=min(outsiders).hex()[:12],
            )
            if row.author in self._sealing.ahead:
                means = translatable(
                    "their certificates may not have arrived yet: the author knew of acts that this source lacks"
                )
                findings.note("given", row.author, row.seq, row.fact.id, observed, means)
            else:
                means = translatable("they can read the entries sealed with that key")
                _report_fault(findings, "given", row, observed, translatable("only readers"), means)

    def _matches_known_secret(self, space: Space, name: bytes, secret: Secret) -> bool:
        """Return True if `secret` is the one that was recovered for the key called `name` in `space`."""
        return self._secrets.get((space, name)) == secret

    # -- bodies -------------------------------------------------------------------------------------------------------

    def check_bodies(
        self,
        rows: Iterable[SealingEntry],
        findings: Findings,
        take: Callable[[SealingEntry, Content], None] | None = None,
    ) -> Counter[Space]:
        """Decrypt each sealed entry that counts and has a known key, pass it to `take`, and report failures.

        Returns the number of decrypted entries in each compartment.
        """
        decrypted_counts, granted_keys = Counter[Space](), self._open_grants(findings)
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
            for grant_row, key in granted_keys.get(fact.id, ()):
                if is_key_of(fact.body, key):
                    keys.append(key)
                else:
                    _report_bad_grant(findings, grant_row)
            if not keys:
                continue
            try:
                content = open_content(fact.body, keys[0], context)
            except FormatError as error:
                observed = translatable(
                    "this entry cannot be decrypted with the key that it names ({error})", error=error
                )
                means = translatable("no reader can read it, or different readers would see different texts")
                _report_fault(
                    findings, "sealed", row, observed, translatable("a text that its readers can decrypt"), means
                )
            else:
                decrypted_counts[space] += 1
                if take is not None:
                    take(row, content)
        return decrypted_counts

    def _open_grants(self, findings: Findings) -> dict[EntryId, list[tuple[SealingEntry, bytes]]]:
        """Decrypt the grants whose key is known, and return for each entry id the (grant, body key) pairs."""
        granted_keys: dict[EntryId, list[tuple[SealingEntry, bytes]]] = {}
        for row, grant in self._sealing.grants:
            space = Space(row.fact.space or b"")
            secret = self._secrets.get((space, epoch_of(grant.keys)))
            if secret is None:
                continue
            context = context_of(self._sealing.network_id, row.author, space)
            try:
                content = open_content(grant.keys, body_key(grant.keys, secret, context), context)
                for entry_id, key in split_granted_keys(grant, content).items():
                    granted_keys.setdefault(entry_id, []).append((row, key))
            except FormatError:
                _report_bad_grant(findings, row)
        return granted_keys


def _report_bad_grant(findings: Findings, row: SealingEntry) -> None:
    """Report that the grant in `row` gives a key that does not decrypt its entry."""
    observed, means = (
        translatable("a key shared in this entry does not decrypt the entry that it is for"),
        translatable("the author encrypted it incorrectly"),
    )
    _report_fault(findings, "boxes", row, observed, translatable("keys that can all be decrypted"), means)


def _find_bad_boxes(secret: Secret, giver: PublicKey, keys: Keys) -> Iterator[bytes]:
    """Yield the recipients whose box differs from the one that `giver` should have made for `secret`."""
    for key, box in keys.people.items():
        public = sealing_public(key)
        if public is None or seal_secret(secret, giver, public) != box:
            yield key
    for circle, box in keys.circles.items():
        if seal_secret(secret, giver, circle) != box:
            yield circle


def _report_fault(findings: Findings, kind: str, row: SealingEntry, observed: str, expected: str, means: str) -> None:
    """Report a fault at the entry in `row`."""
    findings.fault(kind, row.author, row.seq, row.fact.id, observed, expected, means)
