package io.blockdb.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.copies.CopyList;
import io.blockdb.db.copies.CopyList.Copy;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.service.ErasedValue.MemberBackups;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the snapshot backups of all members by gossip, so that an erasure can report them. A member announces each new
 * backup to the others. It also queries them periodically and after each erasure, so a backup stays known while its
 * member is down, or after it is replaced.
 *
 * <p>Thread-safe.
 */
public final class MemberCopies {
    private static final Logger LOG = LoggerFactory.getLogger(MemberCopies.class);

    /**
     * The prefix of requests and responses. A request continues with the digest of the sender's list, a line break, and
     * any backups to announce. A response continues with the responder's list, unless that has the same digest. An
     * older release fails to parse the request.
     */
    private static final String TOPIC = "backup-copies?";

    private static final Duration PERIOD = Duration.ofSeconds(30);
    private static final long TIMEOUT_SECONDS = 3;

    private final Node node;
    private final boolean clustered;

    /** Whether the list is exchanged at all. False for a standalone server without a continuous backup. */
    private final boolean shared;

    private final Duty duty;

    /**
     * All snapshot backups known to this process. It may have more than the stored list, because an erasure must also
     * work on a full disk.
     */
    private final AtomicReference<CopyList> known = new AtomicReference<>(CopyList.EMPTY);

    private volatile CopyList stored = CopyList.EMPTY;

    /** The snapshot backups that may contain an erased value, as one list and grouped by member. */
    public record Named(List<Path> backups, List<MemberBackups> members) {}

    MemberCopies(Node node, boolean clustered, BackupEnvironment environment, NodeDuties duties) {
        this.node = node;
        this.clustered = clustered;
        this.shared = clustered || environment.bucket() != null;
        this.duty = new Duty(
                        "backup_copies", "listing the backup copies of all members", this::step, environment.clock())
                .every(PERIOD);
        node.answerAbout(TOPIC, request -> Task.later(ForkJoinPool.commonPool(), () -> respond(request)));
        if (shared) {
            environment.start("backup_copies", duties.ofServer().add(duty));
            var unused = node.opened().thenRun(duty::wake);
        }
    }

    private StepResult step() throws IOException {
        try {
            store();
            Set<String> unused = askMembers(CopyList.EMPTY);
            store();
            return StepResult.DONE;
        } catch (UnavailableException e) {
            return StepResult.STANDBY;
        }
    }

    CopyList known() {
        return Objects.requireNonNull(known.get());
    }

    /** Merges a list into the known snapshot backups. The background task stores the result. */
    void learn(CopyList news) {
        if (!news.equals(known())) {
            known.accumulateAndGet(news, CopyList::merge);
            duty.wake();
        }
    }

    private synchronized void store() throws IOException {
        stored = node.database().shardBackups().updateCopies(node.nodeId(), known());
        known.accumulateAndGet(stored, CopyList::merge);
    }

    /**
     * Tries to update the list in the data directory, and returns the list that was last stored there. A failure is
     * left to the background task to report.
     */
    public CopyList refresh() {
        try {
            if (shared) {
                store();
            }
        } catch (IOException | IllegalStateException e) {
            LOG.debug("the list of backup copies was not stored: {}", e.toString());
        }
        return stored;
    }

    /** Sends this server's list of snapshot backups to all reachable members. */
    public void announce() {
        Set<String> unused = askMembers(refresh());
    }

    /**
     * Queries the other members after an erasure, and returns all snapshot backups that may contain the value. A backup
     * that the data directory did not list beforehand is assumed to contain it.
     *
     * @param before the result of {@link #refresh} before the erasure
     * @param found the backups that the erasure has found in the data directory's lists
     */
    public Named complete(CopyList before, List<Path> found) {
        Set<String> unresponsive = askMembers(CopyList.EMPTY);
        Set<Copy> compared = Set.copyOf(before.copies());
        Set<Path> backups = new LinkedHashSet<>(found);
        Map<String, List<Path>> byMember = new TreeMap<>();
        unresponsive.forEach(member -> byMember.put(member, new ArrayList<>()));
        for (Copy copy : known().copies()) {
            Path directory = copy.path();
            if (copy.exists() && (backups.contains(directory) || !compared.contains(copy))) {
                backups.add(directory);
                byMember.computeIfAbsent(copy.member(), member -> new ArrayList<>())
                        .add(directory);
            }
        }
        if (!clustered && byMember.keySet().equals(Set.of(node.nodeId()))) {
            byMember.clear();
        }
        List<MemberBackups> members = new ArrayList<>();
        byMember.forEach(
                (id, directories) -> members.add(new MemberBackups(id, directories, unresponsive.contains(id))));
        return new Named(List.copyOf(backups), members);
    }

    /**
     * Sends {@code news} to the other members, and merges their lists. Returns the ids of the members that gave no
     * valid response.
     */
    private Set<String> askMembers(CopyList news) {
        if (!clustered) {
            return Set.of();
        }
        byte[] request = (TOPIC + digest(known()) + "\n" + news.text()).getBytes(UTF_8);
        Set<String> unresponsive = new TreeSet<>();
        Map<String, CompletableFuture<String>> responses = new HashMap<>();
        for (ClusterStatus.Member member : node.cluster().members()) {
            if (member.state().equals("Unreachable")) {
                unresponsive.add(member.id());
            } else if (!member.id().equals(node.nodeId())) {
                responses.put(
                        member.id(),
                        node.ask(member.id(), request)
                                .handle((response, failure) -> response == null ? "" : new String(response, UTF_8))
                                .completeOnTimeout("", TIMEOUT_SECONDS, TimeUnit.SECONDS));
            }
        }
        responses.forEach((member, response) -> {
            if (!mergeResponse(member, response.join())) {
                unresponsive.add(member);
            }
        });
        return Collections.unmodifiableSet(unresponsive);
    }

    private boolean mergeResponse(String member, String response) {
        if (!response.startsWith(TOPIC)) {
            return false;
        }
        try {
            known.accumulateAndGet(CopyList.parse(member, response.substring(TOPIC.length())), CopyList::merge);
            return true;
        } catch (IOException e) {
            LOG.warn("the list of backup copies from {} is not understood: {}", member, e.getMessage());
            return false;
        }
    }

    private byte[] respond(byte[] bytes) throws IOException {
        String request = new String(bytes, UTF_8);
        int lineEnd = request.indexOf('\n');
        known.accumulateAndGet(CopyList.parse(TOPIC, request.substring(lineEnd + 1)), CopyList::merge);
        store();
        CopyList all = known();
        return (TOPIC + (request.startsWith(TOPIC + digest(all)) ? "" : all.text())).getBytes(UTF_8);
    }

    private static UUID digest(CopyList list) {
        return UUID.nameUUIDFromBytes(list.text().getBytes(UTF_8));
    }
}
