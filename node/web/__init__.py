"""`hamkor page`: a window for people who use no terminal. It is one more client of the node, and nothing imports it.

The page runs in the officer's account and renders HTML. It reads, checks and writes by calling `node/commands`.

    command.py    the command                     app.py          every address, and the function that answers it
    server.py     serves until no window is left  call.py         what such a function is given
    window.py     the browser and the icon        dialogue.py     turns a command's questions into buttons
    gate.py       who may come in                 rendering.py    what templates may use
    shift.py      who has entered                 changes.py      tells windows that something has arrived
    signing.py    the session for commands        key_process.py  keeps the key out of this process
    lines.py      reads the lines of a form       links.py        what is tied to what

`screens/` has a file for each screen, `templates/` its HTML, `static/` the style sheet and the scripts.

Begin with `app.py`, then `screens/search.py`.
"""
