package io.blockdb.raft.rules;

import io.blockdb.raft.MemberControls;
import io.blockdb.raft.RaftMember;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** A short story in which faults strike. With members down from the start, each answer of the others counts. */
enum Scenario {
    WRITE(3, 1, 0, Scenario::write),
    WRITE_ONE_DOWN(3, 1, 1, Scenario::write),
    FALLBACK(3, 1, 0, Scenario::fallBack),
    FALLBACK_ONE_DOWN(3, 1, 1, Scenario::fallBack),
    ELECTION(3, 1, 0, Scenario::election),
    HANDOVER(3, 1, 0, Scenario::handOver),
    HANDOVER_ONE_DOWN(3, 1, 1, Scenario::handOver),
    RIVAL(3, 1, 0, Scenario::rival),
    STALE_CANDIDATE(3, 1, 0, Scenario::staleCandidate),
    REMOVED_CANDIDATE(3, 1, 0, Scenario::removedCandidate),
    SPLIT_VOTE(3, 1, 0, Scenario::splitVote),
    STALE_READ(3, 1, 0, Scenario::staleRead),
    RETURN(3, 1, 0, run -> formerLeaderReturns(run, false)),
    RETURN_ONE_DOWN(3, 1, 0, run -> formerLeaderReturns(run, true)),
    TRANSFER(3, 1, 0, Scenario::transfer),
    ADD(3, 1, 0, Scenario::add),
    ADD_ONE_DOWN(3, 1, 1, Scenario::add),
    ADD_ELECTION(3, 1, 0, Scenario::electAdded),
    REMOVE(3, 1, 0, Scenario::remove),
    REPLACE_DISK(3, 1, 0, Scenario::replace),
    REPLACE_MACHINE(3, 1, 0, Scenario::replace),
    FIVE_REPLACE_ONE_DOWN(5, 1, 1, Scenario::replace),
    FIVE_STALE_READ(5, 1, 0, Scenario::staleRead),
    FIVE_WRITE_TWO_DOWN(5, 1, 2, Scenario::write),
    FIVE_ELECTION(5, 1, 0, Scenario::election),
    FIVE_ELECTION_ONE_DOWN(5, 1, 1, Scenario::election),
    SHARDS(3, 2, 0, Scenario::shards),
    SHARDS_REPLACE(3, 2, 0, Scenario::replace),
    SHARDS_ONE_DOWN(3, 2, 1, Scenario::shards);

    /** More than the direct appender sends. */
    private static final int LARGE_BYTES = 520 << 10;

    /** So many that the former leader's log is longer than the next one's. */
    private static final int UNCOMMITTED = 12;

    @SuppressWarnings("ImmutableEnumChecker") // A record of two numbers.
    final Cluster.Shape shape;

    private final int down;

    @SuppressWarnings("ImmutableEnumChecker") // Static methods.
    private final Steps steps;

    @FunctionalInterface
    private interface Steps {
        void play(Run run) throws IOException;
    }

    Scenario(int members, int shards, int down, Steps steps) {
        this.shape = new Cluster.Shape(members, shards);
        this.down = down;
        this.steps = steps;
    }

    /** What happens before the events count. */
    void prepare(Run run) throws IOException {
        switch (this) {
            case REMOVE, REMOVED_CANDIDATE -> run.addLeaving();
            case REPLACE_DISK, SHARDS_REPLACE -> run.prepareReplacement(false);
            case REPLACE_MACHINE, FIVE_REPLACE_ONE_DOWN -> run.prepareReplacement(true);
            default -> {}
        }
        for (int i = 1; i <= down; i++) {
            run.follower(shape.members() - i).crash(false);
        }
    }

    void play(Run run) throws IOException {
        steps.play(run);
    }

    private static void write(Run run) {
        run.step(run.write(run.leader()));
        run.step(run.write(run.follower(1)));
        run.step(run.read(run.follower(1), 0));
        run.step(run.read(run.leader(), 0));
    }

    /** The appender of Ratis takes over for a large entry, and after the direct appender's call has broken off. */
    private static void fallBack(Run run) {
        run.step(run.write(run.leader(), 0, LARGE_BYTES));
        run.step(run.write(run.leader()));
        run.follower(1).breakAppendCall();
        run.step(run.write(run.leader()));
        run.step(run.read(run.follower(1), 0));
    }

