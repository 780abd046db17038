package io.blockdb.raft.rules;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.util.ProtoUtils;

/**
 * Judges the messages and commits of one cluster by each {@link Rule}. It knows only the messages and the disks. No verdict
 * depends on a time.
 *
 * <p>Threading: any thread.
 */
final class Rules {
    /** An appender leaves out its sleep only if it has something to send. A race may take that away once or twice. */
    private static final int IDLE_ROUNDS_MAX = 200;

    /** The rounds of this thread's appender since it has slept or sent something. */
    private static final ThreadLocal<int[]> IDLE_ROUNDS = ThreadLocal.withInitial(() -> new int[1]);

    private final Map<String, Group> groups = new HashMap<>();
    private final Map<Rule, Long> checks = new EnumMap<>(Rule.class);
    private final Map<Rule, String> violations = new EnumMap<>(Rule.class);
    private final Trace trace;

    /** What is known of one Raft group. */
    private static final class Group {
        /** The entry before each one that a leader has sent. All logs agree in this. */
        final Map<Entry, Entry> previous = new HashMap<>();

        final NavigableMap<Entry, RaftConfigurationProto> configurations = new TreeMap<>();
        final NavigableMap<Long, Entry> committed = new TreeMap<>();
        final Map<Long, String> leaders = new HashMap<>();

        /** By term: the first entry that its leader has made, and the last one that it has committed. */
        final NavigableMap<Long, Entry> firstOfTerm = new TreeMap<>();

        final NavigableMap<Long, Entry> committedInTerm = new TreeMap<>();
        final Map<String, Voter> voters = new HashMap<>();

        Voter voter(String id) {
            return voters.computeIfAbsent(id, unused -> new Voter());
        }

        /** Whether the newest committed configuration lacks an id, in its old and its new voters. */
        boolean excludes(String id) {
            for (var known : configurations.descendingMap().entrySet()) {
                if (known.getKey().equals(committed.get(known.getKey().index()))) {
                    return !ids(known.getValue().getPeersList()).contains(id)
                            && !ids(known.getValue().getOldPeersList()).contains(id);
                }
            }
            return false;
        }

        /** The first entry at or before one that a member would lack after a power failure; null if there is none. */
        Entry lacking(DurableState state, Entry last) {
            Entry lacking = null;
            for (Entry entry = last; entry != null && entry.index() > state.applied(); entry = previous.get(entry)) {
                lacking = state.logHas(entry) ? lacking : entry;
            }
            return lacking;
        }
    }

    /** What an id has promised. */
    private static final class Voter {
        final NavigableMap<Long, Vote> votes = new TreeMap<>();

        /** The newest term of a leader whose entries have reached it. Only such a leader may cut its log. */
        long newestLeader;

        /** The last entry that it has confirmed to that leader; null if none. */
        Entry confirmed;
    }

    private record Vote(String candidate, Entry lastOfCandidate, long newestLeader) {}

    Rules(Trace trace) {
        this.trace = trace;
    }

    synchronized void check(Rule rule, boolean holds, Supplier<String> otherwise) {
        checks.merge(rule, 1L, Long::sum);
        if (!holds && !violations.containsKey(rule)) {
            violations.put(rule, otherwise.get());
            trace.add("VIOLATED " + rule + ": " + violations.get(rule));
        }
    }

    /** The first violation of each rule. */
    synchronized Map<Rule, String> violations() {
        return new EnumMap<>(violations);
    }

    /** How often each rule was checked since the last call. */
    synchronized Map<Rule, Long> takeChecks() {
        Map<Rule, Long> taken = new EnumMap<>(checks);
        checks.clear();
        return taken;
    }

    /** How many entries are committed in all groups. */
    synchronized int commits() {
        return groups.values().stream()
                .mapToInt(group -> group.committed.size())
                .sum();
    }

    private static String nameOfGroup(RaftRpcRequestProto header) {
        return ProtoUtils.toRaftGroupId(header.getRaftGroupId()).toString();
    }

    private Group group(String name) {
        return groups.computeIfAbsent(name, unused -> new Group());
    }

    // ---- Entries

    /** A leader sends a request. */
    synchronized void sent(AppendEntriesRequestProto request) {
        Group group = group(nameOfGroup(request.getServerRequest()));
        String sender = request.getServerRequest().getRequestorId().toStringUtf8();
        long term = request.getLeaderTerm();
        String leader = group.leaders.computeIfAbsent(term, unused -> sender);
        check(Rule.ONE_LEADER, leader.equals(sender), () -> leader + " and " + sender + " lead term " + term);
        Entry before = request.hasPreviousLog() ? Entry.of(request.getPreviousLog()) : null;
        for (LogEntryProto proto : request.getEntriesList()) {
            Entry entry = Entry.of(proto);
            if (proto.hasConfigurationEntry()
                    && group.configurations.put(entry, proto.getConfigurationEntry()) == null) {
                checkMajoritiesOverlap(group, entry);
            }
            if (before != null && group.previous.put(entry, before) == null && before.term() < entry.term()) {
                group.firstOfTerm.put(entry.term(), entry);
                group.committedInTerm.headMap(entry.term()).values().forEach(old -> checkLeaderHas(group, entry, old));
            }
            before = entry;
        }
    }

