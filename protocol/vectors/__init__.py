"""Test vectors (`*.json`) that any implementation of SPEC.md must pass, and the code that generates them.

`python -m protocol.vectors.make_vectors` writes the same bytes every time. Start reading at `make_vectors.py`.
`vector_cast.py` defines the small network that all cases use.
"""
