package io.blockdb.raft;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.format.MemberList;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.generations.GenerationArbiter;
import io.blockdb.raft.generations.GenerationFile;
import io.blockdb.raft.generations.GenerationReport;
import io.blockdb.raft.generations.GenerationReport.Rival;
import io.blockdb.raft.log.Generation;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges reports with other servers of this ledger, and carries out what the {@link GenerationArbiter} decides. It also keeps
 * the {@link MemberList} current. Shard 0 stands for the whole server.
 *
 * <p>Threading: any thread. Only {@link #tick} and {@link #close} write files.
 */
final class GenerationMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(GenerationMonitor.class);

    private static final long ANSWER_MILLIS = 1_000;

    /** Servers that are no members are asked only at every fifth tick. */
    private static final int OUTSIDER_TICKS = 5;

    /** After a crash, the newest block tells of later service. */
    private static final long STORE_MILLIS = 60_000;

    /** The replica of shard 0 attempts it once a second. */
    final Duty duty = new Duty("generations", "looking for other clusters with this ledger", this::tick)
            .retryAfter(Duration.ofSeconds(1), Duration.ofSeconds(1));

    private final RaftHost host;
    private final Object storing = new Object();

    /** Servers that had this ledger in another generation, since this process started. */
    private final Set<String> outsiders = ConcurrentHashMap.newKeySet();

    private volatile @Nullable GenerationArbiter arbiter;
    private volatile GenerationFile stored = new GenerationFile(-1, 0, List.of());
    private volatile long servedAt;

    // Only tick uses these.
    private final Set<Integer> compared = new HashSet<>();
    private @Nullable MemberList listed;
    private @Nullable Rival enforced;
    private long ticks;

    GenerationMonitor(RaftHost host) {
        this.host = host;
    }

    /** Reads what this server remembers. Called when its replicas are open, and before Raft starts. */
    void load() throws IOException {
        stored = GenerationFile.read(host.directory);
        long newest = stored.servedAt();
        for (RaftMember member : host.members()) {
            LedgerPoint head = member.openDatabase().engine().head();
            newest = Math.max(newest, head == null ? 0 : head.timestamp() / 1000);
        }
        servedAt = newest;
    }

    private RaftMember first() {
        return Objects.requireNonNull(host.member(0));
    }

    private String ledgerId() {
        return String.valueOf(first().openDatabase().engine().ledgerId());
    }

    private long date() {
        return host.config.clock().micros() / 1000;
    }

    /** The arbiter, which knows the present. Null while this server belongs to no cluster. */
    private @Nullable GenerationArbiter observe() {
        ReplicationGroup group = first().group();
        RaftGroupId id = group.id();
        if (id == null) {
            return null;
        }
        GenerationArbiter current = arbiterOf(Generation.of(id.getUuid()));
        boolean hasLeader = first().joiner().isReady() && group.leader() != null;
        current.observe(hasLeader);
        if (hasLeader
                && current.obstacle() == null
                && host.config.clock().refusal().isEmpty()) {
            servedAt = date();
        }
        return current;
    }

    private synchronized GenerationArbiter arbiterOf(long generation) {
        GenerationArbiter current = arbiter;
        if (current == null || current.generation() != generation) {
            List<Rival> known = stored.generation() == generation ? stored.rivals() : List.of();
            current = new GenerationArbiter(
                    new GenerationFile(generation, servedAt, known),
                    host.config.raftAddress(),
                    this::date,
                    () -> System.nanoTime() / 1_000_000);
            arbiter = current;
        }
        return current;
    }

    private @Nullable Rival obstacle() {
        GenerationArbiter current = arbiter;
        return current == null ? null : current.obstacle();
    }

    /** As {@link RaftMember#generation}. */
    long generation() {
        RaftGroupId id = first().group().id();
        return id == null ? 0 : Generation.of(id.getUuid());
    }

    /** Why no replica of this server may serve; empty if they may. */
    String pauseReason() {
        Rival rival = obstacle();
        return rival == null ? "" : rival.reason();
    }

    /** The generation to which this one has lost; -1 for none. */
    long supersededBy() {
        Rival rival = obstacle();
        return rival != null && rival.verdict().isDefeat() ? rival.generation() : -1;
    }

    /** Keeps asking the members of a former generation, which may only be cut off. */
    void watch(Collection<String> addresses) {
        outsiders.addAll(addresses);
    }

    /** Takes note of any server's answer. That is all that an older release tells of its generation. */
    void recordPeer(MemberInfo server) {
        GenerationArbiter current = server.ledgerId().equals(ledgerId()) ? observe() : null;
        long newest = Math.max(Generation.of(server.group()), server.details().supersededBy());
        if (current != null && newest > current.generation()) {
            outsiders.add(server.raftAddress());
            current.hear(new GenerationReport(newest, server.raftAddress(), server.time() / 1000, 0, List.of()));
        }
    }

    /** Takes the report of another server, and answers with the own one. */
    GenerationReport meet(GenerationReport other) {
        GenerationArbiter current = observe();
        if (current == null) {
            return new GenerationReport(-1, host.config.raftAddress(), date(), 0, List.of());
        }
        current.hear(other);
        return current.report();
    }

    /** Exchanges reports with the members and some more servers. Takes up to a second. */
    void exchange(Set<String> more) {
        GenerationArbiter current = observe();
        if (current == null) {
            return;
        }
        ReplicationGroup group = first().group();
        List<String> members = group.others().stream().map(RaftPeer::getAddress).toList();
        List<GenerationReport> ofMembers = new CopyOnWriteArrayList<>();
        Stream.concat(members.stream(), more.stream())
                .distinct()
                .map(address -> MemberService.meet(host.channels.toAnyCluster(address), current.report(), ANSWER_MILLIS)
                        .thenAccept(report -> {
                            current.hear(report);
                            if (members.contains(address)) {
                                ofMembers.add(report);
                            }
                        })
                        .exceptionally(silentOrOlderRelease -> null))
                .toList()
                .forEach(CompletableFuture::join);
        current.count(ofMembers, group.peers().size());
    }

    private StepResult tick() throws IOException {
        Rival rival = obstacle();
        if (rival != null) {
            outsiders.add(rival.address());
        }
        exchange(ticks++ % OUTSIDER_TICKS == 0 ? outsiders : Set.of());
        store(STORE_MILLIS);
        enforce(obstacle());
        listMembers();
        return StepResult.DONE;
    }

    /** Records until when this server has served. */
    void close() {
        try {
            store(0);
        } catch (IOException e) {
            LOG.warn("the state of the generation is not recorded: {}", e.toString());
        }
    }

    private void store(long toleranceMillis) throws IOException {
        synchronized (storing) {
            GenerationArbiter current = arbiter;
            if (current == null) {
                return;
            }
            GenerationFile now = new GenerationFile(
                    current.generation(), servedAt, current.report().rivals());
            if (!now.rivals().equals(stored.rivals())
                    || Math.abs(now.servedAt() - stored.servedAt()) > toleranceMillis) {
                now.write(host.directory);
                stored = now;
            }
        }
    }

    private void enforce(@Nullable Rival rival) throws IOException {
        if (!Objects.equals(rival, enforced)) {
            compared.clear();
            if (rival == null) {
                LOG.info("this cluster goes on, and the other one with its ledger stops");
                for (RaftMember member : host.members()) {
                    if (member.joiner().isReady()) {
                        host.forks.clear(member.group().shard());
                    }
                }
            } else {
                LOG.error("{}", rival.reason());
                if (rival.verdict().isDefeat()) {
                    host.incarnation().supersede();
                    host.members().forEach(member -> member.halt(new IOException(rival.reason())));
                }
            }
            enforced = rival;
        }
        if (rival != null && compared.size() < host.members().size()) {
            try {
                locateForks(rival);
            } catch (IOException e) {
                LOG.debug("the ledgers are compared later", e);
            }
        }
    }

    /** Compares each replica with the leader of its shard in the other generation. */
    private void locateForks(Rival rival) throws IOException {
        for (MemberInfo server :
                FormerCluster.ask(host.channels, new MemberList(ledgerId(), List.of(rival.address())), List.of())) {
            for (RaftMember member : host.members()) {
                int shard = member.group().shard();
                if (Generation.of(server.group()) == rival.generation() && !compared.contains(shard)) {
                    MemberInfo replica = MemberService.infoIfHeld(
                            new MemberChannels(host.channels, shard).to(server.raftAddress()), ANSWER_MILLIS);
                    if (replica != null && replica.leads()) {
                        host.recordFork(shard, replica);
                        compared.add(shard);
                    }
                }
            }
        }
    }

    private void listMembers() throws IOException {
        MemberList now = new MemberList(
                ledgerId(),
                first().group().peers().stream()
                        .map(RaftPeer::getAddress)
                        .sorted()
                        .toList());
        if (first().joiner().isReady() && !now.addresses().isEmpty() && !now.equals(listed)) {
            now.write(new DiskFileSystem(), host.config.directory());
            listed = now;
        }
    }
}
