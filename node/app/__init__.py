"""Everything that an officer can do, shared by the terminal (`node.cli`) and the page (`node.web`).

An action takes a `Session` and typed arguments, and returns a frozen dataclass. It never prints, tests for a terminal
or returns an exit status. It asks its questions through the `Prompter`, which each front end implements. Start with
`core/interaction.py` and `core/session.py`, then read `records/find.py`.
"""
