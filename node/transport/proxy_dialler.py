"""Dials through a proxy, and makes its failures visible: a node retries silently, but a proxy often needs an admin."""

import logging
from typing import Final

import trio

from keys.translatable import translatable
from node.system.proxy import ProxyRefusedError, ProxyServer, ProxyUnusableError

_log = logging.getLogger("hamkor.transport")
_SILENT_S: Final = 10.0
_REMEMBERED_MAX: Final = 1024  # failures that are not logged again


class ProxyDialler:
    """Opens connections through one proxy. Each failure is logged once, and again only after it has worked."""

    def __init__(self, proxy: ProxyServer) -> None:
        self.trouble = ""  # why the last dial could not use the proxy at all, or got no answer from it
        self._proxy = proxy
        self._logged: dict[tuple[str, int], str] = {}

    async def connect(self, host: str, port: int) -> trio.SocketStream:
        """Return a stream that leads to `host`. Raises OSError, as a direct dial does."""
        began_s = trio.current_time()
        try:
            stream = await self._proxy.open_stream(host, port)
        except (ProxyRefusedError, ProxyUnusableError) as error:
            self.trouble = error.told if isinstance(error, ProxyUnusableError) else ""
            self._log_once(host, port, str(error))
            raise OSError(str(error)) from None
        except trio.Cancelled, BaseExceptionGroup:  # timed out or overtaken; `open_tcp_stream` raises that in a group
            if trio.current_time() - began_s >= _SILENT_S:
                self.trouble = translatable(
                    "no answer from the proxy {proxy}, or from {host} at port {port}; check its address and type",
                    proxy=str(self._proxy),
                    host=host,
                    port=port,
                )
                self._log_once(host, port, str(self.trouble))
            raise
        self.trouble = ""
        self._logged.pop((host, port), None)
        return stream

    def _log_once(self, host: str, port: int, message: str) -> None:
        if len(self._logged) >= _REMEMBERED_MAX:
            self._logged.clear()
        if self._logged.get((host, port)) != message:
            self._logged[host, port] = message
            _log.warning("the proxy failed", extra={"error": message})
