"""The sentences that explain the answer to "status", and which of its facts need somebody's attention.

The node collects the facts (`handler.py`), and the client turns them into sentences in its own language. `FACTS` is in
the order in which they are shown, the most serious first.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import Final, Literal

from keys.translatable import deserialize_message
from node.api.calls.status import StatusAnswer
from node.requests.status.capped_lines import capped_before, capped_in_use, long_logs, needs_new_key
from node.requests.status.checkpoint_lines import agreement, disagreeing_nodes, is_alarmed, late_nodes, mismatches
from node.system.clock import machine_ms
from node.text.access import describe_crossed_change, describe_sole_reader
from node.text.clock_warnings import clock_rows, is_clock_wrong
from node.text.cut_list import cut_list
from node.text.formatting import abbreviate_list, last_heard, span, when
from node.text.i18n import _, noted, translate
from node.text.labels import type_label
from node.text.notices import Notice, notice_of
from node.text.teams import team_rows
from node.text.transfers import describe_download, megabytes
from protocol import list_limits
from protocol.ledger_size import ledger_size
from protocol.version import OLDEST_PEER, UNKNOWN, is_before

type LineKind = Literal["trouble", "lag", "note", "detail"]
type _Lines = Iterator[tuple[str, str | Notice]]  # a label, and a sentence
type _Explanation = Callable[[StatusAnswer], Iterable[tuple[str, str | Notice]]]

_PART_NAMES: Final = {
    "disk": noted("disk"),
    "store": noted("store"),
    "erasure": noted("erasure"),
    "index": noted("search index"),
    "settings": noted("the node would not start again"),
    "own log": noted("signing"),
    "peers": noted("peers"),
}


@dataclass(frozen=True, slots=True)
class StatusFact:
    """How one key of the answer is shown.

    Each explanation is given the whole answer. All but `detail` are skipped if the key's value is empty or 0.
    """

    key: str
    alarm: bool | Callable[[StatusAnswer], bool] = False  # whether a value needs attention: `--check` exits with 1
    always_fails: bool = False  # such an alarm makes the command exit with 1 even without `--check`
    trouble: _Explanation | None = None  # always shown, first
    lag: _Explanation | None = None  # shown next to an alarm, and with -v
    note: _Explanation | None = None  # always shown
    detail: _Explanation | None = None  # shown with -v


def status_notices(answer: StatusAnswer, kind: LineKind, *keys: str) -> Iterator[tuple[str, Notice]]:
    """Yield the label and notice of each line of one kind, for the facts with these keys or else for all facts."""
    for fact in FACTS:
        explain, fact_value = getattr(fact, kind), answer.get(fact.key)
        is_present = fact_value is not None if kind == "detail" else bool(fact_value)
        if explain and is_present and (not keys or fact.key in keys):
            for label, sentence in explain(answer):
                yield label, sentence if isinstance(sentence, Notice) else Notice(sentence)


def lines(answer: StatusAnswer, kind: LineKind, *keys: str) -> Iterator[tuple[str, str]]:
    """Yield the lines of `status_notices` as a terminal shows them, including the commands to type."""
    return ((label, notice.with_advice()) for label, notice in status_notices(answer, kind, *keys))


def requires_attention(answer: StatusAnswer) -> bool:
    """Return whether any fact needs somebody's attention."""
    return bool(_alarming_facts(answer))


def alarms(answer: StatusAnswer) -> dict[str, bool]:
    """Return, for the key of each fact that can need attention, whether it does now."""
    alarming_keys = {fact.key for fact in _alarming_facts(answer)}
    return {fact.key: fact.key in alarming_keys for fact in FACTS if fact.alarm}


def passes_check(answer: StatusAnswer) -> bool:
    """Return whether the node runs, is certified, and needs no attention."""
    return bool(answer["running"] and answer.get("certified", True)) and not requires_attention(answer)


def always_fails(answer: StatusAnswer) -> bool:
    """Return whether `status` exits with 1 even without `--check`."""
    return any(fact.always_fails for fact in _alarming_facts(answer))


def _alarming_facts(answer: StatusAnswer) -> list[StatusFact]:
    present_facts = [fact for fact in FACTS if answer.get(fact.key)]
    return [fact for fact in present_facts if (fact.alarm(answer) if callable(fact.alarm) else fact.alarm)]


def _value_line(label: str, template: str, command: str = "") -> _Explanation:
    """Return an explanation that fills `template` from the answer. Only the label is translated."""
    return lambda answer: [(_(label), Notice(template.format_map(answer), command=command))]


def _unless_outdated(explain: _Explanation) -> _Explanation:
    """Suppress an accusation while this node does not know an act: it may be the one that is wrong."""
    return lambda answer: () if answer.get("acts_unknown") else explain(answer)


