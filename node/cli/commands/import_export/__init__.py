"""Commands that import and export tables and bundles, and print reports."""
