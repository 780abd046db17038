package io.blockdb.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.bucket.BucketLocations;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BlockDb;
import io.blockdb.db.copies.BackupHost;
import io.blockdb.db.copies.BackupWriterFile;
import io.blockdb.db.copies.BackupWriterFile.Content;
import io.blockdb.db.copies.FormerBackups;
import io.blockdb.db.copies.LeaseObservation;
import io.blockdb.server.node.Node;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ForkJoinPool;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server's {@link BackupHost}: supplies its identity for the lease, and records in the data directory which
 * continuous backup it has seen.
 *
 * <p>An empty bucket cannot record that the backup must be encrypted. Each data directory therefore records that its
 * database has had a backup key. Members exchange that fact when they start, and before a backup begins.
 *
 * <p>Thread-safe.
 */
final class NodeBackupHost implements BackupHost {
    private static final Logger LOG = LoggerFactory.getLogger(NodeBackupHost.class);

    /**
     * The prefix of both request and response in the exchange about encryption. The id of the sender's key follows, or
     * {@link #FORMER_KEY}, or nothing. A member of release 0.4.0 reports only a key that it currently has.
     */
    private static final String KEY_TOPIC = "backup-key?";

    /** Sent instead of a key id if the sender has no backup key, but has recorded that the database has had one. */
    private static final String FORMER_KEY = "former";

    private final Node node;
    private final boolean clustered;
    private final BackupState state;
    private final BackupMembers members;
    private final BackupWriterFile file;
    private final String url;
    private final String keyId;
    private volatile boolean remembered;

    private boolean keylessUrlKept;

    /**
     * Whether the exchange about backup keys has succeeded since the start: another member has responded, or there is
     * none.
     */
    private volatile boolean keysCompared;

    NodeBackupHost(Node node, boolean clustered, BackupState state, BackupMembers members, String keyId) {
        this.node = node;
        this.keyId = keyId;
        this.clustered = clustered;
        this.file = state.writerFile();
        this.url = state.url();
        this.state = state;
        this.members = members;
        node.answerAbout(
                KEY_TOPIC,
                question -> Task.later(ForkJoinPool.commonPool(), () -> {
                    learnKey(new String(question, UTF_8));
                    return keyMessage().getBytes(UTF_8);
                }));
    }

    /**
     * Returns the name under which the lease is held. A restored copy of the database has a different name, because a
     * restored cluster has another generation, and a restored directory has another id.
     */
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
    public String token() {
        return members.token();
    }

    @Override
    public boolean inherits(String token) {
        return members.inherits(token);
    }

    @Override
    public @Nullable LeaseObservation savedLeaseObservation() {
        return state.statusFile().leaseObservation();
    }

    @Override
    public void saveLeaseObservation(@Nullable LeaseObservation observation) {
        state.statusFile().saveLeaseObservation(observation);
    }

    /**
     * Records that a clone is running, but only on the leader. A partitioned member that is stopping may mistake the
     * lease renewals of its own cluster's leader for a clone's.
     */
    @Override
    public void cloneDetected() {
        if (!node.leaderId().equals(node.nodeId())) {
            return;
        }
        state.record(
                BackupConflict.Kind.CLONED,
                "another running server has used " + url + " under this server's name, so one of the two is a clone");
    }

    @Override
    public @Nullable String takeoverForbidden() {
        if (!state.isCloned()) {
            return null;
        }
        return state.conflict().reason() + ". This one does not take the backup over by itself. If it is the clone,"
                + " remove backup.url from its settings, or set a new one. If it is the original, stop the clone, and"
                + " then delete " + BackupConflict.fileIn(file.root()) + (clustered ? " on " + node.nodeId() : "");
    }

