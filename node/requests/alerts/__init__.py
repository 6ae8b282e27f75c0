"""Answers about alerts, sightings and other signals."""
