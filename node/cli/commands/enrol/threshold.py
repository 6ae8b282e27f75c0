"""Warns of a council that one lost root key would block for good, and offers a way out."""

from keys.errors import UsageError
from node.app.admin.council import is_unanimous
from node.app.core.interaction import choose
from node.cli.terminal.output import alarm, note
from node.text.i18n import _


def warn_if_unanimous(threshold: int, count: int) -> None:
    """Print the danger of a council in which all must agree, and the ways out. Print nothing for any other."""
    if not is_unanimous(threshold, count):
        return
    _print_danger(count)
    note(_("Keep a second copy of each root key file in another safe, or admit one more agency."))
    if count > 1:
        text = _(
            "Or set the threshold to {lower}: any {lower} of the {count} can then replace a key or remove another "
            "agency."
        )
        note(text.format(lower=count - 1, count=count))


def ask_threshold(count: int) -> int:
    """Warn that all of `count` founders would have to agree, and return the threshold that the person then chooses.

    Raises UsageError if they would rather find another founder first.
    """
    _print_danger(count)
    options = (
        _("all must agree; each keeps a second copy of its root key"),
        _("{lower} of {count} is enough, even to remove another agency").format(lower=count - 1, count=count),
        _("stop, and found the network with one more agency"),
    )
    answer = choose(_("How should the council decide?"), options)
    if answer == len(options) - 1:
        raise UsageError("nothing was created; run the command again when one more agency is ready")
    return count - answer


def _print_danger(count: int) -> None:
    text = _(
        "WARNING: the council needs {count} of {count} agencies, so a lost or stolen root key can never be replaced, "
        "and one lost key blocks the council permanently."
    )
    alarm(text.format(count=count))
