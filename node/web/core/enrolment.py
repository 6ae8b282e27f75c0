"""What the page remembers between the steps of a first start. Nobody is logged in yet."""

from dataclasses import dataclass, field
from pathlib import Path

from node.app.enrolment.first_start import OpenCode


@dataclass(slots=True)
class Enrolment:
    code: OpenCode | None = None
    card_file: Path | None = None  # that was sent with the code, and waits for the host's decision
    node_passphrase: bytes = field(default=b"", repr=False)  # until the new node is certified and started
    is_running: bool = False  # a card of this first start is not certified yet, so the login screen would be of no use
