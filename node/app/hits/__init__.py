"""Hit or no hit: asks other agencies about a target without revealing it (SPEC.md 20)."""
