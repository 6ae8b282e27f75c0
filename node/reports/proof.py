"""Renders the readable page of a proof, for the screen or for print (SPEC.md 16).

Everything on it but the authors' units and the omitted steps comes from the proof itself, as it was checked when the
page was made. Nobody signs the page, and it says so: only the verifier's output counts. The payload goes between BEGIN
and END, at the end.
"""

from collections.abc import Callable, Mapping, Sequence
from shlex import quote
from typing import Any, Final

from ledger.records.handling import handling_level
from ledger.records.merged_field import ITEM_WORDS, ITEMS
from ledger.records.qualifiers import qualify_like, with_qualifiers
from node.reports.custody import NOT_ATTESTED, Sentence
from node.reports.exhibit_page import EXHIBIT_STYLE, name_exhibit, render_exhibit
from node.reports.html import escaped, marked_words, section, table, when_of, whole_page
from node.reports.proof_answers import (
    ANSWERS_STYLE,
    BY_BOTH,
    BY_HAMKOR,
    BY_NEITHER,
    NOT_CERTIFIED,
    ProofAnswer,
    answer_case_handover,
    answer_limits,
    answer_omissions,
    answer_origin,
    answer_standing,
    answer_times,
    answer_units,
    list_ends,
    render_answers,
    render_sentence,
)
from node.reports.proof_steps import step_name, step_text
from node.reports.signers import SHORT_ID_CHARS, Translate, who
from node.text.i18n import noted
from node.text.labels import gist, label, page_lines, relation_label, type_label, value_text
from protocol.body import CORRECTING_STEPS
from protocol.codec import Value
from protocol.proof import BEGIN, END
from protocol.schema import type_names, type_schema
from protocol.sentences import GROUND_DESCRIPTIONS

_UNPROVEN: Final = (
    noted(
        "That nothing was left out: a revocation, a later step or another version of a log may exist. An audit of a "
        "whole ledger checks this (hamkor audit)."
    ),
    noted(
        "When things happened: each time comes from the author's own clock. Only the order is certain: the order "
        "within one log, and that entries were written before the checkpoint that attests them."
    ),
    noted("That the content is true: a proof only shows who wrote it."),
    noted(
        "That this page is unchanged: the page itself is not signed, and can be edited like any file. An "
        "edited page can pass the check, so compare it with what the checking program prints."
    ),
)
APART_TITLE: Final = noted("Steps that are signed, but not attested")
APART_MEANING: Final = noted(
    "These steps are not proven, and are no part of what the record says above. Too few agencies attest them: they may "
    "be void, or may never have left their author's computer."
)
_EXHIBIT_FIELDS: Final = ("exhibit_no", "object", "seal_no", "net_mass_g")
_DIRECT_CHAIN_LENGTH: Final = 2  # a certificate and the root key that gave it
_RANKS: Final = {
    "agency": noted("root key of {agency}"),
    "admin": noted("admin {name} of {agency}"),
    "node": noted("node {name} of {agency}"),
    "officer": noted("officer {name} of {agency}"),
}


def render_proof(view: Mapping[str, Any], file: str, translate: Translate, lang: str) -> str:
    """Return a proof's HTML page. Cost: O(entries).

    `view` comes from `proof_view`. `file` is the name under which the proof will be checked.
    """
    _ = translate
    kind = _("erased text") if view["erased"] else type_label(view["type"])
    title = _("Proof: {type} {id}").format(type=kind, id=view["record"][:SHORT_ID_CHARS])
    if view["custody"]:
        title = _("Proof of the exhibit {exhibit}").format(exhibit=name_exhibit(view))
    parts = [
        f"<h1>{escaped(title)}</h1>",
        *(_head_of_exhibit(view, _) if view["custody"] else [_answers(view, _)]),
        *(f'<p class="note">{escaped(line)}</p>' for line in sealed_lines(view, _)),
        section(
            _("How to check this"),
            _check_instructions(file, _),
        ),
        section(_("Why the text is missing"), _erasures_table(view, _))
        if view["erased"]
        else section(_("What the record says"), _fields_table(view, _)),
        *_history_sections(view, _),
        section(_("Who signed, and under what authority"), _signers_table(view, _)),
        section(_("Who attests the record"), _attestations(view, _)),
        section(_("What remains unproven"), _unproven(view, _)),
        section(_("What was signed"), _ids_table(view, _)),
        (BEGIN + END).decode(),
    ]
    return whole_page(title, lang, parts, _handling_mark(view, _), view["network"], ANSWERS_STYLE + EXHIBIT_STYLE, _)


