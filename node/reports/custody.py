"""Words the chain of custody in the proof of an exhibit, for its page and for `hamkor verify`."""

from collections.abc import Callable, Iterator, Mapping
from typing import Any, Final

from node.text.changes import describe_condition_correction, describe_uncertain_condition
from node.text.i18n import noted
from node.text.labels import label, value_text

Translate = Callable[[str], str]
CUSTODY_TITLE: Final = noted("Chain of custody")
CUSTODY_APART_TITLE: Final = noted("Further steps in the chain of custody: signed, but not attested")
CUSTODY_LIMIT: Final = noted(
    "These are the signed handovers in this proof. To see who holds the exhibit, run on the whole ledger: hamkor "
    "evidence list"
)
NOT_ATTESTED: Final = noted("SIGNED, BUT NOT ATTESTED")
_SHORT_ID_CHARS: Final = 12
_ACTIONS: Final = {
    "": noted("registered it"),
    "give": noted("gave it to {to}"),
    "take": noted("signed for it"),
    "reclaim": noted("stated that it is still with that unit"),
    "recall": noted("WITHDREW the handover"),
    "reject": noted("DECLINED the handover"),
    "amend": noted("CORRECTED the record"),
    "accept": noted("CORRECTED the record"),
}


def summarise_differences(view: Mapping[str, Any], _: Translate) -> list[str]:
    """Return a sentence for a reader who stops at the first lines, if attested steps differ in seal or mass."""
    sides = (side for row in view["custody"] if not row["is_apart"] for side in (row, row.get("before", {})))
    count = sum(
        bool(side.get("seal_differs") or side.get("difference_g") or side.get("alternatives")) for side in sides
    )
    text = _("Steps in the chain of custody at which the seal or the mass differs: {count}.")
    return [text.format(count=count)] if count else []


def describe_custody_step(row: Mapping[str, Any], _: Translate) -> list[str]:
    """Return lines on what the signer of one row did, the seal and mass that they stated, and what differs.

    No text that an officer has signed can begin a line of its own, where it could pass for a finding.
    """
    return [" ".join(line.split()) for line in (*_list_statements(row, _), *_list_flags(row, _)) if line]


def _list_statements(row: Mapping[str, Any], _: Translate) -> list[str]:
    lines = [_(_ACTIONS[row["step"]]).format(to=value_text(row["to"] or "?"))]
    if not row["is_attested"]:
        lines.append(_(NOT_ATTESTED))
    if row["step"] == "give":
        lines.append(_("handover {id}").format(id=row["id"][:_SHORT_ID_CHARS]))
    elif row["give"] and row["is_apart"]:
        lines.append(_("in answer to the handover {id}").format(id=row["give"][:_SHORT_ID_CHARS]))
    if row["step"] == "give" and row["for_unit"]:
        lines.append(_("on behalf of {unit}, as the signer states").format(unit=value_text(row["for_unit"])))
    if "corrected" in row:
        return lines + describe_condition_correction(row["replaced"], row["corrected"])
    for names in (("seal_no", "net_mass_g"), ("reason",), ("remark",)):
        stated = (f"{label(name)}: {value_text(row[name])}" for name in names if row[name] is not None)
        lines.append("; ".join(stated))
    return lines


def _list_flags(row: Mapping[str, Any], _: Translate) -> Iterator[str]:
    if "before" in row:
        yield from _describe_change_in_custody(row, row["before"], _)
    if row.get("is_pending") and row["has_any_take"] and not row["is_apart"]:
        yield _("NO ATTESTED STEP shows that somebody else signed for it")
    elif row.get("is_pending"):
        yield _("NOBODY ELSE has signed for it")
    if row.get("lacks_give"):
        yield _("the handover that it answers is not in this chain")
    if row.get("overrides"):
        yield _("the handover was withdrawn or declined; it counts all the same if this is its receiver")
    if row.get("is_by_other"):
        yield _("this is not the officer who gave it; it counts only if they serve in the same unit")
    if row.get("seal_differs"):
        yield _("THE SEAL DIFFERS from the giver's")
    if row.get("difference_g"):
        yield _("THE MASS DIFFERS from the giver's by {grams} g").format(grams=row["difference_g"])


def _describe_change_in_custody(give: Mapping[str, Any], before: Mapping[str, Any], _: Translate) -> Iterator[str]:
    """Say how a `give` differs from the registration, or from the signature under which its giver took the exhibit."""
    if before["step"]:
        source = _("when {name} signed for it").format(name=before["name"])
    else:
        source = _("in the record before this handover")
    if before["seal_differs"]:
        yield _("THE SEAL DIFFERS: it was {seal} {source}").format(seal=before["seal_no"], source=source)
    if before["difference_g"]:
        text = _("THE MASS DIFFERS by {grams} g: it was {mass} g {source}")
        yield text.format(grams=before["difference_g"], mass=before["net_mass_g"], source=source)
    yield from describe_uncertain_condition(before["alternatives"], {**give})
    if before["lacks_steps"]:
        yield _("the giver refers to a change of the record that is not in this chain")