    @Override
    public @Nullable String packsBlocked() {
        return members.packsBlocked();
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

    /**
     * Records whether this server has a backup key, and exchanges that with the other members. Does nothing once that
     * has succeeded.
     */
    void compareKeysOnce() throws IOException {
        if (!keysCompared) {
            rememberUrlWithoutKey();
            Map<String, String> unused = compareKeys();
        }
    }

    /**
     * Adds the last seen backup to the former backups if the database has been encrypting, but now has no key. The
     * operator may then delete {@code BACKUP_WRITER} to stop encrypting, and erasures must still report that backup.
     */
    private synchronized void rememberUrlWithoutKey() throws IOException {
        Content content = file.read();
        if (keyId.isEmpty() && content.encrypts() && !content.url().isEmpty() && !keylessUrlKept) {
            addFormer(content.location());
            keylessUrlKept = true;
        }
    }

    /** Exchanges the state of backup encryption with the other members, and returns their responses by member id. */
    private Map<String, String> compareKeys() throws IOException {
        String own = keyMessage();
        learnKey(own);
        Map<String, String> responses = members.askAll(own);
        for (String response : responses.values()) {
            learnKey(response);
        }
        // One response is enough, because a member that starts later runs the exchange itself.
        keysCompared = responses.isEmpty() || responses.values().stream().anyMatch(response -> !response.isEmpty());
        return responses;
    }

    /**
     * Throws if a database that has had a backup key, and has none now, would switch to another backup. The backup that
     * this server has last seen may continue without a key, because erasures must reach that backup until all members
     * have moved to an encrypted one.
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
        Map<String, String> responses = compareKeys();
        requireKeyIfEncrypting();
        if (state.standing().expectsBackup()) {
            // The backup has disappeared since it was compared with the database.
            throw new IOException(BackupDecision.missingBackup(file.root(), url));
        }
        remembered = false;
        state.lag().recordEmptyBackup(firstBlockMicros());
        for (Map.Entry<String, String> response : responses.entrySet()) {
            String member = response.getKey();
            if (!keyId.isEmpty() && response.getValue().isEmpty() && members.knowsPacks(member)) {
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

    long firstBlockMicros() throws IOException {
        return node.database().block(0).timestamp();
    }

    // ---- The backup that this server has seen

    boolean hasSeenBackup() {
        return remembered;
    }

    /**
     * Records in the data directory that the configured URL has a backup, and adds any previous location to the former
     * backups.
     */
    void rememberBackup() throws IOException {
        if (remembered) {
            return;
        }
        String location = state.address().location();
        Content before = file.read();
        for (String former : List.of(before.origin(), before.location())) {
            if (!former.isEmpty() && !BucketLocations.areSame(former, location)) {
                addFormer(former);
                LOG.warn("{}", FormerBackups.warning(former, location));
            }
        }
        // Save the lag first. Once the backup is recorded as seen, the next start trusts the saved time, which until
        // now may refer to another backup.
        state.lag().save();
        update(content -> content.seenAt(url, location, keyId));
        remembered = true;
    }

    /**
     * Returns the locations of this database's other continuous backups that may contain a block with the given
     * timestamp.
     */
    List<String> formerLocations(long micros) throws IOException {
        return formerBackups().having(micros).stream()
                .filter(former -> !state.address().matches(former))
                .toList();
    }

    FormerBackups formerBackups() {
        return new FormerBackups(file.fileSystem(), file.root());
    }

    private boolean isNewToBackup() throws IOException {
        Content seen = file.read();
        return !state.address().matches(seen.url(), seen.location());
    }

    private String id() throws IOException {
        return update(UnaryOperator.identity()).id();
    }

    /**
     * Applies a change to the file {@code BACKUP_WRITER}, and returns the new content. Generates the server's id if the
     * file has none.
     */
    private synchronized Content update(UnaryOperator<Content> change) throws IOException {
        Content before = file.read();
        Content after = change.apply(
                before.id().isEmpty() ? before.withId(UUID.randomUUID().toString()) : before);
        if (!after.equals(before)) {
            file.write(after);
        }
        return after;
    }

    private synchronized void addFormer(String former) throws IOException {
        // The newest block's timestamp may be ahead of the clock.
        BlockDb database = node.database();
        long newest = database.block(database.snapshot().height()).timestamp();
        formerBackups().add(former, Math.max(newest, node.clock().millis() * 1_000));
    }
}
