"""`hamkor fetch`: get a record's files from the nodes that have them, and write them."""

from collections.abc import Sequence
from pathlib import Path

from node.app.records.attachments import AttachedFile, failure_notice, fetch_files
from node.cli.parsing.arguments import Parser, add_id, add_own_key, add_why, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.files.names import safe_name
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, fetch, "hamkor fetch 3fa9c1d -o .")
    add_id(parser)
    parser.add_argument(
        "-o",
        "--output",
        type=Path,
        metavar="DIR",
        help=_("save the files in this folder (default: only fetch them to the node)"),
    )
    parser.add_argument("--name", help=_("only the file with this name"))
    parser.add_argument("--wait", type=int, default=60, metavar="SECONDS", help=_("how long to wait (default: 60)"))
    add_why(parser)
    add_own_key(parser)


def fetch(session: TerminalSession, *, id_: str, output: Path | None, name: str | None, wait: int) -> int:
    """Fetch the files. Exits with 1 if some part did not arrive in time, or with the status of a file's error."""
    fetched = fetch_files(session, id_, folder=output, name=name, wait_s=wait)
    if session.json:
        print_json(None if fetched.not_found else _to_json(fetched.files))
    else:
        if fetched.not_found:
            note(fetched.not_found.with_advice())
        _print_files(fetched.files, name)
    return max(map(_exit_status, fetched.files), default=1)


def _exit_status(file: AttachedFile) -> int:
    return file.problem.exit_code if file.problem is not None else int(file.missing > 0)


def _to_json(files: Sequence[AttachedFile]) -> dict[str, object]:
    rows = [
        {
            "name": file.name,
            "here": file.here,
            "agency": file.agency,
            "sha256": file.digest,
            "missing": file.missing,
            "path": str(file.path) if file.path else None,
            "problem": str(file.problem) if file.problem else None,
        }
        for file in files
    ]
    return {"files": rows, "written": [str(file.path) for file in files if file.path and not file.was_present]}


def _print_files(files: Sequence[AttachedFile], requested_name: str | None) -> None:
    """Print the names of the fetched files, one a line, with notes on renamed and failed ones."""
    if len(files) > 1 and requested_name is not None:
        note(_("{count} files are called {name}").format(count=len(files), name=_join_lines(requested_name)))
    for file in files:
        if file.here != file.name:
            if safe_name(file.name) == file.here:
                template = _("{name} is not a safe file name; it is renamed to {here}")
            else:
                template = _("several files are called {name}; the one from {agency} is renamed to {here}")
            note(template.format(name=_join_lines(file.name), agency=file.agency, here=file.here))
        if failure := failure_notice(file):
            note(failure.with_advice())
        else:
            say(file.here)
        if file.was_present:
            note(_("{path} exists already, with the same content").format(path=file.path))
    done_count = sum(not _exit_status(file) for file in files)
    if len(files) > 1 and done_count < len(files):
        note(_("only {done} of {count} files were fetched").format(done=done_count, count=len(files)))


def _join_lines(name: str) -> str:
    """Return a file's name on one line: whoever attached the file may have put line breaks in it."""
    return " ".join(name.splitlines())
