"""`hamkor checkpoint`: what nodes attest that they hold."""

from pathlib import Path

from keys.errors import LocalError, UsageError
from keys.files import replace_file
from node.api.calls.checkpoints import CheckpointAnswer, CheckpointRequest, CheckpointsRequest, NoteRequest
from node.api.request import send
from node.cli.parsing.arguments import Parser, command, subcommands
from node.cli.terminal.output import note, print_json, say, table
from node.cli.terminal.session import TerminalSession
from node.requests.status.checkpoint_lines import verdict_text
from node.text.formatting import when
from node.text.i18n import _, translate
from protocol.ledger_size import ledger_size


def declare(parser: Parser) -> None:
    commands = subcommands(parser)

    sub = command(
        commands,
        "show",
        show,
        _("show the last checkpoint of every node, or one in full"),
        "hamkor checkpoint show imt-4",
    )
    sub.add_argument(
        "name", nargs="?", metavar="NODE_OR_ID", help=_("a node's name, unit or key, or a checkpoint's id")
    )

    sub = command(
        commands,
        "export",
        export,
        _("write a checkpoint as a signed note, which others can verify"),
        "hamkor checkpoint export -o imt-4.note",
    )
    sub.add_argument(
        "name",
        nargs="?",
        metavar="NODE_OR_ID",
        help=_("a node, or a checkpoint's id (default: this node's last checkpoint)"),
    )
    sub.add_argument("-o", "--output", type=Path, metavar="FILE", help=_("write to this file instead of printing"))
    sub.add_argument(
        "--old",
        type=int,
        metavar="SIZE",
        help=_("write the request for a witness that last saw this node's log at that size (C2SP tlog-witness)"),
    )
    sub.add_argument("--key", dest="key_only", action="store_true", help=_("print only the key that verifies the note"))


def show(session: TerminalSession, *, name: str | None) -> int:
    """Run `hamkor checkpoint show`, for every node's last checkpoint or one in full. Return 1 if there is none."""
    if not name:
        return _show_all(session)
    answer = send(session, CheckpointRequest(name=name))
    if session.json:
        print_json(answer)
    elif answer is None:
        note(_("no checkpoint of {name} is known here").format(name=name))
    else:
        _show_one(answer)
    return 0 if answer is not None else 1


def _show_all(session: TerminalSession) -> int:
    rows = send(session, CheckpointsRequest())
    if session.json:
        print_json(rows)
    else:
        table(
            (_("node"), _("unit"), _("checkpoint"), _("written"), _("entries"), _("here")),
            [
                (
                    row["name"],
                    row["unit"],
                    last["id"][:12],
                    when(last["time_ms"]),
                    last["entries"],
                    verdict_text(last),
                )
                if (last := row["checkpoint"]) is not None
                else (row["name"], row["unit"], _("none here"), "", None, "")
                for row in rows
            ],
        )
    return 0 if any(row["checkpoint"] for row in rows) else 1


def _show_one(checkpoint: CheckpointAnswer) -> None:
    author = checkpoint["author"]
    status = checkpoint["status"]
    verdict = _(status) if status != "ok" else verdict_text(checkpoint)
    pairs = [
        (_("checkpoint"), checkpoint["id"]),
        (_("node"), f"{author['name'] or author['key']} ({author['agency'] or _('uncertified')})"),
        (_("written"), when(checkpoint["time_ms"])),
    ]
    if checkpoint["note"] is not None:
        what = translate(ledger_size(checkpoint["entries"], checkpoint["logs"]))
        pairs += [(_("attests"), what), (_("root"), checkpoint["root"])]
    pairs.append((_("here"), verdict))
    if checkpoint["here"] is not None and checkpoint["here"] != checkpoint.get("root"):
        pairs.append((_("local root"), checkpoint["here"]))
    if checkpoint["fault"]:
        pairs.append((_("fault"), checkpoint["fault"]))
    pairs.append((_("note key"), checkpoint["vkey"]))
    _say_pairs(pairs)
    heads = checkpoint["heads"]
    if heads:
        say()
        table(
            (_("log"), _("name"), _("size"), _("last entry")),
            [(row["key"][:12], row["name"], row["size"], (row["id"] or "")[:12]) for row in heads],
        )


def _say_pairs(pairs: list[tuple[str, str]]) -> None:
    width = max(len(label) for label, _text in pairs) + 2
    for label, text in pairs:
        say(label.ljust(width) + text)


def export(session: TerminalSession, *, name: str | None, output: Path | None, old: int | None, key_only: bool) -> int:
    """Run `hamkor checkpoint export`, which writes a checkpoint as a signed note. Return 1 if there is none."""
    with session.node() as node:
        answer = send(node, CheckpointRequest(name=name or ""))
        witness_note = None
        if answer is not None and answer["note"] is not None and not key_only:
            witness_note = send(node, NoteRequest(id=answer["id"], old=old))
    if answer is None or answer["note"] is None:
        note(_("no checkpoint of {name} is known here").format(name=name or _("this node")))
        return 1
    if key_only:
        say(answer["vkey"])
        return 0
    if witness_note is None and old is not None:
        raise UsageError("only the running node can sign a note for a witness: run this command at that node")
    text = answer["note"] if witness_note is None else witness_note
    if output is not None:
        try:
            replace_file(output, text.encode())
        except OSError as error:
            raise LocalError("{output} cannot be written: {strerror}", output=output, strerror=error) from None
    if session.json:
        print_json({"id": answer["id"], "vkey": answer["vkey"], "note": text})
    elif output is None:
        say(text.removesuffix("\n"))
    else:
        say(_("{file}: the note of checkpoint {id}").format(file=output, id=answer["short"]))
    if not session.json:
        if witness_note is None:
            note(
                _("witnesses cannot use this note; for a witness, export it at its own node while that node is running")
            )
        note(_("the key for verifying this signed note: {key}").format(key=answer["vkey"]))
    return 0
