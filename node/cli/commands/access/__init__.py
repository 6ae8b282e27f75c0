"""Commands that decide who may read a record and for how long, and show who has read it."""
