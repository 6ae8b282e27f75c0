"""Translation, labels and sentences. These functions return strings and print nothing."""
