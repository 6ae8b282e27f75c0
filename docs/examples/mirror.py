"""mirror HOME DATABASE [PURPOSE]: bring a table of all records up to date."""

import json
import sqlite3
import sys

import hamkor

home, database, *purpose = sys.argv[1:]
db = sqlite3.connect(database)
db.executescript("""
    PRAGMA secure_delete = ON;
    CREATE TABLE IF NOT EXISTS records (id TEXT PRIMARY KEY, type TEXT, status TEXT, counted_as TEXT, fields TEXT);
    CREATE TABLE IF NOT EXISTS progress AS SELECT '' AS cursor;
""")
(cursor,) = db.execute("SELECT cursor FROM progress").fetchone()
for page in hamkor.Client(home, why=" ".join(purpose)).changes(cursor):
    with db:  # one transaction, so that a crash loses neither rows nor cursor
        if page["reset"]:
            db.execute("DELETE FROM records")
        for row in page["rows"]:
            db.execute("DELETE FROM records WHERE id = ?", [row["id"]])
            if row["status"] != "gone":
                fields = json.dumps(row["fields"], ensure_ascii=False)
                values = row["id"], row["type"], row["status"], row.get("counted_as"), fields
                db.execute("INSERT INTO records VALUES (?, ?, ?, ?, ?)", values)
        db.execute("UPDATE progress SET cursor = ?", [page["cursor"]])