def _short_ids(ids: list[str]) -> str:
    return abbreviate_list([entry_id[:12] for entry_id in ids], list_limits.STATUS_ROWS)


def _explain_full_disk(answer: StatusAnswer) -> _Lines:
    text = _("this node is short of space, and holds back entries from {agencies}")
    advice = _(
        "free some disk space, or raise store_mib_max in hamkor.toml and restart; they then arrive by themselves"
    )
    yield _("SPACE"), Notice(text.format(agencies=", ".join(answer["crowded"])), advice)
    logs = cut_list(answer.get("held_back", []), list_limits.STATUS_ROWS, "--json")
    for log in logs.rows:
        text = _("held back: {name} ({agency}), key {key:.12}, which takes {size} MB here")
        is_own = answer["node"] is not None and answer["node"]["agency"] == log["agency"]
        advice = _("if it writes too much, revoke it (hamkor revoke)") if is_own else ""
        yield _("SPACE"), Notice(text.format(size=megabytes(log["stored_bytes"], 1), **log), advice)
    yield from ((_("SPACE"), notice) for notice in logs.notices())


def _explain_failed_parts(answer: StatusAnswer) -> _Lines:
    for failure in answer["unwell"]:
        part_name = _(_PART_NAMES.get(failure["part"], failure["part"]))
        reason = notice_of(deserialize_message(failure.get("told")) or failure["why"])
        yield _("PROBLEM"), Notice(f"{part_name}: {reason.text}", reason.advice)


def _is_short_of_room_for_readings(answer: StatusAnswer) -> bool:
    """Return whether half of the room for waiting readings is used, so that as much time is left as has passed."""
    readings = answer["readings"]
    return readings is not None and readings["room_bytes"] <= readings["size_bytes"]


def _explain_room_for_readings(answer: StatusAnswer) -> _Lines:
    readings = answer["readings"]
    if readings is None or not _is_short_of_room_for_readings(answer):
        return
    if readings["room_bytes"]:
        text = _("readings of marked records that wait to be signed take {size} MB, and {room} MB are left for more")
        text = text.format(size=megabytes(readings["size_bytes"], 1), room=megabytes(readings["room_bytes"], 1))
    else:
        text = _("marked records cannot be shown, because the disk has no room to log who reads them")
    advice = _("connect this node to another one, free some disk space, or raise store_mib_max in hamkor.toml")
    yield _("SPACE"), Notice(text, advice)


def _explain_waiting_readings(answer: StatusAnswer) -> _Lines:
    if answer["readings"] is not None and (count := answer["readings"]["count"]):
        yield _("readings"), _("not yet written to the node's log") + f": {count}"


def _explain_failed_services(answer: StatusAnswer) -> _Lines:
    for reason in answer["failed_services"]:
        yield _("PROBLEM"), notice_of(deserialize_message(reason) or str(reason))


def _explain_last_backup(answer: StatusAnswer) -> _Lines:
    yield _("last backup"), _("{time} ago").format(time=span(machine_ms() - (answer["last_backup_ms"] or 0)))


def _explain_files_only_here(answer: StatusAnswer) -> _Lines:
    text = _("attached files that no other node is known to have: {count}; back up files/ in the node folder")
    yield _("one copy"), text.format(count=answer["files_only_here"])


def _explain_unknown_acts(answer: StatusAnswer) -> _Lines:
    text = _(
        "upgrade this node: it does not understand act {ids}, so it may disagree with other nodes on which entries "
        "are valid. It attests nothing until then"
    )
    advice = _("if no newer version of hamkor understands that act, revoke the key that signed it (hamkor log)")
    yield _("UPGRADE"), Notice(text.format(ids=_short_ids(answer["acts_unknown"])), advice)


def _explain_cut_off(answer: StatusAnswer) -> _Lines:
    text = _("no connection since {time}, so alerts and answers are not sent or received; check the network")
    yield _("CUT OFF"), Notice(text.format(time=when(answer["cut_off_ms"])), command="hamkor peers")


def _explain_refusal(answer: StatusAnswer) -> _Lines:
    text = _(
        "these nodes answer, but refuse this node: {names}. Its key was revoked, they lack its certificate, or they "
        "have blocked its agency. What is written here reaches nobody"
    )
    yield _("REFUSED"), Notice(text.format(names=", ".join(answer["refused_by"])), _("ask your agency's admin"))


def _explain_refused_programs(answer: StatusAnswer) -> _Lines:
    text = _(
        "a program of another release keeps asking, and is refused (account {account}, process {pid}). If it is a "
        "camera or a pager, it learns of no new alert"
    )
    for program in answer["refused_programs"]:
        yield _("OUTDATED"), Notice(text.format(**program), _("give it this node's release of hamkor, and restart it"))


