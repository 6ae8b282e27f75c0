"""`hamkor page`: a local web page for people who use no terminal. It calls `node.app` and renders HTML.

A screen is one file in `screens/`, whose table `ADDRESSES` says which requests it answers, and one template in
`templates/`. A style sheet or script in `static/` that has the template's name is loaded with it. What screens share
is in `core/`, the templates base, parts and icons, and the style sheets page and panels.

Start reading at `app.py`. Only `command.py`, which declares the command, imports `node.cli`.
`station/` serves the same screens to paired phones and PCs.
"""
