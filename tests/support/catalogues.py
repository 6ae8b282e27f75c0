"""Make the message catalogues again: extract, merge into the translations, compile. Called by `make words`.

Prints what is not translated yet. The compiled files are committed: nothing is needed to run in any language.
"""

import ast
import gc
import json
import re
import sys
from functools import cache
from pathlib import Path

from babel.messages.catalog import Catalog, Message
from babel.messages.mofile import write_mo
from babel.messages.pofile import read_po, write_po
from jinja2 import Environment
from jinja2.ext import extract_from_ast

from keys import errors
from protocol.country import TRANSLATIONS
from tests.support.paths import ROOT
from tests.support.plurals import governing_numbers

FOLDER = ROOT / "node" / "locale"
KEYWORDS = {  # which argument is a sentence that somebody sees
    "_": 0, "noted": 0, "translatable": 0, "Problem": 1,
    "mapping": 1, "exactly": 2, "_array": 3, "take": 1, "read_file": 2, "_body": 2,  # what is wrong, by its name
    **{name: int(name == "AdmissionError") for name, kind in vars(errors).items() if isinstance(kind, type)},
}  # fmt: skip
LANGUAGES = TRANSLATIONS
CATALOGUES = ("en", *LANGUAGES)  # the English one has only plural forms
SAID = [  # files whose functions return sentences that somebody sees
    ROOT / path for path in ("ledger/entries/what_if.py", "node/home/health.py", "node/daemon/indexer/process.py")
]
LOGGED = (ROOT / "protocol" / "message.py",)  # what a peer sent wrongly: only the log of a node says so, in English
SOURCES = sorted(
    path
    for pattern in (
        "keys/**/*.py",
        "protocol/**/*.py",
        "ledger/**/*.py",
        "node/**/*.py",
        "sim/*.py",
        "sim/exercise/*.py",
    )
    for path in ROOT.glob(pattern)
    if path not in LOGGED and "vectors" not in path.parts
)


_BEFORE_DEFINITION = re.compile(r"\n\n\n(?=def |async def |class |@)")


def parse_parts(source: str, pattern: str) -> ast.Module:
    """Parse only those parts of a file in which `pattern` occurs. Line numbers stay as they are.

    A part is the file's head, or a function or class at the top level with the statements that follow it.
    """
    search = re.compile(pattern, re.MULTILINE).search
    parts = [part if search(part) else "\n" * part.count("\n") for part in _BEFORE_DEFINITION.split(source)]
    try:
        return ast.parse("\n\n\n".join(parts))
    except SyntaxError:  # the file was cut inside a string
        return ast.parse(source)


@cache
def parsed(path: Path, pattern: str = "") -> ast.Module:
    """A source file's syntax tree, or that of its parts with `pattern`. Tests share it, so none may change it."""
    tree = parse_parts(path.read_text(), pattern)
    gc.collect()
    gc.freeze()  # or every later collection of garbage would walk over millions of nodes
    return tree


@cache
def walked(tree: ast.AST) -> tuple[ast.AST, ...]:
    """All nodes of a tree but `Load`, `Store` and `Del`, in the order of `ast.walk`, which takes twice as long."""
    nodes = [tree]
    for node in nodes:
        for name in node._fields:
            child = getattr(node, name, None)
            if isinstance(child, list):
                nodes += [item for item in child if isinstance(item, ast.AST)]
            elif name != "ctx" and isinstance(child, ast.AST):
                nodes.append(child)
    return tuple(nodes)


@cache
def local_error_names() -> set[str]:
    """The subclasses of LocalError that are defined outside `keys.errors`. Their messages reach the user too."""
    bases = {
        name for name, kind in vars(errors).items() if isinstance(kind, type) and issubclass(kind, errors.LocalError)
    }
    subclass = rf"class \w+\([^)]*({'|'.join(bases)})"
    classes = (node for path in SOURCES for node in parsed(path, subclass).body if isinstance(node, ast.ClassDef))
    return {node.name for node in classes if any(getattr(base, "id", "") in bases for base in node.bases)} - bases


@cache
def _call_with_message() -> str:
    return "|".join(rf"{name}\(" for name in sorted({"filled", *KEYWORDS, *local_error_names()}))


def parsed_for_messages(path: Path) -> ast.Module:
    """The syntax tree of those parts of a file that may hold a message or fill one in."""
    return parsed(path, "" if path in SAID else _call_with_message())


