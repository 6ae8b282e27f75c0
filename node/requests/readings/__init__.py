"""Logs who reads marked records, and hides those records from readers who give no purpose."""
