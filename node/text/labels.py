"""Format a record for people: field labels and values in the reader's language, without JSON.

The codes that people type are the same in every language. Reports and proofs translate them, because outsiders read
those too.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache, partial
from typing import TYPE_CHECKING, Any, Final

from keys.patterns import LazyPattern
from ledger.records.exhibit_accounts import MISSING
from ledger.records.qualifiers import QUALIFIERS, listed_qualifiers, with_qualifiers
from ledger.records.seized_items import has_calculated_mass
from ledger.search.language.findings import read_finding
from ledger.search.language.gazetteer import (
    UNKNOWN_REGION,
    country_name,
    region_codes,
    region_name,
    substance_codes,
    substance_name,
    substance_of,
    unit_of,
)
from node.text.custody_claims import list_claims
from node.text.field_lines import fields_of, lines_of
from node.text.i18n import _, language, noted
from node.text.prompter import shows_codes
from protocol.codec import Value
from protocol.field_meanings import COUNTRY_FIELDS
from protocol.own_fields import OWN, OWN_PREFIX, is_own
from protocol.schema import resolve, type_names, type_schema
from protocol.zone import ZONE, parse_iso

if TYPE_CHECKING:
    from node.api.calls.any_row import AnyRecordRow, AnyTypedRow

LABELS: Final[Mapping[str, str]] = {
    "answer": noted("answer"), "reason": noted("reason"), "remark": noted("remark"), "text": noted("text"),
    "retracted": noted("retracted"), "review": noted("review"),
    "until": noted("until"), "records": noted("records"), "proposal": noted("proposal"),
    "accuracy_m": noted("accuracy, m"), "activity_at": noted("when it happened"),
    "activity_at_as_written": noted("when it happened, as written"), "address": noted("address"),
    "agency": noted("agency"), "aliases": noted("other names"), "amount": noted("amount"), "area": noted("area"),
    "at": noted("time"), "at_as_written": noted("time, as written"), "citizenship": noted("citizenship"),
    "closed_days": noted("days until closed to searches"), "codes": noted("handling codes"),
    "colour": noted("colour"), "concealment": noted("hiding place"), "condition": noted("condition"),
    "counting_agency": noted("counted by"), "country": noted("country"), "counts": noted("counts"),
    "date_of_birth": noted("date of birth"), "deadline": noted("deadline"), "declaration_no": noted("declaration"),
    "departure_country": noted("departure country"), "destination_country": noted("destination country"),
    "detection": noted("how it was found"), "due_at": noted("due"), "exercise": noted("exercise"),
    "exhibit_no": noted("exhibit number"), "expected_response": noted("expected response"),
    "expires": noted("expires"),
    "expires_at": noted("expires"), "form": noted("form"), "from": noted("from"), "handling": noted("handling"),
    "headline": noted("headline"), "holder": noted("holder"), "holder_unit": noted("held by"),
    "hs_code": noted("customs code"), "imei": noted("IMEI"), "import_file": noted("imported from"),
    "import_key": noted("key in the source"), "import_source": noted("register"), "import_edition": noted("edition"),
    "edition": noted("edition"),
    "import_id": noted("imported row"), "imsi": noted("IMSI"), "in_force_from": noted("in force from"),
    "info_grade": noted("accuracy of the information"), "instruction": noted("instruction"),
    "issued": noted("issued"), "issuer": noted("issuer"), "issues": noted("issues"), "items": noted("seized"),
    "items_as_written": noted("seized, as written"), "kind": noted("kind"), "latitude": noted("latitude"),
    "lead_unit": noted("lead unit"), "legal_act": noted("law applied"), "links": noted("links"),
    "longitude": noted("longitude"), "make": noted("make"), "mass_from": noted("mass calculated from"),
    "mass_g": noted("mass, g"), "members": noted("members"), "model": noted("model"), "msisdn": noted("phone number"),
    "name": noted("name"), "names": noted("names"), "narrative": noted("description"),
    "net_mass_g": noted("net mass, g"),
    "next_service": noted("next service"), "number": noted("number"), "object": noted("object"),
    "officer": noted("officer"), "operator": noted("operator"), "owner": noted("owner"),
    "participants": noted("participants"), "participating_agencies": noted("agencies that took part"),
    "period": noted("period"), "persons": noted("persons"), "phones": noted("phones"), "place": noted("place"),
    "plate": noted("plate"), "player": noted("player"), "point": noted("point"), "position": noted("position"),
    "precedence": noted("precedence"), "producing_country": noted("country of production"),
    "purity_pct": noted("purity, percent"), "purpose": noted("purpose"), "qualifiers": noted("qualifiers"),
    "question": noted("question"),
    "radius_m": noted("radius, m"), "recipients": noted("recipients"), "record": noted("record"),
    "record_type": noted("type of record"), "region": noted("region"),
    "region_as_written": noted("region, as written"), "regions": noted("regions"), "relation": noted("relation"),
    "report_no": noted("report"), "reporting_unit": noted("reporting unit"), "review_at": noted("review date"),
    "review_months": noted("months until review"), "role": noted("role"), "route": noted("route"),
    "score": noted("score"), "script": noted("script"), "seal_no": noted("seal"), "seized_at": noted("seized on"),
    "seized_at_as_written": noted("seized on, as written"), "serial": noted("serial number"),
    "source_grade": noted("reliability of the source"), "status": noted("status"), "substance": noted("substance"),
    "substance_as_written": noted("substance, as written"), "used_g": noted("used up, g"),
    "analysed_g": noted("used in analysis, g"), "kept_g": noted("kept as a sample, g"),
    "dried_g": noted("lost by drying, g"), "outside": noted("outside the network"),
    "suspects": noted("suspects"), "synopsis": noted("synopsis"), "tags": noted("tags"), "targets": noted("targets"),
    "title": noted("title"), "tlp": noted("TLP"), "to": noted("to"), "transport": noted("carried by"),
    "unit": noted("unit"), "urgency": noted("urgency"), "valid_until": noted("valid until"),
    "vehicles": noted("vehicles"), "version": noted("version"), "vin": noted("VIN"), "window": noted("time window"),
    "add": noted("added"), "after": noted("after the step"), "cause": noted("reason"), "comment": noted("comment"),
    "instead_of": noted("instead of"),
    "chunks": noted("digest of the parts"), "detach": noted("withdrawal"), "for_unit": noted("on behalf of"),
    "give": noted("handover"), "hide": noted("hidden from other agencies"), "key": noted("key"),
    "media": noted("media type"), "readers": noted("readers"), "remove": noted("removed"), "set": noted("correction"),
    "transfer": noted("handover"), "case": noted("case file"),
    "outcome": noted("outcome"), "seen_at": noted("when it was seen"), "target": noted("target"),
    "urgent": noted("urgent"), "what": noted("what has happened"), "document_no": noted("document"),
    "details": noted("details"), "document": noted("document"), "person": noted("person"), "phone": noted("phone"),
    "sha256": noted("digest"), "size": noted("size"), "undo": noted("undone"), OWN: noted("own fields"),
}  # fmt: skip
TYPES: Final[Mapping[str, str]] = {
    "alert": noted("alert"),
    "asset": noted("equipment"),
    "case": noted("case file"),
    "document": noted("document"),
    "evidence": noted("exhibit"),
    "inject": noted("exercise event"),
    "intel": noted("intelligence report"),
    "location": noted("location"),
    "operation": noted("operation"),
    "person": noted("person"),
    "phone": noted("phone"),
    "retention": noted("retention rule"),
    "rfi": noted("question"),
    "roster": noted("duty roster"),
    "seizure": noted("seizure"),
    "sitrep": noted("situation report"),
    "sop": noted("procedure"),
    "vehicle": noted("vehicle"),
}
DAILY_TYPES: Final = ("seizure", "rfi", "alert", "intel", "person", "vehicle", "phone")  # offered before the others
_STEPS: Final[Mapping[str, str]] = {
    "tell": noted("shared"),
    "comment": noted("comment"),
    "tag": noted("tag"),
    "link": noted("link"),
    "attach": noted("file"),
    "retract": noted("retracted"),
    "withdraw": noted("withdrawal"),
    "end": noted("end of the alert"),
    "sighting": noted("sighting"),
    "accept": noted("accept"),
    "decline": noted("decline"),
    "ack": noted("acknowledged"),
    "reply": noted("reply"),
    "refuse": noted("refuse"),
    "delay": noted("delay"),
    "receipt": noted("receipt"),
    "read": noted("read"),
    "give": noted("give"),
    "take": noted("take"),
    "reclaim": noted("reclaimed"),
    "recall": noted("handover withdrawn"),
    "reject": noted("handover declined"),
    "result": noted("laboratory result"),
    "account": noted("holder's record"),
    "transfer": noted("case handed over"),
    "takeover": noted("case taken over"),
    "move": noted("move"),
    "service": noted("service"),
    "grade": noted("grade"),
    "review": noted("review"),
    "amend": noted("correction"),
}
_RELATIONS: Final[Mapping[str, str]] = {
    "cancels": noted("cancels"),
    "updates": noted("updates"),
    "same_event": noted("same event"),
    "same_person": noted("same person"),
    "other_person": noted("another person"),
    "part_of": noted("part of"),
    "includes": noted("includes"),
    "name_only": noted("name only"),
    "continues_case": noted("continues the case"),
    "left_out": noted("left out of the case"),
    "mentions": noted("mentions"),
    "related": noted("related"),
    "written_again": noted("written again"),
}
_INCOMING_RELATIONS: Final[Mapping[str, str]] = {  # as they read at the record that a link leads to
    **_RELATIONS, "cancels": noted("cancelled by"), "updates": noted("updated by"), "mentions": noted("mentioned in"),
    "part_of": "includes", "includes": "part of", "continues_case": noted("continued as"),
}  # fmt: skip
_LINK_SENTENCES: Final[Mapping[str, str]] = {  # the other record does not come last in every language
    "cancels": noted("cancels record {other}"),
    "updates": noted("updates record {other}"),
    "same_event": noted("the same event as record {other}"),
    "same_person": noted("the same person as in record {other}"),
    "other_person": noted("another person than in record {other}"),
    "part_of": noted("part of record {other}"),
    "includes": noted("includes record {other}"),
    "continues_case": noted("continues case {other}"),
    "mentions": noted("mentions record {other}"),
    "related": noted("related to record {other}"),
}
_CODED_FIELDS: Final = frozenset(
    {"kind", "status", "precedence", "role", "urgency", "condition", "script", "cause", "form", "outcome", "what"}
)
_CODE_LABELS: Final[Mapping[str, str]] = {  # the codes that need their own entry in the catalogue
    "priority": noted("priority"), "immediate": noted("immediate"), "flash": noted("flash"),
    "latin": noted("Latin"), "cyrillic": noted("Cyrillic"), "arabic": noted("Arabic"), "other": noted("other"),
    "suspect": noted("suspect"), "witness": noted("witness"), "victim": noted("victim"), "courier": noted("courier"),
    "organiser": noted("organiser"), "suspended": noted("suspended"), "passport": noted("passport"),
    "id_card": noted("identity card"), "driving_licence": noted("driving licence"), "waybill": noted("waybill"),
    "controlled_delivery": noted("controlled delivery"), "surveillance": noted("surveillance"),
    "search": noted("search operation"), "checkpoint": noted("road checkpoint"), "scanner": noted("scanner"),
    "test_kit": noted("test kit"), "protective": noted("protective gear"), "radio": noted("radio"),
    "question": noted("question"), "task": noted("task"), "result": noted("laboratory result"),
    "good": noted("good"), "worn": noted("worn"), "broken": noted("broken"), "lost": noted("lost"),
    "seen": noted("target seen"), "stopped": noted("target stopped"),
    "cancelled": noted("cancelled"), "replaced": noted("replaced"), "handed_over": noted("handed over"),
    "came_back": noted("came back"), "resealed": noted("resealed"), "sampled": noted("sampled"),
    "weighed": noted("weighed again"), "destroyed": noted("destroyed"), "used_up": noted("used up"),
    "returned_to_owner": noted("returned to its owner"), "given_to_court": noted("given to a court"),
    "account": noted("holder's record"), "dried": noted("dried"), "stolen": noted("stolen"),
}  # fmt: skip
_DONE_WORDS: Final = ("Done", "Bajarildi", "Выполнено")  # as they have been signed, so they never change
_POINTER: Final = LazyPattern(  # likewise
    r"(?:The answer is sealed|Ответ зашифрованный|Javob shifrlangan): hamkor (?:--home .+ )?show ([0-9a-f]{10})"
)
_ID_DIGITS: Final = 7  # shown of a linked record's id
GIST: Final = (  # the fields that say what a record is about, in the order in which they are shown
    "items",
    "title",
    "headline",
    "question",
    "instruction",
    "names",
    "plate",
    "msisdn",
    "object",
    "place",
    "suspects",
    "vehicles",
)
_PATH_PART: Final = LazyPattern(r"([^.\[]+)(?:\[([0-9]{0,9})\])?\.?")  # of "items[1].amount"
_AMOUNT: Final = LazyPattern(
    r"(?<![^ ])([a-z0-9_-]+) ([0-9.]+) ([a-z]+)(?: \(([a-z, ]+)\))?(?=,|$)"
)  # a drug in a summary
_APPROXIMATE_TIME: Final = LazyPattern(r"(\d{4}-\d\d-\d\d(?:T\S+)?) \[approximate\]")  # from `with_qualifiers`
_LIKE_THOUSANDS: Final = LazyPattern(r"([1-9][0-9]{0,2})\.([0-9]{3})")
THOUSANDTHS: Final = {"kg": "g", "g": "mg", "l": "ml"}
_PLURALS: Final = {"tablet": "tablets", "package": "packages"}  # Russian abbreviates them, and Uzbek counts without
_UNTITLED: Final = LazyPattern("[a-z_]+=.*, [a-z_]+=")  # the summary of a record without a title lists all its fields
_QUALIFIER_NAMES: Final = (noted("suspected"), noted("approximate"), noted("gross"))
MAIN_PARTS: Final = frozenset(
    {"substance", "form", "amount", "unit", QUALIFIERS}
)  # of a seized drug; `describe_item` shows them
MASS_PARTS: Final = frozenset({"mass_g", "mass_from"})  # of a seized drug: its mass, and how that is known


def label(field: str) -> str:
    """Translate the name of a field, or the path to a part of one. An unknown name is returned as it is.

    >>> label("valid_until"), label("items[1].unit"), label("window.to")
    ('valid until', 'seized 2, unit of measure', 'time window, end')
    """
    if field in LABELS:
        return _(LABELS[field])
    if is_own(field):
        return field.removeprefix(OWN_PREFIX)
    parts = _PATH_PART.findall(field)
    if not parts or parts[0][0] not in LABELS:
        return field
    in_period = {"from": _("start"), "to": _("end")} if parts[0][0] in ("window", "period") else {}
    inner = {"unit": _("unit of measure"), **in_period}
    labels = []
    for name, index in parts:
        part_label, number = inner.get(name) or _(LABELS.get(name, name)), int(index or 0) + 1
        labels.append(f"{part_label} {number}" if number > 1 else part_label)
    return ", ".join(labels)


def type_label(name: str) -> str:
    """Translate the name of a record type. An unknown name is returned as it is."""
    return _(TYPES[name]) if name in TYPES else name


def step_label(name: str) -> str:
    """Translate the name of a step."""
    return _(_STEPS.get(name, name))


def entry_type_text(row: "AnyTypedRow") -> str:
    """Return the type of a record or step, or the kind of any other entry, in the reader's words."""
    name = str(row.get("type") or row.get("kind"))
    if shows_codes():
        return name
    if row.get("kind") == "step":
        return step_label(name)
    return type_label(name) if name in TYPES else _(name)


