"""The word files are well formed, and an edit in them changes nothing that is stored or sent."""

import json
import re
import subprocess
import sys
import tomllib
from collections import defaultdict
from hashlib import sha256
from itertools import combinations
from pathlib import Path

import pytest

from ledger.search.language.folding import fold
from ledger.search.language.word_lists import ENDINGS, FOLDER, expand, list_entries, read_sections
from ledger.search.sqlite.projection import SCHEMA_VERSION
from tests.support.paths import ROOT

HIT_FORMS = "3a181383919c9f67"
INDEX_TERMS = {54: "5456a7ea5dbe258e"}  # by SCHEMA_VERSION


def list_groups():
    return sorted({group for sections in read_sections().values() for group in sections})


def fail_with(faults, advice):
    if faults:
        pytest.fail("\n".join([*faults, advice]), pytrace=False)


@pytest.mark.parametrize("path", sorted(FOLDER.iterdir()), ids=lambda path: path.name)
def test_file_is_toml_with_each_group_at_the_start_of_a_line(path):
    try:
        groups = tomllib.loads(path.read_text("utf-8-sig"))
    except (tomllib.TOMLDecodeError, UnicodeDecodeError) as error:
        pytest.fail(f"{path.name} must be TOML in UTF-8: {error}", pytrace=False)
    assert groups == {group: tomllib.loads(text) for group, text in read_sections()[path.stem].items()}


def test_entries_are_words_with_known_endings():
    faults = [
        f"{entry.language}.toml [{group}] {entry.key}: {entry.text}"
        for group in list_groups()
        for entry in list_entries(group)
        if (entry.key != "words" and (entry.language, entry.key) not in ENDINGS)
        or (entry.key != "words" and re.search(r"[*-]$", entry.text))
        or (entry.key == "adjectives" and not entry.text.endswith(("ый", "ий", "ой")))
        or not re.fullmatch(r"[a-z0-9./-]+\*?(?: [a-z0-9./-]+\*?)*", fold(entry.text))
    ]
    fail_with(faults, "The head of each file says which keys and signs it may have. An adjective is masculine.")


def test_each_group_has_a_sentence_and_an_example_with_one_of_its_words():
    faults = []
    for language, sections in read_sections().items():
        for group, text in sections.items():
            comment = re.match(r"\s*(?:# .*\n)*?# .*\.\n# Example: (.+)", text)
            if not (comment and re.search(expand(f"@{group}:{language}"), fold(comment[1]))):
                faults.append(f"{language}.toml [{group}]")
    fail_with(faults, 'Under its name, a group needs "# A sentence." and "# Example: a phrase with one of its words".')


def test_source_and_files_name_the_same_groups():
    texts = [path.read_text() for folder in ("ledger", "node") for path in (ROOT / folder).rglob("*.py")]
    source = "\n".join(text for text in texts if "word_lists import" in text)
    groups = "|".join(list_groups())
    names = set(re.findall(rf'(?:[@%]|"(?=[a-z_.:]+"))((?:{groups})\b(?:\.[a-z_]+)?(?::[a-z][a-z]\b)?)', source))
    assert all(map(list_entries, names))
    unused = {
        f"{entry.language}.toml [{group}] {entry.meaning}"
        for group in list_groups()
        for entry in list_entries(group)
        if names.isdisjoint((group, f"{group}:{entry.language}"))
        and names.isdisjoint((f"{group}.{entry.meaning}", f"{group}.{entry.meaning}:{entry.language}"))
        and not (group == "period_unit" and "@period_unit.{name}" in source)
    }
    fail_with(sorted(unused), "No reader asks for these. Spell a group and its keys as the other files do.")


def test_words_that_fold_alike_mean_the_same_or_are_declared():
    meanings = defaultdict(lambda: defaultdict(set))
    for group in list_groups():
        for entry in list_entries(group):
            word = entry.text.rstrip("*-").casefold()
            meanings[fold(word)][f"{word} ({entry.language})"].add((group, entry.meaning))
    alike = {
        " = ".join(pair)
        for words in meanings.values()
        for pair in combinations(sorted(words), 2)
        if words[pair[0]].isdisjoint(words[pair[1]])
    }
    declared = Path(__file__).with_name("alike.txt").read_text("utf-8-sig").splitlines()
    advice = "hamkor cannot tell these apart. If each does no harm in the other's place, add the line to alike.txt."
    fail_with(sorted(alike.difference(declared)), advice)


def digest_effects(reader, folder):
    """Return a digest of those answers of a reader that would be others if the word files had no words."""
    for path in FOLDER.iterdir():
        without_words = re.sub(r'= ("""[^"]*"""|"[^"]*")', '= "qqqq"', path.read_text("utf-8-sig"))
        (folder / path.name).write_text(without_words)
    command = [sys.executable, "-m", "tests.words.effects", reader]
    answers = json.loads(subprocess.check_output(command, cwd=ROOT))
    without = json.loads(subprocess.check_output([*command, folder], input=json.dumps([*answers]).encode(), cwd=ROOT))
    effects = sorted((text, answer) for text, answer in answers.items() if answer != without[text])
    assert effects
    return sha256(repr(effects).encode()).hexdigest()[:16]


def test_no_edit_changes_a_form_of_hit(tmp_path):
    advice = "released nodes would not recognise these targets; take the word back"
    assert digest_effects("hit_forms", tmp_path) == HIT_FORMS, advice


def test_index_terms_change_only_with_the_schema_version(tmp_path):
    advice = "raise SCHEMA_VERSION, and add its digest to INDEX_TERMS"
    assert digest_effects("index_terms", tmp_path) == INDEX_TERMS.get(SCHEMA_VERSION), advice
