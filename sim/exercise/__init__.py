"""Exercises: a case that teams work over a network of its own, and a debrief that shows how the news spread.

    case.py       what an exercise consists of            file.py     read from one TOML file (`cases/` has three)
    network.py    its network: keys, homes, nodes         course.py   what is due now, by clock, answer or record
    board.py      reads its ledger for scoring             score.py    which expectations were met
    conduct.py    the course carried out on the network   debrief.py  the page about it, `debrief_page.py` its HTML
    command.py    `hamkor exercise`

Start with `cases/joint-seizure.toml`. This package drives the command line as a person would.
"""
