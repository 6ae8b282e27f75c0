"""The action behind `hamkor stick`: exchange entries with a stick, and count the urgent records that came."""

from dataclasses import dataclass
from pathlib import Path
from shlex import join

from keys.errors import HamkorError, LocalError
from keys.paths import is_dir, is_file
from keys.signing import SigningKey
from node.api.calls.news import ANSWER_STEPS, NewsRequest
from node.api.request import send
from node.app.core.files import check_own
from node.app.core.interaction import notify, progress
from node.app.core.passphrase import unprotected_key
from node.app.core.session import Session
from node.app.stick.sync import ExchangeReport, StickExchange
from node.home.command_lines import command_for
from node.home.layout import is_alive
from node.text.notices import notice_of


@dataclass(frozen=True, slots=True)
class StickResult:
    report: ExchangeReport
    urgent_counts: dict[str, int]  # the "alerts", "questions" and "answers" that came for this node's unit
    is_on_own_disk: bool  # the folder is on the node's disk, so it is no stick


def exchange_with_stick(session: Session, folder: Path) -> StickResult:
    """Import what is in a stick's folder, and write there what other nodes lack. See `ExchangeReport.failure`."""
    home = session.home
    check_own(home)
    if is_file(folder):
        command = command_for(home.path, join(["stick", str(folder.parent)]))
        raise LocalError("{path} is a file; give the folder that contains it: {command}", path=folder, command=command)
    if not is_dir(folder):
        raise LocalError(
            "there is no folder {folder}: plug in the USB drive, and give the path of its folder", folder=folder
        )
    is_on_own_disk = home.is_on_same_disk(folder)
    with progress() as bar:
        report = StickExchange(
            home, folder, _node_key(session), lambda done, total: bar.show(done / max(1, total), "")
        ).run()
    return StickResult(report, _count_urgent(session, report), is_on_own_disk)


def _node_key(session: Session) -> SigningKey | None:
    """Return the node's key; None if it has a passphrase and the node runs, so that nobody needs the passphrase."""
    home = session.home
    if (unprotected := unprotected_key(home.key_path)) is not None:
        return unprotected[0]
    return None if is_alive(home) else session.unlock(home.key_path, "node")[0]


def _count_urgent(session: Session, report: ExchangeReport) -> dict[str, int]:
    try:
        rows = send(session, NewsRequest(after=report.arrival - 1))["rows"] if report.entries else []
    except HamkorError as error:  # the exchange is done all the same
        notify(notice_of(error))
        rows = []
    types_for_us = [row["type"] for row in rows if row["new"] and row["for_us"]]
    our_questions = [row for row in rows if row["type"] == "rfi" and row["ours"]]
    steps = [step for row in our_questions for step in row["steps"] or ()]
    answers = sum(step["type"] in ANSWER_STEPS for step in steps)
    return {"alerts": types_for_us.count("alert"), "questions": types_for_us.count("rfi"), "answers": answers}
