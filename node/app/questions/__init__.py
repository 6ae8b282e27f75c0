"""Questions, tasks and procedures, and what waits for a unit."""
