"""The settings of a node: what they are, and how `hamkor.toml` is checked and written."""

import tomllib
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from pathlib import Path
from typing import TYPE_CHECKING, Final, NoReturn

from keys.errors import HomeError, UsageError
from keys.patterns import LazyPattern
from node.text.formatting import toml_value
from protocol.limits import ADDRESS_BYTES_MAX, FILE_BYTES_MAX
lazy from node.system.proxy import parse_proxy

if TYPE_CHECKING:
    pass

FETCH_ALL_KIB: Final = FILE_BYTES_MAX // 1024  # the value of `fetch_kib_max` that leaves no file out
_MIB: Final = 1024 * 1024
_GROUP: Final = LazyPattern(r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,31}")  # as groupadd makes them
_TEMPLATE: Final = """\
# hamkor: settings of this node. Restart the node after a change.

# Addresses to listen on. /ip4/0.0.0.0 and /ip6/:: are every interface; port 0 lets the system choose.
listen = {listen}

# Addresses that other nodes should use, where they differ from the above (behind a router, say).
# Empty: the node publishes the addresses of its machine, and new ones when it moves.
announce = {announce}

# Nodes to connect to, beside those whose addresses are in the ledger.
peers = {peers}

# A proxy for every connection that this node opens: http://HOST:PORT (CONNECT) or socks5://HOST:PORT.
# Put USER:PASSWORD@ before the host if it needs a login.
{proxy}

# How many links this node opens, to those above first; 8 unless it is set. Set 1 or 2 where each megabyte is paid for:
# then others do not dial this node, and those that it dials pass everything on.
{links}

# The store and its search index may grow to this many MiB; 0: as long as the disk has room.
store_mib_max = {store_mib_max}

# Files attached to records are fetched by themselves up to this many KiB each; 0: only when asked for.
fetch_kib_max = {fetch_kib_max}

# How often to compare notes with a random peer, in seconds.
sync_interval_s = {sync_interval_s}

# How often, at most, this node attests in its log what it holds, in seconds; 0: never.
# Beyond 8 nodes it waits longer: twice as long with 16, and so on.
checkpoint_s = {checkpoint_s}

# Accounts in this group of the machine may use the node, too, each officer in their own name.
{group}

# debug, info, warning or error
log_level = "{log_level}"
"""


@dataclass(frozen=True, slots=True)
class Settings:
    """The content of `hamkor.toml`."""

    listen: tuple[str, ...] = ("/ip4/0.0.0.0/tcp/4090",)
    announce: tuple[str, ...] = ()
    peers: tuple[str, ...] = ()
    store_mib_max: int = 0
    fetch_kib_max: int = 0
    sync_interval_s: int = 30
    checkpoint_s: int = 300
    log_level: str = "info"
    group: str = ""
    links: int = 0
    proxy: str = field(default="", repr=False)  # a URL, which may hold a password

    def store_bytes_max(self) -> int | None:
        """Return the size limit of the store in bytes, or None if there is none."""
        return self.store_mib_max * _MIB if self.store_mib_max else None


class InvalidSettings:
    """Stands in for the settings of a running node whose file has a mistake, so that only what needs them fails."""

    def __init__(self, error: HomeError) -> None:
        self._error = error

    def store_bytes_max(self) -> None:
        """Return no limit. Only the node adds to its store, and it keeps to the limit that it started with."""

    def __getattr__(self, name: str) -> NoReturn:
        raise AttributeError(name) if name.startswith("_") else self._error


def parse_settings(text: str | None, path: Path) -> Settings:
    """Return the settings in the text of the file `path`; None means that it holds no text. Raises HomeError."""
    if text is None:
        raise HomeError("{path} is not UTF-8 text", path=path)
    try:
        return _check_settings(_parse_toml(text), path)
    except tomllib.TOMLDecodeError as error:
        raise HomeError("{path} is not valid TOML: {error}", path=path, error=error) from None


def format_settings(settings: Settings) -> str:
    """Return the text of a settings file, with comments that explain each setting."""
    return _TEMPLATE.format(
        listen=toml_value(settings.listen),
        announce=toml_value(settings.announce),
        peers=toml_value(settings.peers),
        proxy=f"proxy = {toml_value(settings.proxy)}" if settings.proxy else '# proxy = "http://192.0.2.1:3128"',
        links=f"links = {settings.links}" if settings.links else "# links = 1",
        store_mib_max=settings.store_mib_max,
        fetch_kib_max=settings.fetch_kib_max,
        sync_interval_s=settings.sync_interval_s,
        checkpoint_s=settings.checkpoint_s,
        log_level=settings.log_level,
        group=f'group = "{settings.group}"' if settings.group else '# group = "officers"',  # 0.1 knows no such setting
    )


