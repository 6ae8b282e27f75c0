"""How commands are declared: parsers whose errors are one sentence, and whose help shows an example."""

import argparse
import re
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from shutil import get_terminal_size
from typing import TYPE_CHECKING, Any, Final, NoReturn
lazy from textwrap import fill

from keys.quoting import quoted_line
from node.text.i18n import _
from node.text.prompter import current_prompter
from protocol.country import LANGUAGES
lazy from node.cli.parsing.adapter import Adapter
lazy from node.cli.parsing.choices import read_choice
lazy from node.cli.terminal.output import flowing

if TYPE_CHECKING:
    from node.app.core.results import WriteResult

type Commands = argparse._SubParsersAction[Parser]  # noqa: SLF001  # it has no other name

_COMMAND: Final = "COMMAND"
_QUOTED: Final = r"""(?<!\w)(['"])(?:\\.|(?!\1).)*\1"""  # a value as argparse quotes it


class Each(argparse.Action):
    """An argparse action for an option that takes several values, separated by commas or given repeatedly."""

    def __call__(self, _parser: Any, namespace: argparse.Namespace, values: Any, *_rest: Any) -> None:
        """Append the comma-separated values to the earlier ones."""
        more = [part.strip() for part in str(values).split(",") if part.strip()]
        setattr(namespace, self.dest, [*(getattr(namespace, self.dest, None) or []), *more])


class Words(argparse.Action):
    """An argparse action for nargs="+" that joins the words, so that `--seal A 004411` needs no quotes."""

    def __call__(self, _parser: Any, namespace: argparse.Namespace, words: Any, *_rest: Any) -> None:
        setattr(namespace, self.dest, " ".join(words))


class _Formatter(argparse.HelpFormatter):
    """Takes an option's help as plain text. A label such as "Purity, %" is no format string."""

    def _get_help_string(self, action: argparse.Action) -> str:
        return (action.help or "").replace("%", "%%")


class _UnwrappedFormatter(_Formatter, argparse.RawDescriptionHelpFormatter):
    """Also leaves the lines of the description and the example as they are."""


class Parser(argparse.ArgumentParser):
    """A parser whose errors are one sentence that points to the help, and which accepts no abbreviated options."""

    unknown_subcommand_message = ""  # if set, it replaces argparse's "invalid choice"

    def __init__(self, **settings: Any) -> None:
        super().__init__(**{"allow_abbrev": False, "formatter_class": _Formatter, **settings})
        self.color = self.suggest_on_error = False  # newer Pythons would colour the help, and guess at commands

    def _get_value(self, action: argparse.Action, arg_string: str) -> Any:
        """Every typed word passes through here, before argparse compares it with the choices."""
        if isinstance(action.choices, tuple) and action.type is None and arg_string not in action.choices:
            arg_string = read_choice(arg_string, action.choices)
        return super()._get_value(action, arg_string)

    def print_help(self, file: Any = None) -> None:
        """Print the help, wrapped to the terminal: argparse's formatter leaves descriptions unwrapped."""
        stream, text = file or sys.stdout, self.format_help()
        if stream.isatty() and text.count("\n") >= get_terminal_size().lines - 1:
            usage, *parts = text.split("\n\n")  # the top scrolls away: the options go there
            text = "\n\n".join([usage, *sorted(parts, key=lambda part: "-h, --help" not in part)]).rstrip() + "\n"
        if stream.isatty() and max(map(len, text.split("\n"))) > get_terminal_size().columns:
            text = flowing(text, stream)
        stream.write(text)

    def error(self, message: str, typed: str = "") -> NoReturn:
        """Print one sentence and exit with 2. `typed` is the subcommand that was meant, if this parser has any."""
        if message.endswith(_COMMAND) and current_prompter().is_present():
            self.exit(2, self._list_subcommands())
        if message.endswith(_COMMAND):  # then say which there are
            groups = (action.choices for action in self._actions if action.metavar == _COMMAND and action.choices)
            message += "".join(f" ({', '.join(names)})" for names in groups)
        elif f"{_COMMAND}:" in message:
            message = self.unknown_subcommand_message or message
        message = re.sub(_QUOTED, lambda quoted: quoted_line(quoted[0]), message)
        text = _("{fault}; see: {command} --help").format(fault=message, command=f"{self.prog} {typed}".strip())
        self.exit(2, flowing(f"hamkor: {text}", sys.stderr) + "\n")

    def _list_subcommands(self) -> str:
        """Return a text that lists each subcommand as it is typed, with its summary."""
        (group_,) = (action for action in self._actions if isinstance(action, argparse._SubParsersAction))  # noqa: SLF001
        rows = {f"{self.prog} {action.dest}": str(action.help) for action in group_._choices_actions}  # noqa: SLF001
        return f"{list_commands(_('Type one of these:'), rows)}{self.epilog or ''}\n"


