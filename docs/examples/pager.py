"""pager [--in-clear] HOME DATABASE COMMAND...: run a command with each alert on its standard input."""

import hashlib
import sqlite3
import subprocess
import sys
from typing import Any

import hamkor

in_clear = sys.argv[1:2] == ["--in-clear"]  # pass on the texts of sealed and marked alerts too
home, database, *command = sys.argv[1 + in_clear :]
db = sqlite3.connect(database, isolation_level=None)
db.executescript("""
    CREATE TABLE IF NOT EXISTS sent (id TEXT PRIMARY KEY, hash BLOB);
    CREATE TABLE IF NOT EXISTS progress AS SELECT '' AS cursor;
""")
(cursor,) = db.execute("SELECT cursor FROM progress").fetchone()
for page in hamkor.Client(home, why="the duty pager").changes(cursor, types=["alert"], follow=True):
    for row in page["rows"]:
        fields: dict[str, Any] = dict(row.get("fields", {}))
        is_call = row["status"] == "stands" and fields.get("status") == "actual" and fields.get("kind") != "cancel"
        units, targets = ", ".join(fields.get("to", [])), ", ".join(fields.get("targets", []))
        news = f"to {units}: {fields.get('instruction')} {targets}".strip() if is_call else "no longer in force"
        text_hash = hashlib.sha256(news.encode()).digest()
        if is_call and (row.get("sealed") or row.get("marked")) and not in_clear:
            news = "a sealed or marked alert; read it in hamkor"
        earlier = db.execute("SELECT hash FROM sent WHERE id = ?", [row["id"]]).fetchone()
        if earlier != (text_hash,) and (is_call or earlier):
            db.execute("REPLACE INTO sent VALUES (?, NULL)", [row["id"]])  # from now on it may have been sent
            subprocess.run(command, input=f"{row['id'][:7]}: {news}\n", text=True, check=True)
            db.execute("REPLACE INTO sent VALUES (?, ?)", [row["id"], text_hash])
    db.execute("UPDATE progress SET cursor = ?", [page["cursor"]])
