"""The paired devices. Each is one file, named by the hash of its secret: first a code, then the browser's cookie.

Commands create and delete these files and the server looks them up, so the two need no connection.
"""

import json
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from hashlib import sha256
from pathlib import Path
from typing import Final

from keys.entropy import system_entropy
from keys.errors import LocalError, UsageError
from keys.files import delete_durably, replace_file
from keys.keyfile import COSTS, read_cost
from keys.paths import exists
from keys.translatable import translatable
from node.app.core.session import Session
from node.app.station.folder import changing_folder, last_served, log_event, station_folder
from node.app.station.guests import refuse_guest
from node.client.connection import open_node
from node.home import open_home
from node.system.clock import machine_ms
from node.text.i18n import language
from protocol.spoken_words import from_words, to_words

CODE_MS: Final = 10 * 60_000
_CODE_BYTES: Final = 10
_NAME_CHARS_MAX: Final = 40


@dataclass(frozen=True, slots=True)
class PairedDevice:
    """One browser, which may unlock one key file at the station of one home."""

    name: str
    officer: str
    key_file: str
    home: str
    language: str
    time_ms: int  # when it was paired; until then, when its code was made
    wrong_passphrases: int = 0  # in a row

    def log(self, event: str, **details: str) -> None:
        """Write what has happened to this device into the station's log."""
        log_event(event, device=self.name, officer=self.officer, **details)


@dataclass(frozen=True, slots=True)
class PairingResult:
    device: PairedDevice
    host: str
    address: str  # with the code


def offer_pairing(session: Session, name: str, key_path: Path) -> PairingResult:
    """Make the code with which one browser becomes the device `name`. An earlier code for that name stops working."""
    if not (name.strip() == name and name.isprintable() and 0 < len(name) <= _NAME_CHARS_MAX):
        raise UsageError("give the device a name of at most {count} characters", count=_NAME_CHARS_MAX)
    owner = session.key_owner(key_path, "officer")
    require_passphrase(key_path)
    home, address = last_served(session)
    with open_node(served := open_home(Path(home))) as node:
        refuse_guest(served, node, owner.public)
    device = PairedDevice(name, owner.name, str(key_path.resolve()), home, language(), machine_ms())
    code = system_entropy(_CODE_BYTES)
    with changing_folder():
        if any(paired.name == name for paired in list_devices().values()):
            advice = translatable("choose another name, or remove it with --unpair")
            raise UsageError("a device called {name} is paired already", hint=advice, name=name)
        for path, waiting in list_devices("code").items():
            if waiting.name == name:
                delete_durably(path)
        _write(_path_of(code, "code"), device)
    device.log("code made")
    return PairingResult(device, address.rpartition(":")[0], f"https://{address}/pair/{to_words(code)}")


def require_passphrase(key_path: Path) -> None:
    """Raise UsageError if a key file has no passphrase, since whoever held the device would then be the officer."""
    if read_cost(key_path) == COSTS["none"]:
        advice = translatable("set one: hamkor officer passphrase --key {path}", path=key_path)
        raise UsageError("a key without a passphrase cannot be used from another device", hint=advice)


def redeem_code(words: str, home: str, ip_address: str, language_code: str | None = None) -> str | None:
    """Use up a code for this home and return the device's cookie, or None if the code is wrong or too old.

    Without `language_code`, the device gets the language of the admin who made the code.
    """
    try:
        path = _path_of(from_words(words), "code")
    except UsageError:
        return None
    cookie = system_entropy(32).hex()
    with changing_folder():
        device = read_device(path)
        if device is None or device.home != home or _has_expired(device):
            return None
        delete_durably(path)  # first, so that no crash leaves a code that works twice
        _write(device_path(cookie), replace(device, time_ms=machine_ms(), language=language_code or device.language))
    device.log("paired", address=ip_address)
    return cookie


def delete_expired_codes() -> None:
    """Delete the codes that nobody has used in time."""
    for path, device in list_devices("code").items():
        if _has_expired(device):
            delete_durably(path)


def unpair_by_name(name: str) -> PairedDevice:
    """Remove a device, or its unused code. The server locks its key within a second. Raises UsageError."""
    with changing_folder():  # or a code could become a device between the two lists
        files = {
            path: device for path, device in (list_devices("code") | list_devices()).items() if device.name == name
        }
        for path in files:
            _delete(path)
    if not files:
        raise UsageError("no device is called {name}", hint=translatable("see: hamkor page --devices"), name=name)
    _path, device = files.popitem()
    device.log("unpaired", why="by command")
    return device


def unpair_file(path: Path, why: str) -> None:
    """Remove the device that has this file, if there is one. `why` is for the log."""
    with changing_folder():
        device = read_device(path)
        _delete(path)
    if device is not None:
        device.log("unpaired", why=why)


def update_device(path: Path, device: PairedDevice) -> None:
    """Save a device's new state, unless it was unpaired meanwhile. Raises OSError."""
    with changing_folder():
        if exists(path):
            _write(path, device)


def list_devices(suffix: str = "device") -> dict[Path, PairedDevice]:
    """Return the paired devices by their files or, with the suffix "code", those that have yet to use their code."""
    return {path: device for path in station_folder().glob(f"*.{suffix}") if (device := read_device(path))}


def device_path(cookie: str) -> Path:
    """Return the file that exists if this cookie is a paired device's."""
    return _path_of(cookie.encode(errors="replace"), "device")


def ring_path(device_file: Path) -> Path:
    """Return the file that exists if this device has set up ringing (`rings.py`)."""
    return device_file.with_suffix(".ring")


def read_device(path: Path) -> PairedDevice | None:
    """Return the device in a file, or None if there is no such file or it is damaged. Raises LocalError."""
    try:
        with suppress(FileNotFoundError, ValueError, TypeError):
            return PairedDevice(**json.loads(path.read_bytes()))
    except OSError as error:
        raise LocalError("{path}: {strerror}", path=path, strerror=error) from None
    return None


def _has_expired(waiting: PairedDevice) -> bool:
    return not 0 <= machine_ms() - waiting.time_ms < CODE_MS


def _path_of(secret: bytes, suffix: str) -> Path:
    return station_folder() / f"{sha256(secret).hexdigest()}.{suffix}"


def _write(path: Path, device: PairedDevice) -> None:
    replace_file(path, json.dumps(asdict(device)).encode())


def _delete(device_file: Path) -> None:
    delete_durably(device_file, ring_path(device_file))
