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
 * Learns the backup copies of all members, so that an erasure can name them. A member tells the others of each new
 * copy. It also asks them regularly and after each erasure, so a copy stays known when its member is away or replaced.
 *
 * <p>Threading: any thread.
 */
public final class MemberCopies {
    private static final Logger LOG = LoggerFactory.getLogger(MemberCopies.class);

    /**
     * A question has this, the digest of the asker's list, a line break, and any news. The answer has this, and the
     * member's list unless that has the same digest. An older release fails to read the question.
     */
    private static final String TOPIC = "backup-copies?";

    private static final Duration PERIOD = Duration.ofSeconds(30);
    private static final long ANSWER_SECONDS = 3;

    private final Node node;
    private final boolean clustered;

    /** False for a single server without a continuous backup. Nobody would get its list. */
    private final boolean shared;

    private final Duty duty;

    /** May have more than the data directory, because an erasure must also work on a full disk. */
    private final AtomicReference<CopyList> known = new AtomicReference<>(CopyList.EMPTY);

    private volatile CopyList stored = CopyList.EMPTY;

    /** The copies that may have an erased value. */
    public record Named(List<Path> backups, List<MemberBackups> members) {}

    MemberCopies(Node node, boolean clustered, BackupEnvironment environment, NodeDuties duties) {
        this.node = node;
        this.clustered = clustered;
        this.shared = clustered || environment.bucket() != null;
        this.duty = new Duty(
                        "backup_copies", "listing the backup copies of all members", this::step, environment.clock())
                .every(PERIOD);
        node.answerAbout(TOPIC, question -> Task.later(ForkJoinPool.commonPool(), () -> answer(question)));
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

    /** Adds a list. The duty stores it. */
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

    /** Brings the data directory up to date if it can, and returns what that knows. The duty reports a failure. */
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

    /** Tells the members that answer of this server's copies. */
    public void announce() {
        Set<String> unused = askMembers(refresh());
    }

    /**
     * Asks the members after an erasure. A copy that the data directory did not know counts as having the value.
     *
     * @param before the result of {@link #refresh} before the erasure
     * @param found the copies that the erasure has found in the data directory
     */
    public Named complete(CopyList before, List<Path> found) {
        Set<String> silent = askMembers(CopyList.EMPTY);
        Set<Copy> compared = Set.copyOf(before.copies());
        Set<Path> backups = new LinkedHashSet<>(found);
        Map<String, List<Path>> byMember = new TreeMap<>();
        silent.forEach(member -> byMember.put(member, new ArrayList<>()));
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
        byMember.forEach((id, directories) -> members.add(new MemberBackups(id, directories, silent.contains(id))));
        return new Named(List.copyOf(backups), members);
    }

    /** Returns the members that have not told their lists. */
    private Set<String> askMembers(CopyList news) {
        if (!clustered) {
            return Set.of();
        }
        byte[] question = (TOPIC + digest(known()) + "\n" + news.text()).getBytes(UTF_8);
        Set<String> silent = new TreeSet<>();
        Map<String, CompletableFuture<String>> answers = new HashMap<>();
        for (ClusterStatus.Member member : node.cluster().members()) {
            if (member.state().equals("Unreachable")) {
                silent.add(member.id());
            } else if (!member.id().equals(node.nodeId())) {
                answers.put(
                        member.id(),
                        node.ask(member.id(), question)
                                .handle((answer, failure) -> answer == null ? "" : new String(answer, UTF_8))
                                .completeOnTimeout("", ANSWER_SECONDS, TimeUnit.SECONDS));
            }
        }
        answers.forEach((member, answer) -> {
            if (!take(member, answer.join())) {
                silent.add(member);
            }
        });
        return silent;
    }

    private boolean take(String member, String answer) {
        if (!answer.startsWith(TOPIC)) {
            return false;
        }
        try {
            known.accumulateAndGet(CopyList.parse(member, answer.substring(TOPIC.length())), CopyList::merge);
            return true;
        } catch (IOException e) {
            LOG.warn("the list of backup copies from {} is not understood: {}", member, e.getMessage());
            return false;
        }
    }

    private byte[] answer(byte[] bytes) throws IOException {
        String question = new String(bytes, UTF_8);
        int lineEnd = question.indexOf('\n');
        known.accumulateAndGet(CopyList.parse(TOPIC, question.substring(lineEnd + 1)), CopyList::merge);
        store();
        CopyList all = known();
        return (TOPIC + (question.startsWith(TOPIC + digest(all)) ? "" : all.text())).getBytes(UTF_8);
    }

    private static UUID digest(CopyList list) {
        return UUID.nameUUIDFromBytes(list.text().getBytes(UTF_8));
    }
}