def label_beside(name: str, value: Value) -> str:
    """Return the label of a field that has this value. "from" and "to" bound a period if it is a time or a day."""
    if name in ("from", "to") and isinstance(value, str) and re.match("[0-9]{4}(-[0-9]{2}|$)", value):
        return label(name) if language() == "en" else _("begins") if name == "from" else _("ends")
    return label(name)


def relation_label(name: str, *, is_outgoing: bool = True) -> str:
    """Translate a link's relation, as it reads at one of its ends. One that a user made up loses its underscores."""
    if name in _RELATIONS:
        return _((_RELATIONS if is_outgoing else _INCOMING_RELATIONS)[name])
    words = name.replace("_", " ")
    return words if is_outgoing else _("linked as «{relation}» from").format(relation=words)


def code_label(field: str, value: Value) -> str:
    """Return a field's value on one line, translated if it is one of the field's codes. `field` may be a path."""
    if is_own(field):
        return "; ".join(_own_lines(value))
    if field.endswith("].unit") and isinstance(value, str) and not shows_codes():
        return unit_text(value)
    field = field.rpartition(".")[2]
    if field == "region" and isinstance(value, str) and (value in region_codes() or value == UNKNOWN_REGION):
        return region_name(value, language())
    if field in ("net_mass_g", "used_g") and isinstance(value, str):
        return format_amount_for_reader(value)
    if (field, value) == ("status", "closed") and (language() != "en" or not shows_codes()):
        return _("concluded")  # a case is not closed in the sense in which a record is
    if field in _CODED_FIELDS and isinstance(value, str):
        return _(_CODE_LABELS.get(value, value))
    if shows_codes():
        return value_text(value)
    if field == "regions" and isinstance(value, list):
        return ", ".join(code_label("region", code) for code in value)
    return _text_for_person(field, value) if isinstance(value, str) else value_text(value)


