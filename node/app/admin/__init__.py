"""What administrators do: certify, revoke, vote, replace keys and restore nodes.

Each action that signs has two parts. One plans, and returns what would change. The other signs that plan.
"""
