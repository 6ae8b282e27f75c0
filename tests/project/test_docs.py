"""Check that the links and `make` targets in Markdown files exist, and that the manual is short and has every label."""

import os
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

from tests.support.catalogues import translated
from tests.support.paths import ROOT

GENERATED_FOLDERS = {"node_modules", "build", "dist", "__pycache__"}
FENCED_CODE = re.compile(r"^ *```.*?^ *```", re.DOTALL | re.MULTILINE)
INDENTED_CODE = re.compile(r"^ {4}.*", re.MULTILINE)
INLINE_CODE = re.compile(r"`[^`]+`")
LINK = re.compile(r"\]\(([^)\s]+)[^)]*\)|^\[[^\]]+\]: +(\S+)|\b(?:src|href)=\"([^\"]+)\"", re.MULTILINE)
MAKE = re.compile(r"(?:^|[`$;&]|\bsudo)\s*make +(?:-\w+ +)*([a-z][\w-]*)", re.MULTILINE)

MANUAL_WORDS_MAX = 54_000
GUIDE_WORDS_MAX = 2_900
CHANGELOG_WORDS_MAX = 2_800
PRINTED_BY_A_PROGRAM = {"docs/reference.md"}  # It counts towards the total, but is not a guide.

CAPITALS = re.compile(r"\b[A-Z]{2,}(?:,? [A-Z]+)*\b")
# Words that messages write in capitals although they are no labels.
ABBREVIATIONS = """
    AMBER BC BY CC CEXF CRDT CSV DNS DU GB HTML HTTP IMEI IMSI ISO JSON KB LF LMDB MB MISP PEM PNG QR RED SHA SIM SPEC
    SSH STRICT SU TCP TJ TLP TLS TOML LSD UNODC USB UTC UTF UZ VIN VPN WGS XML
"""
PLACEHOLDERS = """
    ADDRESS AGENCY ALERT CARD CHARTER COLUMN DATE DIR FIELD FILE GRAMS HOST ID KEY KM LAT LATITUDE LON LONGITUDE NAME
    NEW NUMBER OLD ONE OTHER PASSWORD PLATE PORT PROPOSAL QUERY TEXT TIME TYPE UNIT USER VALUE WHO WORD WORDS
"""
OTHER_WORDS = "BEGIN END HAMKOR EDITOR HOME LANG TMPDIR NOT"
NOT_LABELS = {*ABBREVIATIONS.split(), *PLACEHOLDERS.split(), *OTHER_WORDS.split()}
# The catalogue has these in small letters, and the program prints them in capitals.
CAPITALISED_WHEN_PRINTED = {
    "Alert in force",
    "Possibly wanted",
    "Only mentioned in an alert",
    "flash",
    "immediate",
    "priority",
}


def markdown_files() -> Iterator[str]:
    for folder, subfolders, names in os.walk(ROOT):
        subfolders[:] = [name for name in subfolders if not name.startswith(".") and name not in GENERATED_FOLDERS]
        yield from (Path(folder, name).relative_to(ROOT).as_posix() for name in names if name.endswith(".md"))


PAGES = sorted(markdown_files())


def anchors(page: Path) -> set[str]:
    """Return the anchors of a page's headings, named as GitHub names them."""
    headings = re.findall(r"^#+ +(.*?) *$", FENCED_CODE.sub("", page.read_text()), re.MULTILINE)
    titles = (re.sub(r"\]\([^)]*\)", "", heading) for heading in headings)
    counts = Counter(re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in titles)
    return {f"{name}-{repeat}" if repeat else name for name, count in counts.items() for repeat in range(count)}


def broken_links(page: Path) -> list[str]:
    """Return the relative links of a page whose file or heading does not exist."""
    prose = INLINE_CODE.sub("", FENCED_CODE.sub("", page.read_text()))
    broken = []
    for link in map("".join, LINK.findall(prose)):
        if re.match(r"[a-z]+:", link):
            continue
        path, _, anchor = unquote(link).partition("#")
        target = page.parent / path if path else page
        if not target.exists() or (anchor and target.suffix == ".md" and anchor not in anchors(target)):
            broken.append(link)
    return broken


