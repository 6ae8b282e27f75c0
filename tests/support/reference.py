"""Generate docs/reference.md, docs/record-types.md and the man page from the program. Called by `make reference`.

Commands come from the parser, settings from the file that a new home gets, and record types from their schemas. The
files are committed, so nothing in them may depend on the terminal, the language, the Python version or the date. That
is why usage lines are built here: argparse lays them out differently in each version of Python.
"""

import argparse
import re
import tempfile
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from textwrap import fill
from typing import Any, Final
from unittest.mock import patch

from node.cli.commands.read.types import _field_rows
from node.cli.parsing.table import COMMANDS
from node.cli.toplevel.parser import build_parser
from node.home import Home
from node.home.layout import write_settings
from node.text.i18n import language, use
from protocol.schema import step_schemas, type_names, type_schema
from tests.support.paths import ROOT

DOCS: Final = ROOT / "docs"
GROUP_TITLES: Final = {
    "look": "Reading and searching",
    "write": "Writing",
    "units": "Working with other units",
    "check": "Audits and proofs",
    "node": "Running a node",
    "trust": "Keys and trust",
    "more": "Other commands",
    "rare": "What few people need",
}
ENVIRONMENT: Final = {
    "HAMKOR_HOME": "The node's home, unless `--home` is given. The default is `~/.hamkor` if it exists, otherwise "
    "`/var/lib/hamkor` if that exists.",
    "HAMKOR_KEY": "Your key file, unless `--key` is given.",
    "HAMKOR_WHY": "Your purpose for reading marked records, unless `--why` is given. Every agency can read it, "
    "so it is used only after a person has agreed to it once. `hamkor page` ignores it.",
    "HAMKOR_DEBUG": "If it is not empty, an error prints a Python traceback instead of one sentence.",
    "LC_ALL, LC_MESSAGES, LANG": "The first that is set chooses the language (`en`, `uz` or `ru`), unless `--lang` "
    "is given.",
    "NO_COLOR": "If it is not empty, output has no colours.",
    "COLUMNS": "The width to which output is fitted, instead of the terminal's.",
    "VISUAL, EDITOR": "The editor for longer texts. The default is `vi`.",
    "DISPLAY, WAYLAND_DISPLAY": "`hamkor page` opens a window only if one of these is set.",
    "XDG_RUNTIME_DIR": "Where `hamkor unlock` puts the socket of an unlocked key.",
    "XDG_CACHE_HOME": "Where reading commands keep the index of a bundle or a copy. The default is `~/.cache`.",
    "XDG_DATA_HOME": "Where `hamkor page --icon` puts its menu entry. The default is `~/.local/share`.",
    "NOTIFY_SOCKET, CREDENTIALS_DIRECTORY": "Set by systemd. `hamkor run` reports its state to the first, and reads "
    "the passphrase of the node's key from the second.",
}
EXIT_STATUSES: Final = {
    0: "Success.",
    1: "A search found nothing, or a check found a fault.",
    2: "The command line is wrong, it would take a [risk](api.md#risks), or `audit` could not read a source.",
    3: "Another error on this machine, or the command would change nothing.",
    4: "A key file is damaged, exists already or is readable by others, or the passphrase is wrong.",
    5: "The folder is not a home, belongs to another network or is in use.",
    6: "The disk is full, or the store or the search index is damaged. Nothing was changed.",
    7: "A port or socket is taken, or the running node cannot be reached.",
    8: "The key may not sign here, usually because the home was copied or restored.",
    9: "The answer or the copy lacks something that this node holds for you. It is given all the same.",
    10: "A peer or a file did something wrong.",
    11: "The input has the wrong format or is too large.",
    12: "An entry, card or charter cannot be accepted.",
    13: "The input belongs to another network.",
    14: "This machine's clock contradicts the ledger. Nothing was signed.",
    130: "The command was interrupted with Ctrl-C.",
}
_USAGE_WIDTH: Final = 72  # man indents it by 7 columns
_PARAGRAPH_WIDTH: Final = 120
_COMMON_USES_MIN: Final = 2  # an argument that so many commands share is described once, for all of them
_JSON_OPTION = "--json"
_SIGNING = "[SIGNING]"
_SIGNING_OPTIONS = ("[--key FILE]", "[--passphrase-fd N]", "[--clock-is-right]")
_COMMANDS_NAMED_MAX: Final = 15  # if more share it, they are not named; their usage lines show it

