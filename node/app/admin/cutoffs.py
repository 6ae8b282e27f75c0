"""Keeps a cutoff from being set on a part of a log, as if that were the whole.

A cutoff is permanent, and by default it is the last entry on this node. If the node knows that it lacks later ones, or
has not synced yet, a command waits for them and then refuses. A peer can claim anything, and a thief's key must be
revoked now. So whoever names the cutoff, or chooses to go on, is only warned.
"""

from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from time import sleep
from typing import Final, NamedTuple

from keys.errors import FormatError, IndexBehindError, StorageError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.authority.evaluate import Authority
from ledger.entries.checkpoint_store import list_attested_heads
from ledger.entries.late_bodies import find_first_missing
from ledger.entries.ledger import Ledger
from ledger.entries.shortfall import PeerHolding, count_lacking, measure_shortfall
from ledger.entries.what_counts import end_of
from node.app.core.interaction import QuestionKind, accepts, notify
from node.app.core.session import Session
from node.app.core.store import open_reader
from node.app.reading.doubts import keeping_coverage
from node.app.reading.gaps import add_node_faults
from node.client.holdings import fetch_holdings
from node.home import Home
from node.home.command_lines import command_for
from node.home.lost_store import is_awaited
from node.home.sureness import list_unsure_keys
from node.system.clock import mono_ns
from node.text.formatting import abbreviate_list
from node.text.i18n import _
from node.text.notices import Notice
from protocol import list_limits

WAIT_S: Final = 20
_POLL_S: Final = 0.25

# Returns the words of the command that sets the cutoffs where the logs now end, and does not wait.
type ExplicitCommand = Callable[[Ledger], str]


class _MissingEntries(NamedTuple):
    reasons: list[str]  # translated sentences; none if the logs are whole, as far as this node knows
    may_arrive: bool


def wait_for_logs(session: Session, keys: Collection[PublicKey], explicit_command: ExplicitCommand) -> bool:
    """Wait until this node has the logs of `keys`, as far as it knows them. Raises IndexBehindError after WAIT_S.

    Returns False if somebody has chosen to go on without them.
    """
    ends = dict.fromkeys(keys, 0)
    missing = _find_missing(session, ends)
    if not missing.reasons:
        return True
    for reason in missing.reasons:
        notify(Notice(reason, is_alarm=True))
    if accepts(session, QuestionKind.VOID, _("Go on without them? They become void permanently.")):
        return False
    if missing.may_arrive:
        notify(Notice(_("waiting for them, for up to {seconds} s ...").format(seconds=WAIT_S)))
    deadline_ns = mono_ns() + WAIT_S * 10**9
    while missing.reasons and missing.may_arrive and mono_ns() < deadline_ns:
        sleep(_POLL_S)
        missing = _find_missing(session, ends)
    if missing.reasons:
        with open_reader(session.home) as ledger:
            raise _refusal(session, explicit_command(ledger))
    return True


def check_log_has_not_grown(session: Session, key: PublicKey, end: int, explicit_command: str) -> None:
    """Raise IndexBehindError if a log has turned out longer than `end` while the person was being asked."""
    with open_reader(session.home) as ledger:
        log = ledger.log(key)
    if (log is not None and log.size > end) or _find_missing(session, {key: end}).reasons:
        notify(Notice(_("That key has later entries than were shown."), is_alarm=True))
        raise _refusal(session, explicit_command)


def _refusal(session: Session, command: str) -> IndexBehindError:
    return IndexBehindError(
        "nothing was signed, because that would make entries void which you have not seen",
        hint=translatable(
            "repeat this when the node has caught up (hamkor status), or make them void now: {command}",
            command=command_for(session.home_path, command),
        ),
    )


def warn_of_unseen_losses(session: Session, before: Authority, after: Authority) -> list[Notice]:
    """Warn if a change of authority makes entries void that this node lacks, and that its figures do not count."""
    ends = {key: end_of(after.cutoff(key)) if after.of(key) else 0 for key in before.standings}
    shortened = {key: end for key, end in ends.items() if end < end_of(before.cutoff(key))}
    reasons = _find_missing(session, shortened).reasons if shortened else []
    if reasons:
        reasons.append(_("Those entries become void too, and are not counted above."))
    return [Notice(reason, is_alarm=True) for reason in (*reasons, *_describe_withheld(session.home, shortened))]


def _describe_withheld(home: Home, keys: Collection[PublicKey]) -> list[str]:
    """Say so if entries of these logs are here without their texts, as those in an invitation are."""
    with open_reader(home) as ledger:
        lacking = [key for key in find_first_missing(ledger) if key in keys]
        names = _list_names(ledger, lacking)
    text = _("Entries of {names} came without their texts. The records and alerts among them are not shown above.")
    return [text.format(names=names)] if lacking else []


def _find_missing(session: Session, ends: Mapping[PublicKey, int]) -> _MissingEntries:
    """Return why this node may lack entries of these logs. The first `ends[key]` entries of each do not matter."""
    home = session.home
    holdings, may_arrive = fetch_holdings(home)
    with session.node() as node, keeping_coverage(node):
        add_node_faults(node)
        held_back = [log["name"] for log in node.coverage.held_back if bytes.fromhex(log["key"]) in ends]
    with open_reader(home) as ledger:
        reasons = [*_describe_lacking(ledger, holdings, ends)] or [*_describe_unknown(ledger, home, holdings, ends)]
    if held_back:
        text = _("This node is short of space, and holds back entries of {names}.")
        reasons.append(text.format(names=abbreviate_list(held_back, list_limits.NAMES)))
    return _MissingEntries(reasons, may_arrive and not held_back)


def _describe_lacking(ledger: Ledger, holdings: list[PeerHolding], ends: Mapping[PublicKey, int]) -> Iterator[str]:
    """Say how many entries of these logs a peer has offered or a checkpoint attests, beyond those that are here."""
    sizes = [(holding.log, holding.size) for holding in holdings if holding.log is not None]
    with suppress(FormatError, StorageError), ledger.storage.read() as view:  # `status` reports a damaged checkpoint
        sizes += [(key, size) for key, size, _last_id in list_attested_heads(view, ledger.authority)]
    counts: dict[PublicKey, int] = {}
    for key, size in sizes:
        if key in ends and (count := min(count_lacking(ledger, key, size), size - ends[key])) > 0:
            counts[key] = max(count, counts.get(key, 0))
    if counts:
        text = _("Other nodes have {count} entries of {names} that have not reached this node.")
        yield text.format(count=sum(counts.values()), names=_list_names(ledger, counts))


def _describe_unknown(
    ledger: Ledger, home: Home, holdings: list[PeerHolding], keys: Collection[PublicKey]
) -> Iterator[str]:
    """Say so if this node lacks entries and cannot tell yet whose they are."""
    if is_awaited(home) or measure_shortfall(ledger, holdings).has_unknown_logs:
        yield _("This node is catching up, and may lack entries of {names}.").format(names=_list_names(ledger, keys))
    elif unsure_keys := list_unsure_keys(home, keys):
        text = _("This node has never synced since it was set up or restored, and may lack entries of {names}.")
        yield text.format(names=_list_names(ledger, unsure_keys))


def _list_names(ledger: Ledger, keys: Collection[PublicKey]) -> str:
    return abbreviate_list(sorted(ledger.authority.standings[key].name for key in keys), list_limits.NAMES)
