"""The ways in which a connection ends or is refused."""

from keys.errors import RemoteError
from keys.signing import PublicKey


class LostError(RemoteError):
    """A connection ended or must end. The message says why."""


class GoneError(LostError):
    """The other side closed the connection, or it was not needed. This is not a fault."""


class TurnedAwayError(GoneError):
    """The other side proved its key, learned ours, and closed the connection. That is how a node refuses a key."""

    def __init__(self) -> None:
        super().__init__("it closed the connection after the handshake: perhaps it has not seen our certificate yet")


class NotAllowedError(RemoteError):
    """The peer proved its key, but that key is not admitted."""

    def __init__(self, peer: PublicKey) -> None:
        super().__init__("not certified")
        self.peer = peer