Row = tuple[str, str]  # a name and its meaning


@dataclass(frozen=True)
class Heading:
    level: int  # 2 for a chapter, 3 or 4 within it
    text: str


@dataclass(frozen=True)
class Paragraph:
    text: str  # code stands between backticks


@dataclass(frozen=True)
class Code:
    text: str


@dataclass(frozen=True)
class Examples:
    commands: Sequence[str]


@dataclass(frozen=True)
class Terms:
    """Names and what they mean: a list in Markdown, a tagged list in the man page."""

    rows: Sequence[Row]


@dataclass(frozen=True)
class CommandLinks:
    """Links to the sections of some commands. A man page has no links, so it leaves them out."""

    title: str
    names: Sequence[str]


Block = Heading | Paragraph | Code | Examples | Terms | CommandLinks


def generate() -> dict[str, str]:
    """Return the text of each generated file, by its name in docs/."""
    language_before = language()
    use("en")
    try:
        with patch("sys.stdin", None):  # At a terminal, arguments that a command can ask for are optional.
            blocks = [*_overview(), *_commands(), *_settings(), *_environment(), *_exit_statuses()]
        types = list(_record_types())
    finally:
        use(language_before)
    return {
        "reference.md": to_markdown("Command reference", blocks),
        "record-types.md": to_markdown("Record types", types),
        "hamkor.1": to_man_page([*blocks, *types]),
    }


# -- what the reference says --------------------------------------------------------------------------


def _overview() -> Iterator[Block]:
    yield Heading(2, "Synopsis")
    yield Code("hamkor [--home DIR] [--lang en|uz|ru] [COMMAND [ARGUMENT...]]")
    yield Heading(2, "Description")
    yield Paragraph(
        "hamkor is a peer-to-peer ledger that several law-enforcement agencies keep together and none of them owns. "
        "Without a command, it shows the state of your node and what to do next. A single word that is not a command "
        "starts a search."
    )
    yield Paragraph(
        "The usage lines below show what a script must give. At a terminal, many commands ask for what is missing. "
        "Options cannot be abbreviated. Every command accepts `--help`, and `--allow KIND`, which takes "
        "the risk that a refusal has named."
    )
    yield Heading(2, "Options")
    yield Terms([_argument_row(action) for action in _arguments(build_parser(whole=False))])


def _commands() -> Iterator[Block]:
    parsers = {name: _subcommands(build_parser([name], whole=False))[name] for name in sorted(COMMANDS)}
    common = _common_arguments([parser for top in parsers.values() for parser in _with_subcommands(top)])
    without_json = _name_commands_without_json(parsers)
    yield Heading(2, "Common arguments")
    yield Paragraph(
        "Several commands share these arguments. A command's usage line shows which of them it accepts, and its "
        f"section describes only the others. `{_SIGNING}` stands for `{' '.join(_SIGNING_OPTIONS)}`. "
        f"Usage lines leave out `{_JSON_OPTION}`, which only these commands lack: {without_json}."
    )
    meanings = Counter(name for name, _meaning in common)
    rows = [
        (name, _with_commands(text, users) if meanings[name] > 1 else text) for (name, text), users in common.items()
    ]
    yield Terms(rows)
    yield Heading(2, "Commands")
    for group, title in GROUP_TITLES.items():
        yield CommandLinks(title, [name for name, row in COMMANDS.items() if row.group == group])
    for name, top in parsers.items():
        for parser in _with_subcommands(top):
            yield Heading(3 if parser is top else 4, parser.prog)
            yield Paragraph(" ".join((parser.description or "").split()))
            if parser is top and COMMANDS[name].main_way:
                yield Paragraph(f"See also `hamkor {COMMANDS[name].main_way}`.")
            if not _subcommands(parser) or _has_own_arguments(parser):  # or the headings below say as much
                yield Code(usage(parser))
            if own_rows := [row for row in _described_arguments(parser) if row not in common]:
                yield Terms(own_rows)
            yield from _examples(parser)


def _has_own_arguments(parser: argparse.ArgumentParser) -> bool:
    return any(_spelling(action) != _JSON_OPTION for action in _arguments(parser))


