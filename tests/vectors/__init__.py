"""Generates the test vectors in protocol/vectors, with the same bytes every time.

    python -m tests.vectors.make_vectors

Start with `make_vectors.py`. `fixtures/vector_cast.py` is the small network that all cases use.
"""
