"""The contract with a node: the requests, their answers, and how both travel. Start with `request.py`."""