def _name_commands_without_json(parsers: Mapping[str, argparse.ArgumentParser]) -> str:
    commands = [parser for top in parsers.values() for parser in _with_subcommands(top) if not _subcommands(parser)]
    lacking = [parser for parser in commands if _JSON_OPTION not in map(_spelling, _arguments(parser))]
    return ", ".join(f"`{parser.prog.removeprefix('hamkor ')}`" for parser in lacking)


def _common_arguments(parsers: Sequence[argparse.ArgumentParser]) -> dict[Row, list[str]]:
    """Return the arguments that several commands describe in the same words, each with the names of those commands."""
    users: dict[Row, list[str]] = {}
    for parser in parsers:
        for row in _described_arguments(parser):
            users.setdefault(row, []).append(parser.prog.removeprefix("hamkor "))
    names = [name for name, _meaning in users]  # Keep this order: some meanings refer to the option before them.
    rows = sorted(users, key=lambda row: (names.index(row[0]), -len(users[row])))
    return {row: users[row] for row in rows if len(users[row]) >= _COMMON_USES_MIN}


def _with_commands(meaning: str, commands: Sequence[str]) -> str:
    if len(commands) > _COMMANDS_NAMED_MAX:
        return meaning
    return f"{meaning}. Used by {', '.join(f'`{name}`' for name in commands)}."


def _examples(parser: argparse.ArgumentParser) -> Iterator[Block]:
    label, _colon, examples = (parser.epilog or "").partition(": ")
    is_subcommand = parser.prog.count(" ") > 1
    if is_subcommand and examples == parser.prog:  # it only repeats the usage line
        return
    if label in ("example", "examples"):
        yield Examples(re.split("; (?=hamkor )", examples))


def _with_subcommands(parser: argparse.ArgumentParser) -> Iterator[argparse.ArgumentParser]:
    yield parser
    for subcommand in _subcommands(parser).values():
        yield from _with_subcommands(subcommand)


def _subcommands(parser: argparse.ArgumentParser) -> dict[str, argparse.ArgumentParser]:
    return next((action.choices for action in parser._actions if isinstance(action, argparse._SubParsersAction)), {})


def _arguments(parser: argparse.ArgumentParser) -> list[argparse.Action]:
    """Return the arguments that a command's help shows, positional ones first."""
    skipped = (argparse._HelpAction, argparse._SubParsersAction)
    shown = [action for action in parser._actions if action.help != argparse.SUPPRESS]
    arguments = [action for action in shown if not isinstance(action, skipped)]
    return sorted(arguments, key=lambda action: bool(action.option_strings))


def usage(parser: argparse.ArgumentParser) -> str:
    """Return the usage of a command, wrapped so that no option is parted from its value."""
    arguments, parts = _arguments(parser), []
    groups = {action: group for group in parser._mutually_exclusive_groups for action in group._group_actions}
    for action in arguments:
        group = groups.get(action)
        if group is None:
            is_optional = action.option_strings and not action.required
            parts.append(f"[{_spelling(action)}]" if is_optional else _spelling(action))
            continue
        alternatives = [other for other in group._group_actions if other in arguments]
        if action is alternatives[0]:
            text = " | ".join(map(_spelling, alternatives))
            parts.append(f"({text})" if group.required else f"[{text}]")
    parts = [part for part in parts if part != f"[{_JSON_OPTION}]"]
    if set(_SIGNING_OPTIONS) <= set(parts):
        parts = [*(part for part in parts if part not in _SIGNING_OPTIONS), _SIGNING]
    if subcommands := _subcommands(parser):
        parts += ["|".join(subcommands), "..."]
    line = " ".join([parser.prog, *(re.sub(r"(?<!\|) ", "\xa0", part) for part in parts)])
    wrapped = fill(line, _USAGE_WIDTH, subsequent_indent="    ", break_long_words=False, break_on_hyphens=False)
    return wrapped.replace("\xa0", " ")


def _spelling(action: argparse.Action) -> str:
    return " ".join(filter(None, [*action.option_strings[-1:], _values(action)]))


def _values(action: argparse.Action) -> str:
    """Return the placeholders for what an argument takes, such as "FILE" or "[WORD...]"."""
    if isinstance(action.metavar, tuple):
        return " ".join(action.metavar)
    name = action.metavar or action.dest.upper()
    if isinstance(action.nargs, int):
        return " ".join([name] * action.nargs)
    forms = {None: name, "?": f"[{name}]", "*": f"[{name}...]", "+": f"{name}...", argparse.REMAINDER: f"[{name}...]"}
    return forms[action.nargs]


