"""Say what is wrong with a read, from the clients' history alone. It uses no code of monitor/ or check/.

Each value must be written only once. `must` is what no store can explain, and `may` all that a mark can be
right about. Between them are the cases that deletes and times to live leave open.
"""

from math import inf


def is_ok(op):
    return op.outcome == "ok"


def ok_ms(op):
    return op.end_ms if is_ok(op) else inf


def client(op):
    return op.session.partition(" as ")[2] or "ann"


class Read:
    def __init__(self, read, history, has_contexts, right_reads):
        """`right_reads` are those without a mark. Only they prove that a write has taken effect."""
        self.read, self.has_contexts = read, has_contexts
        self.known = [op for op in history if op.key == read.key and op.start_ms <= read.end_ms]
        self.writes = [op for op in self.known if op.is_write and op.outcome != "failed"]
        self.earlier_reads = [op for op in right_reads if op.key == read.key and op.end_ms < read.start_ms]
        self.sources = [op for op in self.writes if op.value in read.found]
        self.causes = self.sources if read.found else [op for op in self.writes if op.value is None]
        """The writes that may have left the answer. For an empty one, these are the deletes."""
        self.unwritten = set(read.found) - {op.value for op in self.sources}

    def is_older_than(self, write, slack_ms=0):
        """Return whether all that the read has found was over before this write began."""
        return all(ok_ms(op) + slack_ms < write.start_ms for op in self.causes)

    def replaced_by(self, write):
        values, count = set(write.replaces or ()), -1
        while count < len(values):
            count = len(values)
            values |= {value for op in self.writes if op.value in values for value in op.replaces or ()}
        return values

    def ended_before(self, write):
        """Return whether the clients of all that the read has found had their answers, with an ok or not."""
        return bool(self.causes) and all(op.end_ms < write.start_ms for op in self.causes)

    def lacks_sibling(self, write):
        """Return whether any earlier read has found this write, and nothing here can have replaced it."""
        reads = [op for op in self.known if op.kind == "get" and is_ok(op) and op.end_ms < self.read.start_ms]
        removers = [*self.sources, *(op for op in self.writes if op.value is None)]
        is_replaced = any(op.replaces is None or write.value in self.replaced_by(op) for op in removers)
        return self.has_contexts and not is_replaced and any(write.value in op.found for op in reads)

    def passed_over(self):
        """Return the acknowledged writes that began after the answer's write had ended without an ok."""
        if self.has_contexts or any(op.mortal for op in self.writes):
            return []
        return [op for op in self.writes if ok_ms(op) < self.read.start_ms and self.ended_before(op)]

    def goes_back(self):
        """Return whether an earlier read has found a value whose writes are all newer. Values may repeat."""
        values = {value for op in self.earlier_reads for value in op.found} - set(self.read.found)
        return any(
            all(self.is_older_than(op, 1) for op in self.writes if op.value == value) for value in values
        )

    def may_blame_a_clock(self, anomaly, skews):
        """Return whether a clock was wrong in time to misdate a write. `skews` are the ClockSkewed events."""
        named = [op for op in self.writes if op.value == anomaly.value]
        if any(op.mortal for op in self.writes):
            return bool(skews)
        return any(
            skew.skew_ms and skew.at_ms <= ok_ms(write)
            for skew in skews
            for write in (self.causes if skew.skew_ms > 0 else named)
        )

    def may_vanish(self, write):
        """Return whether an expiry or a delete may have removed this write, without a trace."""
        removers = [op for op in self.writes if op.mortal or op.value is None]
        return any(op.mortal or ok_ms(op) >= write.start_ms for op in removers)

    def must(self):
        """Return the kinds of marks of which the read needs one. With none, it may be right."""
        read, kinds = self.read, set()
        if self.unwritten:
            return {"never written", "had failed"}
        for write in self.writes:
            if write.value in read.found or (
                self.may_vanish(write) and (self.has_contexts or not read.found)
            ):
                continue
            is_acknowledged = ok_ms(write) + 1 < read.start_ms  # designs may tie for a millisecond
            if is_acknowledged and self.is_older_than(write, 1):
                kinds.add("missed")
            is_replaced = write.value is None or any(
                write.value in self.replaced_by(op) for op in self.writes
            )
            if is_acknowledged and self.has_contexts and not is_replaced:
                kinds.add("missed")
            was_found = any(write.value in op.found for op in self.earlier_reads)
            if was_found and self.is_older_than(write, 1) and not any(op.mortal for op in self.writes):
                kinds |= {"went back", "missed"}
            if self.lacks_sibling(write) and not any(op.mortal for op in self.writes):
                kinds |= {"went back", "missed"}
        return kinds

    def may(self, anomaly):
        """Return whether the history has what this mark says."""
        read = self.read
        named = [op for op in self.writes if op.value == anomaly.value]
        if anomaly.kind in ("never written", "had failed"):
            has_failed = any(op.value == anomaly.value for op in self.known)
            return anomaly.value in self.unwritten and has_failed == (anomaly.kind == "had failed")
        if anomaly.revived is not None and anomaly.kind == "overwritten":
            return any(op in self.passed_over() for op in named)
        if anomaly.revived is not None:
            return anomaly.revived in read.found and any(
                ok_ms(op) < read.start_ms and (op.replaces is None or anomaly.revived in self.replaced_by(op))
                for op in named
            )
        if anomaly.value in read.found:
            return False
        if anomaly.kind == "overwritten":
            is_blind = any(self.is_blind(by, write) for write in named for by in self.causes)
            return is_blind and anomaly.by_delete == (not read.found)
        if anomaly.kind == "went back":
            found = () if anomaly.value is None else (anomaly.value,)
            others = [op for op in self.earlier_reads if op.found == found or anomaly.value in op.found]
            is_older = any(self.is_older_than(write) or self.ended_before(write) for write in named)
            return (bool(others) and is_older) or any(map(self.lacks_sibling, named))
        acknowledged = [op for op in named if ok_ms(op) < read.start_ms]
        if self.has_contexts:
            return any(
                all(op.value not in self.replaced_by(by) for by in self.sources) for op in acknowledged
            )
        was_found_before = [op.end_ms for op in self.earlier_reads if op.found == read.found]
        return any(
            self.is_older_than(op)
            or self.ended_before(op)
            or min(was_found_before, default=inf) < op.start_ms
            for op in acknowledged
        )

    def is_blind(self, by, write):
        """Return whether another client has written `by`, and its last read hadn't found `write`."""
        reads = [op for op in self.known if op.kind == "get" and is_ok(op) and op.end_ms <= by.end_ms]
        last = [op.found for op in reads if client(op) == client(by)][-1:]
        return ok_ms(write) < self.read.start_ms and client(by) != client(write) and last != [(write.value,)]

    def follows_a_lost_update(self):
        """Return whether the last two writes got an ok, one after the other, and the second was blind."""
        if len(self.writes) < 2 or self.has_contexts or any(not is_ok(op) or op.mortal for op in self.writes):
            return False
        *before, write, by = sorted(self.writes, key=ok_ms)
        is_in_order = ok_ms(write) < by.start_ms and ok_ms(by) < self.read.start_ms
        is_in_order &= all(ok_ms(op) < write.start_ms for op in before)
        return is_in_order and bool(write.value) and by in self.causes and self.is_blind(by, write)
