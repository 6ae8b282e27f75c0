"""Scans the sheets of an xlsx workbook (ECMA-376, part 1, section 18.3)."""

import posixpath
from collections.abc import Mapping
from collections.abc import Set as AbstractSet
from itertools import chain, pairwise
from typing import Final
from xml.parsers import expat
from zipfile import ZipFile

from node.app.tables.workbooks.layout import (
    BUILT_IN_FORMATS,
    NO_RESULT,
    STRUCK_OR_RAISED,
    UNKNOWN_ERROR,
    SheetLayout,
    blocks_of,
    column_index,
    format_word,
    parse_xml,
)

_DIGITS: Final = "0123456789"
_TRUE: Final = ("1", "true")
_INDEX_BYTES_MAX: Final = 16 << 20  # of a file that only lists other files


def sheet_members(archive: ZipFile) -> dict[str, str]:
    """Return the archive's file for each sheet's name, in the workbook's order."""
    workbook = workbook_member(archive)
    targets = relationships(archive, workbook)
    members = {}
    for attributes in _elements(archive, workbook, "sheet"):
        relationship = next((value for name, value in attributes.items() if name.endswith(":id")), "")
        members[attributes.get("name", "")] = targets.get(relationship, "")
    return members


def workbook_member(archive: ZipFile) -> str:
    """Return the archive's main file, which is nearly always xl/workbook.xml, or xl/workbook.bin in xlsb."""
    names = _members_by_lower_name(archive)
    usual = [names[name] for name in ("xl/workbook.xml", "xl/workbook.bin") if name in names]
    others = [name for lower_name, name in names.items() if posixpath.basename(lower_name) == "workbook.xml"]
    return next(iter(usual + others), "")


def relationships(archive: ZipFile, member: str) -> dict[str, str]:
    """Return the archive's files that `member` refers to, by their ids. Those that are missing are left out."""
    names = _members_by_lower_name(archive)
    folder, name = posixpath.split(member.replace("\\", "/"))
    targets: dict[str, str] = {}
    listing = names[posixpath.join(folder, "_rels", f"{name}.rels").lower()]
    for attributes in _elements(archive, listing, "Relationship"):
        target = attributes.get("Target", "").replace("\\", "/").lower()
        for path in (posixpath.normpath(posixpath.join(folder.lower(), target)).lstrip("/"), target):
            if path in names:
                targets.setdefault(attributes.get("Id", ""), names[path])
    return targets


def _members_by_lower_name(archive: ZipFile) -> dict[str, str]:
    return {name.lower().replace("\\", "/"): name for name in archive.namelist()}


def _elements(archive: ZipFile, member: str, tag: str) -> list[dict[str, str]]:
    """Return the attributes of each element with this tag in a small XML file."""
    if archive.getinfo(member).file_size > _INDEX_BYTES_MAX:
        raise ValueError(member)
    elements: list[dict[str, str]] = []

    def start(name: str, attributes: dict[str, str]) -> None:
        if name.rpartition(":")[2] == tag:
            elements.append(attributes)

    parser = expat.ParserCreate()
    parser.StartElementHandler = start
    parse_xml(archive, member, parser, lambda: (len(elements), 0))
    return elements


def styles_member(archive: ZipFile) -> str:
    """Return the archive's file with the formats of cells; "" if there is none."""
    names = _members_by_lower_name(archive)
    return next((names[name] for name in names if posixpath.basename(name) in ("styles.xml", "styles.bin")), "")


def _format_words(archive: ZipFile, layout: SheetLayout) -> dict[str, str]:
    """Return the word of each cell style's number format, by the style's index. Most styles have none.

    `layout` is told if a conditional format strikes text out.
    """
    codes = {str(number): code for number, code in BUILT_IN_FORMATS.items()}
    words: dict[str, str] = {}
    struck_fonts: set[str] = set()
    section, style_count, font_count = "", 0, 0

    def start(name: str, attributes: dict[str, str]) -> None:
        nonlocal section, style_count, font_count
        tag = name.rpartition(":")[2]
        if tag in ("numFmts", "fonts", "cellStyleXfs", "cellXfs", "dxfs"):
            section = tag
        elif (section, tag) == ("numFmts", "numFmt"):
            codes[attributes.get("numFmtId", "")] = attributes.get("formatCode", "")
        elif (section, tag) == ("fonts", "font"):
            font_count += 1
        elif section == "fonts" and _strikes_or_raises(tag, attributes):
            struck_fonts.add(str(font_count - 1))
        elif (section, tag) == ("dxfs", "strike"):
            layout.may_strike_out |= _strikes_or_raises(tag, attributes)
        elif (section, tag) == ("cellXfs", "xf"):
            if attributes.get("fontId") in struck_fonts:
                words[str(style_count)] = STRUCK_OR_RAISED
            elif word := format_word(codes.get(attributes.get("numFmtId", ""), "")):
                words[str(style_count)] = word
            style_count += 1

    if member := styles_member(archive):
        parser = expat.ParserCreate()
        parser.StartElementHandler = start
        parse_xml(archive, member, parser, lambda: (parser.CurrentByteIndex, 0))
    return words


def _strikes_or_raises(tag: str, attributes: Mapping[str, str]) -> bool:
    value = attributes.get("val", "1")
    return (tag == "strike" and value in _TRUE) or (tag, value) == ("vertAlign", "superscript")