def field_text(field: str, value: Value) -> str:
    """Return a field's value on one line: with its codes for a script, and in words for a person."""
    return value_text(value) if shows_codes() and not is_own(field) else code_label(field, value)


def _own_lines(value: Value) -> list[str]:
    """Return an agency's own fields, or the text of one, exactly as they were written."""
    return [f"{name}: {text}" if name else text for name, text in lines_of(value, "")]


def _text_for_person(field: str, text: str) -> str:
    """Put what a field stores as a code, an id or a decimal number into the reader's words."""
    if field in COUNTRY_FIELDS:
        return country_name(text, language())
    if field in ("record", "proposal", "comment", "case", "transfer") and re.fullmatch("[0-9a-f]{64}", text):
        return text[:_ID_DIGITS]
    if field == "mass_from" and has_calculated_mass({field: text}):
        return _("the amount")
    convert: Mapping[str, Callable[[str], str]] = {
        "regions": partial(code_label, "region"),
        "substance": partial(substance_name, lang=language()),
        "record_type": type_label,
        "relation": relation_label,
        "mass_g": amount_text,
        "purity_pct": amount_text,
    }
    return convert.get(field, value_text)(text)


def is_bookkeeping(field: str) -> bool:
    """Return whether a field matters only to the program or to an auditor."""
    return field.endswith("_as_written") or field in ("import_id", "import_file", "import_edition")


