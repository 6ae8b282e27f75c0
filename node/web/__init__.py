"""`hamkor page`: a local web page for people who use no terminal. It calls `node.app` and renders HTML.

`app.py` lists every address. `screens/` has a file for each screen, `templates/` its HTML, and `static/` the style
sheet and scripts. Only `command.py`, which declares the command, imports `node.cli`.
"""
