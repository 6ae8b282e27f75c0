"""feed HOME REGISTER KEY PASSPHRASE_FILE: send the table `vehicles` of an SQLite register to the ledger."""

import sqlite3
import sys
from pathlib import Path

import hamkor

home, register, key, passphrase_file = sys.argv[1:]
client = hamkor.Client(home, key=key, passphrase=Path(passphrase_file).read_bytes())
table = sqlite3.connect(register).execute("SELECT number, plate, remark FROM vehicles")
rows = {number: {"plate": plate, "narrative": remark} for number, plate, remark in table}
fed = client.feed("vehicle", rows, source="register", whole=True)
for number, state in fed.withheld.items():
    print(f"row {number} was not sent, because its record is {state}: fix the register")
for notice in fed.notices:
    if notice.kind == "wanted":
        print(notice)