def step_sentence(step: str, fields: Mapping[str, Value]) -> str:
    """Return the translated name of a step, followed by all its fields."""
    fields = {name: value for name, value in fields.items() if name != "edition"}
    if step == "decline" and fields.keys() - {"reason"} == {"proposal"}:  # by the owner or by the proposer
        dropped = _("proposal {id} is dropped").format(id=str(fields["proposal"])[:_ID_DIGITS])
        return f"{dropped}: {value_text(fields['reason'])}" if "reason" in fields else dropped
    if isinstance(fields.get("set"), dict):
        return _("corrected: {fields}").format(fields=describe_set_fields(fields))
    if step in ("end", "withdraw") or (step == "attach" and fields.get("detach") is True):
        return _describe_ending(step, fields)
    if step == "result" and fields:
        return f"{step_label(step)}: {describe_finding(fields)}; {describe_use(fields)}"
    if step == "account" and fields:
        return "; ".join(filter(None, (describe_account(fields), describe_use(fields))))
    if step == "sighting":
        return ": ".join(filter(None, (sighting_title(fields), sighting_text(fields))))
    if step == "comment" and fields.get("urgent") is True and fields.keys() == {"text", "urgent"}:
        return f"{_('URGENT COMMENT')}: {value_text(fields['text'])}"
    if "chunks" in fields:
        return f"{step_label(step)}: {fields.get('name')}"
    if step == "link" and "to" in fields:
        return describe_tag_or_link(
            "link", f"{fields.get('relation', '')}:{fields['to']}", gone=bool(fields.get("remove"))
        )
    if step == "tag" and fields.keys() == {"remove"}:  # a single field is shown without its name
        return describe_tag_or_link("tag", value_text(fields["remove"]), gone=True)
    if step == "retract" and fields.get("undo"):
        return _("no longer retracted")
    return _list_step_fields(step, fields)


