"""Words what a judge asks first of a proof: what it is, whether it stands, and what it cannot show.

Each answer says which program confirms it. `hamkor verify` prints the same sentences.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Final, NamedTuple

from node.reports.custody import CUSTODY_LIMIT, Sentence, describe_limits, describe_omission
from node.reports.html import escaped, when_of, zone_of
from node.reports.signers import SHORT_ID_CHARS, Translate, who
from node.text.cut_list import cut_list
from node.text.formatting import last_heard
from node.text.i18n import noted
from node.text.labels import step_label, value_text
from node.text.uncounted import reason_text
from protocol import list_limits

type _View = Mapping[str, Any]
BY_BOTH: Final = noted("Confirmed by verify_proof.py and by hamkor verify")
BY_HAMKOR: Final = noted("Worked out from the signed steps: confirmed by hamkor verify, but not by verify_proof.py")
BY_NEITHER: Final = noted("Stated by the maker of this page: no part of the proof's data, and checked by no program")
NOT_CERTIFIED: Final = noted(
    "The agencies have certified these signatures themselves. They are not certified by a national authority."
)
_CASE_HANDOVER_SENTENCES: Final = {
    "transfer": noted("On {time}, {who} handed the case over to {to}."),
    "takeover": noted("On {time}, {who} signed for taking it over."),
    "recall": noted("On {time}, {who} signed a withdrawal of the handover."),
    "reject": noted("On {time}, {who} signed a refusal to take it over."),
}
ANSWERS_STYLE: Final = """
table.answers { font-size: 1em; margin-top: .7rem; } table.answers td { white-space: normal; }
table.answers th[scope=row] { width: 22%; border-bottom: 1px solid #ccc; }
table.answers th[colspan] { background: #eee; font-size: .86em; font-weight: 400; font-style: italic; }
table.answers p { margin: 0 0 .25rem; }
p.alarm { font-weight: 700; border-left: 5px solid #a33; padding-left: .45rem; }
"""


class ProofAnswer(NamedTuple):
    question: str
    sentences: Sequence[Sentence]


def _alarms(lines: Iterable[str]) -> list[Sentence]:
    return [Sentence(line, is_alarm=True) for line in lines]


def list_ends(view: _View, _: Translate) -> list[str]:
    """Return a sentence for each sign in the proof that its record no longer stands."""
    attested, signed = view["retracted"], view["retracted_with_unattested"]
    lines = []
    if attested is not None:
        lines.append(_("The record was retracted: {reason}").format(reason=attested))
    if attested is not None and signed is None:
        lines.append(_("A step that undoes this retraction is signed, but not attested."))
    if attested is None and signed is not None:
        lines.append(_("A retraction of the record is signed, but not attested: {reason}").format(reason=signed))
    if view["has_end"]:
        lines.append(_("This proof has a step that ends the alert."))
    return lines


def answer_standing(view: _View, _: Translate) -> ProofAnswer:
    stands = Sentence(_("Yes, as far as this proof shows: no retraction in it is in effect."))
    if view["type"] == "alert":  # it can expire, and another record can replace it
        stands = Sentence(
            _("This proof has no retraction in effect. It cannot show whether the alert is still in force.")
        )
    return ProofAnswer(_("Does it still stand?"), _alarms(list_ends(view, _)) or [stands])


def answer_limits(view: _View, _: Translate) -> list[ProofAnswer]:
    """Return what an exhibit's chain of custody cannot show; nothing for another record."""
    lines = [*describe_limits(view, _), _(CUSTODY_LIMIT)]
    return [ProofAnswer(_("What are the limits of the chain?"), [*map(Sentence, lines)])] if view["custody"] else []


def answer_case_handover(view: _View, _: Translate) -> list[ProofAnswer]:
    """Return what the steps of a case say of its being handed over; nothing for another record."""
    sentences = []
    for step in view["steps"] if view["type"] == "case" else ():
        if step.get("step") in _CASE_HANDOVER_SENTENCES:
            facts = {"who": who(step, _), "time": when_of(step["time_ms"]), "to": value_text(step["fields"].get("to"))}
            sentences.append(" ".join(_(_CASE_HANDOVER_SENTENCES[step["step"]]).format(**facts).split()))
    for relation, _colon, earlier_id in (link.partition(":") for link in view["links"]):
        if relation == "continues_case" and view["type"] == "case":
            sentences.append(_("It says that it continues the case {id}.").format(id=earlier_id[:SHORT_ID_CHARS]))
    return [ProofAnswer(_("Was it handed over?"), [*map(Sentence, sentences)])] if sentences else []


def answer_origin(view: _View, _: Translate) -> list[ProofAnswer]:
    """Return what the page's maker says of the proof itself, and of laboratories that contradict its seizure."""
    answers = []
    if view["type"] == "seizure" and "contradictions" in view:
        limit = _(
            "This page does not confirm the drug. It cannot mention a result on an exhibit that was erased, is more "
            "protected, or does not name this seizure. Ask for the proof of each exhibit."
        )
        sentences = [*_alarms(view["contradictions"]), Sentence(limit)]
        answers.append(ProofAnswer(_("What has a laboratory reported?"), sentences))
    if maker := view.get("made"):
        text = _("On {time}, at the node {node}. Later entries are not in it.")
        text = text if "key" in maker else _("On {time}, from a bundle or a copy. Entries that it lacks are not in it.")
        line = text.format(time=when_of(maker["time_ms"]), node=who(maker, _) if "key" in maker else "")
        silent = _alarms(describe_silence(view, _))
        answers.append(ProofAnswer(_("When and where was it made?"), [Sentence(line), *silent]))
    return answers


def describe_silence(view: _View, _: Translate) -> list[str]:
    """Return a sentence on the nodes that the maker's node could not reach; [] if it reached all."""
    nodes = "; ".join(map(last_heard, view.get("not_heard", ())))
    return [_("What these nodes have signed since may be missing: {nodes}.").format(nodes=nodes)] if nodes else []


def answer_times(view: _View, _: Translate) -> ProofAnswer:
    zone = _("Times are in the zone {zone}.").format(zone=zone_of(view["created"]["time_ms"]))
    sentences = [Sentence(f"{zone} " + _("Each comes from its signer's own clock. verify_proof.py prints UTC."))]
    if any(row["is_dated_early"] for row in view["custody"]):
        text = _(
            "The times contradict the order of the handovers, so a clock was wrong. That order depends on no clock."
        )
        sentences.append(Sentence(text))
    return ProofAnswer(_("Which time is shown?"), sentences)


def answer_omissions(view: _View, _: Translate) -> list[ProofAnswer]:
    """Return what the page's maker says about steps that the proof does not have, without their content."""
    steps = sorted(view.get("omitted", ()), key=lambda step: step["counts"])
    listing = cut_list([step for step in steps if not step["counts"] or step["removed_by"]], list_limits.STATUS_ROWS)
    steps = [step for step in steps if step["counts"] and not step["removed_by"]]
    text = _("The step {id} ({step}) of {time}, signed by {who}, is {reason}.")
    sentences = _alarms(
        text.format(
            id=step["id"][:SHORT_ID_CHARS],
            step=_name_step(step, _),
            time=when_of(step["time_ms"]),
            who=who(step, _),
            reason=describe_omission(step, _),
        )
        for step in listing.rows
    )
    sentences += _alarms(listing.lines())
    for reason in dict.fromkeys(step["reason"] for step in steps):
        listed = cut_list([step for step in steps if step["reason"] == reason], list_limits.DETAIL_ROWS)
        names = [f"{step['id'][:SHORT_ID_CHARS]} ({_name_step(step, _)})" for step in listed.rows]
        line = _("Valid steps that are left out ({reason}): {steps}.")
        sentences += _alarms([line.format(reason=reason_text(reason), steps=", ".join([*names, *listed.lines()]))])
    return [ProofAnswer(_("What was left out?"), sentences)] if sentences else []


def answer_units(view: _View, _: Translate) -> list[ProofAnswer]:
    """Say where the units come from, if the page names any. A proof does not establish them."""
    if not any(entry.get("unit") for entry in (view["created"], *view["steps"], *view["erased"])):
        return []
    text = _("The programs confirm each name and agency. The unit beside them is taken from the maker's ledger.")
    return [ProofAnswer(_("Who served where?"), [Sentence(text)])]


def _name_step(step: _View, _: Translate) -> str:
    return step_label(step["step"]) if step["step"] else _("step")


def render_answers(groups: Mapping[str, Sequence[ProofAnswer]], _: Translate) -> str:
    """Return a table of answers. `groups` has them under the sentence that says who confirms them."""
    rows = []
    for heading, answers in groups.items():
        if answers:
            rows.append(f'<tr><th colspan="2">{escaped(_(heading))}</th></tr>')
        for question, sentences in answers:
            paragraphs = "".join(map(render_sentence, sentences))
            rows.append(f'<tr><th scope="row">{escaped(question)}</th><td>{paragraphs}</td></tr>')
    return '<table class="answers">\n' + "\n".join(rows) + "\n</table>"


def render_sentence(sentence: Sentence) -> str:
    start_tag = '<p class="alarm">' if sentence.is_alarm else "<p>"
    return f"{start_tag}<bdi>{escaped(sentence.text)}</bdi></p>"
