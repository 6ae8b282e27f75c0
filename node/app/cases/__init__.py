"""Cases: a record of the type "case", and the records that are linked to it as its parts."""