def _handling_mark(view: Mapping[str, Any], _: Translate) -> str:
    """Return the page's handling mark: the strictest among the values of the record's handling field."""
    return marked_words(handling_level(*view["handlings"]), sealed=bool(view.get("sealed")), translate=_)


def _head_of_exhibit(view: Mapping[str, Any], _: Translate) -> list[str]:
    """Return the line on whether the proof holds, the exhibit with its chain, and then how all that is checked."""
    is_proven, ends = view["verdict"] == "proven", list_ends(view, _)
    verdict = attested_by(view, _) if is_proven else shortfall(view, _)
    line = " ".join([*(ends or [_("The record is in force, as far as this proof shows.")]), verdict])
    return [
        render_sentence(Sentence(line, is_alarm=bool(ends) or not is_proven)),
        render_exhibit(view, _),
        section(_("How this proof is checked, and its limits"), _answers(view, _)),
    ]


def _answers(view: Mapping[str, Any], _: Translate) -> str:
    """Return the answers for a reader who does not run the checking programs."""
    is_proven = view["verdict"] == "proven"
    proven = [Sentence(attested_by(view, _) if is_proven else shortfall(view, _), is_alarm=not is_proven)]
    proven += [Sentence(line, is_alarm=True) for line in unattested_lines(view, _)]
    extract = Sentence(_("An extract from a ledger that several agencies keep together, with its digital signatures."))
    confirmed = [
        ProofAnswer(_("What is this?"), [extract, Sentence(_introduce(view, _)), Sentence(_(NOT_CERTIFIED))]),
        ProofAnswer(_("Is it attested?"), proven),
    ]
    if not view["erased"]:
        confirmed.append(answer_standing(view, _))
    limits = answer_limits(view, _)
    (limits or confirmed).append(answer_times(view, _))
    stated = [*answer_omissions(view, _), *answer_origin(view, _), *answer_units(view, _)]
    groups = {BY_BOTH: [*confirmed, *answer_case_handover(view, _)], BY_HAMKOR: limits, BY_NEITHER: stated}
    return render_answers(groups, _)


def _introduce(view: Mapping[str, Any], _: Translate) -> str:
    """Return a summary to read aloud: who wrote what, and when."""
    created = view["created"]
    facts = {"time": when_of(created["time_ms"]), "who": who(created, _), "network": view["network"]}
    if view["erased"]:
        text = _("On {time}, {who} signed an entry in the ledger of the network {network}. {erased}")
        return text.format(erased=erased_by(view, _), **facts)
    written = _("On {time}, {who} wrote this record into the ledger of the network {network}.").format(**facts)
    steps = list_steps(view, attested=True)
    count = sum(step.get("step") in CORRECTING_STEPS and not step["state"] for step in steps)
    says = _("After {count} corrections, it says: {what}.") if count else _("It says: {what}.")
    return f"{written} {says.format(count=count, what=_gist(view))}"


def list_steps(view: Mapping[str, Any], *, attested: bool) -> list[Mapping[str, Any]]:
    """Return the steps that enough agencies attest, or the others."""
    return [step for step in view["steps"] if step["is_attested"] == attested]


