"""How many amounts, times and places in the wording of press releases `add` reads without a question.

Run it as `python -m tests.bench.wording`. The values are in `wording_values/`, as `field | text | answer`. They follow
releases by police and customs, were written for this test, and are model-labelled. `random.Random(102)`
shuffled them into two halves, of which `held_back.txt` was not used while the readers were written.
"""

from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Literal, NamedTuple

from keys.errors import UsageError
from tests.answers.readers import read_items, read_region, read_time

HALVES = ("development", "held_back")
_READERS = {"items": read_items, "time": read_time, "region": read_region}


class WordingResult(NamedTuple):
    verdict: Literal["right", "unread", "wrong"]  # "unread" is a question or a refusal
    text: str
    reading: str


def read_half(half: str) -> Iterator[WordingResult]:
    for line in (Path(__file__).with_name("wording_values") / f"{half}.txt").read_text().splitlines():
        field, rest = line.split(" | ", 1)
        text, answer = rest.rsplit(" | ", 1)
        try:
            reading = _READERS[field](text)
        except UsageError as error:
            yield WordingResult("unread", text, str(error))
        else:
            yield WordingResult("right" if reading == answer else "wrong", text, reading)


def main() -> None:
    for half in HALVES:
        results = [*read_half(half)]
        print(half, dict(Counter(result.verdict for result in results)))
        for result in results:
            if result.verdict != "right":
                print(f"  {result.verdict}: {result.text}: {result.reading}")


if __name__ == "__main__":
    main()
