"""`make answers SINCE=COMMIT`: list each text that a reader of wording answers otherwise than at that commit."""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from tests.answers import readers
from tests.answers.texts import generate_phrases, list_literals
from tests.support.paths import ROOT
from tests.support.released import released_program


def record_answers(program, texts):
    environment = os.environ | {"PYTHONPATH": str(program), "PYTHONHASHSEED": "0", "HAMKOR_LANG": "en"}
    command = [sys.executable, "-P", readers.__file__]
    return json.loads(subprocess.check_output(command, input=json.dumps(texts), env=environment, text=True))


def list_differences(texts, earlier_answers, answers):
    for text, *both in zip(texts, earlier_answers, answers, strict=True):
        for reader, earlier, answer in zip(readers.READERS, *both, strict=True):
            if earlier != answer:
                yield f"{reader}: {text}\n  was: {earlier}\n  is:  {answer}"


def main():
    parser = argparse.ArgumentParser(prog="make answers", description=__doc__)
    parser.add_argument("commit")
    parser.add_argument("--count", type=int, default=20_000, help="generated phrases")
    parser.add_argument("--seed", type=int, default=1)
    args = parser.parse_args()
    texts = [*list_literals(), *generate_phrases(args.count, args.seed)]
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor() as pool:
        programs = released_program(Path(folder), args.commit), ROOT
        differences = [*list_differences(texts, *pool.map(partial(record_answers, texts=texts), programs))]
    print(*differences, f"{len(texts)} texts, {len(differences)} other answers", sep="\n")
    return 1 if differences else 0


if __name__ == "__main__":
    sys.exit(main())