@cache
def extracted() -> Catalog:
    """Every message that a person may see: in the code, in templates, and in the schemas of the types."""
    catalogue = Catalog(project="hamkor", charset="utf-8")
    for path in SOURCES:
        for message in messages(parsed_for_messages(path), whole=path in SAID):
            catalogue.add(message)
    for path in sorted((ROOT / "protocol" / "types").glob("*.json")):
        for description in descriptions(json.loads(path.read_text())):
            catalogue.add(description)
    for path in sorted((ROOT / "node" / "web" / "templates").glob("*.html")):
        for _line, _function, message in extract_from_ast(Environment().parse(path.read_text()), ["_"]):
            if message:
                catalogue.add(message)
    return catalogue


def messages(source: ast.AST, *, whole: bool) -> list[str]:
    """What is handed to KEYWORDS as plain text, wherever it stands in the code; whole: every sentence in it."""
    found = []
    for node in walked(source):
        if isinstance(node, ast.Call):
            place = 0 if called(node) in local_error_names() else KEYWORDS.get(called(node))
            if place is not None and len(node.args) > place:
                found += texts(node.args[place])
        elif whole and isinstance(node, ast.Return) and node.value is not None:
            found += [text for text in texts(node.value) if " " in text]
    return found


def texts(node: ast.expr) -> list[str]:
    """The plain text that an expression is, or may be."""
    if isinstance(node, ast.IfExp):
        return texts(node.body) + texts(node.orelse)
    return [node.value] if isinstance(node, ast.Constant) and isinstance(node.value, str) and node.value else []


def called(node: ast.AST) -> str:
    """The name of what is called here, or nothing."""
    return getattr(node.func, "id", getattr(node.func, "attr", "")) if isinstance(node, ast.Call) else ""


def descriptions(value: object) -> list[str]:
    """All texts under "description" in a schema."""
    if isinstance(value, dict):
        own = [value["description"]] if isinstance(value.get("description"), str) else []
        inner = value if not own else {name: item for name, item in value.items() if name != "description"}
        return own + [text for item in inner.values() for text in descriptions(item)]
    return [text for item in value for text in descriptions(item)] if isinstance(value, list) else []


def translated(language: str) -> Catalog:
    """The catalogue of a language as it is committed."""
    path = FOLDER / language / "LC_MESSAGES" / "hamkor.po"
    if not path.exists():
        return Catalog(locale=language)
    with path.open("rb") as file:
        return read_po(file, locale=language)


def updated(language: str) -> Catalog:
    """The catalogue of a language for today's messages. A new one is empty, with plural forms if it needs them."""
    committed = translated(language)
    known = {english(message): message for message in committed}
    catalogue = Catalog(locale=language, creation_date=committed.creation_date)  # the same words give the same files
    for text in filter(None, map(english, extracted())):
        message, numbers = known.get(text), governing_numbers(text)
        if numbers and not (message and message.context):
            message = Message((text, text), ("",) * catalogue.num_plurals, context=numbers[0])
        if message or language != "en":
            catalogue[text] = message or Message(text)
    return catalogue


def english(message: Message) -> str:
    """The text of a message as it stands in the code."""
    return message.id if isinstance(message.id, str) else message.id[0]


def forms(message: Message) -> list[str]:
    """The translation of a message, or all of its plural forms."""
    return [message.string or ""] if isinstance(message.string, str | None) else list(message.string)


def faults(language: str) -> list[str]:
    """Messages that lack a translation or a plural form, or whose translation has other placeholders."""
    found = []
    for message in filter(english, updated(language)):
        text, translations = english(message), forms(message)
        if language == "en" and len(governing_numbers(text)) > 1:
            found.append(f'several numbers govern words; fill all but one with, say, "{{count}} logs": {text!r}')
        elif message.fuzzy or not all(translations):
            found.append(f"{language}: {'no plural forms' if message.context else 'not translated'}: {text!r}")
        elif any(placeholders(text) != placeholders(form) for form in translations):
            found.append(f"{language}: other placeholders: {text!r} -> {message.string!r}")
        elif message.context and f"{{{message.context}}}" not in text:
            found.append(f"{language}: the context {message.context!r} is no placeholder: {text!r}")
    return found


def placeholders(text: str) -> list[str]:
    """What is filled in."""
    return sorted(re.findall(r"\{\w*\}|%\(\w+\)\w|%s", text))


def main() -> int:
    """Write the catalogues; 1 when something is not translated."""
    for language in CATALOGUES:
        catalogue = updated(language)
        folder = FOLDER / language / "LC_MESSAGES"
        folder.mkdir(parents=True, exist_ok=True)
        with (folder / "hamkor.po").open("wb") as file:
            write_po(file, catalogue, width=120, omit_header=False, sort_output=True, no_location=True)
        with (folder / "hamkor.mo").open("wb") as file:
            write_mo(file, catalogue)
    found = [fault for language in CATALOGUES for fault in faults(language)]
    sys.stderr.write("\n".join(found[:50]) + "\n" if found else "")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