def _list_step_fields(step: str, fields: Mapping[str, Value]) -> str:
    """Return `step_sentence` for a step that has no wording of its own."""
    if step in ("retract", "refuse", "delay"):  # what these two do is said on the record, and on the replaced answer
        fields = {name: value for name, value in fields.items() if name not in ("hide", "instead_of")}
    if step == "reply" and isinstance(answer := fields.get("answer"), str):
        fields = {**fields, "answer": answer_text(answer)}
    id_fields = [] if shows_codes() else ["after", "transfer"]  # the ids of earlier steps tell a person nothing
    if step in ("take", "reclaim", "recall", "reject"):
        id_fields.append("give")
    describe = code_label if len(fields) == 1 else _labelled_value
    texts = [describe(name, value) for name, value in fields.items() if name not in id_fields]
    return f"{step_label(step)}: {', '.join(texts)}" if texts else step_label(step)


def says_done(answer: str) -> bool:
    """Return whether a reply begins with the word that the button "Done" writes, in any language."""
    return answer.partition(": ")[0] in _DONE_WORDS


def find_sealed_answer(answer: str) -> str:
    """Return the beginning of a sealed reply's id, if this plain reply only points to it; otherwise ""."""
    pointer = _POINTER.fullmatch(answer)
    return pointer[1] if pointer else ""


def answer_text(answer: str) -> str:
    """Return a reply with hamkor's own words in the reader's language. The officer's remark stays as it is."""
    if find_sealed_answer(answer) and not shows_codes():
        return _("given in a sealed entry")
    _word, colon, remark = answer.partition(": ")
    return _("Done") + colon + remark if says_done(answer) else answer


def describe_finding(result: Mapping[str, Any]) -> str:
    """Return the drug in a laboratory's result, what is left of it, and the report."""
    text = _("{substance}, {mass} left, report {number}").format(
        substance=_describe_substance(result),
        mass=_describe_mass(result.get("net_mass_g")),
        number=or_not_stated(result.get("report_no")),
    )
    parts = [text]
    if result.get("purity_pct") is not None:
        parts.append(_("purity {percent}%").format(percent=format_amount_for_reader(value_text(result["purity_pct"]))))
    if result.get("seal_no"):
        parts.append(_("seal {seal}").format(seal=value_text(result["seal_no"])))
    return _on_one_line(", ".join(parts))


