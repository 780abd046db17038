package io.blockdb.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BlockDb;
import io.blockdb.db.copies.BackupHost;
import io.blockdb.db.copies.BackupWriterFile;
import io.blockdb.db.copies.BackupWriterFile.Content;
import io.blockdb.db.copies.FormerBackups;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the continuous backup must know of this server.
 *
 * <p>An empty bucket does not say whether it shall be encrypted. So each data directory remembers that its database has had a
 * backup key. Members tell each other of that when they start, and before a backup begins.
 *
 * <p>Threading: any thread.
 */
final class NodeBackupHost implements BackupHost {
    private static final Logger LOG = LoggerFactory.getLogger(NodeBackupHost.class);

    /** A member that knows packs repeats this question. An older one fails to read it. */
    private static final String TOPIC = "backup-packs?";

    /**
     * In the question and in the answer, the id of the sender's key follows, or {@link #FORMER_KEY}, or nothing. A member of 0.4.0
     * answers only with a key that it has now.
     */
    private static final String KEY_TOPIC = "backup-key?";

    /** The sender has no key, but knows that the database has had one. */
    private static final String FORMER_KEY = "former";

    private static final Duration ANSWER_PATIENCE = Duration.ofSeconds(2);

    private final Node node;
    private final boolean clustered;
    private final BackupWriterFile file;
    private final String url;
    private final String keyId;
    private volatile boolean remembered;

    private boolean keylessUrlKept;

    /** Whether another member has answered about its key since the start. */
    private volatile boolean keysCompared;

    NodeBackupHost(Node node, boolean clustered, Path dataDirectory, String url, String keyId) {
        this.node = node;
        this.keyId = keyId;
        this.clustered = clustered;
        this.file = BackupWriterFile.onDisk(dataDirectory);
        this.url = url;
        node.answerAbout(
                KEY_TOPIC,
                question -> Task.later(ForkJoinPool.commonPool(), () -> {
                    learnKey(new String(question, UTF_8));
                    return keyMessage().getBytes(UTF_8);
                }));
        node.answerAbout(TOPIC, CompletableFuture::completedFuture);
    }

    /** A restored cluster has another generation. A copied directory has another id or path. */
    @Override
    public String name() throws IOException {
        if (!clustered) {
            return "server " + id() + " on " + file.root();
        }
        if (node.clusterRole() == null) {
            throw new IOException("this server is not a member of its cluster now");
        }
        return "the cluster of generation " + node.generation();
    }

    @Override
    public @Nullable String packsBlocked() {
        List<ClusterStatus.Member> members = node.cluster().members();
        for (ClusterStatus.Member member : members) {
            if (!member.id().equals(node.nodeId())
                    && !ask(member.id(), TOPIC).join().equals(TOPIC)) {
                return "member '" + member.id() + "' runs an older release, or does not answer. Upgrade or start it";
            }
        }
        return members.isEmpty() ? "the members of the cluster are not known yet" : null;
    }