    private static void election(Run run) {
        run.leader().crash(false);
        run.expectSuccess("the next leader takes a write", run.write(run.follower(1)));
        run.step(run.read(run.follower(2), 0));
    }

    private static void handOver(Run run) {
        Node successor = run.follower(1);
        run.step(run.send("a handover", run.leader(), member -> MemberControls.handOver(member, successor.name)));
        run.step(run.write(run.leader()));
        run.step(run.read(successor, 0));
    }

    /** A follower that has lost the leader stands for election, while the other one takes an entry. */
    private static void rival(Run run) {
        Node rival = run.follower(2);
        run.faults.cut(run.leader(), rival, null);
        // The direct appender would take the thread that also reads the request for the vote.
        CompletableFuture<?> write = run.write(run.leader(), 0, LARGE_BYTES);
        run.step(() -> run.faults.hasSeen("accepted", run.follower(1)));
        run.step(run.send("a campaign", rival, MemberControls::campaign));
        // The follower must answer before the leader hears of the next term and ends its calls.
        run.step(() -> run.faults.hasSeen("vote-answer", run.follower(1)));
        run.faults.resumeAppends();
        run.step(write);
        run.step(run.write(run.follower(1)));
    }

    /** A follower that lacks a committed entry stands for election. */
    private static void staleCandidate(Run run) {
        run.faults.cut(run.leader(), run.follower(2), null);
        run.expectSuccess("the others commit a write", run.write(run.leader()));
        askForVote(run, run.follower(2), run.follower(1));
        run.step(run.write(run.follower(1)));
    }

    /** A member that has missed its removal stands for election. The others no longer know it, and its log is stale. */
    private static void removedCandidate(Run run) {
        run.faults.cut(run.leader(), run.leaving(), null);
        remove(run);
        expectUnknown(run, run.leaving(), run.follower(1));
        askForVote(run, run.leaving(), run.follower(1));
        run.step(run.write(run.follower(1)));
    }

    /** Two of four members stand in one term, and each gets half of the votes. Both ask a voter that does not know the second. */
    private static void splitVote(Run run) throws IOException {
        Node first = run.follower(1);
        Node voter = run.follower(2);
        run.faults.cut(voter, null, "append");
        Node second = join(run);
        run.expect(
                "the new member has its key",
                () -> Run.is(second, member -> member.notReadyReason().isEmpty()));
        run.step(run.write(second));
        run.faults.cut(first, run.leader(), null);
        run.faults.cut(first, second, null);
        askForVote(run, first, voter);
        askForVote(run, second, voter);
        expectUnknown(run, second, voter);
        run.expectNow(
                "both stand in one term",
                Run.is(first, one -> Run.is(second, other -> MemberControls.term(one) == MemberControls.term(other))));
        run.expect("the former leader votes", () -> run.faults.hasSeen("vote-answer", run.leader()));
    }

    private static void askForVote(Run run, Node candidate, Node voter) {
        int answers = run.faults.count("vote-answer", voter);
        run.expectSuccess(candidate.role + " stands", run.send("a campaign", candidate, MemberControls::campaign));
        run.expect(voter.role + " answers " + candidate.role, () -> run.faults.count("vote-answer", voter) > answers);
    }

    private static void expectUnknown(Run run, Node candidate, Node voter) {
        run.expectNow(
                "the voter does not know the candidate",
                Run.is(voter, member -> !MemberControls.lists(member, candidate.name)));
    }

    /** The leader's side lacks one member for a majority. It is asked to read after the other side has acknowledged a write. */
    private static void staleRead(Run run) {
        Node former = run.leader();
        List<Node> majority = IntStream.rangeClosed(1, run.cluster.shape.members() / 2 + 1)
                .mapToObj(run::follower)
                .toList();
        List<Node> minority = run.cluster.nodes().stream()
                .filter(node -> !majority.contains(node))
                .toList();
        minority.forEach(one -> majority.forEach(other -> run.faults.cut(one, other, null)));
        run.step(run.send("a campaign", run.follower(1), MemberControls::campaign));
        Node leader = run.awaitLeaderAmong(majority.toArray(Node[]::new));
        run.expectSuccess("the next leader takes a write", run.write(leader));
        CompletableFuture<?> reads = CompletableFuture.allOf(
                minority.stream().map(node -> run.read(node, 0)).toArray(CompletableFuture<?>[]::new));
        run.expectNow("the former leader has not noticed", Run.is(former, RaftMember::isLeader));
        run.step(() -> reads.isDone() || !Run.is(former, RaftMember::isLeader));
    }

