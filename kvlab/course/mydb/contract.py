"""What a chapter's file has promised: the demands of its task, whatever its class declares."""

from __future__ import annotations

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.course.mydb.check_thresholds import AGREE_S, CARTS_MAX, MOVE_S
from kvlab.course.mydb.registry import step_of_file
from kvlab.monitor.contract import Contract, declared_contract
from kvlab.promises import LINEAR, LOST, OWN, SAME, Fault, Promised

SLACK = 2
"""How many times its task's limit a wait may take, because a real machine may be slow."""


def contract_for(config: ClusterConfig) -> Contract:
    """Return the contract of any cluster."""
    stage = stages.find(config.stage)
    if not stage.calls or (entry := step_of_file(stage.file)) is None:
        return declared_contract(config)
    if entry.nodes == 1:  # a cache
        return Contract((Promised(LINEAR, (Fault.RESTART,)),), keys_max=CARTS_MAX)
    from kvlab.course.mydb.step import mydb_step  # only now: the lab starts without the checks

    task = mydb_step(entry.name)
    faults = (*(fault for check in task.checks for fault in check.faults), *task.extra_faults)
    if not task.promises:  # the reader chooses them
        declared = {promise.guarantee for promise in stage.promises}
        is_a_shop = SAME in declared and LINEAR not in declared  # it must store the latest write in the end
        return Contract((Promised(LOST if is_a_shop else LINEAR, faults),), SLACK * AGREE_S * 1000)
    promises = tuple(Promised(name, faults) for name in task.promises)
    # From chapter 8 on, a read may miss a write, but only because of a fault.
    on_a_good_day = () if OWN in task.promises else (Promised(OWN, ()),)
    return Contract((*promises, *on_a_good_day), SLACK * MOVE_S * 1000)