    /**
     * The newest committed list can decide, and so can each later one, in whichever log it is. A joint list counts as its two
     * parts: a member that lacks it uses the old one, and a new leader of Ratis goes on with the new one alone.
     */
    private void checkMajoritiesOverlap(Group group, Entry added) {
        List<Set<String>> deciding = new ArrayList<>();
        for (var known : group.configurations.descendingMap().entrySet()) {
            Entry at = known.getKey();
            deciding.add(ids(known.getValue().getPeersList()));
            if (at.equals(group.committed.get(at.index()))) {
                break;
            }
            if (known.getValue().getOldPeersCount() > 0) {
                deciding.add(ids(known.getValue().getOldPeersList()));
            }
        }
        for (Set<String> one : deciding) {
            for (Set<String> other : deciding) {
                check(
                        Rule.MAJORITIES_OVERLAP,
                        majoritiesOverlap(one, other),
                        () -> "after " + added + ", " + one + " and " + other
                                + " can decide without a member in common");
            }
        }
    }

    private static Set<String> ids(List<RaftPeerProto> members) {
        return members.stream().map(member -> member.getId().toStringUtf8()).collect(Collectors.toSet());
    }

    /** Whether two majorities together need more of the common members than there are. */
    private static boolean majoritiesOverlap(Set<String> one, Set<String> other) {
        long common = one.stream().filter(other::contains).count();
        return commonInMajority(one, common) + commonInMajority(other, common) > common;
    }

    private static long commonInMajority(Set<String> members, long common) {
        return Math.max(0, members.size() / 2 + 1 - (members.size() - common));
    }

    private void checkLeaderHas(Group group, Entry firstOfLeader, Entry committed) {
        Entry own = firstOfLeader;
        while (own != null && own.index() > committed.index()) {
            own = group.previous.get(own);
        }
        check(
                Rule.LEADER_HAS_COMMITTED,
                own == null || own.equals(committed),
                () -> "the leader that begins with " + firstOfLeader + " lacks the committed " + committed);
    }

    /** A request with entries reaches a follower. */
    synchronized void received(Node follower, AppendEntriesRequestProto request) {
        String name = nameOfGroup(request.getServerRequest());
        String id = request.getServerRequest().getReplyId().toStringUtf8();
        Voter voter = group(name).voter(id);
        if (request.getLeaderTerm() > voter.newestLeader) {
            voter.newestLeader = request.getLeaderTerm();
            voter.confirmed = null;
        }
        // A removed member deletes its log, and a delayed request may reach it afterwards.
        if (voter.confirmed != null && follower.has(id) && !group(name).excludes(id)) {
            Entry lacking = group(name).lacking(follower.disk().stateOf(name), voter.confirmed);
            check(Rule.CONFIRMED_STAYS, lacking == null, () -> follower + " has confirmed and then lost " + lacking);
        }
    }

    /** A follower answers a request with entries with success. */
    synchronized void confirmed(Node follower, AppendEntriesRequestProto request) {
        String name = nameOfGroup(request.getServerRequest());
        Group group = group(name);
        Voter voter = group.voter(request.getServerRequest().getReplyId().toStringUtf8());
        long term = request.getLeaderTerm();
        Entry entry = Entry.of(request.getEntries(request.getEntriesCount() - 1));
        DurableState state = follower.disk().stateOf(name);
        check(
                Rule.TERM_IS_DURABLE,
                state.term() >= term,
                () -> follower + " confirms an entry in term " + term + ", but its durable term is " + state.term());
        // A later leader may have cut the log since the answer was made. The check of the commit covers that case.
        if (voter.newestLeader == term) {
            Entry lacking = group.lacking(state, entry);
            check(
                    Rule.CONFIRMED_IS_DURABLE,
                    lacking == null,
                    () -> follower + " confirms " + entry + ", but " + lacking + " is not durable there");
            if (voter.confirmed == null || voter.confirmed.compareTo(entry) < 0) {
                voter.confirmed = entry;
            }
        }
        voter.votes.tailMap(term, false).forEach((later, vote) -> {
            if (vote.newestLeader <= term) {
                checkVoteRespects(follower, entry, later, vote);
            }
        });
    }

    private void checkVoteRespects(Node member, Entry confirmed, long term, Vote vote) {
        check(
                Rule.VOTE_RESPECTS_CONFIRMED,
                vote.lastOfCandidate.compareTo(confirmed) >= 0,
                () -> member + " confirms " + confirmed + ", and votes in term " + term + " for " + vote.candidate
                        + ", whose log ends with " + vote.lastOfCandidate);
    }