def describe_account(account: Mapping[str, Any]) -> str:
    """Return what the holder of an exhibit says has happened to it, with its seal, mass, document and text."""
    seal = _("seal {seal}").format(seal=or_not_stated(account.get("seal_no")))
    parts = [code_label("what", account.get("what") or "?")]
    if account.get("what") not in MISSING:  # its mass of 0 only stands for that
        parts += [seal] if account.get("net_mass_g") is None else [seal, _describe_mass(account["net_mass_g"])]
    if account.get("document_no"):
        parts.append(f"{label('document_no')} {value_text(account['document_no'])}")
    if account.get("text"):
        parts.append(f"«{value_text(account['text'])}»")
    return _on_one_line(", ".join(parts))


def _on_one_line(text: str) -> str:
    """No signed text may begin a line of its own, where it could pass for a finding."""
    return " ".join(text.split())


def describe_use(step: Mapping[str, Any]) -> str:
    """Return where a step of custody says that some grams have gone, and their share; "" if it says nothing."""
    claims = []
    for text, grams, percent in list_claims(step):
        claim = text.format(mass=_describe_mass(f"{grams:f}"))
        decimals = 1 if percent >= 1 else 2
        claims.append(f"{claim} ({percent:.{decimals}f}%)" if grams else claim)
    return "; ".join(claims)


def _describe_substance(result: Mapping[str, Any]) -> str:
    """Return the drug's name, and the signer's own words if they say more than that."""
    code, words = value_text(result.get("substance") or "?"), value_text(result.get("substance_as_written") or "")
    name = _("no drug found") if read_finding(code) == "none" else substance_name(code, language())
    return f"{name} («{words}»)" if words and (substance_of(words) or words.replace(" ", "_")) != code else name


def _describe_mass(grams: Value) -> str:
    return or_not_stated(None) if grams is None else format_amount_for_reader(value_text(grams), "g")


def sighting_title(fields: Mapping[str, Value]) -> str:
    """Say whether a sighting reports a stop. An outcome that only a newer version knows stays as it is."""
    return code_label("outcome", fields["outcome"]) if fields.get("outcome") else step_label("sighting")


def sighting_text(fields: Mapping[str, Value]) -> str:
    """Return all that a sighting says besides its outcome. What, where and the remark come first."""
    unlabelled = ("target", "place", "text", "seen_at")
    texts = [value_text(fields[name]) for name in unlabelled if name in fields]
    texts += [_labelled_value(name, value) for name, value in fields.items() if name not in (*unlabelled, "outcome")]
    return ", ".join(texts)


def _labelled_value(name: str, value: Value) -> str:
    if name == "net_mass_g" and not shows_codes():
        return _("net mass {mass}").format(mass=amount_text(str(value), "g"))
    return f"{label(name)} {code_label(name, value)}"


def _describe_ending(step: str, fields: Mapping[str, Value]) -> str:
    """Describe a step that ends an alert or withdraws a comment or a file, or that undoes this."""
    if step == "end":
        causes = {"cancelled": _("the alert is cancelled"), "replaced": _("the alert is replaced")}
        return _("the alert is in force again") if fields.get("undo") else causes.get(str(fields.get("cause")), step)
    if step == "attach":
        return _("a file is withdrawn: {reason}").format(reason=or_not_stated(fields.get("reason")))
    if fields.get("kind") == "result":
        text = _("result {id} is restored") if fields.get("undo") else _("result {id} is withdrawn: {reason}")
    elif fields.get("kind"):
        text = _("statement {id} is restored") if fields.get("undo") else _("statement {id} is withdrawn: {reason}")
    else:
        text = _("comment {id} is restored") if fields.get("undo") else _("comment {id} is withdrawn: {reason}")
    return text.format(id=str(fields.get("comment"))[:7], reason=or_not_stated(fields.get("reason")))


def or_not_stated(value: Value) -> str:
    """Return a value as text, or say that there is none. A script gets a dash."""
    return value_text(value) if value else "-" if shows_codes() else _("unspecified")


def describe_set_fields(fields: Mapping[str, Value]) -> str:
    """List the fields that a correction sets, with their new values; "" if the step sets none."""
    new_values = fields.get("set")
    if not isinstance(new_values, dict):
        return ""
    new_values = with_qualifiers(new_values)
    names = [name for name in new_values if not is_bookkeeping(name)] or list(new_values)
    removed = "-" if shows_codes() else _("removed")
    return "; ".join(
        f"{label_beside(name, value)}: {removed if value is None else code_label(name, value)}"
        for name, value in new_values.items()
        if name in names
    )


def describe_tag_or_link(kind: str, name: str, *, gone: bool) -> str:
    """Say that a tag or link was added, or with `gone` removed. A link's `name` is "relation:id"."""
    relation, _colon, other_id = name.partition(":")
    other = other_id[:_ID_DIGITS]
    if shows_codes():
        text = f"{relation_label(relation)} {other}".strip() if kind == "link" else name
        return f"{kind}: {'−' if gone else '+'} {text}"
    if kind != "link":
        return (_("tag removed: {text}") if gone else _("tag added: {text}")).format(text=name)
    text = _(_LINK_SENTENCES.get(relation, _LINK_SENTENCES["related"])).format(other=other)
    if relation and relation not in _LINK_SENTENCES:
        text += f" ({relation_label(relation)})"
    return (_("link removed: {text}") if gone else _("link added: {text}")).format(text=text)