@lru_cache(maxsize=1)  # one command opens its home several times
def _parse_toml(text: str) -> Mapping[str, object]:
    return tomllib.loads(text)


def _check_settings(values: Mapping[str, object], path: Path) -> Settings:
    """Validate the values read from hamkor.toml, and return them as Settings. Raises HomeError."""
    setting_names = Settings.__dataclass_fields__
    for name in values:
        if name not in setting_names:
            raise HomeError(
                "{path}: unknown setting {name}; the settings are: {known}",
                path=path,
                name=repr(name),
                known=", ".join(sorted(setting_names)),
            )
    default = Settings()
    return Settings(
        listen=_address_list_setting(values, "listen", default.listen, path),
        announce=_address_list_setting(values, "announce", default.announce, path),
        peers=_address_list_setting(values, "peers", default.peers, path),
        links=_number_setting(values, "links", default.links, (0, 256), path),
        store_mib_max=_number_setting(values, "store_mib_max", default.store_mib_max, (0, 1 << 24), path),
        fetch_kib_max=_number_setting(values, "fetch_kib_max", default.fetch_kib_max, (0, FETCH_ALL_KIB), path),
        sync_interval_s=_number_setting(values, "sync_interval_s", default.sync_interval_s, (1, 86_400), path),
        checkpoint_s=_number_setting(values, "checkpoint_s", default.checkpoint_s, (0, 86_400), path),
        log_level=_choice_setting(values, "log_level", default.log_level, ("debug", "info", "warning", "error"), path),
        group=_group_setting(values, default.group, path),
        proxy=_proxy_setting(values, path),
    )


def _address_list_setting(
    values: Mapping[str, object], name: str, default: tuple[str, ...], path: Path
) -> tuple[str, ...]:
    """Return the setting `name` as a tuple of addresses. Raises HomeError if it is anything else."""
    value = values.get(name, default)
    if not isinstance(value, (list, tuple)) or not all(isinstance(address, str) for address in value):
        raise HomeError(
            '{path}: {name} must be a list of addresses, such as ["/ip4/0.0.0.0/tcp/4090"]', path=path, name=name
        )
    for address in value:
        if not address.startswith("/") or len(address.encode()) > ADDRESS_BYTES_MAX:
            raise HomeError(
                "{path}: {name} contains {item}; an address looks like /ip4/192.0.2.7/tcp/4090",
                path=path,
                name=name,
                item=repr(address[:80]),
            )
    return tuple(value)


def _number_setting(values: Mapping[str, object], name: str, default: int, bounds: tuple[int, int], path: Path) -> int:
    """Return the setting `name` as an integer within `bounds`. Raises HomeError if it is anything else."""
    value = values.get(name, default)
    if type(value) is not int or not bounds[0] <= value <= bounds[1]:
        raise HomeError(
            "{path}: {name} must be a whole number from {least} to {most}",
            path=path,
            name=name,
            least=bounds[0],
            most=bounds[1],
        )
    return value


def _choice_setting(values: Mapping[str, object], name: str, default: str, allowed: tuple[str, ...], path: Path) -> str:
    """Return the setting `name`, which must be one of `allowed`. Raises HomeError otherwise."""
    choice = values.get(name, default)
    if not isinstance(choice, str) or choice not in allowed:
        raise HomeError("{path}: {name} must be one of {allowed}", path=path, name=name, allowed=", ".join(allowed))
    return choice


def _group_setting(values: Mapping[str, object], default: str, path: Path) -> str:
    """Return the `group` setting. Raises HomeError if it is not a valid group name."""
    group = values.get("group", default)
    if not isinstance(group, str) or (group and _GROUP.fullmatch(group) is None):
        raise HomeError("{path}: group must be the name of a user group on this machine", path=path)
    return group


def _proxy_setting(values: Mapping[str, object], path: Path) -> str:
    """Return the `proxy` setting. Raises HomeError if it is not the URL of a proxy."""
    url = str(values.get("proxy", ""))
    if url:
        try:
            parse_proxy(url)
        except UsageError as error:
            raise HomeError("{path}: {why}", path=path, why=error.told) from None
    return url
