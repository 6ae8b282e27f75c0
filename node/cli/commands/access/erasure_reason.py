"""Keeps the names in an erased text out of the reason for erasing it, which stays in plain for ever."""
