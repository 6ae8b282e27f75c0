"""Every request to a node with the type of its answer, one module for each subject.

A request is named after its operation: "find" is `FindRequest`. `rows.py` has the rows that several answers share.
Answers are `TypedDict`s, so at run time they are the plain maps that the socket carries and `--json` prints. In
them, ids and keys are hexadecimal text unless they are typed as bytes, and a name that ends in `_ms` is a time in
milliseconds since 1970 unless a comment says otherwise.

Every command loads some of these modules, so they import nothing that is slow to load.
"""
