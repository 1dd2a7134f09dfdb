"""The checks of chapter 10. Each part is checked on its own, and then in a cluster."""

from __future__ import annotations

from itertools import product
from pathlib import Path
from random import Random

from raft import campaign, committed, heard, majority, may_vote, take

from kvlab.core import raft as reference
from kvlab.core.log import Log
from kvlab.course.checking import (
    Received,
    about,
    begin,
    call,
    done,
    known_wrong,
    play,
    same,
    saw,
    seeds,
    true,
    watch,
)
from kvlab.course.compare import for_sequences
from kvlab.errors import PeerRefused, PeerSilent
from kvlab.messages import Ballot, Entry, NodeId, Order, Place, Voted, Write
from kvlab.services.campaign import campaign as reference_campaign

N2, N3, N4, N5, N6, N7 = PEERS = [NodeId(f"n{i}") for i in range(2, 8)]
ANN = Entry(1, Order(Write(b"card:7", b"40")))
BEN = Entry(2, Order(Write(b"card:7", b"30")))
NO_ANSWER = PeerSilent("it", 2000)
REFUSED = PeerRefused("it", "Busy", "it came back empty")


def received(term):
    """Return a term as it arrives in a message. Python shares only numbers up to 256, or 1,024 since 3.15."""
    return int(str(term))


TERMS_WITH_IS = "do you compare terms with `is`? That works only for small numbers. Use `==`."


def scenario(name):
    """Return one of the lesson's scenarios. They end with what must be true."""
    return (Path(__file__).parents[1] / f"{name}.scenario").read_text(encoding="utf-8")


def log_of(*terms, committed=0, forgotten=0):
    """Make a log with entries from these terms. A snapshot has replaced the first `forgotten` of them."""
    log = Log(map(Entry, terms), committed=committed)
    log.forget(log.place(forgotten))
    return log


def terms_of(log):
    """Return the term of each entry that the log still has."""
    return [entry.term for entry in log.after(0)]


def rising(random, first, count):
    """Make up the terms of a log. They never fall, and often stay the same."""
    return sorted(random.choices(range(first, first + 3), k=count))


# -- part 1: vote ----------------------------------------------------------------------------------


@about("majority")
def check_a_majority_is_more_than_half():
    """majority returns the smallest number that is more than half.

    Likely: half isn't enough. Two candidates could each get two votes of four.
    """
    for nodes in (3, 4, 5, 1, 2, *range(6, 13)):
        begin()
        got, expected = call(majority, nodes), reference.majority(nodes)
        same(got, expected, likely=saw(got == nodes / 2 + 1, "did you write `/`? `//` gives a whole number."))


@about("heard")
def check_a_newer_term_has_no_vote_yet():
    """A node that hears of a newer term moves on to it, and hasn't voted there.

    Likely: did you keep the vote? It was for the old term. With it, the node could never vote for another.
    """
    for ballot, term in ((Ballot(1, N2), 2), (Ballot(1, None), 4), (Ballot(0, None), 1), (Ballot(9, N3), 10)):
        begin()
        same(call(heard, ballot, term), Ballot(term, None))


@about("heard")
def check_a_node_remembers_its_vote():
    """A message from the same term or from an older one changes nothing.

    Likely: did you write `>=`? Then a node forgets its vote with each message, and can vote twice in a term.
    """
    for vote, (mine, term) in product((N2, None), ((2, 2), (2, 1), (10, 9), (5, 0), (30000, 30000))):
        begin()
        same(call(heard, Ballot(mine, vote), term), Ballot(mine, vote))


@about("may_vote")
def check_a_node_votes_once_in_a_term():
    """A node that has voted for one candidate says no to another.

    Likely: look at `ballot.vote`. If a node votes twice, two candidates can win the same term.
    """
    got = call(may_vote, Ballot(3, N2), 3, N3, Place(2, 5), Place(1, 4))
    true(not got, "False", got, "it has voted for n2")


