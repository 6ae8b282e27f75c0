"""Hit or no hit: two agencies that are after one target find out, and nobody else does (SPEC.md 20).

Pure functions of the entries held, in whatever order they came:

    desks = desks_of(people, desk_entries)                     # `desks.py`: who is at each agency's desk
    clerk = Clerk(Papers("mia", desks, people))
    clerk.papers.take(opened)                                  # `papers.py`: the entries that count, sorted
    for readers, body in clerk.due(now_ms, entropy): ...       # `clerk.py`: what the desk writes next
    standings(clerk.papers)                                    # `standing.py`: what people are shown

Begin with `clerk.py`. Below it, `matching.py` recognises targets in questions. `forms.py` reads what an officer types,
`turns.py` lets the nodes of one desk write as one, and `companions.py` finds what is erased together.
"""
