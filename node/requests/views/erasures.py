"""Requests about erasing a text: its steps, links and readers, and which nodes have erased it (SPEC.md 14)."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from typing import Final, NamedTuple

from keys.errors import FormatError, UsageError
from keys.signing import PublicKey
from ledger.authority.erasure_orders import KEYS_MIN, ErasureOrder, agencies_of, agreed, may_erase
from ledger.entries.eraser import goes_with, is_erased, text_state, void_texts, words_on
from ledger.entries.ledger import Ledger
from ledger.entries.versions import versions
from ledger.records.view import author_view, short_id
from ledger.search.index import Index
from node.requests.views.key_lookup import meant, refusal
from protocol.body import parse_consultation
from protocol.codec import Value
from protocol.entry import Entry, EntryId
from protocol.erasure import TEXTS, Erasure, parse_erasure
from protocol.limits import CLOCK_QUIET_MS, SEQ_MAX
from protocol.version import RELEASED

_SHOWN: Final = 100


def erasure_view(ledger: Ledger, search: Index, entry: Entry, me: PublicKey | None, key: Value) -> Value:
    """The facts to review before erasing a text, and the progress afterwards. It never includes the text.

    key: the caller's; "may" says whether that key may erase the text.
    """
    agencies = agencies_of(ledger.authority, entry.key, ledger.acts)
    state, theirs, words = _erasure_state(ledger, entry)
    links: list[Value] = [
        {"id": source.hex(), "short": short_id(ledger, source), "relation": relation}
        for source, relation in search.links_to(entry.id)[:_SHOWN]
    ]
    nodes: list[Value] = list(_nodes(ledger, search, _Said(theirs, _said(ledger, words)), me, erased=state == "erased"))
    return {
        "id": entry.id.hex(),
        "short": short_id(ledger, entry.id),
        "kind": entry.kind,
        "time_ms": entry.time_ms,
        "author": author_view(ledger.authority, entry.key),
        "can_go": entry.kind in TEXTS,
        "state": state,
        "words": [_word(ledger, theirs, *word) for word in words],
        "steps": len(search.steps_of(entry.id, 10_000)),
        "links": links,
        "steps_by_others": _steps_by_others(ledger, search, entry),
        "read_by": list(_readers(ledger, search, entry)),
        "nodes": nodes,
        "lost_nodes": [*_lost_nodes(ledger, search, _Said(theirs, _said(ledger, words)), entry)],
        "may": isinstance(key, bytes) and may_erase(ledger.authority, PublicKey(key), agencies),
        "sealed_steps": list(_named_with(ledger, entry, [known for _, _, known in words])),
    }


def _steps_by_others(ledger: Ledger, search: Index, entry: Entry) -> Value:
    """How many steps of each other agency go with a plain record, or went. Nodes' steps stay."""
    authority, counts = ledger.authority, Counter[str]()
    owner = authority.first_root(entry.key)
    for known in search.all_steps_of(entry.id, 10_000) if entry.kind == "record" else ():
        step = ledger.entry(known)
        standing = authority.of(step.key) if step is not None and step.kind == "step" else None
        if standing is not None and standing.rank != "node" and authority.first_root(standing.key) != owner:
            counts[standing.agency] += 1
    return {**dict(sorted(counts.items()))}


def gone_view(ledger: Ledger, entry: Entry) -> Value:
    """Whether a text is erased or closed, and on whose order; None if it is neither."""
    if entry.body is not None:
        return None
    state, agencies, words = _erasure_state(ledger, entry)
    return None if state == "kept" else {"state": state, "words": [_word(ledger, agencies, *word) for word in words]}


def check_there(ledger: Ledger, entry: Entry) -> None:
    """Raises UsageError where a text was erased, or is closed until it is."""
    state, known = "kept" if entry.body is not None else _erasure_state(ledger, entry)[0], short_id(ledger, entry.id)
    if state == "erased":
        raise UsageError("the text of {id} was erased; see who ordered that, and why: hamkor erased {id}", id=known)
    if state == "closed":
        raise UsageError(
            "the text of {id} is closed and is to be erased; see who ordered that, and why: hamkor erased {id}",
            id=known,
        )


