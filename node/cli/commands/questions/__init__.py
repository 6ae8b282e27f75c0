"""Commands for questions, tasks and procedures."""
