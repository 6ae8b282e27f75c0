"""Many records at once: a search as a table, the figures of a period, and the chart of ties."""
