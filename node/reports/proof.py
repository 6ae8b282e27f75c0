"""The readable page of a proof, for the screen or for print (SPEC.md 16).

Everything on it comes from the proof itself, as it was checked when the page was made. Nobody signs the page, and it
says so: only the verifier's output counts. The payload goes between BEGIN and END, at the end.
"""

from collections.abc import Callable, Mapping
from typing import Any, Final

from ledger.records.handling import handling_level
from node.reports.html import escaped, marked_words, section, table, when_of, whole_page, zone_of
from node.text.changes import change_lines
from node.text.i18n import noted
from node.text.labels import gist, label, page_lines, type_label, value_text
from protocol.proof import BEGIN, END
from protocol.schema import type_names, type_schema
from protocol.sentences import GROUNDS_TOLD

Translate = Callable[[str], str]
_SHORT: Final = 12  # digits of an id where it is not the point
_UNPROVEN: Final = (
    noted(
        "That nothing else exists: a revocation, a later step, or another version of a log that is left out here."
        " An audit of a whole ledger shows that (hamkor audit)."
    ),
    noted(
        "When things happened: every time here is what the writer's own clock said. What is sure is the order within"
        " one log, and that what a checkpoint attests was written before the checkpoint."
    ),
    noted("That what was written is true: a proof shows who said it, not that it is so."),
    noted("This page: nobody signed it. It is changed as easily as any file; the checking program tells when it was."),
)
_CERTIFIED: Final = 2  # a certificate and the root key that gave it
_STEPS: Final = {"amend": noted("correction")}  # other steps are shown by their codes
_RANKS: Final = {
    "agency": noted("root key of {agency}"),
    "admin": noted("admin {name} of {agency}"),
    "node": noted("node {name} of {agency}"),
    "officer": noted("officer {name} of {agency}"),
}


def render_proof(view: Mapping[str, Any], file: str, translate: Translate, lang: str) -> str:
    """The page. view: of `proof_view`; file: the name under which the proof will be checked. O(entries)."""
    _ = translate
    kind = _("erased text") if view["erased"] else type_label(view["type"])
    title = _("Proof: {type} {id}").format(type=kind, id=view["record"][:_SHORT])
    parts = [
        _head(view, title, _),
        *(f'<p class="note">{escaped(line)}</p>' for line in sealed_lines(view, _)),
        section(_("How to check this"), _how(file, _, sealed=bool(view["sealed"]), erased=bool(view["erased"]))),
        section(_("Why its text is not here"), _gone(view, _))
        if view["erased"]
        else section(_("What the record says"), _says(view, _)),
        section(_("What happened to it"), _steps(view, _)),
        section(_("Who signed, and under what authority"), _people(view, _)),
        section(_("Who attests it"), _attestations(view, _)),
        section(_("What remains unproven"), _unproven(view, _)),
        section(_("What was signed"), _ids(view, _)),
        (BEGIN + END).decode(),
    ]
    return whole_page(title, lang, parts, _handling(view, _), view["network"])


def _handling(view: Mapping[str, Any], _: Translate) -> str:
    """How the page may be handled: as the record is marked, in any value of that field."""
    said = [one["value"] for item in view["fields"] if item["field"] == "handling" for one in item["values"]]
    return marked_words(handling_level(*said), sealed=bool(view.get("sealed")), translate=_)


def _head(view: Mapping[str, Any], title: str, _: Translate) -> str:
    """The title, and the summary to read aloud: who wrote what, when, and who attests it."""
    created = view["created"]
    told = [
        _("On {time}, {who} wrote this record into the ledger of the network {network}.").format(
            time=when_of(created["time_ms"]), who=who(created, _), network=view["network"]
        )
    ]
    if view["erased"]:
        told = [
            _("On {time}, {who} signed an entry in the ledger of the network {network}. {erased}").format(
                time=when_of(created["time_ms"]),
                who=who(created, _),
                network=view["network"],
                erased=erased_by(view, _),
            )
        ]
    elif view["steps"]:  # they may have changed it
        told.append(
            _("With what was added to it since then ({count}), it says: {what}.").format(
                count=len(view["steps"]), what=_gist(view)
            )
        )
    else:
        told.append(_("It says: {what}.").format(what=_gist(view)))
    if view["verdict"] == "proven":
        told.append(attested_by(view, _))
    lines = [f"<h1>{escaped(title)}</h1>", f"<p><bdi>{escaped(' '.join(told))}</bdi></p>"]
    if view["retracted"] is not None:
        lines.append(_warning(_("The record was retracted: {reason}").format(reason=view["retracted"])))
    if view["verdict"] != "proven":
        lines.append(_warning(shortfall(view, _)))
    return "\n".join(lines)