    /** The leader is cut off with entries that nobody else has. It returns after the others have gone on. */
    private static void formerLeaderReturns(Run run, boolean oneDown) {
        Node former = run.leader();
        Runnable repair = run.faults.cut(former, null, null);
        CompletableFuture<?> unused = run.write(former);
        for (int i = 0; i < UNCOMMITTED; i++) {
            // Each attempt begins with an empty entry.
            unused = run.send("a change", former, member -> member.remove("nobody"));
        }
        run.step(() -> run.faults.hasSeen("log-sync", former));
        run.step(run.send("a campaign", run.follower(1), MemberControls::campaign));
        Node leader = run.awaitLeaderAmong(run.follower(1), run.follower(2));
        run.step(run.write(leader));
        CompletableFuture<?> read = run.read(former, 0);
        if (oneDown) {
            run.follower(leader == run.follower(1) ? 2 : 1).crash(false);
            // The former leader would propose its entries again, and its log would no longer be the longer one.
            run.faults.cut(leader, former, "propose");
        }
        int synced = run.faults.count("log-sync", former);
        repair.run();
        CompletableFuture<?> write = run.write(leader);
        // Answers on one call keep their order. On a new call, one can overtake a slow truncation.
        run.expect("the former leader cuts its log", () -> run.faults.hasSeen("log-truncate", former));
        run.step(() -> {
            former.breakAppendCall();
            return run.faults.count("log-sync", former) > synced;
        });
        run.step(write);
        run.step(read);
    }

    /** A follower misses the entry of its own client's write. The leader changes, and the entry leaves the logs. */
    private static void transfer(Run run) {
        Node behind = run.follower(1);
        Node successor = run.follower(2);
        Runnable repair = run.faults.cut(behind, null, "append");
        CompletableFuture<?> write = run.write(behind);
        run.step(() -> run.faults.hasSeen("append-answer", successor));
        run.step(run.send("a handover", run.leader(), member -> MemberControls.handOver(member, successor.name)));
        Node leader = run.awaitLeaderAmong(successor, run.leader());
        run.step(run.send("a purge", leader, MemberControls::compactLog));
        repair.run();
        run.expect("the follower fetches blocks", () -> run.faults.hasSeen("mark-delete", behind));
        run.step(run.write(leader));
        run.step(write);
        run.step(run.read(behind, 0));
    }

    private static void add(Run run) throws IOException {
        run.step(run.write(join(run)));
    }

    private static Node join(Run run) throws IOException {
        Node added = run.cluster.addNode();
        added.start();
        run.step(added.work());
        run.expect("the new member serves", () -> Run.serves(added, 0));
        return added;
    }

    /** The new member has the longest log, and needs the vote of a follower that has not heard of it. */
    private static void electAdded(Run run) throws IOException {
        run.faults.cut(run.leader(), run.follower(2), "append");
        Node added = join(run);
        run.faults.cut(run.leader(), run.follower(1), "append");
        int answers = run.faults.count("append-answer", added);
        CompletableFuture<?> unused = run.write(run.leader());
        run.step(() -> run.faults.count("append-answer", added) > answers);
        run.leader().crash(false);
        run.step(run.write(added));
    }

    private static void remove(Run run) {
        run.expectSuccess(
                "the member is removed",
                run.send("a removal", run.leader(), member -> member.remove(run.leaving().name)));
        run.step(run.write(run.follower(1)));
    }

    /** An empty server starts under the name of a member that is down. */
    private static void replace(Run run) {
        Node successor = run.replaced();
        successor.start();
        run.step(successor.work());
        IntStream.range(0, run.cluster.shape.shards()).forEach(shard -> {
            run.expect("the new server has shard " + shard, () -> Run.serves(successor, shard));
            run.step(run.write(successor, shard, 1));
        });
    }

    private static void shards(Run run) {
        run.step(CompletableFuture.allOf(run.write(run.leader(), 1, 1), run.write(run.follower(1), 0, 1)));
        run.step(CompletableFuture.allOf(run.write(run.leader(), 0, 1), run.write(run.follower(1), 1, 1)));
        run.step(run.read(run.follower(1), 1));
    }

    static Scenario parse(String text) {
        return valueOf(text.toUpperCase(Locale.ROOT).replace('-', '_'));
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
