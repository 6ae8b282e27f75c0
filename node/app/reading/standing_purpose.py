"""Has a person agree, once for each text, before a purpose from the environment goes into the log of readings.

She may have set it for one sealed record and forgotten it. The text is never saved: only a hash of it, under a key that
belongs to her account.
"""

from contextlib import suppress
from hashlib import blake2b
from typing import Final

from keys.entropy import system_entropy
from keys.files import create_file
from node.app.core.interaction import QuestionKind, accepts, notify
from node.app.core.officer_files import changing_seen, read_seen
from node.app.core.session import Session
from node.text.i18n import _
from node.text.notices import Notice

_SEEN_KEY: Final = "agreed purposes"  # in the officer's "seen" file
_KEY_BYTES: Final = 32
_REMEMBERED_MAX: Final = 200  # she is asked about an older text again


def settle_standing_purpose(session: Session, text: str) -> str:
    """Return the text if it may be used, or "" if nobody has agreed to it.

    Call this before the first request that would carry the text. A question that depended on the answer to that request
    would reveal a match.
    """
    if _hash(session, text) in _list_agreed(session):
        return text
    warning = _(
        "HAMKOR_WHY gives this purpose: «{purpose}». If a command shows a marked record that is not sealed, every "
        "agency can read the purpose, and it cannot be erased."
    )
    notify(Notice(warning.format(purpose=text), kind="purpose"))
    with suppress(EOFError):
        if accepts(session, QuestionKind.PURPOSE, _("Use this purpose?")):
            if QuestionKind.PURPOSE not in session.allowed:  # that flag holds for one command
                _remember(session, text)
            return text
    text = _("This command goes on without a purpose, so marked records stay hidden.")
    notify(Notice(text, _("A script gives its purpose with --why TEXT."), is_alarm=True, kind="purpose"))
    return ""


def _list_agreed(session: Session) -> list[str]:
    hashes = read_seen(session).get(_SEEN_KEY)
    return [*map(str, hashes)] if isinstance(hashes, list) else []


def _remember(session: Session, text: str) -> None:
    with suppress(OSError):  # the key exists already; or it cannot be saved, and she is asked again
        create_file(session.home.purposes_key_path, system_entropy(_KEY_BYTES))
    if (digest := _hash(session, text)) is not None:
        hashes = [*_list_agreed(session), digest]
        with changing_seen(session) as seen:
            seen[_SEEN_KEY] = [*hashes[-_REMEMBERED_MAX:]]


def _hash(session: Session, text: str) -> str | None:
    """Return the keyed hash of a text, or None if there is no key."""
    try:
        key = session.home.purposes_key_path.read_bytes()[:_KEY_BYTES]
    except OSError:
        return None
    return blake2b(text.encode(errors="replace"), key=key, digest_size=16).hexdigest()