def erased_by(view: Mapping[str, Any], _: Translate) -> str:
    """A sentence on who erased the text."""
    names = ", ".join(dict.fromkeys(who(item, _) for item in view["erased"]))
    return _("Its text was erased by {names}.").format(names=names)


def _gist(view: Mapping[str, Any]) -> str:
    """A one-line summary of the record's current fields."""
    stands = {item["field"]: item["values"][0]["value"] for item in view["fields"] if len(item["values"]) == 1}
    return gist(stands) or str(view["summary"] or type_label(view["type"]))


def _warning(text: str) -> str:
    return f'<div class="warning" role="note"><strong>{escaped(text)}</strong></div>'


def sealed_lines(view: Mapping[str, Any], _: Translate) -> list[str]:
    """Lines on which texts were sealed, for whom, and what this file opens; none if all are plain."""
    lines, total = [], 1 + len(view["steps"])
    for item in view["sealed"]:
        readers, count = "; ".join(_reader(one, _) for one in item["readers"]), item["count"]
        message = (
            _("What was written here was sealed for these readers alone: {readers}.")
            if count == total
            else _("{count} of the {total} texts here were sealed for these readers alone: {readers}.")
        )
        lines.append(message.format(readers=readers, count=count, total=total))
        if item["owner"] is not None:
            lines.append(
                _("{agency} can add readers and remove them; this is the list that it began with.").format(
                    agency=item["owner"]
                )
            )
    count = sum(item["count"] for item in view["sealed"])
    if count and view.get("opens_files"):
        text = _("This file contains the keys of the sealed texts in it, and of these attached files: {names}.")
        lines.append(text.format(names=", ".join(view["opens_files"])))
    elif count == 1:
        lines.append(_("This file contains the one key that opens this text. It opens nothing else."))
    elif count:
        lines.append(
            _("This file contains {count} keys, one for each sealed text in it. They open nothing else.").format(
                count=count
            )
        )
    return lines


def _reader(reader: Mapping[str, Any], _: Translate) -> str:
    if reader["name"]:
        return f"{reader['name']} ({reader['agency']})"
    message = _("the people of {agency} in {unit}") if reader["unit"] else _("all people of {agency}")
    return message.format(agency=reader["agency"], unit=reader["unit"])


def shortfall(view: Mapping[str, Any], _: Translate) -> str:
    """A sentence on why the record is not proven."""
    agencies = view["created"]["agencies"]
    message = _("Not proven: its creation is attested by nodes of {count} agencies ({names}); {threshold} are needed.")
    return message.format(count=len(agencies), names=", ".join(agencies) or "–", threshold=view["threshold"])


def attested_by(view: Mapping[str, Any], _: Translate) -> str:
    """A sentence on which agencies attest a proven record."""
    message = _("Its creation is attested by nodes of {count} agencies ({names}); {threshold} are needed.")
    agencies = view["created"]["agencies"]
    return message.format(count=len(agencies), names=", ".join(agencies), threshold=view["threshold"])


def who(item: Mapping[str, Any], _: Translate) -> str:
    """An author: name and agency, or the root key."""
    name = item["name"] or _("root key {key}").format(key=item["key"][:_SHORT])
    return f"{name} ({item['agency']})"


def _how(file: str, _: Translate, *, sealed: bool, erased: bool) -> str:
    given = _(
        "You need the charter of the network from a source that you trust; compare its network id. Then, with"
        " hamkor or with the single file verify_proof.py (Python and PyNaCl), without a network:"
    )
    quoted = _quoted(file)
    typed = (f"hamkor verify {quoted} --charter CHARTER", f"python verify_proof.py {quoted} CHARTER")
    commands = "".join(f"<li><code>{escaped(command)}</code></li>" for command in typed)
    message = _("Either prints proven, or why not. What this page says counts only when the program has said so.")
    if sealed:
        message += " " + _("hamkor 0.1 refuses proofs of sealed texts: use a newer version.")
    if erased:
        message += " " + _("hamkor 0.1 refuses proofs of erased texts: use a newer version.")
    return f"<p>{escaped(given)}</p><ul>{commands}</ul><p>{escaped(message)}</p>"


def _quoted(file: str) -> str:
    return file if file.replace("-", "").replace("_", "").replace(".", "").isalnum() else f"'{file}'"