def unit_text(unit: str) -> str:
    """Translate a unit of measure. The unit "plant" is shown as "plants", unlike the form "plant"."""
    return _("plants") if unit == "plant" else _(unit)


def amount_text(amount: str, unit: str = "") -> str:
    """Format an amount with the reader's decimal mark, so that its decimals cannot be mistaken for thousands.

    >>> amount_text("2.350", "kg"), amount_text("2.35", "kg"), amount_text("2.410", "mg"), amount_text("2.415")
    ('2 kg 350 g', '2.35 kg', '2.41 mg', '2.4150')
    """
    if ambiguous := _LIKE_THOUSANDS.fullmatch(amount):
        integer, fraction = ambiguous.groups()
        if unit in THOUSANDTHS and int(fraction):
            return f"{integer} {unit_text(unit)} {int(fraction)} {unit_text(THOUSANDTHS[unit])}"
        amount = amount.rstrip("0").rstrip(".") if fraction.endswith("0") else f"{amount}0"
    if language() != "en":
        return f"{amount.replace('.', ',')} {unit_text(unit)}".strip()
    return f"{amount} {_PLURALS[unit] if unit in _PLURALS and amount != '1' else unit_text(unit)}".strip()


def format_amount_for_reader(amount: str, unit: str = "") -> str:
    """Return `amount_text` for a person, and the amount as it is stored for a script that reads English."""
    return f"{amount} {unit_text(unit)}".strip() if shows_codes() else amount_text(amount, unit)


def item_text(item: Value, *, keeps_own_code: bool = True) -> str:
    """Format a seized drug as somebody would type it. Parsing the text gives the same substance, amount and form."""
    if not isinstance(item, dict):
        return str(item)
    code = str(item.get("substance", ""))
    name = code if keeps_own_code and code not in substance_codes() else substance_name(code, language())
    amount, unit, form = (str(item.get(part, "")) for part in ("amount", "unit", "form"))
    # typed words may lack the amount
    return " ".join(filter(None, (name, format_amount_for_reader(amount, unit), _(form)))) + qualifiers_text(
        listed_qualifiers(item)
    )


def qualifiers_text(qualifiers: Sequence[str]) -> str:
    """Format what follows a qualified value, as in " (suspected, gross)"; "" if there are no qualifiers."""
    return f" ({', '.join(map(_, qualifiers))})" if qualifiers else ""


def describe_item(item: Value) -> str:
    """Format a seized drug for a sentence. Its form is left out if it is unspecified or repeats the unit."""
    if not isinstance(item, dict):
        return str(item)
    is_unknown = item.get("form") == "unspecified" and not shows_codes()
    shown_item = item | {"form": ""} if is_unknown or item.get("unit") == item.get("form") else item
    return item_text(shown_item, keeps_own_code=shows_codes())


def name_item(item: Value) -> str:
    """Format a seized drug without its amount, as the object of an exhibit. That has a mass of its own."""
    if not isinstance(item, dict):
        return str(item)
    qualifiers: list[Value] = [word for word in listed_qualifiers(item) if word == "suspected"]
    return describe_item(item | {"amount": "", "unit": "", QUALIFIERS: qualifiers})


def stated_mass_text(drug: Mapping[str, Value]) -> str:
    """Format the mass that a person has stated for a drug, as in " = 120 g (scale)"; "" if there is none."""
    if "mass_g" not in drug or has_calculated_mass(drug):
        return ""
    source = f" ({drug['mass_from']})" if drug.get("mass_from") else ""
    return f" = {amount_text(str(drug['mass_g']), 'g')}{source}"


def time_text(value: Value) -> str:
    """Format an ISO 8601 time as somebody would type it, in Uzbekistan's zone. Anything else is returned as text."""
    try:
        return parse_iso(str(value)).astimezone(ZONE).strftime("%Y-%m-%d %H:%M")
    except ValueError, OverflowError:
        return str(value)


def _is_item(value: Mapping[str, Value]) -> bool:
    """Return whether a map is a seized drug, or the words typed for one, which may cover only its form and unit."""
    return ("substance" in value and "text" not in value) or set(value) <= {"form", "unit"}


