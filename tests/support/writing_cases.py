"""Command lines for every writing command, each with the state at which it aims."""

from collections.abc import Callable
from typing import NamedTuple

from tests.support.record_examples import example_words

PLATE = "01A555AA"
GIVE = "evidence give {id} --to scc-hq --seal A1 --mass 24350"
PROPOSE = ("fix {id} precedence=flash", "Tosheva")
TRANSFER = ("case give {id} scc-hq Theirs", "Karimov")
CONFLICT = ("two officers correct the instruction apart", "")
TABLE = "plate,make\n01A777BC,MAN\n"
MAP = '[fields]\nplate = "plate"\nmake = "make"\n'


class Case(NamedTuple):
    """A command line on a record of a type. {id} is that record, and {other} is another one of its type."""

    type: str
    line: str
    aim: Callable | None = None  # tells from the record, as `show` gives it, whether the state holds
    by: str = "Karimov"
    first: tuple[str, str] | None = None  # a command and its officer, while the record is still current
    more: str = ""  # for the command that writes the record


def has(name, value):
    return lambda record: record["fields"].get(name) == value


def is_told(record):
    return any(step["type"] == "tell" for step in record["steps"])


def is_reply(step):
    return step["type"] == "reply"


def is_wanted(record):
    return PLATE in record["wanted"]