@about("may_vote")
def check_a_free_vote_is_given_and_can_be_asked_for_again():
    """A node that hasn't voted says yes. If the same candidate asks again, it says yes again."""
    same(call(may_vote, Ballot(3, None), 3, N2, Place(2, 5), Place(1, 4)), True)
    again = "does any vote make you say no? A message can arrive twice, and its first answer can get lost."
    got = call(may_vote, Ballot(3, N2), 3, N2, Place(2, 5), Place(1, 4))
    same(got, True, "this is the candidate that it has voted for", again)
    got = call(may_vote, Ballot(3, N2), 3, Received(N2), Place(2, 5), Place(1, 4))
    identity = "do you compare names with `is`? A name in a new message is another object. Use `==`."
    same(got, True, likely=saw(got is False, identity))


@about("may_vote")
def check_an_older_term_gets_no_vote():
    """A candidate from an older term gets no vote.

    Likely: compare `term` with `ballot.term`. The ballot doesn't say how the node has voted in older terms.
    """
    for vote, (mine, term) in product((None, N2), ((4, 3), (10, 9), (12, 3))):
        begin()
        same(call(may_vote, Ballot(mine, vote), term, N2, Place(2, 5), Place(1, 4)), False)


@about("may_vote")
def check_a_log_that_is_behind_gets_no_vote():
    """If two logs end in the same term, the candidate's must be at least as long."""
    shorter = "compare the two logs. A leader with a shorter one might lack a payment that is committed."
    same(call(may_vote, Ballot(3, None), 3, N2, Place(2, 4), Place(2, 5)), False, likely=shorter)
    equal = "did you write `>`? Most of the time, all logs are equal. Then no node could ever win."
    begin()
    same(call(may_vote, Ballot(3, None), 3, N2, Place(2, 5), Place(2, 5)), True, likely=equal)


@about("may_vote")
def check_the_last_term_counts_before_the_length():
    """The log that ends in the newer term is ahead, even if it's shorter."""
    long = "do you only compare lengths? A leader that is cut off can collect many entries that never count."
    same(call(may_vote, Ballot(3, None), 3, N2, Place(1, 9), Place(2, 5)), False, likely=long)
    both = "must the candidate be ahead in both? The index only counts if the terms are equal."
    begin()
    same(call(may_vote, Ballot(3, None), 3, N2, Place(2, 5), Place(1, 9)), True, likely=both)
    if known_wrong():
        return
    ends = [Place(0, 0), *(Place(*end) for end in product((1, 2, 9, 10), (1, 9, 10, 2000)))]
    for vote, term, theirs, mine in product((None, N2, N3), (11, 10), ends, ends):
        begin()
        asked = Ballot(11, vote), term, N2, theirs, mine
        same(call(may_vote, *asked), reference.may_vote(*asked))


@about("majority", "heard", "may_vote")
def check_your_votes_elect_the_next_leader():
    """When the leader dies, the others elect a node that has every payment."""
    script = """
        cluster stage=10 nodes=3
        elect n1
        put card:7 100 via n1
        wait 300ms
        partition n1 n2 | n3
        put card:7 40 via n1 if 100
        kill n1
        heal
        elect n3
        wait until leader != none within 10s
        expect leader = n2
        expect get card:7 via n3 = 40
    """
    play(script, without=("take", "committed", "campaign"))


# -- part 2: copy ----------------------------------------------------------------------------------


@about("take")
def check_new_entries_go_to_the_end():
    """A follower that has `after` adds the leader's entries behind it."""
    log = watch(log_of, name="log")
    same(call(take, log, Place(0, 0), (Entry(1), ANN)), True)
    same(call(take, log, Place(1, 2), (BEN,)), True)
    empty = "do you make new entries? Append the leader's own: they have the client's write in them."
    got = log.after(0)
    same(got, [Entry(1), ANN, BEN], likely=saw(got == [Entry(1), Entry(1), Entry(2)], empty))


