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
 * Exchanges reports with other servers of this ledger, and carries out what the {@link GenerationArbiter} decides. It
 * also keeps the {@link MemberList} current. Shard 0 stands for the whole server.
 *
 * <p>Threading: any thread. Only {@link #tick}, {@link #watch}, {@link #recordMembers} and {@link #close} write files.
 */
final class GenerationMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(GenerationMonitor.class);

    /** A generation that has been silent for this long is neither compared nor reported. */
    private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A cluster whose ledger has not changed for this long may have been replaced. */
    private static final long ABSENCE_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /** The successor may have addresses that this server does not know. It calls within so many ticks. */
    static final int LISTEN_TICKS = 4;

    /** The replica of shard 0 attempts it once a second. */
    final Duty duty = new Duty("generations", "looking for other clusters with this ledger", this::tick)
            .retryAfter(Duration.ofSeconds(1), Duration.ofSeconds(1));

    private final RaftHost host;
    private final Object storing = new Object();
    private final Object comparing = new Object();

    /**
     * The addresses of the members of earlier generations. They may come back at any time, so {@code raft/MEMBERS}
     * keeps them.
     */
    private final Set<String> former = new ConcurrentSkipListSet<>();

    /** The last report of each other generation. */
    private final Map<Long, Contact> contacts = new ConcurrentHashMap<>();

    private volatile @Nullable GenerationArbiter arbiter;
    private volatile GenerationFile stored = new GenerationFile(-1, List.of());
    private final AtomicLong ticks = new AtomicLong();

    @GuardedBy("storing")
    private @Nullable MemberList listed;

    // Only tick uses these.
    private final Set<Integer> compared = new HashSet<>();
    private @Nullable Rival enforced;

    private record Contact(long generation, String address, long clockOffsetMillis, long nanos) {}

    GenerationMonitor(RaftHost host) {
        this.host = host;
    }

    /** Reads what this server remembers. Called when its replicas are open, and before Raft starts. */
    void load() throws IOException {
        stored = GenerationFile.read(host.files.disk, host.files.directory);
        former.addAll(FormerCluster.addresses(host.files.disk, host.files.directory));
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

    /** Null while this server belongs to no cluster. */
    private @Nullable GenerationArbiter arbiter() {
        RaftGroupId id = first().group().id();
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
        return rival == null ? "" : rival.reason(generation());
    }

    /** Names another generation that answers, while nothing is decided; else empty. */
    String warning() {
        return pending().stream()
                .filter(contact -> obstacle() == null)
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
                        && System.nanoTime() - contact.nanos() < SILENT_NANOS)
                .toList();
    }

    /** The generation to which this one has lost; -1 for none. */
    long supersededBy() {
        Rival rival = obstacle();
        return rival != null && rival.verdict().isDefeat() ? rival.generation() : -1;
    }

    /** Keeps asking the members of a former generation, also after a restart. */
    void watch(Collection<String> addresses) throws IOException {
        synchronized (storing) {
            if (!former.containsAll(addresses)) {
                List<String> all = Stream.concat(former.stream(), addresses.stream())
                        .distinct()
                        .toList();
                new MemberList(ledgerId(), all).write(host.files.disk, host.files.directory);
                former.addAll(addresses);
            }
        }
    }

    /** Takes note of any server's answer. That is all that release 0.1 tells of its generation. */
    void recordPeer(MemberInfo server) {
        GenerationArbiter current = server.ledgerId().equals(ledgerId()) ? arbiter() : null;
        long generation = Generation.of(server.group());
        if (current != null && generation > current.generation()) {
            Long agreed = server.server().agreedTime();
            long now = (agreed == null ? server.time() : agreed) / 1000;
            hear(current, new GenerationReport(generation, server.raftAddress(), now, 0, List.of()));
        }
    }

    /** Takes the report of another server, and answers with the own one. */
    GenerationReport meet(GenerationReport other) {
        GenerationArbiter current = arbiter();
        if (current == null) {
            return new GenerationReport(-1, host.config.raftAddress(), date(), 0, List.of());
        }
        hear(current, other);
        return current.report(date());
    }

    private void hear(GenerationArbiter current, GenerationReport other) {
        current.hear(other);
        if (other.generation() >= 0 && other.generation() != current.generation()) {
            contacts.put(
                    other.generation(),
                    new Contact(other.generation(), other.address(), other.now() - date(), System.nanoTime()));
        }
    }

    /** Exchanges reports with all addresses that this server knows. Takes up to a second. */
    private void exchange(GenerationArbiter current) {
        GenerationReport own = current.report(date());
        Stream.of(
                        first().lifecycle.others().stream(),
                        former.stream(),
                        own.rivals().stream().map(Rival::address),
                        pending().stream().map(Contact::address))
                .flatMap(addresses -> addresses)
                .distinct()
                .map(address -> MemberService.meet(host.channels.toAnyCluster(address), own, MemberCalls.ANSWER_MILLIS)
                        .thenAccept(report -> hear(current, report))
                        .exceptionally(silentOrOlderRelease -> null))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /**
     * Returns a newer generation that has a majority and could not be compared, with the reason; else an empty text.
     */
    private String compare(GenerationArbiter current) {
        String unsettled = "";
        synchronized (comparing) {
            for (Contact other : pending()) {
                MemberList known = new MemberList(ledgerId(), List.of(host.config.raftAddress(), other.address()));
                try {
                    new GenerationSurvey(host, known, current.report(date()), other.generation())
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
     * Looks for other generations before a replica begins to serve.
     *
     * @throws IOException if it must not serve now
     */
    void requireNotReplaced() throws IOException {
        GenerationArbiter current = arbiter();
        if (current == null) {
            return;
        }
        long active = Math.max(current.generation(), host.state().newestBlock() / 1000);
        if (date() - active > ABSENCE_MILLIS && ticks.get() <= LISTEN_TICKS) {
            throw new IOException("waiting to hear whether another cluster has replaced this one");
        }
        exchange(current);
        String unsettled = obstacle() == null ? compare(current) : "";
        if (obstacle() != null || !unsettled.isEmpty()) {
            throw new IOException(unsettled.isEmpty() ? pauseReason() : unsettled);
        }
    }

    private StepResult tick() throws IOException {
        ticks.incrementAndGet();
        GenerationArbiter current = arbiter();
        if (current != null) {
            exchange(current);
            if (first().isLeader()) {
                compare(current);
            }
        }
        store();
        enforce(obstacle());
        if (first().lifecycle.serves()) {
            listMembers();
        }
        return StepResult.DONE;
    }

    /** Records what this server has heard since the last tick. */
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
                    current == null ? List.of() : current.report(date()).rivals();
            if (current != null && !rivals.equals(stored.rivals())) {
                GenerationFile now = new GenerationFile(current.generation(), rivals);
                now.write(host.files.disk, host.files.directory);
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
                FormerCluster.ask(host.calls, new MemberList(ledgerId(), List.of(rival.address())), List.of())) {
            for (RaftMember member : host.members()) {
                int shard = member.group().shard();
                if (Generation.of(server.group()) == rival.generation() && !compared.contains(shard)) {
                    MemberInfo replica = MemberService.infoIfHeld(
                            new MemberChannels(host.channels, shard).to(server.raftAddress()),
                            MemberCalls.ANSWER_MILLIS);
                    if (replica != null && replica.leads()) {
                        host.recordFork(shard, replica);
                        compared.add(shard);
                    }
                }
            }
        }
    }

    /**
     * Called before this server serves. If it were killed without the list and then recovered, it would never call the
     * other members. A full disk must not keep it from serving reads, so the duty tries again and reports that.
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
            List<String> addresses = first().group().peers().stream()
                    .map(RaftPeer::getAddress)
                    .sorted()
                    .toList();
            MemberList now = new MemberList(ledgerId(), addresses);
            if (!addresses.isEmpty() && !now.equals(listed)) {
                now.write(host.files.disk, host.config.directory());
                listed = now;
            }
        }
    }
}
