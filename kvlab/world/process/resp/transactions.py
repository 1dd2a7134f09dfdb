"""Transactions: MULTI, EXEC and DISCARD. Only stage 1 carries them out, because one process has all data."""

from __future__ import annotations

from typing import cast

from kvlab.world.process.resp import data_commands
from kvlab.world.process.resp.dispatch import find
from kvlab.world.process.resp.parser import REQUEST_BYTES_MAX, Request
from kvlab.world.process.resp.replies import OK, ErrorReply, array, error
from kvlab.world.process.resp.session import RedisSession, Transaction

WORD_BYTES = 64
"""What a word takes in memory besides its own bytes, more or less."""


async def multi(session: RedisSession, args: Request) -> bytes:
    """Queue the commands that follow. EXEC refuses them all if the stage has no transactions."""
    if session.transaction is not None:
        raise ErrorReply("ERR MULTI calls can not be nested. EXEC ends a transaction, and DISCARD forgets it")
    session.transaction = Transaction()
    return OK


async def queue(transaction: Transaction, request: Request) -> bytes:
    """Keep a command for EXEC. If one can't be carried out, EXEC refuses them all."""
    try:
        find(request)
        transaction.size_bytes += sum([len(word) + WORD_BYTES for word in request])
        if transaction.size_bytes > REQUEST_BYTES_MAX:  # it may take as much memory as a request
            transaction.requests.clear()
            raise ErrorReply(f"ERR a transaction may take {REQUEST_BYTES_MAX} bytes. Nothing was done")
    except ErrorReply:
        transaction.broken = True
        raise
    transaction.requests.append(request)
    return b"+QUEUED\r\n"


async def discard(session: RedisSession, args: Request) -> bytes:
    if session.transaction is None:
        raise ErrorReply("ERR DISCARD without MULTI")
    session.transaction = None
    return OK


async def exec_(session: RedisSession, args: Request) -> bytes:
    """Carry out the queued commands, and let no other client have a turn in between."""
    transaction, session.transaction = session.transaction, None
    if transaction is None:
        raise ErrorReply("ERR EXEC without MULTI")
    if transaction.broken:
        raise ErrorReply("EXECABORT Transaction discarded because of previous errors. Nothing was done")
    if not (stage := session.host.stage).atomic:
        why = "each entry of its log changes one key" if stage.journal else "its keys are on several nodes"
        raise ErrorReply(
            f"ERR nothing was done: {stage.title}, has no transactions, because {why}. Send the commands "
            "without MULTI. In redis-py, use pipeline(transaction=False)"
        )
    replies, room = [], data_commands.REPLY_BYTES_MAX
    for request in transaction.requests:
        reply = _at_once(session, request)
        room -= len(reply)
        replies.append(reply if room >= 0 else error("ERR this was done, but there's no room for its reply"))
    return array(replies)


def _at_once(session: RedisSession, request: Request) -> bytes:
    """Carry out a command without giving other clients a turn."""
    work = find(request).handler(session, request)
    while True:
        try:
            work.send(None)
        except StopIteration as end:
            return cast(bytes, end.value)
        except Exception as failure:
            return session.refusal(failure)