CASES = {
    "add": [Case("case", f"add case {example_words('case')}")],
    "new": [Case("case", f"new case {example_words('case')}")],
    "case open": [Case("case", "case open Burgut")],
    "case add": [Case("case", "case add {id} {other}")],
    "case remove": [Case("case", "case remove {id} {other}", first=("case add {id} {other}", "Karimov"))],
    "case give": [Case("case", TRANSFER[0])],
    "case withdraw": [Case("case", "case withdraw {id} Mistaken", first=TRANSFER)],
    "case decline": [Case("case", "case decline {id} Busy", by="Tosheva", first=TRANSFER)],
    "case take": [Case("case", "case take {id}", by="Tosheva", first=TRANSFER)],
    "case close": [Case("case", "case close {id} Done --allow open-items")],
    "seizure": [Case("seizure", f"seizure {example_words('seizure')}")],
    "asset add": [Case("asset", f"asset add {example_words('asset')}")],
    "roster add": [Case("roster", f"roster add {example_words('roster')}")],
    "sitrep add": [Case("sitrep", f"sitrep add {example_words('sitrep')}")],
    "sop publish": [Case("sop", "sop publish --title Seals --version-of 2 --to all")],
    "op add": [Case("operation", "op add --kind search --from now --to +2h --at 38.4,67.9 --radius 900")],
    "review terms": [Case("retention", "review terms person --months 12")],
    "ask": [Case("rfi", "ask scc-hq Who?")],
    "rfi new": [Case("rfi", "rfi new --to scc-hq Who?")],
    "import": [Case("vehicle", "import table.csv --type vehicle --yes")],
    "fix": [
        Case("alert", f"fix {{id}} targets+={PLATE}", is_wanted),
        Case("alert", "fix {id} instruction=Wait", has("instruction", "Wait")),
        Case(
            "alert",
            "fix {id} valid_until=2086-01-01",
            lambda record: "01B204CA" in record["wanted"],
            first=("fix {id} valid_until=+1d", "Karimov"),
        ),
        Case("alert", "fix {id} precedence=flash", by="Tosheva"),
        Case("seizure", "fix {id} seized_at=23:10", has("seized_at", "2026-03-14T23:10:00+05:00")),
        Case("seizure", "fix {id} 'items[0].amount=24,41' region=Бухара", has("region", "UZ-BU")),
        Case("seizure", "fix {id} --unset place", has("place", None)),
        Case("seizure", "fix {id} --unset plase", has("place", None)),
        Case("intel", "fix {id} phones=901234567", has("phones", ["+998901234567"])),
        Case(
            "asset",
            "fix {id} holder_unit=imt-4",
            has("holder_unit", "imt-4"),
            first=("asset move {id} --unit scc-hq", "Karimov"),
        ),
        Case("operation", "fix {id} window.to=07:30", lambda record: "07:30" in record["fields"]["window"]["to"]),
    ],
    "accept": [
        Case("alert", "accept {id}", first=PROPOSE),
        Case("alert", "accept {id} --decline no", first=PROPOSE),
        Case("alert", "accept {id}", by="Tosheva", first=PROPOSE),
    ],
    "conflicts": [
        Case("alert", "conflicts {id} --take headline=1"),
        Case("alert", "conflicts {id} --take instruction=1", first=CONFLICT),
    ],
    "comment": [Case("alert", "comment {id} Seen")],
    "attach": [Case("alert", "attach {id} table.csv")],
    "tag": [
        Case("alert", "tag {id} konvoy", lambda record: "konvoy" in record["tags"]),
        Case(
            "alert", "tag {id} --remove konvoy", lambda record: not record["tags"], first=("tag {id} konvoy", "Tosheva")
        ),
        Case(
            "alert",
            "tag {id} --remove konvoy",
            lambda record: not record["tags"],
            "Tosheva",
            ("tag {id} konvoy", "Karimov"),
        ),
    ],
    "link": [
        Case("case", "link {id} {other}", lambda record: bool(record["links"])),
        *(
            Case(
                "case",
                "link {id} {other} --remove",
                lambda record: not record["links"] + record["linked_from"],
                by,
                (first, "Karimov"),
            )
            for first in ("link {id} {other}", "link {other} {id}", "link {id} {other} --relation part_of")
            for by in ("Karimov", "Tosheva")
        ),
    ],
    "same": [
        Case("seizure", "same {id} {other}", lambda record: bool(record["links"])),
        Case(
            "seizure",
            "same {id} {other} --remove",
            lambda record: not record["links"],
            first=("same {other} {id}", "Karimov"),
        ),
    ],
    "retract": [
        Case("alert", "retract {id} Wrong", lambda record: bool(record["retracted"])),
        Case("alert", "retract {id} --undo", lambda record: not record["retracted"]),
    ],
    "step": [
        Case("intel", "step {id} grade source_grade=A info_grade=1 reason=Confirmed"),
        Case(
            "intel",
            "step {id} review reason=Needed review_at=2086-01-01",
            lambda record: "reviewed" in record,
            "Tosheva",
        ),
        Case("alert", "step {id} decline proposal=00", lambda record: not record["proposals"], first=PROPOSE),
    ],
    "review keep": [Case("intel", "review keep {id} --reason Needed")],
    "alert send": [
        Case("alert", "alert send --to all Stop"),
        Case("alert", f"alert send --update {{id}} --target {PLATE}"),
    ],
    "alert cancel": [
        Case("alert", "alert cancel {id} Found", lambda record: "01B204CA" not in record["wanted"]),
        Case("alert", "alert cancel {id} --undo", lambda record: record.get("end", {}).get("cause") != "cancelled"),
    ],
    "alert ack": [
        Case(
            "alert", "alert ack {id}", lambda record: any(step["type"] == "ack" for step in record["steps"]), "Tosheva"
        )
    ],
    "alert sighting": [Case("alert", "alert sighting {id} stopped --place Boysun", by="Tosheva")],
    "sop ack": [Case("sop", "sop ack {id}", lambda record: bool(record["steps"]), "Tosheva")],
    "rfi ack": [Case("rfi", "rfi ack {id}", lambda record: bool(record["steps"]), "Tosheva")],
    "reply": [Case("rfi", "reply {id} Nobody", by="Tosheva")],
    "rfi reply": [Case("rfi", "rfi reply {id} Nobody", by="Tosheva")],
    "rfi refuse": [Case("rfi", "rfi refuse {id} Secret", by="Tosheva")],
    "rfi delay": [Case("rfi", "rfi delay {id} Busy --until +2d", by="Tosheva")],
    "rfi task": [Case("case", "rfi task --case {id} --to scc-hq,imt-4 Search")],
    "rfi done": [
        Case("rfi", "rfi done {id}", lambda record: any(map(is_reply, record["steps"])), "Tosheva", more="kind=task")
    ],
    "evidence record": [Case("evidence", "evidence record {id} --what sampled --seal A2 --mass 24345 --used 5")],
    "evidence result": [
        Case("evidence", "evidence result {id} --substance heroin --left 24345 --used 5 --report X-17"),
    ],
    "evidence give": [Case("evidence", GIVE), Case("evidence", GIVE, by="Tosheva")],
    "evidence take": [
        Case("evidence", "evidence take {id} --seal A1 --mass 24350", by="Tosheva", first=(GIVE, "Karimov"))
    ],
    "evidence withdraw": [Case("evidence", "evidence withdraw {id} --reason Mistaken", first=(GIVE, "Karimov"))],
    "evidence decline": [
        Case("evidence", "evidence decline {id} --reason Broken", by="Tosheva", first=(GIVE, "Karimov"))
    ],
    "asset move": [Case("asset", "asset move {id} --unit scc-hq", has("holder_unit", "scc-hq"))],
    "asset service": [Case("asset", "asset service {id} --condition broken")],
    "tell": [
        Case("case", "tell {id} --to scc --yes"),
        Case("case", "tell {id} --to scc-hq --yes", is_told, more="--to mia-hq --yes"),
    ],
    "erase": [Case("case", "erase {id} --reason Unlawful --yes")],
    "review erase": [Case("case", "review erase {id} --reason Old --yes")],
}
