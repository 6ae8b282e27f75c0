"""How many amounts, times and places in the wording of press releases `add` reads without a question.

Run it as `python -m tests.bench.wording`. The values are in `wording_values/`, as `field | text | answer`. They follow
releases by police and customs, were written for this test, and are model-labelled. `random.Random(102)`
shuffled them into two halves, of which `held_back.txt` was not used while the readers were written.
"""

from collections import Counter
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any, Literal, NamedTuple

from keys.errors import UsageError
from ledger.records.qualifiers import listed_qualifiers, split_tag, with_qualifiers
from node.app.forms.normalize import record_filler
from protocol.schema import record_problems
from tests.support.typed_seizure import ITEM, OWNER, nobody

HALVES = ("development", "held_back")
_NOW_MS = round(datetime.fromisoformat("2025-11-20T15:00:00+05:00").timestamp() * 1000)


class WordingResult(NamedTuple):
    verdict: Literal["right", "unread", "wrong"]  # "unread" is a question or a refusal
    text: str
    reading: str


def read_half(half: str) -> Iterator[WordingResult]:
    for line in (Path(__file__).with_name("wording_values") / f"{half}.txt").read_text("utf-8").splitlines():
        field, rest = line.split(" | ", 1)
        text, answer = rest.rsplit(" | ", 1)
        try:
            reading = _read("seized_at" if field == "time" else field, text)
        except UsageError as error:
            yield WordingResult("unread", text, str(error))
        else:
            yield WordingResult("right" if reading == answer else "wrong", text, reading)


def _read(field: str, text: str) -> str:
    """Return what a script signs for a text, in the form of the answers. Raises UsageError."""
    fill = record_filler("seizure", OWNER, _NOW_MS, nobody, typed=True, keep=lambda _text: None)
    record = fill({"seized_at": "2025-03-14", "region": "UZ-NW", "items": [ITEM], field: text})
    if problems := record_problems("seizure", record):
        raise UsageError(str(problems))
    value: Any = with_qualifiers(record)[field]
    if field == "items":
        return "; ".join(map(_describe_drug, value))
    plain, qualifiers = split_tag(value)
    return " ".join([plain[:16].removesuffix("T00:00"), *qualifiers])


def _describe_drug(drug: dict[str, Any]) -> str:
    amount = (drug["mass_g"], "g") if "mass_g" in drug else (drug["amount"], drug["unit"])
    return " ".join([drug["substance"], *amount, *listed_qualifiers(drug)])


def main() -> None:
    for half in HALVES:
        results = [*read_half(half)]
        print(half, dict(Counter(result.verdict for result in results)))
        for result in results:
            if result.verdict != "right":
                print(f"  {result.verdict}: {result.text}: {result.reading}")


if __name__ == "__main__":
    main()
