"""Edge-case signatures on which Ed25519 verifiers differ: libsodium must keep judging them as it always has.

A verifier that uses the cofactor would accept the third and fourth. This node would then hold entries that all others
refuse, and nobody would notice. So the cases are tried before anything is verified (half a millisecond).
"""

from collections.abc import Callable
from typing import Final

from keys.errors import LocalError

_MESSAGE: Final = b"hamkor"
_EDGES: Final = (  # description, key, signature, whether it is valid
    (
        "an ordinary signature",
        "e858d139da89943bee1a10bb67d3be018dc6965234bba702f5a79cf8b10e25f9",
        "ef4f62f8479733ad879cfaced3c89a9c39dd4fc795ef2efa1c3eafe4d729a081"
        "b42f977b23c36f9848ee9486a059df71c4a1356b263a910ba33503415a03bf01",
        True,
    ),
    (
        "S beyond the group's order",
        "e858d139da89943bee1a10bb67d3be018dc6965234bba702f5a79cf8b10e25f9",
        "ef4f62f8479733ad879cfaced3c89a9c39dd4fc795ef2efa1c3eafe4d729a081"
        "a1038dd83d2682f01e8b8c297f53be86c4a1356b263a910ba33503415a03bf11",
        False,
    ),
    (
        "R with a part of small order",
        "e858d139da89943bee1a10bb67d3be018dc6965234bba702f5a79cf8b10e25f9",
        "40a4cf5c611d737a2f1c6fcca84d9cabfed80987f186a5a6c57e629bff1af27f"
        "415078034a43d69d740d805ce5f19bf850110d5b3310b214091da16462caad0a",
        False,
    ),
    (
        "a key with a part of small order, which stays",
        "7fa2094ef6179c529d677dcc785fd278236898ddb355140d264128bff00f21de",
        "5866666666666666666666666666666666666666666666666666666666666666"
        "d83e1cbe2aa8e66a93393ba892a6b05d18b3a6294175f5955c38915e751e790b",
        False,
    ),
    (
        "a key with a part of small order, which falls out",
        "7fa2094ef6179c529d677dcc785fd278236898ddb355140d264128bff00f21de",
        "b862409fb5c4c4123df2abf7462b88f041ad36dd6864ce872fd5472be363c5b1"
        "3863e8e834bf99a7037f6d8bcdbef7e32d84777bca59b57eb49a4299d13d050f",
        True,
    ),
    (
        "R of small order",
        "e858d139da89943bee1a10bb67d3be018dc6965234bba702f5a79cf8b10e25f9",
        "0100000000000000000000000000000000000000000000000000000000000000"
        "7aed93dc05c355236830dadbff7a8000e179b5beaa7b1b53f5870a5f7b619a0e",
        False,
    ),
    (
        "a key of small order",
        "0100000000000000000000000000000000000000000000000000000000000000",
        "b862409fb5c4c4123df2abf7462b88f041ad36dd6864ce872fd5472be363c5b1"
        "0700000000000000000000000000000000000000000000000000000000000000",
        False,
    ),
)


def check_verifier(verify: Callable[[bytes, bytes, bytes], bool]) -> None:
    """Check that `verify(key, message, signature)` judges every edge case as expected. Raises LocalError."""
    for name, public, signature, is_valid in _EDGES:
        if verify(bytes.fromhex(public), _MESSAGE, bytes.fromhex(signature)) != is_valid:
            raise LocalError(
                "the installed libsodium verifies signatures differently from other nodes ({name}): install the "
                "PyNaCl version named in requirements.lock",
                name=name,
            )