def _says(view: Mapping[str, Any], _: Translate) -> str:
    rows = []
    fields = sorted(view["fields"], key=_as_asked(view["type"]))
    for item in fields:
        name = item["field"]
        for said in item["values"]:
            value = _("removed") if said["value"] is None else page_lines(name, said["value"])
            rows.append((escaped(label(name)), escaped(value), escaped(who(said, _)), when_of(said["time_ms"])))
    notes = [
        _("The field {field} is in conflict: it has several values.").format(field=label(item["field"]))
        for item in view["fields"]
        if len(item["values"]) > 1
    ]
    if view["proposals"]:
        message = _("changes that another agency proposed and nobody answered: {count}")
        notes.append(message.format(count=view["proposals"]))
    if view["tags"]:
        notes.append(_("tags: {tags}").format(tags=", ".join(view["tags"])))
    notes += [
        _("file: {name} ({size} B), SHA-256 {hash}").format(
            name=item.get("name"), size=item.get("size"), hash=item.get("sha256")
        )
        for item in view["files"]
    ]
    notes += [f"→ {link}" for link in view["links"]]
    more = "".join(f'<p class="note">{escaped(text)}</p>' for text in notes)
    return table((_("field"), _("value"), _("who"), _("when")), rows, ("", "w", "", "s")) + more


def _gone(view: Mapping[str, Any], _: Translate) -> str:
    rows = [
        (
            when_of(item["time_ms"]),
            escaped(who(item, _)),
            escaped(_(GROUNDS_TOLD[item["ground"]])),
            escaped(item["reason"]),
            _names(item),
        )
        for item in view["erased"]
    ]
    head = (_("when"), _("who"), _("ground"), _("reason"), _("attested by"))
    return table(head, rows, ("s", "", "", "w", "")) + f'<p class="note">{escaped(text_line(view, _))}</p>'


def text_line(view: Mapping[str, Any], _: Translate) -> str:
    """A sentence with the size and hash of an erased text."""
    message = _("The text had {count} bytes; their SHA-256 is {hash}.")
    return message.format(count=view["text"]["bytes"], hash=view["text"]["sha256"])


def _as_asked(type_name: str) -> Callable[[Mapping[str, Any]], tuple[int, str]]:
    """The order in which a type has its fields: when, where, what."""
    order = [*type_schema(type_name)["properties"]] if type_name in type_names() else []
    return lambda item: (order.index(item["field"]) if item["field"] in order else len(order), item["field"])


def _steps(view: Mapping[str, Any], _: Translate) -> str:
    created = view["created"]
    rows = [(when_of(created["time_ms"]), escaped(who(created, _)), escaped(_("created")), "", _names(created))]
    for step in view["steps"]:
        what = step_name(step, _) + (f" [{_(step['state'])}]" if step["state"] else "")
        rows.append(
            (
                when_of(step["time_ms"]),
                escaped(who(step, _)),
                escaped(what),
                escaped(step_text(step, _)),
                _names(step),
            )
        )
    head = (_("when"), _("who"), _("step"), _("what"), _("attested by"))
    return table(head, rows, ("s", "", "", "w", ""))


def step_name(step: Mapping[str, Any], _: Translate) -> str:
    """A step's translated name."""
    name = step.get("step")
    return _(_STEPS.get(name, name)) if name else ""


def step_text(step: Mapping[str, Any], _: Translate) -> str:
    """A step's content, a line for each field."""
    if step["state"] == "withheld":
        return _("its content is withheld; that it was signed is proved all the same")
    if step["state"] == "erased":
        return _("its text was erased with the record's")
    if [*step["fields"]] == ["text"]:  # a comment is what it says
        return page_lines("text", step["fields"]["text"])
    lines: list[str] = []
    for item in step["changes"]:
        name, value, was = item["field"], item.get("value"), item["replaces"]
        if was:  # what it said before, too
            before = was[0] if len(was) == 1 else " / ".join(map(value_text, was))
            lines += change_lines({name: before}, {name: value})
        else:
            lines.append(f"{label(name)}: {_('removed') if value is None else page_lines(name, value)}")
    lines += [f"{label(name)}: {page_lines(name, value)}" for name, value in step["fields"].items()]
    return "\n".join(lines)


def _names(item: Mapping[str, Any]) -> str:
    return escaped(", ".join(item["agencies"]) or "–")


