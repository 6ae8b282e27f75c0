"""What the readers of wording answer, here and at an earlier commit."""
