"""Tests of the word files that a translator can run and extend without Python. See docs/words.md."""