def _people(view: Mapping[str, Any], _: Translate) -> str:
    rows = []
    authors = {item["key"] for item in (view["created"], *view["steps"], *view["erased"])}
    nodes: dict[str, list[str]] = {}
    for person in view["people"]:
        if person["key"] not in authors and person["ended"] is None and len(person["chain"]) == _CERTIFIED:
            nodes.setdefault(person["agency"], []).append(str(person["name"]))
            continue
        lines = chain_lines(person, _)
        ended = person["ended"]
        if ended is not None:
            last = (
                _("none of its entries counts")
                if ended["seq"] is None
                else _("its log counts up to entry {seq}").format(seq=ended["seq"])
            )
            lines.append(" – ".join(text for text in (last, ended["reason"]) if text))
        rows.append((escaped(who(person, _)), f"<code>{person['key']}</code>", escaped("\n".join(lines))))
    decided = _("The council decided: {change} ({names})")
    message = "".join(
        f'<p class="note">{escaped(decided.format(change=item["change"], names=", ".join(item["agencies"])))}</p>'
        for item in view["council"]
    )
    certified = _("Nodes that {agency} has certified: {names}")
    message += "".join(
        f'<p class="note">{escaped(certified.format(agency=agency, names=", ".join(names)))}</p>'
        for agency, names in sorted(nodes.items())
    )
    return table((_("who"), _("key"), _("authority, up to the charter")), rows, ("", "", "w")) + message


def chain_lines(person: Mapping[str, Any], _: Translate) -> list[str]:
    """The certificates from a key up to its agency's root key, a line for each."""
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
    alike: dict[str, list[Mapping[str, Any]]] = {}  # nodes that say the same are one line
    for item in view["attested"]:
        alike.setdefault(f"{item['covers']} / {item['of']}", []).append(item)
    rows = []
    for covers, items in alike.items():
        first, *_between, last = sorted(when_of(item["time_ms"]) for item in (items[0], *items))
        span = first if first == last else f"{first} – {last}"
        rows.append((escaped(", ".join(who(item, _) for item in items)), span, covers))
    verdict = shortfall(view, _) if view["verdict"] != "proven" else attested_by(view, _)
    zone = _("Times are in the zone {zone}.").format(zone=zone_of(view["created"]["time_ms"]))
    clocks = _("Each time is what that node's clock said.")
    drawn = table((_("node"), _("when"), _("covers")), rows, ("w", "", "s")) if rows else ""
    return f'<p>{escaped(verdict)}</p>{drawn}<p class="note">{escaped(clocks)} {escaped(zone)}</p>'


def _unproven(view: Mapping[str, Any], _: Translate) -> str:
    lines = [_(text) for text in _UNPROVEN]
    withheld = sum(step["state"] == "withheld" for step in view["steps"])
    if withheld:
        lines.insert(0, _("What {count} steps say: their content is withheld.").format(count=withheld))
    late = [step for step in (view["created"], *view["steps"]) if len(step["agencies"]) < view["threshold"]]
    if late:
        message = _("That others had them: {count} of {total} entries are attested by fewer than {threshold} agencies.")
        lines.insert(0, message.format(count=len(late), total=1 + len(view["steps"]), threshold=view["threshold"]))
    if view["sealed"]:
        lines.append(_("That its other readers could open it: an audit with a reader's key shows that."))
    if view["erased"]:
        lines.append(_("What the erased text said. Whoever kept it can show by its SHA-256 that it was this one."))
    if view["files"]:
        lines.append(_("The content of attached files: compare their SHA-256 with what you were given."))
    return "<ul>" + "".join(f"<li>{escaped(line)}</li>" for line in lines) + "</ul>"


def _ids(view: Mapping[str, Any], _: Translate) -> str:
    rows = [(escaped(_("network id")), f"<code>{view['network_id']}</code>")]
    rows.append((escaped(_("entry") if view["erased"] else _("record")), f"<code>{view['record']}</code>"))
    gone = _("erased") if view["erased"] else _("withheld")
    rows += [(escaped(step_name(step, _) or gone), f"<code>{step['id']}</code>") for step in view["steps"]]
    rows += [(escaped(_("erasure")), f"<code>{item['id']}</code>") for item in view["erased"]]
    rows += [
        (escaped(_("checkpoint of {node}").format(node=who(item, _))), f"<code>{item['id']}</code>")
        for item in view["attested"]
    ]
    message = _("Each id is the SHA-256 of an entry with its signature; the network id that of the charter.")
    return table((_("what"), "id"), rows, ("", "w")) + f'<p class="note">{escaped(message)}</p>'
