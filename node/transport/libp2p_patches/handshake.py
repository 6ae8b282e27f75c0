"""Turns a TCP connection into an encrypted and multiplexed one, with a peer whose key is proved."""

from collections.abc import Callable

from libp2p import create_identity_from_seed
from libp2p.network.connection.raw_connection import RawConnection
from libp2p.security.noise.transport import PROTOCOL_ID as NOISE
from libp2p.stream_muxer.yamux.yamux import PROTOCOL_ID as YAMUX

from keys.signing import PublicKey
from node.transport.libp2p_patches.addresses import key_of, peer_id_of
from node.transport.libp2p_patches.errors import GoneError, LostError, NotAllowedError, TurnedAwayError
from node.transport.libp2p_patches.negotiation import agree, choose, propose
from node.transport.libp2p_patches.noise import GatedNoise, Secured
from node.transport.libp2p_patches.raw_stream import RawStream
from node.transport.libp2p_patches.yamux import BoundedYamux


class Identity:
    """A node's key in libp2p's form, and the handshakes that are made with it."""

    def __init__(self, seed: bytes, allowed: Callable[[PublicKey], bool]) -> None:
        key_pair = create_identity_from_seed(seed)
        self.public = PublicKey(key_pair.public_key.to_bytes())
        self._noise = GatedNoise(key_pair, allowed)

    @staticmethod
    async def greet(raw: RawStream, *others: str) -> str:
        """Let a new inbound connection choose NOISE or one of `others`, and return its choice. Raises LostError."""
        try:
            return await choose(RawConnection(raw, initiator=False), NOISE, *others)
        except Exception as error:  # as in `upgrade`
            if raw.ended:
                raise GoneError("it closed the connection during the handshake") from error
            raise LostError(f"the handshake failed: {type(error).__name__}") from error

    async def upgrade(
        self, raw: RawStream, expected: PublicKey | None, unread_bytes_max: int, *, greeted: bool = False
    ) -> tuple[PublicKey, BoundedYamux]:
        """Secure and multiplex a TCP connection, as the dialler of `expected` or, if that is None, as the acceptor.

        Raises NotAllowedError, and LostError for anything else that an unknown machine may do. A dialler learns that
        the peer agrees to Yamux only when the multiplexer starts. The caller sets the time limit and closes `raw`.
        `greeted` means that the other side has already chosen Noise.
        """
        dialled = expected is not None
        connection = RawConnection(raw, dialled)
        try:
            if expected is not None:
                raw.propose(NOISE)
                session = await self._noise.secure_outbound(connection, peer_id_of(expected))
                secured = Secured(raw, session)
                await secured.write(propose(YAMUX))
            else:
                if not greeted:
                    await choose(connection, NOISE)
                session = await self._noise.secure_inbound(connection)
                secured = Secured(raw, session)
        except NotAllowedError:
            raise
        except Exception as error:  # libp2p, and what it builds on, raise anything on bad bytes
            if raw.ended:
                raise GoneError("it closed the connection during the handshake") from error
            raise LostError(f"the handshake failed: {type(error).__name__}") from error

        async def multiplex() -> None:
            try:
                await (agree(secured, YAMUX) if dialled else choose(secured, YAMUX))
            except Exception as error:
                if raw.ended:
                    raise TurnedAwayError from error
                raise LostError("it knows no Yamux") from error

        if not dialled:
            await multiplex()
        peer_id = session.get_remote_peer()
        muxer = BoundedYamux(
            secured,
            peer_id,
            is_initiator=dialled,
            unread_bytes_max=unread_bytes_max,
            before=multiplex if dialled else None,
        )
        return key_of(peer_id), muxer
