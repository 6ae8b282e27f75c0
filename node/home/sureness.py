"""Remembers that a new or restored home may lack entries which other nodes have, until it has synced (SPEC.md 6).

Nothing in a ledger can show that it is whole: a backup or an invitation looks like a quiet network. So such a home gets
a marker file, and a home without one is sure. The file lists, in hexadecimal, the keys whose logs the home has known
from their beginning.
"""

from collections.abc import Iterable
from contextlib import suppress

from keys.files import delete_durably, replace_file
from keys.paths import exists
from keys.signing import PublicKey
from node.home.layout import Home


def mark_unsure(home: Home, own_key: PublicKey) -> None:
    """Mark a home that is being created for a new node key. Raises OSError."""
    _save(home, [own_key])


def mark_sure(home: Home) -> None:
    with suppress(OSError):  # it stays unsure until the next sync
        delete_durably(home.unsure_path)


def is_unsure(home: Home) -> bool:
    return exists(home.unsure_path)


def list_unsure_keys(home: Home, keys: Iterable[PublicKey]) -> list[PublicKey]:
    """Return those of the keys of whose logs the home may have only a part, without any sign of that."""
    witnessed = _load(home)
    return [] if witnessed is None else [key for key in keys if key not in witnessed]


def note_witnessed(home: Home, keys: Iterable[PublicKey]) -> None:
    """Note that these keys have got their first certificate in this home, or have begun to sign here."""
    if (witnessed := _load(home)) is not None:
        with suppress(OSError):  # then it stays unsure of them
            _save(home, witnessed.union(keys))


def may_assure_others(home: Home) -> bool:
    """Return whether a node that syncs with this one may become sure.

    A founder's home may from its first day, or nobody in a new network ever could. It has lost nothing.
    """
    witnessed = _load(home)
    return witnessed is None or any(agency.key in witnessed for agency in home.charter().agencies)


def _load(home: Home) -> set[PublicKey] | None:
    """Return the keys in the marker, or None if there is no marker. One that cannot be read has none."""
    try:
        return {PublicKey(bytes.fromhex(word)) for word in home.unsure_path.read_text(encoding="ascii").split()}
    except FileNotFoundError:
        return None
    except OSError, ValueError:
        return set()


def _save(home: Home, keys: Iterable[PublicKey]) -> None:
    replace_file(home.unsure_path, "".join(f"{key.hex()}\n" for key in sorted(keys)).encode(), group_reads=True)
