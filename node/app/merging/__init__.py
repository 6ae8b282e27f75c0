"""What officers see of merged lists and their conflicts, and the rules for correcting such lists."""