    // ---- Votes

    /** A member grants a request, or sends it and so votes for itself. */
    synchronized void voted(Node member, String id, RequestVoteRequestProto request) {
        String name = nameOfGroup(request.getServerRequest());
        Voter voter = group(name).voter(id);
        long term = request.getCandidateTerm();
        String candidate = request.getServerRequest().getRequestorId().toStringUtf8();
        Vote vote = voter.votes.computeIfAbsent(
                term, unused -> new Vote(candidate, Entry.of(request.getCandidateLastEntry()), voter.newestLeader));
        check(
                Rule.ONE_VOTE,
                vote.candidate.equals(candidate),
                () -> member + " votes in term " + term + " for " + vote.candidate + " and for " + candidate);
        DurableState state = member.disk().stateOf(name);
        check(
                Rule.TERM_IS_DURABLE,
                state.term() > term || (state.term() == term && state.vote().equals(candidate)),
                () -> member + " votes in term " + term + " for " + candidate + ", but its durable vote is '"
                        + state.vote() + "' in term " + state.term());
        if (voter.confirmed != null && voter.newestLeader < term) {
            checkVoteRespects(member, voter.confirmed, term, vote);
        }
    }

    // ---- Commits

    /** A member takes an entry and all before it for committed. */
    synchronized void committed(Node member, String name, Entry last, boolean leads) {
        trace.add(member + " commits " + last + " in " + name);
        Group group = group(name);
        long before = group.committed.isEmpty() ? -1 : group.committed.lastKey();
        for (Entry entry = last; entry != null; entry = group.previous.get(entry)) {
            Entry own = entry;
            Entry known = group.committed.putIfAbsent(own.index(), own);
            if (known != null) {
                check(Rule.ONE_HISTORY, known.equals(own), () -> member + " commits " + own + " in place of " + known);
                break;
            }
        }
        if (last.index() > before) {
            checkMajority(member, name, last, before);
        }
        if (leads) {
            group.committedInTerm.put(last.term(), last);
            group.firstOfTerm.tailMap(last.term(), false).values().forEach(first -> checkLeaderHas(group, first, last));
        }
    }

    /** A leader counts by the newest list of the members in its log, which may come after the entry. */
    private void checkMajority(Node member, String name, Entry entry, long committedBefore) {
        Group group = group(name);
        List<RaftConfigurationProto> possible = new ArrayList<>();
        for (var known : group.configurations.descendingMap().entrySet()) {
            Entry at = known.getKey();
            if (at.term() == entry.term() && at.index() > entry.index()) {
                possible.add(known.getValue());
            } else if (at.index() <= entry.index() && at.equals(group.committed.get(at.index()))) {
                possible.add(known.getValue());
                if (at.index() <= committedBefore) {
                    // Once both lists have committed a change, the leader uses the new one, even before it sends it.
                    possible.add(known.getValue().toBuilder().clearOldPeers().build());
                }
                List<Node> holders = member.cluster.nodes().stream()
                        .filter(node -> group.lacking(node.disk().stateOf(name), entry) == null)
                        .toList();
                check(
                        Rule.COMMIT_IS_DURABLE,
                        possible.stream().anyMatch(members -> isMajority(holders, members)),
                        () -> member + " commits " + entry + ", which is durable only on " + holders);
                return;
            }
        }
        // The founder is alone, and has sent nothing.
        check(
                Rule.COMMIT_IS_DURABLE,
                group.lacking(member.disk().stateOf(name), entry) == null,
                () -> member + " commits " + entry + " alone, and it is not durable there");
    }

    private static boolean isMajority(List<Node> holders, RaftConfigurationProto members) {
        return isMajority(holders, members.getPeersList())
                && (members.getOldPeersCount() == 0 || isMajority(holders, members.getOldPeersList()));
    }

    private static boolean isMajority(List<Node> holders, List<RaftPeerProto> members) {
        long holding = ids(members).stream()
                .filter(id -> holders.stream().anyMatch(node -> node.has(id)))
                .count();
        return 2 * holding > members.size();
    }

    // ---- Appenders

    /** This thread sends a message. */
    static void appenderWorked() {
        IDLE_ROUNDS.get()[0] = 0;
    }

    /** This thread's appender ends a round with a sleep of some length. */
    void appenderWaits(long time) {
        if (time > 0) {
            appenderWorked();
        }
        int rounds = ++IDLE_ROUNDS.get()[0];
        if (rounds == 1 || rounds == IDLE_ROUNDS_MAX) {
            check(
                    Rule.NO_SPINNING,
                    rounds < IDLE_ROUNDS_MAX,
                    () -> Thread.currentThread().getName() + " has made " + rounds
                            + " rounds without a sleep or a message");
        }
    }
}
