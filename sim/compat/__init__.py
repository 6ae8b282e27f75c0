"""Code that only programs written for older releases use."""