def list_commands(heading: str, summaries: Mapping[str, str]) -> str:
    """Return the heading, and below it each command beside its summary."""
    indent, width = max(map(len, summaries)) + 4, max(get_terminal_size().columns - 1, 60)
    lines = [
        fill(text, width, initial_indent=f"  {typed}".ljust(indent), subsequent_indent=" " * indent)
        for typed, text in summaries.items()
    ]
    return "\n".join([heading, *lines, ""])


def add_parser(commands: Commands, name: str, summary: str) -> Parser:
    """Add a command with its summary, and return its parser, which has no arguments yet."""
    return commands.add_parser(name, help=summary, description=summary[0].upper() + summary[1:] + ".")


type Runner = Callable[..., int | WriteResult]  # returns an exit status, or what it wrote


def runs(parser: Parser, run: Runner | str, example: str, *, printing: bool = True) -> None:
    """Set the function that runs a command (see `adapter.py`) and the example for its help, and add the common options.

    `run` may also be "module:name". With `printing`, the command takes --json.
    """
    example = example if '"' in example else example.replace("'", '"')  # single quotes fail around o' and g'
    parser.epilog = _("example: {command}").format(command=example)
    parser.formatter_class = _UnwrappedFormatter
    parser.add_argument("--home", metavar="DIR", type=Path, default=argparse.SUPPRESS, help=argparse.SUPPRESS)
    parser.add_argument("--lang", choices=LANGUAGES, default=argparse.SUPPRESS, help=argparse.SUPPRESS)
    parser.add_argument("--explain", action="store_true", default=argparse.SUPPRESS, help=argparse.SUPPRESS)
    parser.add_argument("--allow", metavar="KIND", action=Each, default=argparse.SUPPRESS, help=argparse.SUPPRESS)
    if printing:
        parser.add_argument("--json", action="store_true", help=_("print JSON"))
    parser.set_defaults(run=run if isinstance(run, str) else Adapter(run), typed=parser.prog.partition(" ")[2])


def command(
    commands: Commands, name: str, run: Runner | str, summary: str, example: str, *, printing: bool = True
) -> argparse.ArgumentParser:
    """Add a subcommand that `run` carries out, and return its parser."""
    parser = add_parser(commands, name, summary)
    runs(parser, run, example, printing=printing)
    return parser


def group(commands: Commands, name: str, summary: str) -> Commands:
    """Add a subcommand that has subcommands of its own, and return the object to add those to."""
    return subcommands(add_parser(commands, name, summary))


def subcommands(parser: Parser) -> Commands:
    """Make a command require a subcommand, and return the object to add the subcommands to."""
    parser.epilog = _("for examples: {command}").format(command=f"{parser.prog} COMMAND --help")
    return parser.add_subparsers(metavar=_COMMAND, required=True)


def list_of(
    parser: argparse.ArgumentParser, name: str, kind: type, metavar: str, *, nargs: str = "+", text: str | None = None
) -> None:
    """Add a positional list of values of type `kind`. Options may stand between the values; `parse` collects them."""
    parser.add_argument(name, nargs=nargs, type=kind, metavar=metavar, help=text)
    parser.set_defaults(more=(name, kind))


def add_text(
    parser: argparse.ArgumentParser,
    name: str,
    metavar: str = "TEXT",
    text: str | None = None,
    *,
    is_optional: bool = False,
) -> None:
    """Add a positional text. At a terminal it may be left out, and the command then asks for it.

    With `is_optional`, some options need no text, and the command itself says if it is missing.
    """
    nargs = "*" if is_optional or current_prompter().is_present() else "+"
    list_of(parser, name, str, metavar, nargs=nargs, text=text or _("if omitted, you are asked for it"))
    parser.set_defaults(is_text=True)