def value_text(value: Value) -> str:
    """Format any value of a field on one line, without JSON."""
    if isinstance(value, bool) and not shows_codes():
        return _("yes") if value else _("no")
    if isinstance(value, str):
        if approximate := _APPROXIMATE_TIME.fullmatch(value):
            return value_text(approximate[1]).removesuffix(" 00:00") + qualifiers_text(["approximate"])
        return time_text(value) if len(value) > 18 and value[10:11] == "T" else value
    if isinstance(value, list):
        return ", ".join(filter(None, map(value_text, value)))  # some typed words may have been removed
    if isinstance(value, dict):
        if _is_item(value):
            return describe_item(value) + stated_mass_text(value)
        if value.keys() - {"accuracy_m"} == {"latitude", "longitude"} and not shows_codes():
            return _describe_point(value)
        return ", ".join(
            text
            if name in ("text", "name")
            else f"{label_beside(name.rpartition('.')[2], text)} {_part_text(name, text)}"
            for name, text in sorted(lines_of(value, ""), key=lambda line: line[0] != "name")
        )
    return str(value)


def _describe_point(point: Mapping[str, Value]) -> str:
    degrees = f"{point['latitude']}, {point['longitude']}"
    if "accuracy_m" not in point:
        return degrees
    return _("{degrees} (±{metres} m)").format(degrees=degrees, metres=point["accuracy_m"])


def _part_text(name: str, text: Value) -> str:
    return value_text(text) if shows_codes() else code_label(name, text)


def gist(fields: Mapping[str, Value]) -> str:
    """Join the values of a record's GIST fields into one line; "" if it has none of them."""
    shown_fields = with_qualifiers(fields)
    return "; ".join(value_text(shown_fields[name]) for name in GIST if fields.get(name))


def code_text(field: str, code: str) -> str:
    """Translate the code of a drug, a region or another field. A script gets the code itself."""
    return code if shows_codes() else page_lines(field, code)


def in_words(summary: str) -> str:
    """Translate the drugs and units in a node's summary, such as "heroin 2.5 kg, Sariosiyo".

    A script gets it unchanged.
    """
    if shows_codes():
        return summary
    return _AMOUNT.sub(_translate_amount, summary)


def _translate_amount(match: re.Match[str]) -> str:
    """Translate a match of `_AMOUNT`, unless it only looks like a drug, as "post 12 km" does."""
    code, amount, unit, qualifiers = match.groups()
    is_unlisted_drug = "_" in code and unit_of(unit)
    if code not in substance_codes() and not is_unlisted_drug:
        return match[0]
    text = f"{code_text('substance', code)} {amount_text(amount, unit)}"
    return text + qualifiers_text(qualifiers.split(", ") if qualifiers else ())


def summary_text(hit: "AnyRecordRow") -> str:
    """Return a row's summary in the reader's words. Plates come first, so that a narrow line does not cut them off.

    It starts from the node's summary, because the rows of news and boards do not have the record's fields.
    """
    type_name = str(hit.get("type"))
    vehicles = fields_of(hit).get("vehicles")
    plates = [plate for plate in vehicles if isinstance(plate, str)] if isinstance(vehicles, list) else []
    summary = in_words(str(hit.get("summary") or "")).removeprefix(f"{type_name}, ")
    kinds = () if shows_codes() else _kind_codes(type_name)
    parts = [code_label("kind", part) if part in kinds else part for part in summary.split(", ") if part not in plates]
    if not shows_codes() and _UNTITLED.match(summary) and summary.partition("=")[0] in LABELS:
        parts = [*map(_describe_assignment, parts)]
    return ", ".join([*plates, *parts])


def _describe_assignment(part: str) -> str:
    """Put a part of a summary, such as "period=2025-03-14T08:00:00+05:00", into words."""
    name, _equals, text = part.partition("=")
    return f"{label(name)} {code_label(name, text)}" if text and name in LABELS else value_text(part)


@lru_cache(maxsize=64)
def _kind_codes(type_name: str) -> tuple[str, ...]:
    """Return the codes of a type's field "kind", which a node puts into summaries untranslated."""
    properties = type_schema(type_name)["properties"] if type_name in type_names() else {}
    return tuple(resolve(properties.get("kind", {})).get("enum", ()))


def page_lines(field: str, value: Value) -> str:
    """Format a field's value on several lines: one for each element of a list, and for each named part of a map."""
    if value is None:
        return _("removed")
    if is_own(field):
        return "\n".join(_own_lines(value))
    if isinstance(value, list):
        return "\n".join(filter(None, (page_lines(field, element) for element in value)))
    if isinstance(value, dict):
        if [*value] == ["text"]:
            return value_text(value)
        if not _is_item(value):
            return "\n".join(f"{label_beside(name, part)}: {_part_text(name, part)}" for name, part in value.items())
        named_parts = MAIN_PARTS | MASS_PARTS
        other_parts = [
            f"{label(name)} {_part_text(name, element)}" for name, element in value.items() if name not in named_parts
        ]
        return ", ".join([describe_item(value) + stated_mass_text(value), *other_parts])
    return code_label("region" if field == "regions" else field, value)