def _explain_void_records(answer: StatusAnswer) -> _Lines:
    if (void := answer["void_records"]) is None:
        return
    rows = void["rows"][: list_limits.STATUS_ROWS]
    names = [
        f"{row['short']} {type_label(row['type']) if row['type'] else _('sealed')} ({row['author']['name']})"
        for row in rows
    ]
    if void["count"] > len(rows):
        names.append(_("and {count} more").format(count=void["count"] - len(rows)))
    if void["unexamined"]:
        names.append(_("and perhaps others among {count} more entries").format(count=void["unexamined"]))
    text = _("these records are void, because their author's key was revoked: {records}")
    advice = _("a colleague can write one again: hamkor add --again {id}").format(id=rows[0]["short"]) if rows else ""
    yield _("VOID"), Notice(text.format(records=", ".join(names)), advice)


def _explain_open_forks(answer: StatusAnswer) -> _Lines:
    text = _("these keys of your agency signed two different entries with the same number: {names}; revoke them")
    yield _("FORKS"), Notice(text.format(names=", ".join(answer["open_forks"])), command="hamkor revoke")


def _explain_sealed_acts(answer: StatusAnswer) -> _Lines:
    text = _(
        "{ids}: acts must be readable by all. These were sealed, so they have no effect: write them again unencrypted"
    )
    yield _("ACTS"), Notice(text.format(ids=_short_ids(answer["acts_not_for_all"])), command="hamkor council list")


def _explain_index_lag(answer: StatusAnswer) -> _Lines:
    count = answer["arrived"] - answer.get("projected", answer["arrived"])
    if count > 0:
        yield _("search index"), _("lacks {count} of this node's entries").format(count=count)


def _explain_interrupted_sync(answer: StatusAnswer) -> _Lines:
    """Say what a stopped node lacks. For a running one, the first line of the status says it."""
    if (coming := answer["coming"]) and not answer["running"]:
        yield _("incomplete"), describe_download(coming)


def _explain_unread(answer: StatusAnswer) -> _Lines:
    text = _("this node has {count} sealed entries that it cannot read")
    yield _("sealed"), text.format(count=answer["sealed_unread"])


def _explain_swap(_answer: StatusAnswer) -> _Lines:
    text = _(
        "this node's sealed texts may be written to disk unencrypted when memory is low: encrypt the swap, or start "
        "the node with MemorySwapMax=0 (systemd)"
    )
    yield _("WARNING"), text


def _explain_lacking_keys(answer: StatusAnswer) -> _Lines:
    for reader in answer["lacking_keys"]:
        name, agency = reader["name"], reader["agency"]
        if not reader["helpers"] and reader.get("people"):
            text = _("{name} ({agency}) cannot read their sealed records until one of these people reads them: {names}")
            yield _("lacks keys"), text.format(name=name, agency=agency, names=", ".join(reader["people"]))
        elif not reader["helpers"]:
            text = _(
                "{name} ({agency}) cannot read some sealed records, and no present reader is known to have their key"
            )
            yield _("lacks keys"), text.format(name=name, agency=agency)
        else:
            text = _(
                "{name} ({agency}) cannot read their sealed records yet; one of these nodes must be running: {nodes}"
            )
            yield _("lacks keys"), text.format(name=name, agency=agency, nodes=", ".join(reader["helpers"]))


def _explain_unopened_targets(answer: StatusAnswer) -> _Lines:
    if unopened := answer["desk_unopened"]:
        text = _("this node cannot decrypt all targets yet ({count} entries), so the desk gives no final answers")
        advice = _("to give it the keys, one of these officers must run `hamkor hits`: {names}")
        names = ", ".join(unopened["people"]) or "-"
        yield _("desk"), Notice(text.format(count=unopened["count"]), advice.format(names=names))


def _explain_sole_readers(answer: StatusAnswer) -> _Lines:
    readers = cut_list(answer["sole_readers"], list_limits.STATUS_ROWS, "--json")
    yield from ((_("one key"), describe_sole_reader(reader)) for reader in readers.rows)
    yield from ((_("one key"), notice) for notice in readers.notices())


def _explain_crossed_lists(answer: StatusAnswer) -> _Lines:
    for crossing in answer["crossed_lists"]:
        yield _("unresolved"), describe_crossed_change(crossing)


def _explain_unlinked(answer: StatusAnswer) -> _Lines:
    for agency in answer["unlinked"]:
        advice = _("to reconnect: hamkor unlink {agency} --undo").format(agency=agency)
        yield _("blocked"), Notice(_("connections with the nodes of {agency}").format(agency=agency), advice)


