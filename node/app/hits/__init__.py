"""The hit/no-hit protocol: asks other agencies about a target without revealing it (SPEC.md 20)."""
