"""What is typed after each reading command, and which paths are opened for each address of the page."""

HIDDEN, PLATE = "Yashirinov", "01A777BC"
# What is typed after each command. {case} is a case that is in sight, {hidden} a seizure in it that is not.
COMMANDS = {
    "": [""],
    "due": [""],
    "find": [PLATE, HIDDEN, "type:alert", "01A777BD", "Yashirinof"],
    "show": ["{case}", "{hidden}", "{seen}"],
    "history": ["{hidden}", "{seen}"],
    "stats": ["", HIDDEN],
    "report": ["since:2026 --sealed -o {file}", "since:2026 --sealed --full -o {file}"],
    "export": ["{file} --format csv"],
    "as-of": ["node-1 {checkpoint} stats"],
    "fetch": ["{hidden}"],
    "prove": ["{hidden} --partial -o {folder}/proof"],
    "receipts": ["{hidden}"],
    "checkpoint export": ["node-1 -o {folder}/checkpoint"],
    "council show": ["0000000"],
    "consultations": ["", PLATE],
    "who": ["officer"],
    "watch": [PLATE],
    "handover": ["--since 200d"],
    "log": ["--limit 1000"],
    **{
        name: [""]
        for name in (
            "news", "wanted", "changes", "review", "review due", "erased", "alert list", "op list", "evidence list",
            "rfi list", "rfi due", "sop list", "asset list", "roster list", "sitrep list", "checkpoint show",
            "authority", "forks", "council list", "conflicts", "hits", "readers", "desk", "status", "metrics",
            "searches", "case list",
        )
    },
}  # fmt: skip
# What stands for the parameters of each address. A token is that of the search for these words.
SCREENS = {
    "/found/{token}": ["/found/{plate}", "/found/{word}", "/found/{all}"],
    "/found/{token}/new/{type}": ["/found/{plate}/new/alert"],
    "/found/{token}/map": ["/found/{plate}/map"],
    "/r/{id}/map": ["/r/{case}/map"],
    "/map": ["/map"],
    "/links/{token}": ["/links/{chart}"],
    "/new/{type}": ["/new/alert"],
    "/r/{id}": ["/r/{case}", "/r/{hidden}", "/r/{seen}"],
    "/r/{id}/paper": ["/r/{case}/paper"],
    "/r/{id}/new/{type}": ["/r/{seen}/new/evidence"],
    "/r/{id}/correct": ["/r/{seen}/correct"],
    "/r/{id}/sighting": ["/r/{alert}/sighting"],
    "/found/{token}/sighting/{id}": ["/found/{plate}/sighting/{alert}"],
    "/r/{id}/update": ["/r/{alert}/update"],
    "/analysis": ["/analysis?kind=dates&first=20260101", "/analysis?kind=dates&first=20260101&of=person"],
    "/analysis/records": ["/analysis/records?kind=dates&first=20260101"],
    "/due": ["/due"],
    "/picture": ["/picture?kind=dates&first=20260101"],
    "/picture/preview": ["/picture/preview?kind=dates&first=20260101"],
    "/picture/report": ["/picture/report?kind=dates&first=20260101"],
    **{
        path: [path]
        for path in ("/", "/frame", "/board", "/custody", "/review", "/handover", "/cases", "/network", "/import")
    },
}
NO_ANSWER = {  # they send a file that an earlier request has prepared, or belong to the first start
    "/{anything:path}", "/start", "/download/{token}", "/upload/{token}", "/import/{token}", "/r/{id}/file/{token}",
    "/pocket",  # it shows no records
}  # fmt: skip