def unattested_lines(view: Mapping[str, Any], _: Translate) -> list[str]:
    """Return a sentence on how many entries after the first are not attested; [] if all are."""
    count = sum(not entry["is_attested"] for entry in (*view["steps"], *view["erased"]))
    text = _("Later entries that are signed, but not attested, and so not proven: {count}.")
    return [text.format(count=count)] if count else []


def erased_by(view: Mapping[str, Any], _: Translate) -> str:
    """Return a sentence on who erased the text."""
    names = ", ".join(dict.fromkeys(who(erasure, _) for erasure in view["erased"]))
    return _("Its text was erased by {names}.").format(names=names)


def _gist(view: Mapping[str, Any]) -> str:
    """Return a one-line summary of the record's current fields."""
    fields = _list_agreed_fields(view)
    if view["type"] == "evidence":  # a court knows an exhibit by its number
        stated = "; ".join(f"{label(name)}: {value_text(fields[name])}" for name in _EXHIBIT_FIELDS if fields.get(name))
        return stated or type_label("evidence")
    return gist(fields) or str(view["summary"] or type_label(view["type"]))


def _list_agreed_fields(view: Mapping[str, Any]) -> dict[str, Any]:
    """Return the record's current fields that are not in conflict."""
    return {field["field"]: field["values"][0]["value"] for field in view["fields"] if len(field["values"]) == 1}


def qualify_value(view: Mapping[str, Any], field: Mapping[str, Any], value: Value) -> Value:
    """Return one value of a field as it is shown, with words such as "suspected"."""
    fields = with_qualifiers(_list_agreed_fields(view))
    if field["field"] == ITEMS and ITEMS not in fields:
        return qualify_like(value, field["values"][0]["value"], fields.get(ITEM_WORDS))
    return fields.get(field["field"], value)


def _warning(text: str) -> str:
    return f'<div class="warning" role="note"><strong>{escaped(text)}</strong></div>'


def sealed_lines(view: Mapping[str, Any], _: Translate) -> list[str]:
    """Return lines on which texts were sealed, for whom, and what this file decrypts; [] if none was sealed."""
    lines, total = [], 1 + len(view["steps"])
    for compartment in view["sealed"]:
        readers, count = "; ".join(_reader_text(reader, _) for reader in compartment["readers"]), compartment["count"]
        message = (
            _("This text was first sealed for these readers: {readers}.")
            if count == total
            else _("{count} of the {total} texts in this proof were first sealed for these readers: {readers}.")
        )
        lines.append(message.format(readers=readers, count=count, total=total))
        if compartment["owner"] is not None:
            lines.append(
                _("{agency} can add and remove readers; this is the original list.").format(agency=compartment["owner"])
            )
    count = sum(compartment["count"] for compartment in view["sealed"])
    if count and view.get("opens_files"):
        text = _("This file contains the keys of the sealed texts in it, and of these attached files: {names}.")
        lines.append(text.format(names=", ".join(view["opens_files"])))
    elif count == 1:
        lines.append(_("This file contains the key that decrypts this text. The key decrypts nothing else."))
    elif count:
        lines.append(
            _("This file contains {count} keys, one for each sealed text in it. They decrypt nothing else.").format(
                count=count
            )
        )
    return lines


def _reader_text(reader: Mapping[str, Any], _: Translate) -> str:
    if reader["name"]:
        return f"{reader['name']} ({reader['agency']})"
    message = _("the people of {agency} in {unit}") if reader["unit"] else _("all people of {agency}")
    return message.format(agency=reader["agency"], unit=reader["unit"])


def shortfall(view: Mapping[str, Any], _: Translate) -> str:
    """Return a sentence on why the record is not proven."""
    agencies = view["created"]["agencies"]
    message = _("Not proven: its creation is attested by nodes of {count} agencies ({names}); {needed}.")
    needed = _("{count} are needed").format(count=view["threshold"])
    return message.format(count=len(agencies), names=", ".join(agencies) or "–", needed=needed)


