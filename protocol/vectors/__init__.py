"""The test vectors (`*.json`) that another implementation of SPEC.md must pass. `sim.vectors` makes them."""