def find_struck_texts(archive: ZipFile, member: str) -> set[str]:
    """Return the indexes of the shared texts in the file `member` that have a struck-out or raised part."""
    indexes: set[str] = set()
    text_count = 0

    def start(name: str, attributes: dict[str, str]) -> None:
        nonlocal text_count
        tag = name.rpartition(":")[2]
        text_count += tag == "si"
        if _strikes_or_raises(tag, attributes):
            indexes.add(str(text_count - 1))

    overlapping_blocks = map(b"".join, pairwise(chain([b""], blocks_of(archive, member))))
    if any(b"strike" in block or b"superscript" in block for block in overlapping_blocks):  # most files need no parser
        parser = expat.ParserCreate()
        parser.StartElementHandler = start
        parse_xml(archive, member, parser, lambda: (text_count, 0))
    return indexes


def scan_sheet(archive: ZipFile, name: str, member: str, struck_texts: AbstractSet[str]) -> SheetLayout:
    """Return the layout of the sheet in the archive's file `member`."""
    layout = SheetLayout(name)
    scanner = _Scanner(layout, _format_words(archive, layout), struck_texts)
    settings = _elements(archive, workbook_member(archive), "calcPr")
    if any(setting.get("fullCalcOnLoad") in _TRUE for setting in settings):  # programs then store 0 as every result
        scanner.missing_results.add("0")
    if member:
        with scanner.layout.scanning():
            parse_xml(archive, member, scanner.parser, scanner.position)
    return scanner.layout


class _Scanner:
    """Follows the elements of a sheet. A row or cell that does not say where it is comes after the previous one."""

    def __init__(self, layout: SheetLayout, format_words: Mapping[str, str], struck_texts: AbstractSet[str]) -> None:
        self.layout, self._format_words, self._struck_texts = layout, format_words, struck_texts
        self._text_index = ""  # of the current cell's shared text, as far as it has been read
        self._word: str | None = None  # of the current cell's format
        self.parser = expat.ParserCreate()
        self.parser.StartElementHandler = self._start
        self._line, self._column = 0, -1
        self._is_error = self._is_in_text = False
        self._merge_count = 0
        self._result, self._is_text_result = "", False  # of the current cell, if it has a formula
        self.missing_results, self._is_in_cells = {""}, True

    def position(self) -> tuple[int, int]:
        return self._line + self._merge_count, self._column  # merges come after all cells

    def _start(self, tag: str, attributes: dict[str, str]) -> None:
        if ":" in tag:
            tag = tag.rpartition(":")[2]
        if tag == "c":
            self._start_cell(attributes)
        elif tag in ("v", "is"):
            self.layout.add_value(self._line, self._column, self._word, UNKNOWN_ERROR if self._is_error else "")
            if self._is_error:
                self.parser.CharacterDataHandler = self._error_text
        elif tag == "f" and not self._is_error and self._is_in_cells:
            self._result = ""
            self.parser.CharacterDataHandler, self.parser.EndElementHandler = self._add_to_result, self._check_result
        elif tag == "row":
            self._line, self._column = int(attributes.get("r") or self._line + 1), -1
            if attributes.get("hidden") in _TRUE:
                self.layout.hidden_lines.add(self._line)
        elif tag == "col" and attributes.get("hidden") in _TRUE:
            self.layout.hide_columns(int(attributes.get("min", 1)) - 1, int(attributes.get("max", 0)) - 1)
        elif tag == "mergeCell" and ":" in attributes.get("ref", ""):
            (first_line, column), (last_line, last_column) = map(_parse_reference, attributes["ref"].split(":", 1))
            self.layout.add_merge(first_line, last_line, column, last_column)
            self._merge_count += 1
        elif tag == "extLst":  # which has the formulas of rules
            self._is_in_cells = False
        elif tag in ("rPr", "font"):  # the font of a conditional format is that of no cell
            self._is_in_text = tag == "rPr"
        elif self._is_in_text and _strikes_or_raises(tag, attributes):
            self.layout.add_format_word(self._line, self._column, STRUCK_OR_RAISED)

    def _start_cell(self, attributes: dict[str, str]) -> None:
        if reference := attributes.get("r"):
            self._line, self._column = _parse_reference(reference)
        else:
            self._column += 1
        if self._is_error:
            self.parser.CharacterDataHandler = None
        self._is_error, self._is_text_result = attributes.get("t") == "e", attributes.get("t") == "str"
        if self._struck_texts and attributes.get("t") == "s":
            self.parser.CharacterDataHandler = self._add_to_text_index
            self.parser.EndElementHandler = self._check_text_index
        if self._format_words:
            self._word = self._format_words.get(attributes.get("s", "0"))

    def _add_to_text_index(self, text: str) -> None:
        self._text_index += text

    def _check_text_index(self, _tag: str) -> None:
        if self._text_index.strip() in self._struck_texts:
            self.layout.add_format_word(self._line, self._column, STRUCK_OR_RAISED)
        self._text_index = ""
        self.parser.CharacterDataHandler = None
        self.parser.EndElementHandler = None

    def _add_to_result(self, text: str) -> None:
        self._result += text

    def _check_result(self, tag: str) -> None:
        if tag.rpartition(":")[2] == "f":
            self._result = ""
        elif tag.rpartition(":")[2] == "c":
            self.parser.CharacterDataHandler = self.parser.EndElementHandler = None
            if self._result.strip() in self.missing_results and not self._is_text_result:
                self.layout.add_value(self._line, self._column, error=NO_RESULT)

    def _error_text(self, text: str) -> None:
        if self._is_error and text.startswith("#"):
            self.layout.add_error(self._line, self._column, text[:20])


def _parse_reference(reference: str) -> tuple[int, int]:
    """Return the line and column of a cell such as "E2"."""
    letters = reference.rstrip(_DIGITS)
    return int(reference[len(letters) :]), column_index(letters)