def add_passphrase(parser: argparse.ArgumentParser, *, creates: bool = False) -> None:
    """Add --passphrase-fd. For a command that `creates` a key file, add --kdf as well."""
    parser.add_argument(
        "--passphrase-fd", metavar="N", type=int, help=_("read the passphrase from this file descriptor")
    )
    if creates:
        parser.add_argument(
            "--kdf",
            choices=("interactive", "moderate", "sensitive"),
            default="moderate",
            help=_("how costly it is to guess the passphrase (default: moderate, 256 MiB)"),
        )


def add_if_missing(parser: argparse.ArgumentParser) -> None:
    """Add --if-missing, to a command that creates a key, a charter or a home."""
    parser.add_argument("--if-missing", action="store_true", help=_("succeed if the same thing exists already"))


def add_signing(parser: argparse.ArgumentParser) -> None:
    """Add the options of every command that signs: the passphrase and the clock."""
    add_passphrase(parser)
    add_clock(parser)


def add_clock(parser: argparse.ArgumentParser) -> None:
    """Add --clock-is-right, which overrides the check of the clock."""
    parser.add_argument(
        "--clock-is-right",
        action="store_true",
        help=_("sign with this machine's time, even if the ledger contradicts it"),
    )


def add_limit(parser: argparse.ArgumentParser) -> None:
    """Add --limit, whose default `choose_limit` decides."""
    parser.add_argument(
        "--limit", type=int, help=_("how many rows to list (default: the first at a terminal, else all)")
    )


def add_why(parser: argparse.ArgumentParser) -> None:
    """Add --why, the purpose for reading marked records."""
    parser.add_argument(
        "--why",
        metavar="TEXT",
        help=_("your purpose for reading marked records (default: HAMKOR_WHY); every agency can read it"),
    )


def add_key(parser: argparse.ArgumentParser) -> None:
    """Add --key, the key to sign with, and the other options of a command that signs."""
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("your key file (default: HAMKOR_KEY)"))
    add_yes(parser)
    add_signing(parser)


def add_yes(parser: argparse.ArgumentParser) -> None:
    """Add --yes, unless another group of options has brought it."""
    if parser.get_default("yes") is None:
        parser.add_argument("--yes", action="store_true", help=_("do not ask for confirmation"))


def add_own_key(parser: argparse.ArgumentParser) -> None:
    """Add --key, the key that decrypts sealed records, and --passphrase-fd."""
    parser.add_argument(
        "--key",
        metavar="FILE",
        type=Path,
        help=_("your key file, to decrypt records sealed for you (default: HAMKOR_KEY)"),
    )
    add_passphrase(parser)


def add_fields_from(parser: argparse.ArgumentParser) -> None:
    """Add --file, from which fields are read, and the options of a command that signs."""
    parser.add_argument(
        "--file",
        metavar="FILE",
        help=_("read fields from a JSON object, or one object per line (JSON lines); - is standard input"),
    )
    add_key(parser)


def add_id(parser: argparse.ArgumentParser, name: str = "id") -> None:
    """Add the positional id of the record that a command is about."""
    parser.add_argument(name, help=_("the first digits of the record's id"))


def add_id_or_choice(parser: argparse.ArgumentParser) -> None:
    """Add a record's id, which may be left out at a terminal: the command then offers the records that fit."""
    parser.add_argument(
        "id", nargs="?" if current_prompter().is_present() else None, help=_("the first digits of the record's id")
    )


def add_more_fields(parser: argparse.ArgumentParser) -> None:
    """Add positional FIELD=VALUE pairs for fields that have no option, and the options of a command that signs."""
    list_of(parser, "fields", str, "FIELD=VALUE", nargs="*", text=_("more fields; see: hamkor types"))
    add_key(parser)


def add_sealed(parser: argparse.ArgumentParser) -> None:
    """Add --sealed, which encrypts a question or an alert for its sender and addressees, and --yes."""
    parser.add_argument(
        "--sealed",
        action="store_true",
        help=_(
            "let only your agency's people in your unit, and the readers in --to, read the record and its later steps"
        ),
    )
    add_yes(parser)


def add_agency_key(parser: argparse.ArgumentParser, text: str) -> None:
    """Add the required --key of an agency or admin, with `text` as its help, and --yes."""
    parser.add_argument("--key", metavar="FILE", type=Path, required=True, help=text)
    add_yes(parser)
    add_signing(parser)