def _erasure_state(ledger: Ledger, entry: Entry) -> tuple[str, frozenset[str], list[tuple[PublicKey, int, EntryId]]]:
    """A text's state, the agencies responsible for it, and its erasures as (log, seq, id).

    For a step that was erased with its record, these are the record's.
    """
    with ledger.storage.read() as view:
        state = text_state(view, entry.id, entry.kind, entry.refs)
        named = goes_with(view, entry.id, entry.refs if entry.kind == "step" else ())
        words = [(log.key, seq, known) for log, seq, known in words_on(view, named)]
    whole = ledger.entry(named) or entry
    return state, agencies_of(ledger.authority, whole.key, ledger.acts), words


def _named_with(ledger: Ledger, entry: Entry, erasures: Iterable[EntryId]) -> Iterator[Value]:
    """Other entries that the same erasures closed with it. Nobody can open them to find their record.

    These are those of its compartment. An order that names a desk's question is about one record or target alone, so
    all of it belongs together; a question is known by a compartment of which the order names only nodes' entries.
    """
    if entry.space is None:
        return
    rows: dict[EntryId, Value] = {}
    for erasure in filter(None, map(ledger.entry, erasures)):
        named = [one for one in map(ledger.entry, _entries_of(erasure)) if one is not None and one.kind == "sealed"]
        by_people = {one.space for one in named if _rank(ledger, one) != "node"}
        is_hit = any(one.space not in by_people for one in named) and entry.space in by_people
        for other in named:
            if other.id != entry.id and other.body is None and (is_hit or other.space == entry.space):
                row = {"id": other.id.hex(), "agency": author_view(ledger.authority, other.key)["agency"]}
                rows[other.id] = row | ({"hit": True} if other.space != entry.space else {})
    yield from (rows[known] for known in sorted(rows))


def _rank(ledger: Ledger, entry: Entry) -> str:
    standing = ledger.authority.of(entry.key)
    return "" if standing is None else standing.rank


def _entries_of(erasure: Entry) -> tuple[EntryId, ...]:
    said = _erasure(erasure)
    return () if said is None else said.entries


def _erasure(entry: Entry) -> Erasure | None:
    try:
        return parse_erasure(entry.body or b"")
    except FormatError:
        return None  # it says nothing


def gone(ledger: Ledger, ids: Value) -> Value:
    """Which of these entries' texts were erased here."""
    with ledger.storage.read() as view:
        return [known for known in (ids if isinstance(ids, list) else []) if is_erased(view, _bytes(known))]


def _bytes(value: Value) -> bytes:
    return value if isinstance(value, bytes) else b""


def void_view(ledger: Ledger, name: str, key: Value) -> Value:
    """A revoked key's void entries that still have their texts here: "ids", and a count for each kind.

    name: the revoked key's owner or first digits. key: the caller's. "closed" counts the texts that await a second key.
    """
    log = ledger.log(_ended_key(ledger, name))
    agencies = agencies_of(ledger.authority, log.key, ledger.acts) if log is not None else frozenset()
    with ledger.storage.read() as view:
        found = list(void_texts(view, log)) if log is not None else []
    kinds: dict[str, Value] = dict(sorted(Counter(kind for _, kind, _ in found).items()))
    return {
        "author": author_view(ledger.authority, log.key) if log is not None else None,
        "kinds": kinds,
        "ids": [known for known, _, _ in found],
        "closed": sum(closed for _, _, closed in found),
        "agencies": [*sorted(agencies)],
        "may": isinstance(key, bytes) and may_erase(ledger.authority, PublicKey(key), agencies),
    }


