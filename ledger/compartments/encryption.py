"""Sealing an entry for a compartment, and reading one.

    who = people(ledger.authority, ledger.acts)                     # who is who
    held = hold(ledger.network_id, who).with_rows(rows)             # the catalogue; rows: from `ledger.kept`
    ring = Ring(officer_key)                                        # what this key can open

    pen = prepare(held, ring, definition([Grantee(scc), Grantee(mia, "imt-4")]), system_entropy)
    drafts = [*pen.drafts, pen.seal(contents("record", (), body))]  # sign them in this order, in one go

    content = read_sealed(held, ring, row)                          # kind, refs and body, or `Unread`

`prepare` drafts the entries that must be signed first: the definition if it is not in the ledger, a new key if a reader
has left, boxes for newcomers. Usually there are none. One pen can seal many entries. Get a new pen for a later write,
since readers may have left meanwhile.
"""

from collections.abc import Container
from dataclasses import dataclass, field
from enum import Enum
from typing import NamedTuple

from keys.entropy import Entropy
from keys.errors import FormatError, LocalError
from keys.sealing import Secret
from ledger.compartments.catalogue import Catalogue, GrantEntry
from ledger.compartments.key_repair import Draft, awaits, mend, offer_key, state, to_sign
from ledger.compartments.ring import Ring
from ledger.compartments.scope import circle, compartment, readers_of, why_not_write
from ledger.entries.rows import Kept
from protocol.compartment import Definition, Space
from protocol.entry import Entry
from protocol.sealed_body import Content, body_key, context_of, epoch_of, is_key_of, open_content, seal_content


@dataclass(frozen=True, slots=True)
class Pen:
    """Seals entries for the present readers of one compartment."""

    drafts: tuple[Draft, ...]  # to be signed before anything that it seals
    space: Space
    _secret: Secret = field(repr=False)
    _context: bytes = field(repr=False)
    _entropy: Entropy = field(repr=False)

    def seal(self, content: Content) -> Draft:
        """The entry with this content. Raises FormatError where it is too large, or of a kind that is never sealed."""
        body = seal_content(content, self._secret, self.space, self._context, self._entropy)
        return Draft("sealed", self.space, body)


class Unread(Enum):
    """Why a sealed entry cannot be read here."""

    WITHHELD = "withheld"  # its body is not here
    NO_KEY = "no-key"  # it is for others, or nobody has sealed its key to this reader yet
    BROKEN = "broken"  # it was sealed wrongly: no reader can open it


class NoWriterError(LocalError):
    """The key may not write in a compartment. reason: one word, see `why_not_write`."""

    def __init__(self, reason: str, message: str, **values: object) -> None:
        super().__init__(message, **values)
        self.reason = reason


def prepare(held: Catalogue, ring: Ring, definition: Definition, entropy: Entropy) -> Pen:
    """A pen for the writer whose ring this is. Raises NoWriterError.

    Cost: mostly under 1 ms; 100 us for each person in the writer's circles at first.
    """
    writer = ring.public
    scope = compartment(held, definition)
    why = why_not_write(held, definition, scope, writer)
    if why is not None:
        raise NoWriterError(
            why,
            "key {writer} cannot write in compartment {space}: {why}",
            writer=writer.hex()[:12],
            space=scope.space.hex()[:12],
            why=why,
        )
    drafts = state(held, definition)
    for reader in readers_of(held, definition)[0]:
        own = circle(held, reader)
        if reader.name or writer not in own.people or awaits(held, ring, own):
            continue
        entries = mend(held, ring, own, entropy).entries
        held = held.with_keys(writer, own.space, entries)
        drafts += to_sign(own.space, entries)
    mended = mend(held, ring, scope, entropy)
    drafts += to_sign(scope.space, mended.entries)
    context = context_of(held.network_id, writer, scope.space)
    return Pen(tuple(drafts), scope.space, mended.secret, context, entropy)


def prepare_any(held: Catalogue, ring: Ring, definition: Definition, entropy: Entropy) -> Pen:
    """As `prepare`, also for a writer who does not read there (SPEC.md 13.8). Raises NoWriterError."""
    scope = compartment(held, definition)
    if why_not_write(held, definition, scope, ring.public) != "no-reader":
        return prepare(held, ring, definition, entropy)
    offered = offer_key(held, ring, scope, entropy)
    drafts = (*state(held, definition), *to_sign(scope.space, offered.entries))
    return Pen(drafts, scope.space, offered.secret, context_of(held.network_id, ring.public, scope.space), entropy)


def read_sealed(held: Catalogue, ring: Ring, row: Kept | Entry, unshown: Container[Space] = ()) -> Content | Unread:
    """The content of a `sealed` entry, or the reason why it cannot be read.

    unshown: compartments whose keys are not used. Whether the entry counts is another question. Cost: about 15 us.
    """
    if row.body is None:
        return Unread.WITHHELD
    if row.kind != "sealed" or row.space is None:
        return Unread.BROKEN
    try:
        key = key_of_body(held, ring, row, unshown)
        if key is None:
            return Unread.NO_KEY
        return open_content(row.body, key.key, context_of(held.network_id, row.key, Space(row.space)))
    except FormatError:
        return Unread.BROKEN


class BodyKey(NamedTuple):
    """The key of one sealed body, and the grant in which it came, if it came in one."""

    key: bytes
    grant: GrantEntry | None = None


def key_of_body(held: Catalogue, ring: Ring, row: Kept | Entry, unshown: Container[Space] = ()) -> BodyKey | None:
    """What opens a sealed entry and no other; None: the ring has nothing that does. Raises FormatError."""
    space, body = Space(row.space or b""), row.body or b""
    secret = ring.secrets(held, space).get(epoch_of(body))
    if secret is not None and space not in unshown:
        return BodyKey(body_key(body, secret, context_of(held.network_id, row.key, space)))
    for one in held.handed.get(row.id, ()):
        key = ring.handed(held, one).get(row.id) if one.space not in unshown else None
        if key is not None and is_key_of(body, key):
            return BodyKey(key, one)
    return None
