"""Fixtures, small worlds and tools that several test files share. No test file imports another."""
