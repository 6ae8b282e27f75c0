"""The test vectors (`*.json`) that another implementation of SPEC.md must pass. `tests.vectors` makes them."""
