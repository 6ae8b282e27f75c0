"""Sentences about how the reports of several agencies are counted, and the drugs that figures lack (SPEC.md 10.2)."""

from typing import TYPE_CHECKING

from node.text.cut_list import cut_list
from node.text.i18n import _
from node.text.labels import code_label, item_text, label, stated_mass_text
from node.text.notices import Notice
from node.text.prompter import notice_text
from node.text.summaries import with_protections
from protocol import list_limits

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from node.api.calls.rows import Fields
    from node.api.calls.seizures import CreditedRow, DifferingAmounts, MovingConflict, StatsAnswer, UncountedDrugs


def uncounted_notices(stats: "StatsAnswer | UncountedDrugs") -> list[Notice]:
    """Name the drugs that are not counted, report by report, with the command that gets them counted."""
    text = _("NOT COUNTED: {drugs}. Report {report} lists it, but this joint seizure is counted from report {counted}.")
    advice = _("An officer of {agency} can add it: hamkor fix {counted}")
    listed = cut_list(stats.get("uncounted", []), list_limits.DOUBLE_REPORTS, "--json")
    notices = [
        Notice(
            with_protections(row, text.format(drugs=", ".join(map(item_text, row["items"])), **row)),
            advice.format(**row),
        )
        for row in listed.rows
    ]
    return [
        *notices,
        *listed.notices(),
        *_differing_notices(stats),
        *_conflict_notices(stats),
        *map(Notice, _describe_uncompared(stats)),
    ]


def possible_double_notices(pairs: "Sequence[Sequence[str]]") -> list[Notice]:
    """Name the pairs of short ids that may be one seizure, and are both counted."""
    text = _("possibly the same seizure, counted twice: {one} and {other}")
    listed = cut_list(pairs, list_limits.DOUBLE_REPORTS, "--json")
    notices = [*(Notice(text.format(one=first, other=second)) for first, second in listed.rows), *listed.notices()]
    if pairs:
        notices.append(Notice(_("They are counted twice until both units answer"), command="hamkor same"))
    return notices


def _differing_notices(stats: "StatsAnswer | UncountedDrugs") -> list[Notice]:
    """Say where joined reports disagree, and where a mass is in conflict."""
    listed, notices = cut_list(stats.get("differing", []), list_limits.DOUBLE_REPORTS, "--json"), []
    for row in listed.rows:
        values = {"report": row["report"], "counted": row["counted"], **_describe_sides(row)}
        if row["report"] == row["counted"]:
            text = _("IN CONFLICT: {counted} is counted with {ours}, but another correction says {theirs}.")
            notices.append(
                Notice(with_protections(row, text.format(**values)), command=f"hamkor conflicts {row['counted']}")
            )
        else:
            text = _("REPORTS DISAGREE: {counted} is counted with {ours}, but report {report} says {theirs}.")
            notices.append(Notice(with_protections(row, text.format(**values))))
    return [*notices, *listed.notices()]


def _conflict_notices(stats: "StatsAnswer | UncountedDrugs") -> list[Notice]:
    """Name the conflicts by which a seizure would be in another row or period."""
    listed = cut_list(stats.get("conflicts", []), list_limits.DOUBLE_REPORTS, "--json")
    text = _("IN CONFLICT: {counted} is counted with {ours}, but another correction says {theirs}.")
    notices = [
        Notice(
            with_protections(row, text.format(counted=row["counted"], **_describe_values(row))),
            command=f"hamkor conflicts {row['counted']}",
        )
        for row in listed.rows
    ]
    return [*notices, *listed.notices()]


def _describe_values(row: "MovingConflict") -> dict[str, str]:
    ours, theirs = (code_label(row["field"], value) if value else "–" for value in (row["value"], row["other"]))
    return {"ours": f"{label(row['field'])} «{ours}»", "theirs": f"«{theirs}»"}


def _describe_sides(row: "DifferingAmounts") -> dict[str, str]:
    def describe(items: "Iterable[Fields]") -> str:
        return ", ".join(item_text(drug) + stated_mass_text(drug) for drug in items) or "–"

    return {"ours": describe(row["counted_items"]), "theirs": describe(row["items"])}


def _differing_notes(stats: "StatsAnswer | UncountedDrugs") -> list[str]:
    """Do as `_differing_notices` does for a printed report, which has no ids."""
    rows, notes = stats.get("differing", []), []
    for row in rows[: list_limits.DOUBLE_REPORTS]:
        if row["report"] == row["counted"]:
            text = _("A seizure is counted with {ours}, but a conflicting correction says {theirs}.")
        else:
            text = _("A joint seizure is counted with {ours}, but its other report says {theirs}.")
        notes.append(text.format(**_describe_sides(row)))
    conflicts, text = (
        stats.get("conflicts", []),
        _("A seizure is counted with {ours}, but a conflicting correction says {theirs}."),
    )
    moving = [text.format(**_describe_values(row)) for row in conflicts[: list_limits.DOUBLE_REPORTS]]
    return notes + _count_unlisted(len(rows)) + moving + _count_unlisted(len(conflicts))


def credited_lines(rows: "Iterable[CreditedRow]") -> list[str]:
    """Say which part of an agency's figures another agency has reported."""
    text = _("Counted for {agency}, but reported by {reported_by}. Seizures: {count}, grams: {mass_g}.")
    return [text.format(**row) for row in rows]


def uncounted_lines(stats: "StatsAnswer | UncountedDrugs") -> list[str]:
    """Return `uncounted_notices` as lines of text."""
    return [notice_text(notice) for notice in uncounted_notices(stats)]


def uncounted_notes(stats: "StatsAnswer | UncountedDrugs") -> list[str]:
    """Name the drugs that are not counted, for a printed report, which has no ids."""
    text = _(
        "Not counted, because only the second report of a joint seizure lists it: {drugs}. The agency that counts the "
        "seizure should add it to its report."
    )
    drugs = [item_text(drug) for row in stats.get("uncounted", ()) for drug in row["items"]]
    listing = ", ".join(drugs[: list_limits.DOUBLE_REPORTS] + _count_unlisted(len(drugs)))
    return ([text.format(drugs=listing)] if drugs else []) + _differing_notes(stats) + _describe_uncompared(stats)


def _describe_uncompared(stats: "StatsAnswer | UncountedDrugs") -> list[str]:
    text = _("Sealed second reports: {count}. Their drugs count only if the unencrypted report also lists them.")
    return [text.format(count=stats["uncompared"])] if stats.get("uncompared") else []


def _count_unlisted(total: int) -> list[str]:
    """Return "and N more" if a list of `total` things was cut."""
    return (
        [_("and {count} more").format(count=total - list_limits.DOUBLE_REPORTS)]
        if total > list_limits.DOUBLE_REPORTS
        else []
    )
