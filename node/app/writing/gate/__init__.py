"""Works out what a plan will do from the state before and after it, whichever command has made the plan.

| effect                  | it is a risk if                                                    | file            |
|-------------------------|--------------------------------------------------------------------|-----------------|
| who reads what is new   | they are more than the command names, or one text has two circles  | `readers.py`    |
| what is wanted          | a target is lost that the command does not name                    | `wanted.py`     |
| what ends or is hidden  | somebody else's work hangs on it                                   | `dependents.py` |
| which marks hold        | a record that repeats a newly marked one stays unmarked            | `repeats.py`    |

`effects.py` puts them together. The gate reads marked records too, and that reading is logged. It shows nothing of them
unless the officer has given a purpose.
"""
