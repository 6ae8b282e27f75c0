"""Prints what a reader answers for each word that it may consult, in a few phrases.

python -m tests.words.effects READER           by the product's word files
python -m tests.words.effects READER FOLDER    by others, for the JSON list of phrases on the input
"""

import json
import re
import sys
from pathlib import Path

from ledger.search.language import word_lists
from tests.answers.readers import answer

FRAMES = (
    "Каримов Олим {} 05.07.1985", "Каримов Олим 5 {} 1985", "Каримов Олим 2010, 1985 {}", "Каримов {} 1985 Олим",
    "Каримов Олим 1985 {} 1990", "Каримов Олим 1985, {} 2010", "{} 90 123 45 67",
)  # fmt: skip


def answer_for_consulted_words(reader):
    """A word may lead the reader to further groups, whose words are then tried too."""
    words, answers, list_entries = {"word"}, {}, word_lists.list_entries

    def note_entries(name):
        words.update(re.sub(r"[*-](?= |$)", "a", entry.text) for entry in list_entries(name))
        return list_entries(name)

    word_lists.list_entries = note_entries
    while texts := {frame.format(word) for word in words for frame in FRAMES} - answers.keys():
        answers |= {text: answer(reader, text) for text in texts}
    return answers


def main(reader, folder=None):
    if folder is None:
        return answer_for_consulted_words(reader)
    word_lists.FOLDER = Path(folder)
    return {text: answer(reader, text) for text in json.load(sys.stdin)}


if __name__ == "__main__":
    json.dump(main(*sys.argv[1:]), sys.stdout)