def _described_arguments(parser: argparse.ArgumentParser) -> list[Row]:
    """Return the arguments about which there is more to say than the usage line does."""
    return [(name, meaning) for name, meaning in map(_argument_row, _arguments(parser)) if meaning]


def _argument_row(action: argparse.Action) -> Row:
    name = " ".join(filter(None, [", ".join(action.option_strings), _values(action)]))
    help_text = (action.help or "") % vars(action)
    notes = [help_text] if help_text else []
    if action.choices:
        notes.append("one of " + ", ".join(f"`{choice}`" for choice in action.choices))
    has_default = action.nargs != 0 and action.default and action.default != argparse.SUPPRESS
    if has_default and "default" not in help_text:
        notes.append(f"default: `{action.default}`")
    return name, "; ".join(notes)


def _settings() -> Iterator[Block]:
    yield Heading(2, "Settings")
    yield Paragraph("A node reads `hamkor.toml` in its home. Restart the node after you change the file.")
    yield Terms(list(setting_rows()))


def setting_rows() -> Iterator[Row]:
    """Yield each setting of a new hamkor.toml, with the comment above it and its default."""
    with tempfile.TemporaryDirectory() as folder:
        home = Home(Path(folder))
        write_settings(home)
        _title, *sections = home.settings_path.read_text().strip().split("\n\n")
    for section in sections:
        *comments, assignment = section.splitlines()
        name, _equals, value = assignment.removeprefix("# ").partition(" = ")
        meaning = " ".join(comment.removeprefix("# ") for comment in comments).removesuffix(".")
        default = "Not set by default." if assignment.startswith("#") else f"Default: `{value}`."
        yield name, f"{meaning}. {default}"


def _environment() -> Iterator[Block]:
    yield Heading(2, "Environment")
    yield Terms(list(ENVIRONMENT.items()))


def _exit_statuses() -> Iterator[Block]:
    yield Heading(2, "Exit status")
    yield Terms([(str(status), meaning) for status, meaning in EXIT_STATUSES.items()])


def _record_types() -> Iterator[Block]:
    schemas = {name: type_schema(name) for name in type_names()}
    fields = {name: _field_meanings(schema) for name, schema in schemas.items()}
    uses = Counter(row for rows in fields.values() for row in rows)
    common = [row for row, count in uses.items() if count == len(schemas)]
    yield Heading(2, "Writing records")
    yield Paragraph(
        "Write a record with `hamkor new TYPE`, which asks for each field, or with `hamkor add TYPE FIELD=VALUE...`. "
        "`hamkor types TYPE` prints a complete example, and with `--json` the type's JSON Schema. A step adds to an "
        "existing record: `hamkor step ID STEP FIELD=VALUE...`. Required fields have a `*`."
    )
    yield Heading(2, "Fields of every type")
    yield Terms(common)
    shared = [row for row, count in uses.items() if _COMMON_USES_MIN <= count < len(schemas)]
    yield Heading(2, "Fields of several types")
    yield Terms(shared)
    yield Heading(2, "Steps on any record")
    yield Terms([_step_row(name, step) for name, step in step_schemas("").items()])
    yield Heading(2, "Types")
    for name, schema in schemas.items():
        yield Heading(3, f"Type {name}")
        yield Paragraph(f"{schema['title']}: {schema['description']}.")
        yield Terms([row for row in fields[name] if row not in common and row not in shared])
        if names := [f"`{field}`" for field, meaning in fields[name] if (field, meaning) in shared]:
            yield Paragraph(f"It also has {', '.join(names)}.")
        if schema["steps"]:
            yield Paragraph("Its own steps:")
            yield Terms([_step_row(step_name, step) for step_name, step in schema["steps"].items()])


def _field_meanings(schema: Mapping[str, Any]) -> list[Row]:
    return [
        (field, f"{meaning} ({allowed})".strip() if allowed not in ("", meaning) else meaning)
        for field, meaning, allowed in _field_rows(schema, "")
    ]


def _step_row(name: str, schema: Mapping[str, Any]) -> Row:
    required = schema.get("required", ())
    fields = [f"`{field}*`" if field in required else f"`{field}`" for field in schema.get("properties", ())]
    return name, schema["description"] + (f"; fields: {', '.join(fields)}" if fields else "")


# -- Markdown -----------------------------------------------------------------------------------------


