"""Sees to it that a node answers only requests that it understands in full.

The control socket is internal, and changes with each release. So every request names its release, and a node refuses
any other. Builds of one release may differ too, so it also refuses an argument that it does not know.
"""

from collections.abc import Mapping
from typing import Final

from keys.errors import OtherReleaseError, UsageError
from node.api.request import ARGUMENT_NAMES
from protocol.codec import Value
from protocol.release import RELEASE
lazy from protocol.version import is_before

_RELEASE: Final = "release"
_RELEASE_CHARS_MAX: Final = 32
_OF_EVERY_REQUEST: Final = frozenset(
    {
        "op",
        "officer",
        "sign",
        "public_why",
        "signs_public_why",
        "is_private",
        "follow",
        "user",
        "unread_for",
        "elsewhere",
    }
)


def with_release(request: Mapping[str, Value]) -> Mapping[str, Value]:
    """Return a request as it goes over the socket."""
    return {**request, _RELEASE: RELEASE}


def without_release(message: Mapping[str, Value]) -> Mapping[str, Value]:
    """Return the request in a message. Raises OtherReleaseError unless a program of this release has sent it."""
    release = message.get(_RELEASE)
    if release == RELEASE:
        return {name: argument for name, argument in message.items() if name != _RELEASE}
    if isinstance(release, str) and is_before(RELEASE, release[:_RELEASE_CHARS_MAX]):
        raise OtherReleaseError(
            "the node still runs hamkor {release}, which is older than this program: upgrade the node, and restart it",
            release=RELEASE,
        )
    raise OtherReleaseError(
        "the node runs hamkor {release}, and refuses older programs: upgrade this program's hamkor, and restart it",
        release=RELEASE,
    )


def check_arguments(request: Mapping[str, Value]) -> None:
    """Raise UsageError if a request, whose class is loaded, has an argument that is unknown here."""
    op = str(request["op"])
    if op in ARGUMENT_NAMES and (unknown := request.keys() - ARGUMENT_NAMES[op] - _OF_EVERY_REQUEST):
        raise UsageError(
            "unknown request {request}; the command and the running node have different versions",
            request=repr(f"{op}({', '.join(sorted(map(str, unknown)))})"[:80]),
        )
