package io.blockdb.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.format.MemberList;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.group.MemberCalls;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.log.Generation;
import io.blockdb.raft.membership.FormerCluster;
import io.blockdb.raft.membership.RaftDirectory.Marker;
import io.blockdb.raft.recovery.GenerationArbiter;
import io.blockdb.raft.recovery.GenerationFile;
import io.blockdb.raft.recovery.GenerationReport;
import io.blockdb.raft.recovery.GenerationReport.Rival;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects split brain between generations. A generation is one cluster formed from a ledger, and
 * {@code cluster recover} forms a new one. This class exchanges {@link GenerationReport}s with the other servers that
 * hold the ledger, and pauses or halts this server as the {@link GenerationArbiter} decides. It also keeps the
 * {@link MemberList} file current. The Raft group of shard 0 represents the whole server.
 *
 * <p>Threading: thread-safe. Only {@link #tick}, {@link #watch}, {@link #recordMembers} and {@link #close} write files.
 */
final class GenerationMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(GenerationMonitor.class);

    /** How long after its last report another generation is still compared with this one, and named in warnings. */
    private static final long CONTACT_EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * How long a cluster may go without a new block before a starting member suspects that a recovery has replaced the
     * cluster.
     */
    private static final long LONG_IDLE_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /**
     * How many one-second ticks a member of a long-idle cluster waits after startup before it serves. A newer
     * generation may run at addresses that this server does not know. If so, that generation contacts this server
     * within this time.
     */
    static final int LISTEN_TICKS = 4;

    /** The background task that exchanges and enforces the reports. The replica of shard 0 runs it once a second. */
    final Duty duty = new Duty("generations", "looking for other clusters with this ledger", this::tick)
            .retryAfter(Duration.ofSeconds(1), Duration.ofSeconds(1));

    private final RaftHost host;
    private final Object storing = new Object();
    private final Object compareLock = new Object();

    /**
     * The Raft addresses of the members of earlier generations. Those servers may return at any time, so the addresses
     * are persisted in {@code raft/MEMBERS}.
     */
    private final Set<String> formerAddresses = new ConcurrentSkipListSet<>();

    /** The most recent contact with each other generation, keyed by generation. */
    private final Map<Long, Contact> contacts = new ConcurrentHashMap<>();

    private volatile @Nullable GenerationArbiter arbiter;
    private volatile GenerationFile stored = new GenerationFile(-1, List.of());
    private final AtomicLong ticks = new AtomicLong();

    @GuardedBy("storing")
    private @Nullable MemberList storedMemberList;

    // Confined to tick(): the shards whose fork has been located, and the other generation whose verdict was last
    // enforced.
    private final Set<Integer> forkLocatedShards = new HashSet<>();
    private @Nullable Rival enforced;

    private record Contact(long generation, String address, long clockOffsetMillis, long nanos) {}

    GenerationMonitor(RaftHost host) {
        this.host = host;
    }

    /**
     * Loads the persisted verdicts and the former members' addresses. Called after the replicas are opened and before
     * Raft starts.
     */
    void load() throws IOException {
        stored = GenerationFile.read(host.files.disk, host.files.directory);
        formerAddresses.addAll(FormerCluster.addresses(host.files.disk, host.files.directory));
    }

    private RaftMember shardZero() {
        return Objects.requireNonNull(host.member(0));
    }

    private String ledgerId() {
        return String.valueOf(shardZero().openDatabase().engine().ledgerId());
    }

    private long nowMillis() {
        return host.config.clock().micros() / 1000;
    }

    /** Returns the arbiter for this server's current generation, or null while the server belongs to no cluster. */
    private @Nullable GenerationArbiter arbiter() {
        RaftGroupId id = shardZero().group().id();
        return id == null ? null : arbiterOf(Generation.of(id.getUuid()));
    }

    private synchronized GenerationArbiter arbiterOf(long generation) {
        GenerationArbiter current = arbiter;
        if (current == null || current.generation() != generation) {
            List<Rival> known = stored.generation() == generation ? stored.rivals() : List.of();
            current = new GenerationArbiter(new GenerationFile(generation, known), host.config.raftAddress());
            arbiter = current;
        }
        return current;
    }

    private @Nullable Rival blockingRival() {
        GenerationArbiter current = arbiter;
        return current == null ? null : current.obstacle();
    }

    /** Returns the generation of this server's cluster, or 0 while the server belongs to none. */
    long generation() {
        RaftGroupId id = shardZero().group().id();
        return id == null ? 0 : Generation.of(id.getUuid());
    }

    /**
     * Returns why this server's replicas must not serve, if this generation has lost or is paused in a conflict with
     * another one. Returns an empty string if they may serve.
     */
    String pauseReason() {
        Rival rival = blockingRival();
        return rival == null ? "" : rival.reason(generation());
    }

    /**
     * Returns a warning if another generation of this ledger responds and no verdict has been reached yet, and
     * otherwise an empty string.
     */
    String warning() {
        return pending().stream()
                .filter(contact -> blockingRival() == null)
                .map(contact -> GenerationReport.introduce(contact.address())
                        + "Nothing is decided until a majority of each answers. If that member is left over, stop it")
                .findFirst()
                .orElse("");
    }

    private List<Contact> pending() {
        GenerationArbiter current = arbiter;
        return contacts.values().stream()
                .filter(contact -> current != null
                        && contact.generation() != current.generation()
                        && current.verdict(contact.generation()).isPending()
                        && System.nanoTime() - contact.nanos() < CONTACT_EXPIRY_NANOS)
                .toList();
    }

    /** Returns the generation to which this server's generation has permanently lost, or -1 if there is none. */
    long supersededBy() {
        Rival rival = blockingRival();
        return rival != null && rival.verdict().isDefeat() ? rival.generation() : -1;
    }

    /**
     * Persists the Raft addresses of a former generation's members, so that this server keeps polling them, even after
     * a restart.
     */
    void watch(Collection<String> addresses) throws IOException {
        synchronized (storing) {
            if (!formerAddresses.containsAll(addresses)) {
                List<String> all = Stream.concat(formerAddresses.stream(), addresses.stream())
                        .distinct()
                        .toList();
                new MemberList(ledgerId(), all).write(host.files.disk, host.files.directory);
                formerAddresses.addAll(addresses);
            }
        }
    }

    /**
     * Registers a server's generation from its {@link MemberInfo}, if that generation is newer than this server's.
     * Release 0.1 sends no {@link GenerationReport}, so this is the only way to detect its generation.
     */
    void recordPeer(MemberInfo server) {
        GenerationArbiter current = server.ledgerId().equals(ledgerId()) ? arbiter() : null;
        long generation = Generation.of(server.group());
        if (current != null && generation > current.generation()) {
            Long agreed = server.server().agreedTime();
            long now = (agreed == null ? server.time() : agreed) / 1000;
            recordReport(current, new GenerationReport(generation, server.raftAddress(), now, 0, List.of()));
        }
    }

    /** Processes another server's generation report, and returns this server's report. */
    GenerationReport meet(GenerationReport other) {
        GenerationArbiter current = arbiter();
        if (current == null) {
            return new GenerationReport(-1, host.config.raftAddress(), nowMillis(), 0, List.of());
        }
        recordReport(current, other);
        return current.report(nowMillis());
    }

    private void recordReport(GenerationArbiter current, GenerationReport other) {
        current.hear(other);
        if (other.generation() >= 0 && other.generation() != current.generation()) {
            contacts.put(
                    other.generation(),
                    new Contact(other.generation(), other.address(), other.now() - nowMillis(), System.nanoTime()));
        }
    }

    /** Exchanges generation reports with every known address, in parallel. Blocks for up to a second. */
    private void exchange(GenerationArbiter current) {
        GenerationReport own = current.report(nowMillis());
        Stream.of(
                        shardZero().lifecycle.others().stream(),
                        formerAddresses.stream(),
                        own.rivals().stream().map(Rival::address),
                        pending().stream().map(Contact::address))
                .flatMap(addresses -> addresses)
                .distinct()
                .map(address -> MemberService.meet(host.channels.toAnyCluster(address), own, MemberCalls.ANSWER_MILLIS)
                        .thenAccept(report -> recordReport(current, report))
                        .exceptionally(silentOrOlderRelease -> null))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /**
     * Compares this generation's ledgers with those of each other generation that has no verdict yet, and passes the
     * results to the arbiter. Returns a reason to wait if a newer generation has a quorum but could not be compared,
     * and otherwise an empty string.
     */
    private String compare(GenerationArbiter current) {
        String unsettled = "";
        synchronized (compareLock) {
            for (Contact other : pending()) {
                MemberList known = new MemberList(ledgerId(), List.of(host.config.raftAddress(), other.address()));
                try {
                    new GenerationSurvey(host, known, current.report(nowMillis()), other.generation())
                            .inform(current, other.clockOffsetMillis());
                } catch (IOException e) {
                    LOG.debug("the generations are compared later", e);
                    if (other.generation() > current.generation()) {
                        unsettled = GenerationReport.introduce(other.address())
                                + "This member is waiting until the two can be compared: " + e.getMessage();
                    }
                }
            }
        }
        return unsettled;
    }

    /**
     * Checks that no other generation has replaced this cluster. Called before a replica begins to serve.
     *
     * @throws IOException if the replica must not serve yet
     */
    void requireNotReplaced() throws IOException {
        GenerationArbiter current = arbiter();
        if (current == null) {
            return;
        }
        long active = Math.max(current.generation(), host.state().newestBlock() / 1000);
        if (nowMillis() - active > LONG_IDLE_MILLIS && ticks.get() <= LISTEN_TICKS) {
            throw new IOException("waiting to hear whether another cluster has replaced this one");
        }
        exchange(current);
        String unsettled = blockingRival() == null ? compare(current) : "";
        if (blockingRival() != null || !unsettled.isEmpty()) {
            throw new IOException(unsettled.isEmpty() ? pauseReason() : unsettled);
        }
    }

    private StepResult tick() throws IOException {
        ticks.incrementAndGet();
        GenerationArbiter current = arbiter();
        if (current != null) {
            exchange(current);
            if (shardZero().isLeader()) {
                compare(current);
            }
        }
        store();
        enforce(blockingRival());
        if (shardZero().lifecycle.serves()) {
            listMembers();
        }
        return StepResult.DONE;
    }

    /** Persists the verdicts that this server has received since the last tick. */
    void close() {
        try {
            store();
        } catch (IOException e) {
            LOG.warn("the state of the generation is not recorded: {}", e.toString());
        }
    }

    private void store() throws IOException {
        synchronized (storing) {
            GenerationArbiter current = arbiter;
            List<Rival> rivals =
                    current == null ? List.of() : current.report(nowMillis()).rivals();
            if (current != null && !rivals.equals(stored.rivals())) {
                GenerationFile now = new GenerationFile(current.generation(), rivals);
                now.write(host.files.disk, host.files.directory);
                stored = now;
            }
        }
    }

    private void enforce(@Nullable Rival rival) throws IOException {
        if (!Objects.equals(rival, enforced)) {
            forkLocatedShards.clear();
            if (rival == null) {
                LOG.info("this cluster goes on, and the other one with its ledger stops");
                for (RaftMember member : host.members()) {
                    if (member.lifecycle.serves()) {
                        host.forks.clear(member.group().shard());
                    }
                }
            } else {
                String reason = rival.reason(generation());
                LOG.error("{}", reason);
                if (rival.verdict().isDefeat()) {
                    host.files.mark(0, Marker.SUPERSEDED);
                    host.members().forEach(member -> member.halt(new IOException(reason)));
                }
            }
            enforced = rival;
        }
        if (rival != null && forkLocatedShards.size() < host.members().size()) {
            try {
                locateForks(rival);
            } catch (IOException e) {
                LOG.debug("the ledgers are compared later", e);
            }
        }
    }

    /**
     * Finds and records the block at which each local replica forks from its shard's leader in the rival generation.
     */
    private void locateForks(Rival rival) throws IOException {
        for (MemberInfo server :
                FormerCluster.ask(host.calls, new MemberList(ledgerId(), List.of(rival.address())), List.of())) {
            for (RaftMember member : host.members()) {
                int shard = member.group().shard();
                if (Generation.of(server.group()) == rival.generation() && !forkLocatedShards.contains(shard)) {
                    MemberInfo replica = MemberService.infoIfHeld(
                            new MemberChannels(host.channels, shard).to(server.raftAddress()),
                            MemberCalls.ANSWER_MILLIS);
                    if (replica != null && replica.leads()) {
                        host.recordFork(shard, replica);
                        forkLocatedShards.add(shard);
                    }
                }
            }
        }
    }

    /**
     * Writes the members' addresses to the {@link MemberList} file before this server serves. Otherwise a server that
     * is killed and then recovered might lack that file, and never contact its former peers. A failure is ignored here,
     * because a full disk must not prevent reads. The background task retries the write, and reports the failure.
     */
    void recordMembers() {
        try {
            listMembers();
        } catch (IOException e) {
            LOG.debug("the members are recorded later", e);
        }
    }

    private void listMembers() throws IOException {
        synchronized (storing) {
            List<String> addresses = shardZero().group().peers().stream()
                    .map(RaftPeer::getAddress)
                    .sorted()
                    .toList();
            MemberList now = new MemberList(ledgerId(), addresses);
            if (!addresses.isEmpty() && !now.equals(storedMemberList)) {
                now.write(host.files.disk, host.config.directory());
                storedMemberList = now;
            }
        }
    }
}