def _ended_key(ledger: Ledger, name: str) -> PublicKey:
    """The key that is meant. Raises UsageError where none is, several are, or it still writes."""
    with ledger.storage.read() as view:
        logs = [PublicKey(key) for key, _ in view.scan("logs") if key.hex().startswith(name.lower())]
    people = [one for one in ledger.authority.standings.values() if name.casefold() in one.name.casefold()]
    keys = list(dict.fromkeys([*logs, *sorted(meant(people, name))]))
    ended = [key for key in keys if not ledger.authority.may_write(key)]
    if len(ended) == 1:
        return ended[0]
    if keys and not ended:
        raise UsageError("{name} is not revoked; only a revoked key has void entries", name=repr(name))
    raise refusal(name, several=bool(keys))


def _word(ledger: Ledger, agencies: Collection[str], key: PublicKey, seq: int, known: EntryId) -> Value:
    """One erasure that names the entry."""
    found, log = ledger.entry(known), ledger.log(key)
    said = None if found is None else _erasure(found)
    return {
        "id": known.hex(),
        "author": author_view(ledger.authority, key),
        "seq": seq,
        "time_ms": found.time_ms if found is not None else 0,
        "ground": said.ground if said is not None else None,
        "reason": said.reason if said is not None else "",
        "counts": may_erase(ledger.authority, key, agencies) and log is not None and seq < log.size,
    }


def _readers(ledger: Ledger, search: Index, entry: Entry) -> Iterator[Value]:
    """The logged readings of a marked record, newest first."""
    for known in search.consultations(entry.id, None, "", 0, SEQ_MAX, _SHOWN):
        found = ledger.entry(known)
        if found is not None and found.body is not None:
            read = parse_consultation(found.body)
            officer = author_view(ledger.authority, read.officer) if read.officer is not None else None
            yield {"user": read.user, "officer": officer, "time_ms": found.time_ms}


class _Said(NamedTuple):
    """The words by which a text went."""

    agencies: Collection[str]  # that answer for it
    words: list[ErasureOrder]


def _said(ledger: Ledger, words: list[tuple[PublicKey, int, EntryId]]) -> list[ErasureOrder]:
    found = [(key, seq, ledger.entry(known)) for key, seq, known in words]
    return [
        ErasureOrder(key, seq, said)
        for key, seq, one in found
        if one is not None and (said := _erasure(one)) is not None
    ]


def _nodes(ledger: Ledger, search: Index, said: _Said, me: PublicKey | None, *, erased: bool) -> Iterator[Value]:
    """Each node's progress: "gone" if it has attested the erasures and runs a program that obeys them."""
    for key, version in versions(ledger).items():
        log = ledger.log(key)
        if key != me and version.program == RELEASED.program:
            text = "keeps"
        else:
            text = "gone" if erased and (key == me or _has_attested(ledger, search, key, said)) else "unheard"
        wrote = log.time_ms if log is not None and log.size else None
        yield {"node": author_view(ledger.authority, key), "program": version.program, "state": text, "last_ms": wrote}


def _lost_nodes(ledger: Ledger, search: Index, said: _Said, entry: Entry) -> Iterator[Value]:
    """The revoked and removed nodes that may have the text. Nobody links to them, so no erasure reaches them."""
    for key, standing in sorted(ledger.authority.standings.items()):
        if standing.rank == "node" and standing.ended is not None and not _has_attested(ledger, search, key, said):
            act = ledger.entry(standing.ended.act)
            if act is None or act.time_ms + CLOCK_QUIET_MS > entry.time_ms:  # else all had shut it out by then
                yield {"node": author_view(ledger.authority, key), "ended_ms": None if act is None else act.time_ms}


def _has_attested(ledger: Ledger, search: Index, node: PublicKey, said: _Said) -> bool:
    """Whether one checkpoint of a node attests enough erasures. The text stays erased even if they become void."""
    first = [search.first_attesting(node, word.key, word.seq) for word in said.words]
    for at in {one.checkpoint.seq for one in first if one is not None}:
        heard = [word for word in said.words if search.attested_size(node, word.key, at) > word.seq]
        if len(agreed(ledger.authority, said.agencies, heard)) >= KEYS_MIN:
            return True
    return False
