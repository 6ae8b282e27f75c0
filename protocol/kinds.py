"""Every kind of entry that this program knows (SPEC.md 3.1). Other kinds are forwarded, and have no effect.

To add one, add it here, write its parser and its sentence, and give it its section in SPEC.md.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Final

from protocol import sentences
from protocol.acts import parse_act
from protocol.body import parse_address, parse_alarm, parse_consultation, parse_record, parse_search, parse_step
from protocol.checkpoint import parse_checkpoint
from protocol.compartment import parse_readers
from protocol.correction import parse_correction
from protocol.desk import parse_desk
from protocol.erasure import parse_erasure
from protocol.grant import parse_grant
from protocol.reading_signature import parse_reading
from protocol.sealed_keys import parse_keys
from protocol.team import parse_team
from protocol.version import parse_version


@dataclass(frozen=True, slots=True)
class Kind:
    """The description of one kind of entry.

    listed: the store's table `kinds` lists the entries of this kind. The table has existed since 0.1, for the kinds of
    0.1 that decide or attest something. Such an entry has no effect if it has a `space`, since not every node need have
    its body.
    found: the search index has rows for this kind.
    """

    name: str
    writers: tuple[str, ...]  # ranks
    parse: Callable[[bytes], object] | None  # None: only the readers of its compartment can parse it
    # describes the result of `parse` for people; None: its fields are shown
    sentence: Callable[[Any], str] | None = None
    listed: bool = False
    found: bool = False


_NODE: Final = ("node",)
KINDS: Final = {
    kind.name: kind
    for kind in (
        Kind("record", ("officer",), parse_record, found=True),
        Kind("step", ("officer",), parse_step, found=True),
        Kind("act", ("agency", "admin"), parse_act, sentences.of_act, listed=True),
        Kind("address", _NODE, parse_address, sentences.of_address, listed=True),
        Kind("checkpoint", _NODE, parse_checkpoint, sentences.of_checkpoint, listed=True),
        Kind("alarm", _NODE, parse_alarm, sentences.of_alarm, listed=True),
        Kind("consultation", _NODE, parse_consultation, sentences.of_consultation, listed=True, found=True),
        Kind("reading", _NODE, parse_reading, sentences.of_reading),
        Kind("search", _NODE, parse_search, sentences.of_search, found=True),
        Kind("version", _NODE, parse_version, sentences.of_version),
        Kind("erasure", ("officer", "admin", "agency"), parse_erasure, sentences.of_erasure),
        Kind("readers", ("officer", "admin"), parse_readers, sentences.of_readers),
        Kind("keys", ("officer", "node", "admin"), parse_keys, sentences.of_keys),
        Kind("sealed", ("officer", "node"), None),
        Kind("grant", ("officer", "node"), parse_grant, sentences.of_grant),
        Kind("team", ("agency", "admin"), parse_team, sentences.of_team),
        Kind("desk", ("agency", "admin"), parse_desk, sentences.of_desk),
        Kind("correction", ("agency", "admin"), parse_correction, sentences.of_correction),
    )
}