def named_make_targets(text: str) -> set[str]:
    """Return the targets of the `make` commands in a page's code. In prose, "make" is an ordinary word."""
    prose = FENCED_CODE.sub("", text)
    code = [*FENCED_CODE.findall(text), *INDENTED_CODE.findall(prose), *INLINE_CODE.findall(prose)]
    return {target for snippet in code for target in MAKE.findall(snippet)}


def test_pages_are_found_in_all_folders() -> None:
    assert {"README.md", "docs/setup.md", "protocol/SPEC.md"} <= set(PAGES)


def test_links_lead_to_existing_files_and_headings() -> None:
    assert {page: links for page in PAGES if (links := broken_links(ROOT / page))} == {}


def test_named_make_targets_exist() -> None:
    rules = re.findall(r"^([a-z][\w -]*):(?!=)", (ROOT / "Makefile").read_text(), re.MULTILINE)
    targets = {target for rule in rules for target in rule.split()}
    for page in PAGES:
        assert named_make_targets((ROOT / page).read_text()) <= targets, page


def words_of_the_manual() -> dict[str, int]:
    """Return the length of each page as `wc -w` counts it. The design decisions are not part of the manual."""
    pages = [page for page in PAGES if re.fullmatch(r"(README|CHANGELOG|docs/[^/]+)\.md", page)]
    return {page: len((ROOT / page).read_text().split()) for page in pages}


def test_manual_stays_within_its_budget() -> None:
    words = words_of_the_manual()
    assert {"README.md", "CHANGELOG.md", "docs/setup.md", *PRINTED_BY_A_PROGRAM} <= set(words)
    assert sum(words.values()) <= MANUAL_WORDS_MAX
    assert words["CHANGELOG.md"] <= CHANGELOG_WORDS_MAX


def test_no_guide_is_too_long() -> None:
    guides = {page: count for page, count in words_of_the_manual().items() if page not in PRINTED_BY_A_PROGRAM}
    assert {page: count for page, count in guides.items() if count > GUIDE_WORDS_MAX} == {}


def test_every_page_is_linked_from_the_readme() -> None:
    linked = set(map("".join, LINK.findall((ROOT / "README.md").read_text())))
    assert set(words_of_the_manual()) - linked == {"README.md"}


def labels_in(text: str) -> set[str]:
    return {phrase for phrase in CAPITALS.findall(text) if not set(re.findall(r"\w+", phrase)) <= NOT_LABELS}


def labels_of_the_product() -> set[str]:
    labels = set()
    for message in translated("ru"):
        forms = [message.id] if isinstance(message.id, str) else message.id
        for text in forms:
            labels |= labels_in(text.upper() if text in CAPITALISED_WHEN_PRINTED else text)
    return labels


def test_table_of_labels_explains_every_label_of_the_product_and_no_other() -> None:
    page = (ROOT / "docs/labels.md").read_text()
    first_cells_of_full_rows = re.findall(r"^\| (.+) \| .+ \| .+ \|$", page, re.MULTILINE)
    assert labels_in("\n".join(first_cells_of_full_rows)) == labels_of_the_product()


def test_labels_are_told_from_abbreviations_and_placeholders() -> None:
    message = "NOT SENT: do NOT use TLP RED or --to WHO. A step is SIGNED, BUT NOT ATTESTED."
    assert labels_in(message) == {"NOT SENT", "SIGNED, BUT NOT ATTESTED"}


def test_missing_files_and_headings_are_reported(tmp_path: Path) -> None:
    (tmp_path / "other.md").write_text("# A.5 The `status` command\n## Twice\n## Twice\n```sh\n# comment\n```\n")
    page = tmp_path / "page.md"
    page.write_text(
        "# Top\n"
        "[a](other.md#a5-the-status-command) [b](other.md#twice-1) [c](#top) [d](https://example.org/x) `[e](code)`\n"
        "[f](gone.md) ![g](gone.png) [h](other.md#comment) [i](#bottom)\n"
        "[j]: missing.md\n"
    )
    assert broken_links(page) == ["gone.md", "gone.png", "other.md#comment", "#bottom", "missing.md"]


def test_make_targets_are_read_from_code_and_not_from_prose() -> None:
    text = "To make sure, run `make one`.\n\n    make two  # to make more\n\n"
    text += "```console\n$ make -s three && make four\n```\n"
    assert named_make_targets(text) == {"one", "two", "three", "four"}
