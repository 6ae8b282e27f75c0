"""References to SPEC.md lead somewhere, and none within it points forward."""

import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
SPEC = (ROOT / "protocol" / "SPEC.md").read_text()
NUMBER = r"(?:\d+|[A-Z])(?:\.\d+)*\b"
CONTENTS, *_PARTS = re.split(rf"(?m)^##+ ({NUMBER}) ", SPEC)
SECTIONS = _PARTS[::2]
TEXTS = {number: text.partition("\n")[2] for number, text in zip(SECTIONS, _PARTS[1::2], strict=True)}  # without titles
CITED = re.compile(rf"SPEC(?:\.md)?,?(?: section)?\s+§?({NUMBER}(?:(?:,| and| to)\s+{NUMBER})*)")


def test_sections_ascend() -> None:
    order = [[int(part) if part.isdigit() else 1000 + ord(part) for part in one.split(".")] for one in SECTIONS]
    assert order == sorted(order)
    assert len(set(SECTIONS)) == len(SECTIONS) == len(re.findall(r"(?m)^##", SPEC))


def test_section_refers_only_to_what_stands_before_it() -> None:
    assert set(re.findall(f"§({NUMBER})", CONTENTS)) <= set(SECTIONS)
    wrong = [
        (SECTIONS[index], cited) for index, text in enumerate(_PARTS[1::2])
        for cited in re.findall(f"§({NUMBER})", text) if cited not in SECTIONS[: index + 1]
    ]  # fmt: skip
    assert wrong == []
    assert re.findall(r" \(\d+\.\d[\d., ]*\)", SPEC) == [], "write § before the number of a section"


def test_code_and_pages_cite_sections_that_exist() -> None:
    folders = ("keys", "ledger", "node", "protocol", "sim", "tests")
    paths = [*ROOT.glob("*.md"), *(path for folder in folders for path in (ROOT / folder).rglob("*"))]
    cited = [
        (str(path.relative_to(ROOT)), number) for path in paths
        if path.suffix in (".py", ".md", ".mjs", ".po") and "node_modules" not in path.parts
        for numbers in CITED.findall(path.read_text()) for number in re.findall(NUMBER, numbers)
    ]  # fmt: skip
    assert len(cited) > 100
    assert [(path, number) for path, number in cited if number not in SECTIONS] == []


def test_every_file_of_vectors_is_named_and_exists() -> None:
    named = {name for line in re.findall(r"Vectors.*", SPEC) for name in re.findall(r"`(\w+\.json)`", line)}
    assert named == {path.name for path in (ROOT / "protocol" / "vectors").glob("*.json")}