def to_markdown(title: str, blocks: Sequence[Block]) -> str:
    """Return the blocks as a Markdown page with links to its chapters."""
    chapters = [block.text for block in blocks if isinstance(block, Heading) and block.level == 2]
    parts = [
        f"# {title}",
        "<!-- Generated by `make reference`. Change the program or tests/support/reference.py, not this file. -->",
        "\n".join(f"- [{chapter}](#{chapter.lower().replace(' ', '-')})" for chapter in chapters),
        *map(_markdown_block, blocks),
    ]
    return "\n\n".join(parts) + "\n"


def _markdown_block(block: Block) -> str:
    match block:
        case Heading(level, text):
            return f"{'#' * level} {text}"
        case Paragraph(text):
            return fill(_markdown_text(text), _PARAGRAPH_WIDTH, break_long_words=False, break_on_hyphens=False)
        case Code(text):
            return f"```text\n{text}\n```"
        case Examples(commands):
            return "\n\n".join(f"Example: `{command}`" for command in commands)
        case Terms(rows):
            return "\n".join(f"- `{name}`: {_markdown_text(meaning)}".rstrip(": ") for name, meaning in rows)
        case CommandLinks(title, names):
            return f"**{title}:** " + ", ".join(f"[`{name}`](#hamkor-{name})" for name in names)


def _markdown_text(text: str) -> str:
    """Escape what Markdown would take for markup, except within code."""
    return re.sub(r"(`[^`]*`)|[\\*<\[~]", lambda found: found[1] or f"\\{found[0]}", text)


# -- the man page -------------------------------------------------------------------------------------


def to_man_page(blocks: Sequence[Block]) -> str:
    """Return the blocks as a man page in ASCII; see groff_man(7)."""
    parts = [
        '.\\" Generated by "make reference". Change the program or tests/support/reference.py, not this file.',
        '.TH HAMKOR 1 "" hamkor "User Commands"',
        ".nr HY 0",  # No hyphenation: a broken option cannot be copied or searched for.
        ".nh",
        ".ds AD l",
        ".ad l",
        ".SH NAME",
        "hamkor \\- a peer-to-peer ledger for law-enforcement agencies",
        *filter(None, map(_man_block, blocks)),
    ]
    return "\n".join(parts) + "\n"


def _man_block(block: Block) -> str:
    match block:
        case Heading(2, text):
            return f".SH {_roff(text.upper())}"
        case Heading(_level, text):
            return f".SS {_roff(text)}"
        case Paragraph(text):
            return f".PP\n{_man_text(text)}"
        case Code(text):
            return "\n".join([".PP", ".EX", *map(_roff, _continued(text)), ".EE"])
        case Examples(commands):
            return ".PP\nExample:\n" + _man_block(Code("\n".join(commands)))
        case CommandLinks():
            return ""
        case Terms(rows):
            return "\n".join(f".TP\n\\fB{_roff(name)}\\fR\n{_man_text(meaning)}".rstrip() for name, meaning in rows)


def _continued(code: str) -> Iterator[str]:
    """Yield the lines of `code`; long ones are continued with a backslash, as a shell allows."""
    for line in code.splitlines():
        if len(line) <= _USAGE_WIDTH:
            yield line
            continue
        current, *words = re.findall(r"""(?:"[^"]*"|'[^']*'|\S)+""", line)
        for word in words:
            if len(f"{current} {word} \\") > _USAGE_WIDTH:
                yield f"{current} \\"
                current = f"    {word}"
            else:
                current += f" {word}"
        yield current


def _man_text(text: str) -> str:
    return re.sub(r"`([^`]*)`", r"\\fB\1\\fR", _roff(text))


def _roff(line: str) -> str:
    """Escape a line so that it prints as it is, and so that commands can be copied from it."""
    escapes = {"\\": "\\e", "-": "\\-", "'": "\\(aq", '"': "\\(dq", "~": "\\(ti", "^": "\\(ha"}
    escaped = "".join(escapes.get(char, char) if char.isascii() else f"\\[u{ord(char):04X}]" for char in line)
    return f"\\&{escaped}" if escaped.startswith(".") else escaped


def main() -> None:
    """Write the generated files."""
    DOCS.mkdir(exist_ok=True)
    for name, text in generate().items():
        (DOCS / name).write_text(text)


if __name__ == "__main__":
    main()
