"""Commands for auditors: audits, proofs and checkpoints."""