    /** The answer of a member; empty if there is none. */
    private CompletableFuture<String> ask(String member, String question) {
        return node.ask(member, question.getBytes(UTF_8))
                .handle((answer, failure) -> answer == null ? "" : new String(answer, UTF_8))
                .completeOnTimeout("", ANSWER_PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    }

    // ---- Encryption

    private String keyMessage() throws IOException {
        return KEY_TOPIC + (keyId.isEmpty() && file.read().encrypts() ? FORMER_KEY : keyId);
    }

    private synchronized void learnKey(String message) throws IOException {
        if (message.startsWith(KEY_TOPIC) && !message.equals(KEY_TOPIC)) {
            update(Content::encrypting);
        }
    }

    /** Remembers this server's key, and compares with the other members. Does nothing once that has succeeded. */
    void compareKeysOnce() throws IOException {
        if (!keysCompared) {
            rememberUrlWithoutKey();
            Map<String, String> unused = compareKeys();
        }
    }

    /** The operator may now delete the file in order to stop encrypting. Erasures must still name the backup that it knew. */
    private synchronized void rememberUrlWithoutKey() throws IOException {
        Content content = file.read();
        if (keyId.isEmpty() && content.encrypts() && !content.url().isEmpty() && !keylessUrlKept) {
            addFormer(content.url());
            keylessUrlKept = true;
        }
    }

    /** Returns the answer of each other member. */
    private Map<String, String> compareKeys() throws IOException {
        String own = keyMessage();
        learnKey(own);
        Map<String, CompletableFuture<String>> asked = new TreeMap<>();
        for (ClusterStatus.Member member : clustered ? node.cluster().members() : List.<ClusterStatus.Member>of()) {
            if (!member.id().equals(node.nodeId())) {
                asked.put(member.id(), ask(member.id(), own));
            }
        }
        Map<String, String> answers = new TreeMap<>();
        asked.forEach((member, answer) -> answers.put(member, answer.join()));
        for (String answer : answers.values()) {
            learnKey(answer);
        }
        // A server that joins later compares by itself.
        keysCompared = answers.isEmpty() || answers.values().stream().anyMatch(answer -> !answer.isEmpty());
        return answers;
    }

    /**
     * Refuses to go back to a plain backup that exists. The one that this server has last seen may go on, because it needs its
     * erasures until all members have moved to an encrypted one.
     */
    void requireKeyAtOtherUrl() throws IOException {
        if (isNewToBackup()) {
            requireKeyIfEncrypting();
        }
    }

    private void requireKeyIfEncrypting() throws IOException {
        if (keyId.isEmpty() && file.read().encrypts()) {
            throw new BackupRefusedException("the backup of this database was encrypted, and it has no key now. Set"
                    + " backup.key_file. To stop encrypting, "
                    + (clustered
                            ? "run all members without a key, and then delete " + file.path()
                                    + " and the same file of the others"
                            : "delete " + file.path()));
        }
    }

    @Override
    public void beforeNewBackup() throws IOException {
        Map<String, String> answers = compareKeys();
        requireKeyIfEncrypting();
        if (!isNewToBackup()) {
            throw new BackupRefusedException(url + " had the backup of this server, and is empty now: its objects were"
                    + " deleted, or a disk is not mounted. Bring them back, or delete " + file.path()
                    + " to begin a new backup");
        }
        for (Map.Entry<String, String> answer : answers.entrySet()) {
            String member = answer.getKey();
            if (!keyId.isEmpty()
                    && answer.getValue().isEmpty()
                    && ask(member, TOPIC).join().equals(TOPIC)) {
                throw new IOException(
                        "member '" + member + "' runs a release that cannot encrypt the backup. Upgrade it");
            }
        }
        if (keyId.isEmpty()) {
            LOG.info(
                    "a continuous backup without encryption begins in {}. The setting backup.key_file encrypts one",
                    url);
        }
    }

    // ---- The backup that this server has seen

    /** Whether a server on a data directory has last seen its backup at a URL. */
    static boolean hasSeen(Path directory, String url) throws IOException {
        return BackupWriterFile.onDisk(directory).read().url().equals(url);
    }

    boolean hasSeenBackup() {
        return remembered;
    }

    /** Records that the URL has a backup. */
    synchronized void rememberBackup() throws IOException {
        if (!remembered) {
            remember("");
        }
        remembered = true;
    }

    /** Records that the backup at the URL is ahead. */
    synchronized void rememberRefusal(String reason) throws IOException {
        remembered = true;
        remember(reason.replace('\n', ' '));
    }

    private void remember(String refusal) throws IOException {
        update(before -> new Content(before.id(), url, keyId, refusal, before.encrypts() || !keyId.isEmpty()));
    }

    /** Repeats what {@link #rememberRefusal} has recorded for a URL. */
    static void requireNoRefusal(Path directory, String url) throws IOException {
        BackupWriterFile file = BackupWriterFile.onDisk(directory);
        Content content = file.read();
        if (content.url().equals(url) && !content.refusal().isEmpty()) {
            throw new BackupRefusedException(
                    content.refusal() + ". An earlier start has found that. To compare again, delete " + file.path());
        }
    }

    /** The other URLs at which this server has seen a backup that may have a block with this time. */
    synchronized List<String> formerUrls(long micros) throws IOException {
        return formerBackups().having(micros).stream()
                .filter(former -> !former.equals(url))
                .toList();
    }

    FormerBackups formerBackups() {
        return new FormerBackups(file.fileSystem(), file.root());
    }

    boolean isNewToBackup() throws IOException {
        return !file.read().url().equals(url);
    }

    /** Whether the operator has restored the past, and only reads it. */
    boolean isOfThePast() {
        return Files.exists(file.root().resolve("PAST"));
    }

    private String id() throws IOException {
        return update(UnaryOperator.identity()).id();
    }

    /** Changes the file, which gets an id if it has none. */
    private synchronized Content update(UnaryOperator<Content> change) throws IOException {
        Content before = file.read();
        Content after = change.apply(
                before.id().isEmpty() ? before.withId(UUID.randomUUID().toString()) : before);
        if (!before.url().isEmpty() && !before.url().equals(after.url())) {
            addFormer(before.url());
            LOG.warn("{}", FormerBackups.warning(before.url(), url));
        }
        if (!after.equals(before)) {
            file.write(after);
        }
        return after;
    }

    private void addFormer(String former) throws IOException {
        // The newest block may be ahead of the clock.
        BlockDb database = node.database();
        long newest = database.block(database.snapshot().height()).timestamp();
        formerBackups().add(former, Math.max(newest, node.clock().millis() * 1_000));
    }
}