@about("take")
def check_a_log_without_the_place_takes_nothing():
    """If the log doesn't have `after`, take changes nothing, and returns False. Also for a heartbeat."""
    for entries, (after, why, likely) in product(
        ((Entry(3),), ()),
        (
            (Place(1, 3), "the log ends at 2", "ask `log.has(after)` first, for a heartbeat too."),
            (Place(2, 2), "its entry 2 is from term 1", "do you only look at the length? Ask `log.has`."),
        ),
    ):
        log = watch(log_of, 1, 1, name="log")
        same(call(take, log, after, entries), False, why, likely)
        same(call(terms_of, log), [1, 1], "it took nothing, so nothing may change")


@about("take")
def check_an_entry_from_another_term_goes():
    """Where the leader has an entry from another term, the follower's goes, and all after it."""
    log = watch(log_of, 1, 1, 1, name="log")
    same(call(take, log, Place(1, 1), (Entry(2),)), True)
    stays = "an entry at this index isn't enough. If it's from another term, cut the log there."
    same(call(terms_of, log), [1, 2], likely=stays)
    log = watch(log_of, 1, 3, name="log")
    call(take, log, Place(1, 1), (Entry(2), Entry(4)))
    newer = "do you keep the entry with the newer term? The leader's log always wins."
    same(call(terms_of, log), [1, 2, 4], likely=newer)


