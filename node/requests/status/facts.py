"""The facts of `status`, one row each in FACTS: its key in the answer, its source, its sentences.

The node reads the sources (`handler.py`); the command speaks the sentences, in its own language. Rows stand in the
order in which they are shown, the gravest first. A node of an older program may lack any key.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Final, Literal

from keys.translatable import joined
from node.requests.status.capped_lines import capped_before, capped_in_use, long_logs, needs_new_key
from node.requests.status.checkpoint_lines import agreement, disagreeing, is_alarmed, late_nodes, mismatches
from node.text.access import crossing_text, sole_reader_text
from node.text.clock_warnings import clock_rows, is_off
from node.text.formatting import last_heard, when
from node.text.i18n import _, noted, spoken
from node.text.teams import team_rows
from protocol.version import UNKNOWN

if TYPE_CHECKING:
    from node.requests.status.node_state import NodeState  # the command needs none of the ledger's code

Answer = Mapping[str, Any]
Lines = Iterator[tuple[str, str]]  # label and text
Sentence = Callable[[Answer], Iterable[tuple[str, str]]]

_IDS_SHOWN: Final = 5
_MISSING_SHOWN: Final = 5
_PARTS = {
    "disk": noted("disk"),
    "store": noted("store"),
    "index": noted("search index"),
    "own log": noted("signing"),
    "peers": noted("peers"),
}


@dataclass(frozen=True, slots=True)
class StatusFact:
    """One fact. Its sentences are given the whole answer; all but `detail` are skipped if the value is empty or 0."""

    key: str
    source: "Callable[[NodeState], object] | None" = None
    home: bool = False  # the source needs the node's home, which a bare desk lacks
    live: str = ""  # at a running node: this attribute or method of `LiveStatus` in place of the source
    alarm: bool | Callable[[Answer], bool] = False  # whether a value needs somebody: `--check` ends with 1
    always_fails: bool = False  # such an alarm ends the command with 1 without `--check` too
    trouble: Sentence | None = None  # always shown, first
    lag: Sentence | None = None  # shown beside an alarm, and with -v
    note: Sentence | None = None  # always shown
    detail: Sentence | None = None  # shown with -v


def lines(answer: Answer, kind: Literal["trouble", "lag", "note", "detail"], *keys: str) -> Lines:
    """The lines of one kind, of these facts or of all."""
    for fact in FACTS:
        sentence, value = getattr(fact, kind), answer.get(fact.key)
        if sentence and (not keys or fact.key in keys) and (value is not None if kind == "detail" else value):
            yield from sentence(answer)


def needs_somebody(answer: Answer) -> bool:
    """Whether any fact is an alarm."""
    return bool(_alarms(answer))


def passes_check(answer: Answer) -> bool:
    """Whether the node runs, is certified, and needs nobody."""
    return bool(answer["running"] and answer.get("certified", True)) and not needs_somebody(answer)


def always_fails(answer: Answer) -> bool:
    """Whether `status` ends with 1 even without `--check`."""
    return any(fact.always_fails for fact in _alarms(answer))


def _alarms(answer: Answer) -> list[StatusFact]:
    return [one for one in FACTS if answer.get(one.key) and (one.alarm(answer) if callable(one.alarm) else one.alarm)]


def _line(label: str, text: str) -> Sentence:
    """A line of values and commands, of which only the label is translated."""
    return lambda answer: [(_(label), text.format_map(answer))]


def _unless_outdated(sentence: Sentence) -> Sentence:
    """A node that does not know an act accuses nobody: it may be the one that is wrong."""
    return lambda answer: () if answer.get("acts_unknown") else sentence(answer)


def _ids(ids: list[str]) -> str:
    return ", ".join(one[:12] for one in ids[:_IDS_SHOWN])


def _crowded(answer: Answer) -> Lines:
    text = _(
        "the disk is nearly full: entries that people of {agencies} write elsewhere are not accepted; free some "
        "space, or raise store_mib_max; if a key floods, end it (hamkor revoke)"
    )
    yield _("ROOM"), text.format(agencies=", ".join(answer["crowded"]))


def _unwell(answer: Answer) -> Lines:
    for item in answer["unwell"]:
        part, why = item["part"], spoken(joined(item.get("told")) or item["why"])
        yield _("NOT WELL"), f"{_(_PARTS.get(part, part))}: {why}"


def _failed_services(answer: Answer) -> Lines:
    for why in answer["failed_services"]:
        yield _("NOT WELL"), spoken(joined(why) or str(why))


def _files_only_here(answer: Answer) -> Lines:
    text = _("attached files that no other node is known to have: {count}; back up files/ of this home")
    yield _("one copy"), text.format(count=answer["files_only_here"])


def _upgrade(answer: Answer) -> Lines:
    text = _(
        "upgrade this node: it does not know act {ids}, so other entries may count here than elsewhere, and it "
        "attests nothing until then; if no newer hamkor knows that act, end the key that signed it (hamkor log)"
    )
    yield _("UPGRADE"), text.format(ids=_ids(answer["acts_unknown"]))


def _cut_off(answer: Answer) -> Lines:
    text = _("no link since {time}, so alerts and answers neither come nor go; check the network (hamkor peers)")
    yield _("CUT OFF"), text.format(time=when(answer["cut_off_ms"]))


def _open_forks(answer: Answer) -> Lines:
    text = _("these keys of your agency signed twice at one place: {names}; end them (hamkor revoke)")
    yield _("FORKS"), text.format(names=", ".join(answer["open_forks"]))


def _sealed_acts(answer: Answer) -> Lines:
    text = _(
        "{ids}: acts must be readable by all. These were sealed, so they do nothing: write them again in plain "
        "(hamkor council list)"
    )
    yield _("ACTS"), text.format(ids=_ids(answer["acts_not_for_all"]))


def _index_lag(answer: Answer) -> Lines:
    count = answer["arrived"] - answer.get("projected", answer["arrived"])
    if count > 0:
        yield _("search index"), _("lacks {count} entries of what is held here").format(count=count)


def _unread(answer: Answer) -> Lines:
    text = _("{count} sealed entries are here that this node cannot read")
    yield _("sealed"), text.format(count=answer["sealed_unread"])


def _swapped(_answer: Answer) -> Lines:
    text = _(
        "this node's sealed texts may be written to this disk in plain when memory runs short: encrypt its swap, or "
        "start the node with MemorySwapMax=0 (systemd)"
    )
    yield _("WARNING"), text


def _lacking_keys(answer: Answer) -> Lines:
    text = _("{name} ({agency}) cannot read their sealed records yet; one of these nodes has to run: {nodes}")
    for item in answer["lacking_keys"]:
        if not item["helpers"] and item.get("people"):
            waits = _("{name} ({agency}) cannot read their sealed records until one of these reads them: {names}")
            yield (
                _("lacks keys"),
                waits.format(name=item["name"], agency=item["agency"], names=", ".join(item["people"])),
            )
            continue
        nodes = ", ".join(map(str, item["helpers"])) or "-"
        yield _("lacks keys"), text.format(name=item["name"], agency=item["agency"], nodes=nodes)


def _sole_readers(answer: Answer) -> Lines:
    rows = answer["sole_readers"]
    for row in rows[:_MISSING_SHOWN]:
        yield _("one key"), sole_reader_text(row)
    if len(rows) > _MISSING_SHOWN:
        yield _("one key"), _("and more; --json lists them")


def _crossed_lists(answer: Answer) -> Lines:
    for row in answer["crossed_lists"]:
        yield _("unsettled"), crossing_text(row)


def _unlinked(answer: Answer) -> Lines:
    for agency in answer["unlinked"]:
        yield _("no links"), _("with the nodes of {agency} until: hamkor unlink {agency} --undo").format(agency=agency)


def _not_heard(answer: Answer) -> Lines:
    nodes = answer["not_heard"]
    for node in nodes[:_MISSING_SHOWN]:
        yield _("no link"), last_heard(node)
    if len(nodes) > _MISSING_SHOWN:
        yield _("no link"), _("and {count} more").format(count=len(nodes) - _MISSING_SHOWN)


def _holds(answer: Answer) -> Lines:
    yield _("holds"), _("{entries} entries in {logs} logs, {records} records").format_map(answer)


def _programs(answer: Answer) -> Lines:
    if len(answer["programs"]) > 1:
        names = {UNKNOWN.program: _("not known yet")}
        counts = ", ".join(f"{names.get(program, program)}: {count}" for program, count in answer["programs"].items())
        yield _("programs"), f"{counts} (hamkor peers)"


FACTS: Final = (
    # what the node holds
    StatusFact(
        "network", lambda at: at.ledger.charter.network, detail=_line(noted("network"), "{network}, {network_id:.16}")
    ),
    StatusFact("entries", lambda at: at.ledger.entries, detail=_holds),
    StatusFact("root", lambda at: at.ledger.root().hex(), detail=_line(noted("root"), "{root}")),
    StatusFact("peers", lambda _at: 0, home=True, live="peers", detail=_line(noted("links"), "{peers}")),
    StatusFact("programs", lambda at: at.programs(), detail=_programs),
    # alarms
    StatusFact("failure", live="failure", alarm=True, always_fails=True, trouble=_line(noted("FAILURE"), "{failure}")),
    StatusFact("crowded", live="crowded", alarm=True, always_fails=True, trouble=_crowded),
    StatusFact(
        "unwell", lambda at: at.unwell(), home=True, live="unwell", alarm=True, always_fails=True, trouble=_unwell
    ),
    StatusFact("failed_services", live="failed_services", alarm=True, trouble=_failed_services),
    StatusFact(
        "acts_unknown",
        lambda at: [one.hex() for one in at.ledger.authority.unknown],
        alarm=True,
        always_fails=True,
        trouble=_upgrade,
    ),
    StatusFact(
        "disagreements",
        lambda _at: [],
        home=True,
        live="disagreements",
        alarm=True,
        always_fails=True,
        trouble=_unless_outdated(disagreeing),
    ),
    StatusFact(
        "checkpoints",
        lambda at: at.sources.checkpoints.status() if at.indexed else None,
        alarm=is_alarmed,
        always_fails=True,
        trouble=_unless_outdated(mismatches),
        lag=_unless_outdated(late_nodes),
        detail=agreement,
    ),
    StatusFact(
        "clock",
        lambda at: at.clock({}),
        home=True,
        live="clock",
        alarm=lambda answer: is_off(answer["clock"]),
        trouble=clock_rows,
    ),
    StatusFact("cut_off_ms", live="cut_off_ms", alarm=True, trouble=_cut_off),
    StatusFact("open_forks", lambda at: at.open_forks(), alarm=True, trouble=_open_forks),
    StatusFact(
        "capped_logs", lambda at: at.capped_logs(), alarm=needs_new_key, trouble=capped_in_use, detail=capped_before
    ),
    # other troubles
    StatusFact("forks", lambda at: len(at.ledger.forks()), trouble=_line(noted("FORKS"), "{forks} (hamkor forks)")),
    StatusFact("acts_not_for_all", lambda at: at.sealed_acts(), trouble=_sealed_acts),
    StatusFact("arrived", lambda at: at.ledger.arrival(), trouble=_index_lag),
    # what a running node adds if it holds sealed entries (`joined_status`)
    StatusFact("sealed_unread", trouble=_unread),
    StatusFact("swapped", trouble=_swapped),
    StatusFact("lacking_keys", trouble=_lacking_keys),
    # good to know
    StatusFact("sole_readers", note=_sole_readers),
    StatusFact("crossed_lists", note=_crossed_lists),
    StatusFact("unlinked", live="unlinked", note=_unlinked),
    StatusFact(
        "conflicts",
        lambda at: len(at.sources.index.listed(unsettled=True)) if at.indexed else 0,
        note=_line(noted("unsettled"), "{conflicts} (hamkor conflicts)"),
    ),
    StatusFact(
        "review_due",
        lambda at: at.sources.reviews.count() if at.indexed else 0,
        note=_line(noted("to review"), "{review_due} (hamkor review)"),
    ),
    StatusFact("files_only_here", live="files_only_here", note=_files_only_here),
    StatusFact("not_heard", live="driver.not_heard", note=_not_heard),
    StatusFact("long_logs", lambda at: at.long_logs(), detail=long_logs),
    StatusFact("teams", lambda at: at.teams(), detail=team_rows),
    # for other sentences, and for --json
    StatusFact("node", lambda at: at.node()),
    StatusFact("certified", lambda at: at.is_certified()),
    StatusFact("running", lambda _at: False, home=True, live="running"),
    StatusFact("coming", live="driver.coming"),
    StatusFact("far", live="far"),
    StatusFact("offline", live="driver.offline"),
    StatusFact("network_id", lambda at: at.ledger.network_id.hex()),
    StatusFact("logs", lambda at: len(at.ledger.heads)),
    StatusFact("records", lambda at: sum(at.types.values())),
    StatusFact("types", lambda at: at.types),
    StatusFact("malformed", lambda at: at.malformed),
    StatusFact("store_bytes", lambda at: at.ledger.storage.size_bytes()),
    StatusFact("projected", live="projected"),
    StatusFact("addresses", live="addresses"),
    StatusFact("bytes_sent", live="driver.bytes_sent"),
    StatusFact("bytes_received", live="driver.bytes_received"),
    StatusFact("memory_items", live="driver.engine.size"),
)
