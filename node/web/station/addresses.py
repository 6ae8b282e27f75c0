"""Which addresses of the page a paired device may use. One that is in neither table is refused, and fails a test.

An address is allowed if all that it reads and changes is the ledger's or the officer's own. It is forbidden if it
reaches the station's files, drives or node key, or anything else that the officers of the account share.
"""

from typing import Final

FORBIDDEN: Final = frozenset({
    "GET /start", "POST /start/code", "POST /start/key", "POST /start/check", "POST /start/again", "POST /start/leave",
    "POST /network/start", "POST /network/exchange", "POST /saved/delete",
})  # fmt: skip
ALLOWED: Final = frozenset({
    "POST /enter", "POST /lock", "POST /language", "POST /typed", "POST /typed/drop", "GET /{anything:path}",
    "GET /", "GET /frame", "POST /dismiss", "POST /typed/gone", "POST /seen", "POST /purpose",
    "POST /many/{action}", "POST /proposals",
    "GET /board", "GET /custody", "GET /review", "GET /handover", "GET /cases", "GET /network", "POST /network/check",
    "POST /find", "GET /found/{token}", "GET /found/{token}/new/{type}", "POST /found/{token}/ask",
    "POST /found/{token}/case", "POST /found/{token}/export", "POST /found/{token}/selected",
    "POST /found/{token}/watch", "POST /watches/{id}",
    "POST /links", "GET /links/{token}", "POST /links/{token}", "POST /links/{token}/case",
    "POST /links/{token}/export",
    "GET /picture", "GET /picture/preview", "GET /picture/report", "POST /picture/export",
    "GET /analysis", "POST /analysis", "GET /analysis/records", "POST /analysis/export", "GET /due",
    "GET /new/{type}", "POST /new/{type}", "POST /new/{type}/line", "POST /new/{type}/draft", "POST /new/{type}/drop",
    "GET /r/{id}", "GET /r/{id}/paper", "GET /r/{id}/new/{type}", "POST /r/{id}/read", "POST /r/{id}/step/{step}",
    "GET /r/{id}/correct", "POST /r/{id}/correct", "GET /r/{id}/update", "POST /r/{id}/update",
    "POST /r/{id}/add", "POST /r/{id}/case", "POST /r/{id}/close", "POST /r/{id}/tag", "POST /r/{id}/link",
    "GET /r/{id}/file/{token}", "POST /r/{id}/file/{token}", "POST /upload", "GET /upload/{token}",
    "GET /download/{token}", "GET /pocket", "POST /pocket/test",
    "GET /r/{id}/sighting", "GET /found/{token}/sighting/{id}", "POST /r/{id}/found", "POST /r/{id}/proof",
    "GET /map", "GET /found/{token}/map", "GET /r/{id}/map",
    "GET /import", "POST /import", "POST /import/undo", "GET /import/{token}", "POST /import/{token}",
})  # fmt: skip
