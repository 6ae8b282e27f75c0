"""Writes a node's receipts during a stop, so that they leave on the same stick.

A node may sign only after it has met another node. A stick with another node's word counts as such a meeting.
"""

from collections.abc import Iterable, Mapping
from contextlib import closing

from keys.errors import ClockError
from keys.signing import PublicKey, SigningKey
from ledger.entries.causal_past import acts_to_name, certificate_to_name
from ledger.entries.clock_check import find_clock_problem
from ledger.entries.ledger import Ledger
from ledger.entries.shortfall import count_lacking
from node.api.calls.status import StatusRequest
from node.api.calls.tables import StickRequest
from node.api.submit import BATCH_MAX, naming, pending_runs, sign_batch, submit_answer
from node.app.stick.statements import KnownWords
from node.client.offline import open_direct
from node.home import Home
from node.home.lost_store import complete
from node.requests.core.rows import doubt_row
from node.requests.stick import leave_met_note
from node.requests.writing.receipts import receipts_due
from node.system.clock import wall_ms
from node.text.clock_warnings import describe_clock_doubt
from protocol.body import encode_step
from protocol.entry import Place
from protocol.frame import Draft, Run, dated
from protocol.stick_word import Word


def has_met(ledger: Ledger, me: PublicKey, words: KnownWords, new_words: Iterable[Word], *, awaited: bool) -> bool:
    """Return whether the node may sign: it got a new word, and no word reports more of its log than it has.

    `awaited` means that the store was lost. Then it must also hold everything that one of the new words reports.
    """
    head_of = ledger.heads.get

    def holds_all_of(word: Word) -> bool:
        return all(head_of(key).size >= their_size for key, (their_size, _) in word.holding().items())

    has_own_log = words.own_log_size() <= head_of(me).size
    return has_own_log and any(not awaited or holds_all_of(word) for word in new_words)


def words_request(ledger: Ledger, words: Mapping[PublicKey, Word], *, met: bool) -> StickRequest:
    """Return the request that tells the node when each other node was heard, and how much of its logs any holds."""
    held_sizes: dict[PublicKey, int] = {}
    for word in words.values():
        for key, (size, _) in word.holding().items():
            held_sizes[key] = max(held_sizes.get(key, 0), min(size, ledger.heads.get(key).size))
    heard_ms = {node: word.time_ms for node, word in words.items()}
    complete_nodes = [
        node
        for node, word in words.items()
        if not any(count_lacking(ledger, key, size) for key, (size, _) in word.holding().items())
    ]
    return StickRequest(met=met, whole=[*complete_nodes], heard=_pack_by_key(heard_ms), held=_pack_by_key(held_sizes))


def _pack_by_key(numbers: Mapping[PublicKey, int]) -> bytes:
    return b"".join(key + number.to_bytes(8, "big") for key, number in numbers.items() if number)


def write_receipts(home: Home, signer: SigningKey) -> None:
    """Sign the receipts for unencrypted records, for a stopped node that has met another.

    The meeting is noted, so that the node writes the receipts for sealed records when it starts. Raises HamkorError or
    OSError.
    """
    with closing(open_direct(home)) as direct:  # no daemon starts meanwhile
        ledger, me = direct.ledger, signer.public
        complete(home)
        leave_met_note(home)
        direct.answer(StatusRequest().as_map())  # fills the index
        unit = ledger.authority.unit_of(me)
        due = receipts_due(ledger, direct.desk.index, me, -1)[0] if ledger.authority.is_node(me) else []
        drafts: list[Draft] = [("step", encode_step(record, "receipt", {"unit": unit}), (record,)) for record in due]
        for start in range(0, len(drafts), BATCH_MAX):
            _sign_and_commit(home, ledger, signer, drafts[start : start + BATCH_MAX])


def _sign_and_commit(home: Home, ledger: Ledger, signer: SigningKey, drafts: list[Draft]) -> None:
    """Sign entries as the node and commit them, after checking the clock and recovering any that a crash left."""
    me, now_ms = signer.public, wall_ms()
    mark = home.open_mark(me)
    mark.check_not_lost()
    clock_doubt = find_clock_problem(ledger, me, now_ms)
    if clock_doubt is not None and clock_doubt.sure:
        raise ClockError(describe_clock_doubt(doubt_row(clock_doubt), now_ms))
    for run in pending_runs(mark):
        if run.end > ledger.heads.get(me).size:
            _commit(ledger, run)  # signed before a crash, never admitted
    log = ledger.log(me)
    place = Place(me, 0, None) if log is None else Place(me, log.size, log.id)
    mark.check(place.seq, place.prev)
    at_ms = max(now_ms, 0 if log is None else log.time_ms)
    batch = naming(dated(drafts, now_ms, at_ms), acts_to_name(ledger, me), certificate_to_name(ledger, me))
    _commit(ledger, sign_batch(signer, ledger.network_id, mark, place, batch, at_ms)[0])


def _commit(ledger: Ledger, run: Run) -> None:
    result = ledger.commit([(run,)], written=(0,))
    ledger.apply(result)
    submit_answer(result.outcomes[0])
