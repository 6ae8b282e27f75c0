"""Many records at once: the dossier of a subject, a search as a table, the figures of a period, and the chart."""
