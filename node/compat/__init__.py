"""Code that only programs written for older releases use. They reach it through `keys/moved.txt`."""