def attested_by(view: Mapping[str, Any], _: Translate) -> str:
    """Return a sentence on which agencies attest a proven record."""
    message = _("Its creation is attested by nodes of {count} agencies ({names}); {needed}.")
    agencies, needed = view["created"]["agencies"], _("{count} are needed").format(count=view["threshold"])
    return message.format(count=len(agencies), names=", ".join(agencies), needed=needed)


def _check_instructions(file: str, _: Translate) -> str:
    """Return HTML that explains how to verify the proof in `file`."""
    introduction = _(
        "Get the network's charter from a source that you trust, and compare its network id. Then run hamkor, or the "
        "single file verify_proof.py (needs Python and PyNaCl). No connection is needed:"
    )
    command_lines = (
        f"hamkor verify {quote(file)} --charter CHARTER > {quote(file + '.hamkor.txt')}",
        f"python verify_proof.py --text {quote(file)} CHARTER > {quote(file + '.txt')}",
    )
    commands = "".join(f"<li><code>{escaped(command)}</code></li>" for command in command_lines)
    message = _(
        "Each command writes a text file with the verdict, the signers and all that they signed. Nobody signs this "
        "page, and an edited page can pass the check. Compare it with that file; where they differ, the file holds."
    )
    return f"<p>{escaped(introduction)}</p><ul>{commands}</ul><p>{escaped(message)}</p>"


def value_authors(field: Mapping[str, Any], version: Mapping[str, Any], _: Translate) -> str:
    """Return who wrote one value of a field. A value that merges several officers' changes names them all."""
    sources = field.get("merged_from", [version]) if len(field["values"]) == 1 else [version]
    return "; ".join(dict.fromkeys(who(source, _) for source in sources))


def _fields_table(view: Mapping[str, Any], _: Translate) -> str:
    """Return a table of the record's fields, with notes on conflicts, proposals, tags, files and links."""
    rows = []
    fields = sorted(view["fields"], key=_field_order(view["type"]))
    for field in fields:
        name = field["field"]
        for version in field["values"]:
            value = page_lines(name, qualify_value(view, field, version["value"]))
            authors = value_authors(field, version, _)
            rows.append((escaped(label(name)), escaped(value), escaped(authors), when_of(version["time_ms"])))
    notes = [
        _("The field {field} is in conflict: it has several values.").format(field=label(field["field"]))
        for field in view["fields"]
        if len(field["values"]) > 1
    ]
    notes += [
        _("The field {field} combines changes that were made independently.").format(field=label(field["field"]))
        for field in view["fields"]
        if "merged_from" in field and not field["field"].endswith("_as_written")
    ]
    if view["proposals"]:
        message = _("unanswered changes proposed by another agency: {count}")
        notes.append(message.format(count=view["proposals"]))
    if view["tags"]:
        notes.append(_("tags: {tags}").format(tags=", ".join(view["tags"])))
    notes += [
        _("file: {name} ({size} B), SHA-256 {hash}").format(
            name=file.get("name"), size=file.get("size"), hash=file.get("sha256")
        )
        for file in view["files"]
    ]
    notes += [
        f"{relation_label(relation)}: {to}" for relation, _colon, to in (link.partition(":") for link in view["links"])
    ]
    notes_html = "".join(f'<p class="note">{escaped(text)}</p>' for text in notes)
    return table((_("field"), _("value"), _("who"), _("when")), rows, ("", "w", "", "s")) + notes_html


def _erasures_table(view: Mapping[str, Any], _: Translate) -> str:
    """Return a table of who erased the text and why, with the text's size and hash."""
    rows = [
        (
            when_of(erasure["time_ms"]),
            escaped(who(erasure, _)),
            escaped(_(GROUND_DESCRIPTIONS[erasure["ground"]])),
            escaped(erasure["reason"]),
            _attesting_agencies(erasure) + ("" if erasure["is_attested"] else f"<br>{escaped(_(NOT_ATTESTED))}"),
        )
        for erasure in view["erased"]
    ]
    head = (_("when"), _("who"), _("ground"), _("reason"), _("attested by"))
    return table(head, rows, ("s", "", "", "w", "")) + f'<p class="note">{escaped(text_line(view, _))}</p>'


