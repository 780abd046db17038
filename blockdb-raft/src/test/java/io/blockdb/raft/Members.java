package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.proof.Checkpoint;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberConfigs;
import io.blockdb.raft.group.MemberTimeouts;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.ratis.OpenLogFile;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;

/** Members of one cluster in this process, on ports of the loopback address. */
final class Members implements AutoCloseable {
    static final Options OPTIONS = Options.defaults()
            .withPacking(Packing.OFF)
            .withMemtableSizeLimit(4 << 20)
            .withSegmentSize(4 << 20)
            .withPageCacheSize(4 << 20)
            .withDiskReserve(0)
            .withScrubBytesPerSecond(0)
            .withCheckpointIntervalMillis(0);

    /** With these times, a busy machine causes no election. */
    static final MemberTimeouts LONG_ELECTION = new MemberTimeouts(
            Duration.ofMillis(250), Duration.ofSeconds(5), Duration.ofSeconds(1), Duration.ofSeconds(20));

    final Path root;
    final Map<String, Integer> ports = new TreeMap<>();
    final Map<String, RaftMember> running = new TreeMap<>();

    /** Draws a port for each name, and starts none. */
    Members(Path root, String... names) throws IOException {
        this.root = root;
        for (String name : names) {
            drawPort(name);
        }
    }

    /** Three members with empty directories, which have formed a cluster. */
    static Members formed(Path root) throws IOException {
        Members members = new Members(root, "a", "b", "c");
        members.startAll();
        return members;
    }

    /** As {@link #formed}, for tests in which the leader must not change by itself. */
    static Members formedWithStableLeader(Path root) throws IOException {
        Members members = new Members(root, "a", "b", "c");
        members.startWith(LONG_ELECTION, "a", "b", "c");
        return members;
    }

    /** Gives a member another port. */
    void drawPort(String name) throws IOException {
        ports.put(name, Ports.reserve());
    }

    String address(String name) {
        return "127.0.0.1:" + ports.get(name);
    }

    Path directory(String name) {
        return root.resolve(name);
    }

    MemberConfig config(String name, List<String> peers, boolean join) {
        return config(name, peers, join, OPTIONS);
    }

    /** The addresses of all others. */
    List<String> peersOf(String name) {
        return ports.keySet().stream()
                .filter(other -> !other.equals(name))
                .map(this::address)
                .toList();
    }

    MemberConfig config(String name, List<String> peers, boolean join, Options options) {
        return MemberConfigs.of(
                name,
                "127.0.0.1",
                ports.get(name),
                address(name),
                "http-of-" + name,
                peers,
                join,
                Duration.ofMillis(500),
                directory(name),
                options);
    }

    /** Starts a member that knows all others, and does not wait for it. */
    RaftMember start(String name) throws IOException {
        return start(config(name, peersOf(name), false));
    }

    RaftMember start(MemberConfig config) throws IOException {
        RaftMember member = RaftMember.start(config);
        running.put(config.nodeId(), member);
        return member;
    }

    void startAll() throws IOException {
        for (String name : ports.keySet()) {
            start(name);
        }
        running.keySet().forEach(this::database);
    }

    /** Starts members with other times, and waits until they serve. */
    void startWith(MemberTimeouts times, String... names) throws IOException {
        for (String name : names) {
            start(MemberConfigs.withTimes(config(name, peersOf(name), false), times));
        }
        running.keySet().forEach(this::database);
    }

    RaftMember member(String name) {
        RaftMember member = running.get(name);
        if (member == null) {
            throw new AssertionError(name + " does not run");
        }
        return member;
    }

    /** The database of a member, once it serves. */
    BlockDb database(String name) {
        RaftMember member = member(name);
        await(name + " serves", () -> member.waitingFor().isEmpty());
        return member.database();
    }

    String leader() {
        await("there is a leader", () -> running.values().stream().anyMatch(RaftMember::isLeader));
        for (Map.Entry<String, RaftMember> member : running.entrySet()) {
            if (member.getValue().isLeader()) {
                return member.getKey();
            }
        }
        return leader();
    }

    String follower() {
        String leader = leader();
        return running.keySet().stream()
                .filter(name -> !name.equals(leader))
                .findFirst()
                .orElseThrow();
    }

    void stop(String name) throws IOException {
        RaftMember member = running.remove(name);
        if (member != null) {
            member.close();
        }
    }

    void wipe(String name) throws IOException {
        Directories.delete(directory(name));
    }

    /** Waits until every running member has a key and needs nothing more from the others. */
    void awaitSettled() {
        running.forEach((name, member) ->
                await(name + " is ready", () -> member.notReadyReason().isEmpty() && member.canSign()));
    }

    void makeLeader(String name) {
        await(name + " leads", () -> {
            ReplicationGroup leading = member(leader()).group();
            RaftPeer wanted = Objects.requireNonNull(leading.find(name));
            try {
                if (!leading.isSelf(wanted)) {
                    leading.transferLeadership(wanted);
                }
            } catch (IOException e) {
                return false; // An election has come between.
            }
            return member(name).isLeader();
        });
    }

    RaftServer.Division division(String name) {
        return Objects.requireNonNull(member(name).group().division());
    }

    /** Deletes the entries that a member's log has now. */
    void purgeLog(String name) throws IOException {
        member(name).awaitCurrent().join();
        RaftLog log = division(name).getRaftLog();
        long last = log.getLastCommittedIndex();
        OpenLogFile.close(log, last);
        database(name).put(bytes("purged " + last + " on " + name), bytes("v"));
        member(name).group().compactLog();
        await("the log is purged", () -> log.getStartIndex() > last);
    }

    /** The signature lines of a checkpoint, each once. */
    static List<String> signatures(Checkpoint checkpoint) {
        return checkpoint
                .note()
                .lines()
                .filter(line -> line.startsWith("— "))
                .distinct()
                .toList();
    }

    /** All running members hold the same ledger, and it checks out on each. */
    void assertIdentical() throws IOException {
        // Members add their signing keys in the background, so the ledger may still grow.
        await(
                "all members have the same last block",
                () -> running.keySet().stream()
                                .map(name -> head(name).lastHash())
                                .distinct()
                                .count()
                        == 1);
        for (String name : running.keySet()) {
            assertEquals(
                    List.of(),
                    database(name).verify((done, total, checked) -> {}).failures(),
                    name);
        }
    }

    LedgerPoint head(String name) {
        LedgerPoint head = database(name).engine().head();
        if (head == null) {
            throw new AssertionError(name + " has no block");
        }
        return head;
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    @Override
    public void close() throws IOException {
        Together.close(running.values());
        running.clear();
    }
}
