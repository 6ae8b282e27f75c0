"""The texts on which two commits are compared: the tests' literals, and the words that hamkor knows in phrases."""

import ast
import random
import re
import tomllib

from tests.support.paths import ROOT

WORDS = ROOT / "ledger" / "search" / "language" / "words"
_CHARS_MAX = 160
_FRAMES = (
    "героин {} 5 г", "{} героин 5 г", "героин 5 г {}", "nasha {} 2 kg", "3 {} opiy 20 g {}", "трамадол 200 мг {} 3 {}",
    "{} 5 g", "опий {} {} 2 кг", "{} 14 марта", "вчера {} 9", "{} 23:30", "2 {} назад", "kecha {} 8 da", "до {}",
    "2 {}", "{} {}", "героин {} {}", "опий {} Навои", "героин за 3 {}", "{} 2024", "geroin mart {}", "{} Навои",
    "Navoiy {}", "{} Ойбек", "Таджикистан {}, Гулистан", "Каримов Олим {} 1985", "Karimov Olim 05.07.1985 {}",
    "{} 01A123BC", "01A123BC {}", "наркотики {} {}",
)  # fmt: skip
_ENDINGS = ("", "", "", "а", "ой", "ом", "ые", "lar", "da", "dan", "i")


def list_literals():
    """Return every short line of text in the tests, and each cell of those that are tables."""
    texts = set()
    for path in (ROOT / "tests").rglob("*.py"):
        nodes = ast.walk(ast.parse(path.read_text()))
        texts.update(node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str))
    texts.update(path.read_text() for path in (ROOT / "tests" / "bench" / "wording_values").iterdir())
    lines = {cell.strip() for text in texts for line in text.splitlines() for cell in (line, *line.split(" | "))}
    return sorted(line for line in lines if 0 < len(line) <= _CHARS_MAX and line.isprintable())


def list_entries(table):
    """Return the entries of a word file or of one of its groups, as they are written."""
    if isinstance(table, str):
        return [entry.strip() for entry in re.split("[,\n]", table) if entry.strip()]
    return [entry for part in table.values() for entry in list_entries(part)]


def generate_phrases(count, seed):
    files = [tomllib.loads(path.read_text()) for path in sorted(WORDS.glob("*.toml"))]
    groups = [list_entries(group) for file in files for group in file.values()]
    dice = random.Random(seed)

    def pick_word():
        return re.sub(r"\*|-(?= |$)", lambda _sign: dice.choice(_ENDINGS), dice.choice(dice.choice(groups)))

    return [dice.choice(_FRAMES).format(pick_word(), pick_word()) for _ in range(count)]