def text_line(view: Mapping[str, Any], _: Translate) -> str:
    """Return a sentence with the size and hash of an erased text."""
    message = _("The text had {count} bytes; its SHA-256 is {hash}.")
    return message.format(count=view["text"]["bytes"], hash=view["text"]["sha256"])


def _field_order(type_name: str) -> Callable[[Mapping[str, Any]], tuple[int, str]]:
    """Return a sort key that puts fields in the order of their type's schema, and unknown fields last."""
    order = [*type_schema(type_name)["properties"]] if type_name in type_names() else []
    return lambda field: (order.index(field["field"]) if field["field"] in order else len(order), field["field"])


def _history_sections(view: Mapping[str, Any], _: Translate) -> list[str]:
    """Return the record's creation with its attested steps, and then the other steps."""
    history = _steps_table(list_steps(view, attested=True), _, view["created"])
    sections = [section(_("History of the record"), history)]
    if apart := list_steps(view, attested=False):
        sections.append(section(_(APART_TITLE), _warning(_(APART_MEANING)) + _steps_table(apart, _)))
    return sections


def _steps_table(steps: Sequence[Mapping[str, Any]], _: Translate, created: Mapping[str, Any] | None = None) -> str:
    rows = []
    if created is not None:
        author, agencies = escaped(who(created, _)), _attesting_agencies(created)
        rows.append((when_of(created["time_ms"]), author, escaped(_("created")), "", agencies))
    for step in steps:
        what = step_name(step, _) + (f" [{_(step['state'])}]" if step["state"] else "")
        rows.append(
            (
                when_of(step["time_ms"]),
                escaped(who(step, _)),
                escaped(what),
                escaped(step_text(step, _)),
                _attesting_agencies(step),
            )
        )
    head = (_("when"), _("who"), _("step"), _("what"), _("attested by"))
    return table(head, rows, ("s", "", "", "w", ""))


def _attesting_agencies(entry: Mapping[str, Any]) -> str:
    """Return the agencies that attest an entry, as HTML."""
    return escaped(", ".join(entry["agencies"]) or "–")


def _signers_table(view: Mapping[str, Any], _: Translate) -> str:
    """Return a table of the signers with their certificates. Nodes that merely attest are named in a note."""
    rows = []
    authors = {entry["key"] for entry in (view["created"], *view["steps"], *view["erased"])}
    nodes: dict[str, list[str]] = {}
    for person in view["people"]:
        if person["key"] not in authors and person["ended"] is None and len(person["chain"]) == _DIRECT_CHAIN_LENGTH:
            nodes.setdefault(person["agency"], []).append(str(person["name"]))
            continue
        lines = chain_lines(person, _)
        ended = person["ended"]
        if ended is not None:
            last = (
                _("none of its entries is valid")
                if ended["seq"] is None
                else _("its log is valid up to entry {seq}").format(seq=ended["seq"])
            )
            lines.append(" – ".join(text for text in (last, ended["reason"]) if text))
        rows.append((escaped(who(person, _)), f"<code>{person['key']}</code>", escaped("\n".join(lines))))
    decided, certified = _("The council decided: {change} ({names})"), _("Nodes that {agency} has certified: {names}")
    notes = [decided.format(change=act["change"], names=", ".join(act["agencies"])) for act in view["council"]]
    notes += [certified.format(agency=agency, names=", ".join(names)) for agency, names in sorted(nodes.items())]
    notes_html = "".join(f'<p class="note">{escaped(text)}</p>' for text in notes)
    return table((_("who"), _("key"), _("authority, up to the charter")), rows, ("", "", "w")) + notes_html