def messages(random):
    """Make up what a leader sends to a follower: some messages come late, twice, or too early."""
    common = rising(random, random.choice((1, 8)), random.choice((0, 1, 3, 9)))
    later = max(common, default=1)
    # Each term has one leader, so the two logs go on with different terms.
    ours, others = random.sample((range(later + 1, later + 6, 2), range(later + 2, later + 7, 2)), 2)
    leader = [*common, *sorted(random.choices(ours, k=random.randint(1, 4)))]
    follower = [*common, *sorted(random.choices(others, k=random.randint(0, 4)))]
    follower = follower[: random.choice((len(follower), random.randint(0, len(follower))))]
    certain = random.randint(0, min(len(common), len(follower)))
    start = tuple(follower), certain, random.choice((0, certain, certain // 2))
    log = log_of(*leader)
    sent = [(random.randint(0, log.end), random.choice((0, 1, 2, 4))) for _ in range(8)]
    return [(start, log.place(index), tuple(log.after(index, count))) for index, count in sent]


def take_like_ours(steps):
    if not steps:
        return
    terms, certain, forgotten = steps[0][0]
    known = {name: index for name, index in (("committed", certain), ("forgotten", forgotten)) if index}
    log, ours = watch(log_of, *terms, name="log", **known), log_of(*terms, **known)
    for _, after, entries in steps:
        same(call(take, log, after, entries), reference.take(ours, after, entries))
        same(call(terms_of, log), terms_of(ours))


@about("take")
def check_a_late_message_removes_nothing():
    """A message that comes late or twice removes no entry, and adds none twice.

    Likely: do you always cut after `after`? The leader may already have counted the entries that you remove.
    """
    for entries in ((Entry(1),), ()):
        log = watch(log_of, 1, 1, 1, name="log")
        same(call(take, log, Place(1, 1), entries), True)
        same(call(terms_of, log), [1, 1, 1], "the message says nothing against entry 3")
    if not known_wrong():
        for_sequences(messages, take_like_ours, 150)


@about("take")
def check_an_old_leaders_entry_goes_when_the_cut_heals():
    """A leader that was cut off erases Ann's payment, and copies Ben's."""
    play(scenario("cut"), without=("committed", "campaign"))


# -- part 3: commit --------------------------------------------------------------------------------


@about("majority", "committed")
def check_an_entry_on_too_few_nodes_is_not_committed():
    """An entry that only the leader has isn't committed.

    Likely: the leader may be cut off right now. Then the others elect a new one, which has never seen this.
    """
    got = call(committed, watch(log_of, 1, 1, 1, name="log", committed=1), 1, [3, 1, 1, 1, 1])
    true(got not in (2, 3), "1", got, "four of five nodes could elect a leader without entries 2 and 3")


@about("committed")
def check_a_majority_commits_the_leaders_entry():
    """A leader in its first term commits all that a majority has. It doesn't wait for the rest."""
    every = "do you wait for all nodes? Then one dead node stops every payment."
    half = "half isn't a majority. Did you take the middle of the list? Count with `majority`."
    for stored, likely in (([3, 2, 1], every), ([3, 1, 3], ""), ([3, 3, 1, 1], half), ([3, 1, 2, 3, 1], "")):
        log = watch(log_of, 1, 1, 1, name="log")
        same(call(committed, log, 1, stored), reference.committed(log_of(1, 1, 1), 1, stored), likely=likely)
    got = call(committed, watch(log_of, 30000, name="log"), received(30000), [1, 1, 0])
    same(got, 1, likely=saw(got == 0 and committed(log_of(1), 1, [1, 1, 0]) == 1, TERMS_WITH_IS))


@about("committed")
def check_what_is_committed_stays_committed():
    """committed never returns less than log.committed, even if no follower has answered yet.

    Likely: a new leader doesn't know yet what the others have. But what was committed still is.
    """
    same(call(committed, watch(log_of, 1, 1, 2, name="log", committed=2), 2, [3, 0, 0]), 2)
    same(call(committed, watch(log_of, 1, name="log"), 1, [1, 0, 0]), 0)


@about("committed")
def check_the_card_never_pays_130():
    """Ann and Ben never both hear ok, however often the leader changes.

    Likely: this is the hard one. Two of three nodes had Ann's payment, so she heard ok. Then n3 won an
    election without it, and erased it. The lesson has this storm. Why did n2 vote for n3?
    """
    play(scenario("erased"), without=("campaign",))


@about("committed")
def check_only_what_no_leader_can_erase_is_committed():
    """With entries from several terms, committed goes as far as is safe, and no further."""
    for seed in seeds(600):
        random = Random(seed)
        terms = rising(random, random.choice((1, 8)), random.randint(1, 3 if seed % 1000 < 150 else 12))
        certain = random.choice((0, random.randrange(len(terms))))
        known = {"committed": certain, "forgotten": random.choice((0, certain))} if certain else {}
        stored = [len(terms), *(random.randint(0, len(terms)) for _ in range(random.choice((2, 2, 3, 4, 6))))]
        safe = reference.committed(log_of(*terms, **known), terms[-1], stored)
        got = call(committed, watch(log_of, *terms, name="log", **known), terms[-1], stored)
        # An entry that every node has is safe too, whatever its term. Raft just doesn't use that.
        if not (isinstance(got, int) and safe <= got <= min(stored)):
            same(got, safe)


# -- part 4: campaign ------------------------------------------------------------------------------


class Node:
    """A candidate. Its peers answer in this order. `meanwhile`: it hears of a term before a peer answers."""

    def __init__(self, term, answers, meanwhile=None):
        self.term, self.peers = term, sorted(answers)
        self.asked_in, self.waited_for = [], []
        self._answers, self._meanwhile = answers, meanwhile or {}

    async def ask_for_votes(self, term):
        self.asked_in.append(term)
        for peer, answer in self._answers.items():
            self.hear(self._meanwhile.get(peer, 0))
            self.waited_for.append(peer)
            yield peer, answer

    def hear(self, term):
        self.term = max(self.term, term)


@about("campaign")
def check_a_candidate_wins_as_soon_as_it_has_a_majority():
    """With its own vote and one more, a candidate has won two of three. It doesn't wait for the third."""
    node = watch(Node, 1, {N2: Voted(1, True), N3: NO_ANSWER})
    same(done(call(campaign, node, 1)), True, likely="did you count its own vote? Begin with 1.")
    waits = "do you count after the loop? Return inside it. A dead node takes two seconds to time out."
    same(node.waited_for, [N2], likely=waits)
    same(node.asked_in, [1], "it asks once, in its term")


@about("campaign")
def check_a_candidate_needs_a_majority_of_all_nodes():
    """Only a yes is a vote. A node that says no, or doesn't answer, is still one of all nodes."""
    yes, no = Voted(1, True), Voted(1, False)
    for answers, wins, likely in (
        ({N2: no, N3: no}, False, "do you count every answer? Look at `answer.yes`."),
        ({N2: NO_ANSWER, N3: REFUSED}, False, "`async for` gives you errors too. An error is no vote."),
        (
            {N2: yes, N3: no, N4: NO_ANSWER},
            False,
            "two of four are no majority. Count the node itself too.",
        ),
        ({N2: no, N3: yes}, True, "do you give up at the first no? The others may still say yes."),
        ({N2: NO_ANSWER, N3: yes}, True, "do you give up at the first error? The others may still say yes."),
    ):
        same(done(call(campaign, watch(Node, 1, answers), 1)), wins, likely=likely)


@about("campaign")
def check_a_candidate_gives_up_when_a_voter_is_in_a_newer_term():
    """An answer from a newer term ends the campaign at once, and the node moves on to that term.

    Likely: look at each answer's term. The others have moved on, and may already have a leader.
    """
    node = watch(Node, 1, {N2: Voted(4, False), N3: Voted(1, True)})
    same(done(call(campaign, node, 1)), False)
    same(node.term, 4, likely="call `node.hear(answer.term)`. Otherwise, the node stays in its old term.")
    same(node.waited_for, [N2])


def answers_to_a_candidate(random):
    """Make up how the peers answer in term 9, and which terms the candidate hears of meanwhile."""
    usual = random.choice(([Voted(9, True)] * 6, [Voted(9, True), Voted(9, False), NO_ANSWER] * 3))
    answers = [*usual, Voted(9, False), Voted(10, False), NO_ANSWER, REFUSED]
    peers = random.sample(PEERS, random.randint(2, 6))
    return [(peer, random.choice(answers), random.random() < 0.1) for peer in peers]


def campaign_like_ours(steps):
    if len(steps) < 2:
        return
    given = 9, {peer: answer for peer, answer, _ in steps}, {peer: 11 for peer, _, news in steps if news}
    node, ours = watch(Node, *given), Node(*given)
    same(done(call(campaign, node, 9)), done(reference_campaign(ours, 9)))
    waited = node.waited_for  # it may give up earlier, if it can't win any more
    true(len(waited) <= len(ours.waited_for), str(ours.waited_for), waited, "by then, it's decided")
    if waited == ours.waited_for:
        same(node.term, ours.term, "it hears the term of each Voted")


@about("campaign")
def check_a_vote_that_comes_too_late_wins_nothing():
    """If the node has moved on to a newer term while it waited, a yes from the old term wins nothing.

    Likely: look at `node.term` after each answer, before you count. It would lead a term that it hasn't won.
    """
    node = watch(Node, 1, {N2: Voted(1, True), N3: Voted(1, True)}, meanwhile={N2: 2})
    same(done(call(campaign, node, 1)), False, "the node heard of term 2 before n2's vote arrived")
    if not known_wrong():
        for_sequences(answers_to_a_candidate, campaign_like_ours, 200)


def check_five_nodes_survive_a_bad_day():
    """With all your rules in five nodes, no term has two leaders, and no payment is lost."""
    script = """
        cluster stage=10 nodes=5 batch=2 log=1kb
        at 0ms elect n1
        at 0ms elect n2
        put card:7 100
        duplicate n3 50%
        slow n4 20ms+-20ms
        load 50/s for 1s keys=5
        kill leader
        put card:7 90 via follower if 100
        partition leader | others
        put card:7 80 via leader if 90
        heal
        restart leader
        wait until get card:7 = 90 within 10s
        put card:7 70 if 90
        expect result = ok
        wait 1s
        check one-leader
        check linearizable
        check convergence
    """
    play(script)
