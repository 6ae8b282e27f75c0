"""The commands. Each is the file of its name, with its arguments (`declare`), its example and its work.

    records      read and write            teamwork        ask, alert, hand over      access     seal, erase
    membership   found, certify, revoke    import_export   tables and reports         checking   audit, prove
    running      look after a node         hits            who else is after a target

`node/cli/table.py` leads from a command to its file. Its function takes a `Session` and its options by keyword, and
returns the exit status. Begin with `records/find.py`.
"""
