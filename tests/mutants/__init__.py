"""`make mutants`: plants one fault at a time, and lists those that no test notices.

A fault is a weakened guard (`guards.py`), an omission (`omissions.py`) or a slip in new lines (`slips.py`).
`loader.py` compiles each with a switch, so that no file is changed. `runner.py` runs the tests once to learn which of
them trip which switch, and then runs only those against each mutant. A node in a process of its own runs without the
mutant. The files in `harmless` list the mutants that cannot change a result, with the reason.

mutmut and cosmic-ray change every expression, and neither chooses tests by the value that a mutant changes. On this
code a run of either would take days.
"""