def chain_lines(person: Mapping[str, Any], _: Translate) -> list[str]:
    """Return a line for each certificate from a key up to its agency's root key."""
    lines = []
    for step in person["chain"]:
        line = _(_RANKS[step["rank"]]).format(name=step["name"], agency=step["agency"])
        if step["rank"] == "agency":
            message = _("named in the charter") if step["founding"] else _("named by the council")
            lines.append(f"{line}, {step['name']}: {message}")
        else:
            lines.append(_("{who}: certified on {date}").format(who=line, date=when_of(step["time_ms"])[:10]))
    return lines


def _attestations(view: Mapping[str, Any], _: Translate) -> str:
    """Return the verdict, and a table of the nodes that attest the entries."""
    by_coverage: dict[str, list[Mapping[str, Any]]] = {}  # nodes that attest the same entries share a line
    for checkpoint in view["attested"]:
        by_coverage.setdefault(f"{checkpoint['covers']} / {checkpoint['of']}", []).append(checkpoint)
    rows = []
    for covers, checkpoints in by_coverage.items():
        first, *_between, last = sorted(when_of(checkpoint["time_ms"]) for checkpoint in (checkpoints[0], *checkpoints))
        span = first if first == last else f"{first} – {last}"
        rows.append((escaped(", ".join(who(checkpoint, _) for checkpoint in checkpoints)), span, covers))
    verdict = shortfall(view, _) if view["verdict"] != "proven" else attested_by(view, _)
    clocks = _("Each time comes from that node's clock.")
    table_html = table((_("node"), _("when"), _("covers")), rows, ("w", "", "s")) if rows else ""
    return f'<p>{escaped(verdict)}</p>{table_html}<p class="note">{escaped(clocks)}</p>'


def _unproven(view: Mapping[str, Any], _: Translate) -> str:
    """Return an HTML list of what this proof does not show."""
    lines = [_(text) for text in _UNPROVEN]
    withheld = sum(step["state"] == "withheld" for step in view["steps"])
    if withheld:
        lines.insert(0, _("The content of {count} steps, which is withheld.").format(count=withheld))
    unattested = [step for step in (view["created"], *view["steps"]) if len(step["agencies"]) < view["threshold"]]
    if unattested:
        message = _(
            "That other agencies received every entry: {count} of {total} entries are attested by fewer than "
            "{threshold} agencies."
        )
        lines.insert(
            0, message.format(count=len(unattested), total=1 + len(view["steps"]), threshold=view["threshold"])
        )
    if view["sealed"]:
        lines.append(_("That the other readers could decrypt the text: an audit with a reader's key checks this."))
    if view["erased"]:
        lines.append(
            _("What the erased text said. Anyone who kept a copy can prove by its SHA-256 that it is the same text.")
        )
    if view["files"]:
        lines.append(_("The content of attached files: compare their SHA-256 with what you were given."))
    return "<ul>" + "".join(f"<li>{escaped(line)}</li>" for line in lines) + "</ul>"


def _ids_table(view: Mapping[str, Any], _: Translate) -> str:
    """Return a table with the full id of the network and of each entry in the proof."""
    rows = [(escaped(_("network id")), f"<code>{view['network_id']}</code>")]
    rows.append((escaped(_("entry") if view["erased"] else _("record")), f"<code>{view['record']}</code>"))
    missing_label = _("erased") if view["erased"] else _("withheld")
    rows += [(escaped(step_name(step, _) or missing_label), f"<code>{step['id']}</code>") for step in view["steps"]]
    rows += [(escaped(_("erasure")), f"<code>{entry['id']}</code>") for entry in view["erased"]]
    rows += [
        (escaped(_("checkpoint of {node}").format(node=who(entry, _))), f"<code>{entry['id']}</code>")
        for entry in view["attested"]
    ]
    message = _("Each id is the SHA-256 of an entry with its signature. The network id is the SHA-256 of the charter.")
    return table((_("what"), "id"), rows, ("", "w")) + f'<p class="note">{escaped(message)}</p>'
