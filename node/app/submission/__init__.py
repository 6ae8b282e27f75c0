"""Takes a form from its typed lines to a signed record, in the same way for the terminal and the page.

`answers.py` reads each line, `readers.py` asks who may read the record, and `submit.py` signs it. The questions
themselves are in `node.app.forms`. Start with `submit_form`.
"""
