"""Say why a mutant gives its answer, by comparing its run with that of the unchanged file.

As in the RIP model of testing, a change is reached, infects the state, and may propagate to the answer.

    compare.py              the whole reason
    recorded_story.py       one run, recorded line by line
    effects.py              what one line did in each run
    values.py               a value in words, by its items if they say enough
    short_circuit.py        the parts of a condition that didn't run
    first_difference.py     where the two runs part
    relevant_difference.py  the execution of the changed line that leads to the answer
    same_outcome.py         why the runs don't part at all
    propagation.py          the last place where they part before the answer
    answer_origin.py        where each run's answer comes from

Invariant: each sentence states what the records have. Heuristics only choose among such sentences, so none
    of them says "because".
"""