def _explain_silent_nodes(answer: StatusAnswer) -> _Lines:
    nodes = cut_list(answer["not_heard"], list_limits.STATUS_ROWS, "hamkor peers")
    yield from ((_("no contact"), last_heard(node)) for node in nodes.rows)
    yield from ((_("no contact"), notice) for notice in nodes.notices())


def _explain_size(answer: StatusAnswer) -> _Lines:
    size = translate(ledger_size(answer["entries"], answer["logs"]))
    yield _("holds"), _("{size}, {count} records").format(size=size, count=answer["records"])


def _explain_versions(answer: StatusAnswer) -> _Lines:
    if len(answer["programs"]) > 1:
        names = {UNKNOWN.program: _("not known yet")}
        counts = ", ".join(f"{names.get(program, program)}: {count}" for program, count in answer["programs"].items())
        yield _("versions"), Notice(counts, command="hamkor peers")


def _explain_old_peers(answer: StatusAnswer) -> _Lines:
    if count := sum(count for program, count in answer["programs"].items() if is_before(program, OLDEST_PEER)):
        yield (
            _("OUTDATED"),
            Notice(_("nodes that must be upgraded: {count}").format(count=count), command="hamkor peers"),
        )


FACTS: Final = (
    # What the node holds
    StatusFact("network", detail=_value_line(noted("network"), "{network}, {network_id:.16}")),
    StatusFact("entries", detail=_explain_size),
    StatusFact("root", detail=_value_line(noted("root"), "{root}")),
    StatusFact("peers", detail=_value_line(noted("connections"), "{peers}")),
    StatusFact("programs", detail=_explain_versions, trouble=_explain_old_peers),
    # Alarms
    StatusFact("failure", alarm=True, always_fails=True, trouble=_value_line(noted("FAILURE"), "{failure}")),
    StatusFact("crowded", alarm=True, always_fails=True, trouble=_explain_full_disk),
    StatusFact("unwell", alarm=True, always_fails=True, trouble=_explain_failed_parts),
    StatusFact(
        "readings",
        alarm=_is_short_of_room_for_readings,
        trouble=_explain_room_for_readings,
        detail=_explain_waiting_readings,
    ),
    StatusFact("failed_services", alarm=True, trouble=_explain_failed_services),
    StatusFact("acts_unknown", alarm=True, always_fails=True, trouble=_explain_unknown_acts),
    StatusFact("disagreements", alarm=True, always_fails=True, trouble=_unless_outdated(disagreeing_nodes)),
    StatusFact(
        "checkpoints",
        alarm=is_alarmed,
        always_fails=True,
        trouble=_unless_outdated(mismatches),
        lag=_unless_outdated(late_nodes),
        detail=agreement,
    ),
    StatusFact("clock", alarm=lambda answer: is_clock_wrong(answer["clock"]), trouble=clock_rows),
    StatusFact("refused_by", alarm=True, trouble=_explain_refusal),
    StatusFact("refused_programs", alarm=True, trouble=_explain_refused_programs),
    StatusFact("cut_off_ms", alarm=True, trouble=_explain_cut_off),
    StatusFact("open_forks", alarm=True, trouble=_explain_open_forks),
    StatusFact("capped_logs", alarm=needs_new_key, trouble=capped_in_use, detail=capped_before),
    StatusFact("desk_unopened", alarm=True, trouble=_explain_unopened_targets),
    # Other problems
    StatusFact("void_records", trouble=_explain_void_records),
    StatusFact("forks", trouble=_value_line(noted("FORKS"), "{forks}", "hamkor forks")),
    StatusFact("acts_not_for_all", trouble=_explain_sealed_acts),
    StatusFact("coming", trouble=_explain_interrupted_sync),
    StatusFact("arrived", trouble=_explain_index_lag),
    StatusFact("sealed_unread", trouble=_explain_unread),
    StatusFact("swapped", trouble=_explain_swap),
    StatusFact("lacking_keys", trouble=_explain_lacking_keys),
    # Good to know
    StatusFact("sole_readers", note=_explain_sole_readers),
    StatusFact("crossed_lists", note=_explain_crossed_lists),
    StatusFact("unlinked", note=_explain_unlinked),
    StatusFact("conflicts", note=_value_line(noted("unresolved"), "{conflicts}", "hamkor conflicts")),
    StatusFact("review_due", note=_value_line(noted("to review"), "{review_due}", "hamkor review")),
    StatusFact("files_only_here", note=_explain_files_only_here),
    StatusFact("last_backup_ms", note=_explain_last_backup),
    StatusFact("not_heard", note=_explain_silent_nodes),
    StatusFact("long_logs", detail=long_logs),
    StatusFact("teams", detail=team_rows),
)
