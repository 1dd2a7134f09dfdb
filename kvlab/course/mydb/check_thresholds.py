"""The limits of the checks. A task names one as $NAME, so it always states the number that is used."""

CARTS_MAX = 3
"""The carts that fit into the server of chapter 1."""
COPY_MS = 500
"""The time for a copy to reach a server, on a healthy network."""
AGREE_S = 5
"""The time for chapter 2's servers to recover from a cut."""
OUTAGE_S = 30
"""The longest cut, or the longest time until a dead server returns. Code that gives up does so sooner."""
MISSED_CARTS = 30
"""The carts that customers save during one cut."""
SLOW_MS = 30
"""What a slow server adds to each message of a request."""
SLOWEST_MS = 50
"""The same for a repair or a handoff."""

PLACED_CARTS = 600
SHARE_PERCENT = 30
"""The most carts that one of five servers may own. Its fair share is 20%."""
MOVED_PERCENT = 30
"""The most carts that may get a new owner with a sixth server. A modulo moves 83%."""

QUICK_MS = 100
"""The time for an answer that has waited for no timeout."""

CUSTOMERS = 6
"""The most customers that write one cart."""
SKEW_S = 60
FEW_WRITES, MANY_WRITES = 10, 60
GROWTH = 1.5
"""The most that a cost may grow, if it shouldn't depend on the number of writes, servers or carts."""

NOTICE_S = 5
"""The time to notice a death or a return."""
FEW_SERVERS, MANY_SERVERS = 4, 12
NOTICE_AMONG_MANY_S = 6
"""News needs a round or two more to reach so many."""

HANDOFF_S = 10
"""The time from a replica's return until it has its hints. It includes the time to notice the return."""
RETRY_S = 60
"""The time for a handoff after a long loss. Pauses that double have grown to half of it by then."""
HINTED_CARTS = 50
"""The carts that customers save during one outage."""

REPAIR_S = 10
LOST_CARTS = 150
"""The most carts that one replica has missed. Among so many, some share a leaf of a tree."""
LARGE_STORE = 2000
"""The carts of all servers, if a repair seems to take longer with each one."""
FEW_CARTS, MANY_CARTS = 30, 300
NAME_BYTES = 800
"""The length of those carts' names. A list of them costs as much as one of many thousand short names."""
REPAIR_KB = 40
"""The traffic to repair one of the many carts. The names that two servers share take about 70 kB."""
SEARCHED_CARTS = 1000
SEARCH_ITEMS = 60
"""The hashes and keys to find one of those. The best flat list needs about 70, and our tree under 50."""

GROWN_CARTS = 100
"""The carts of all servers, when a disk or the members change."""
MOVE_S = 30
"""The time for the carts to reach their new replicas, and to leave the old ones."""

SERVICE_MS = 3
"""The time for which each message or request keeps its receiver busy, under load.

With the lab's 5 ms, so few messages fit into a call's timeout that only one or two limits on requests work.
"""
PATIENCE_MS = 300
"""The time after which a customer of a load stops waiting."""
SERVED_PERCENT = 90
"""The customers who must be served while the servers have room. A limit on requests refuses a few then."""
CALM_RATE = 15
"""The requests a second for each server, on a calm day."""
OFFER_RATE = 800
OFFER_SERVED_PERCENT = 70
"""When a cached offer expires, several reads miss it at once, and a limit on requests refuses the next."""
OFFER_AGE_MS = 1000
"""How old a cached offer may be."""
RUSH_RATE = 500
"""About twice the requests a second that five servers can serve."""
RUSH_SERVED_PERCENT = 20
"""Refusing a request takes time too. So even a perfect limit serves only about 45%."""
LATE_COPIES_PERCENT = 10
"""The writes of a rush whose third copy may wait for a repair."""
RETRY_RUSH_RATE, RETRY_RUSH_S = 400, 1.5
"""The rush whose customers retry. After a shorter one, even a server that never refuses recovers.

At RUSH_RATE, refusing the retries alone would nearly fill the servers.
"""
RECOVERY_S = 1.5
READ_MESSAGES = 4
"""The messages between five servers for one read, on average. Asking two takes 3.2, and three 4.8."""
HEDGED_MESSAGES = 4.4
"""The same while all servers lag. A hedge for one read in four takes 3.6, and one for each read 4.8."""
BURST_READS = 20
"""The slow reads in a row that may all hedge."""
LAG_MS = 80
"""What a lagging server adds to each message. Its answers come after QUICK_MS, and before the timeout."""
SLOW_SERVED_PERCENT = 25
"""The reads to serve while all servers lag. Each stays longer then, so a limit on requests refuses more."""
