"""Lets libp2p be imported from the folder into which the build has put it. Import this before libp2p.

It comes without three compiled packages that hamkor never calls (docs/decisions/0024-libp2p-inside.md):

    fastecdsa  has wheels for x86 only       libp2p uses it for secio, a handshake that hamkor never offers
    coincurve  has none for Python 3.15      for secp256k1 identities; hamkor admits only Ed25519 keys
    miniupnpc  has none for Python 3.15      for port mapping in libp2p's host, which hamkor does not use

A package that is installed is left alone.
"""

import sys
from importlib.util import find_spec
from pathlib import Path
from types import ModuleType


class _Secp256k1Key:
    """Takes the place of coincurve's key classes, so that the handshake of a peer with such a key fails cleanly."""

    def __init__(self, *_arguments: object) -> None:
        raise ValueError("secp256k1 keys are not supported")


def _replace_if_missing(package: str, module_name: str, **names: object) -> None:
    """Unless `package` is installed, make `import module_name` give a module that has only `names`."""
    if sys.modules.get(module_name) is None and find_spec(package) is None:
        sys.modules[module_name] = ModuleType(module_name)
        vars(sys.modules[module_name]).update(names)


sys.path.insert(0, str(Path(__file__).parents[__name__.count(".")] / "hamkor.libs"))
_replace_if_missing("fastecdsa", "libp2p.security.secio.transport")
_replace_if_missing("coincurve", "coincurve", PublicKey=_Secp256k1Key, PrivateKey=_Secp256k1Key)
_replace_if_missing("miniupnpc", "miniupnpc")
