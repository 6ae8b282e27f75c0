"""Opens a bundle or a copy for a command that only reads. `node/home/derived.py` does the work."""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from keys.errors import HomeError
from keys.paths import is_dir
from keys.translatable import translatable
from node.app.core.file_input import handed
from node.app.core.interaction import notify, progress
from node.home import Home
from node.home.copies import newest_backup
from node.home.derived import is_incomplete, open_derived
from node.home.layout import refuse_past
from node.system.clock import CLOCK_FILE, follow_clock_file
from node.text.i18n import _
from node.text.notices import Notice


@contextmanager
def open_untrusted(source: Path, charter: Path | None) -> Iterator[Home]:
    """Yield the home that stands in for `source`, and warn if it is incomplete. A folder may use its own charter."""
    refuse_past(source)
    if charter is None and not is_dir(source):
        hint = translatable("add: --charter FILE")
        raise HomeError("{path} is not a node folder; to read a bundle, give the charter", path=source, hint=hint)
    if is_dir(source) and (newest := newest_backup(source)):
        raise HomeError(
            "{path} contains dated copies; give one of them, such as the newest: {newest}", path=source, newest=newest
        )
    charter_file = Home(source).charter_file() if charter is None else handed(charter, "charter")
    with ExitStack() as stack:
        with progress(_("entries")) as bar:
            home = stack.enter_context(open_derived(source, charter_file, bar.count))
        if home.exercise:  # as for its nodes; by this machine's clock, its records may be closed long since
            follow_clock_file(source.resolve().parent / CLOCK_FILE)
        if is_incomplete(home):
            text = _("{path} lacks entries or texts, so this answer may be incomplete").format(path=source)
            notify(Notice(text, _("hamkor audit lists all its faults"), is_alarm=True))
        yield home
