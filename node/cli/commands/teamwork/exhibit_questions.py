"""What `hamkor evidence` asks at a terminal: which exhibit, to whom, the seal and the mass."""
