"""Bundles that enter or leave a home: what `import`, `join`, `export` and `copy` share."""

from collections.abc import Mapping
from pathlib import Path

from keys.errors import LocalError, StorageError
from keys.signing import PublicKey
from node.app.core.files import check_own
from node.app.core.session import Session
from node.app.reading.purpose import ask
from node.app.reading.store import open_reader
from node.cli.terminal.output import note, print_json, say
from node.client import open_node
from node.client.offline import up_to_date
from node.home.lost_store import renew
from node.text.i18n import _, spoken
from protocol.codec import Value
from protocol.limits import CONSULTED_MAX


def write_down(session: Session, logs: Mapping[PublicKey, int]) -> None:
    """Log that marked records leave in a bundle: their number, and the ids of the latest.

    Anybody with the file can read them. Naming all would add a tenth to a ledger that is often carried by hand.
    """
    home = session.home
    try:
        with open_reader(home) as ledger:
            marked = up_to_date(home, ledger).marked_in(logs)
        if marked:
            said = _("a bundle; marked records in it: {count}").format(count=len(marked))
            why = session.purpose().get("why")
            asked = session.purpose(f"{said}: {why}" if why else said)
            with open_node(home) as node:
                ask(session, node, "consult", {"records": [*marked[:CONSULTED_MAX]], **asked})
    except StorageError as error:  # what can be saved of a damaged home is saved all the same
        note(_("the export of this bundle was not logged: {why}").format(why=spoken(error.told)))


def import_bundle(session: Session, *, file: Path) -> int:
    """`import`."""
    if not file.is_file():
        raise LocalError("there is no bundle {file}", file=file)
    home = session.home
    check_own(home)
    renew(home)
    with open_node(home) as node:
        answer = node.ask("import", path=str(file.resolve()))
    if session.json:
        print_json(answer)
    else:
        say_imported(answer)
    return 0


def say_imported(answer: Value) -> None:
    """Print what a bundle brought."""
    if isinstance(answer, dict):
        new = _("{fresh} entries are new, {known} were here already")
        say(new.format(fresh=answer["admitted"], known=answer["duplicates"]))
        if answer.get("bodies"):  # a node of version 0.1 does not say it
            say(_("{count} of these were here without their text, and have it now").format(count=answer["bodies"]))
        aside = answer["set_aside"]
        if isinstance(aside, dict) and aside:
            waits = _("set aside: {counts} (runs whose certificates or earlier entries are not here yet)")
            say(waits.format(counts=counts_text(aside)))


def counts_text(value: Value) -> str:
    """Counts by name, in one line."""
    return ", ".join(f"{name} {count}" for name, count in value.items()) if isinstance(value, dict) else ""
