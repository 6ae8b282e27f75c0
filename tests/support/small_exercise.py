"""The text of a small exercise."""

SMALL = """\
title = "Small"
begins = 2026-03-14T22:30:00+05:00
lasts = "1h"

[agencies]
scc = "Customs"

[teams.imt-1]
agency = "scc"
[teams.imt-4]
agency = "scc"

[[inject]]
name = "truck"
at = "5m"
to = "imt-4"
text = '''
[[inject]]
at = "not a key"
'''

[[inject]]
name = "next"
answered = "truck"
wait = "2m"
latest = "40m"
cut = "imt-1"

[[expect]]
name = "alert"
of = "truck"
by = "scc@imt-4"
say = "An alert"
find = "type:alert 01B204CA"
to = "imt-1"
within = "10m"
points = 3

[[move]]
name = "warn"
upon = "truck"
wait = "1m"
as = "scc@imt-4"
type = "alert"
[move.fields]
kind = "alert"
status = "exercise"
to = ["imt-1"]
instruction = "Stop 01B204CA"
"""
