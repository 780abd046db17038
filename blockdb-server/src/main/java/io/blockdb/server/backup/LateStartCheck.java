package io.blockdb.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.copies.BackupEnd;
import io.blockdb.server.backup.BackupConflict.Kind;
import io.blockdb.server.backup.BackupDecision.Standing;
import io.blockdb.server.backup.BackupFinding.Different;
import io.blockdb.server.backup.BackupFinding.Plain;
import io.blockdb.server.node.Node;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Compares a running database with its continuous backup, and carries out the {@link BackupDecision} on all members.
 * This check also covers the cases in which {@link FirstStartCheck} could not compare.
 *
 * <p>Only the leader compares, and it reads what the cluster has committed. So a member that lacks blocks of the backup
 * does not stop, as long as the cluster has those blocks.
 *
 * <p>{@link #compare} and {@link #forgetFailures} are confined to the upload thread. Any thread may call the other
 * methods.
 */
final class LateStartCheck {
    /**
     * The prefix of a request that makes a member exit, followed by the reason. Releases before 0.5.0 can parse neither
     * this request nor {@link #AHEAD_TOPIC}.
     */
    private static final String STOP_TOPIC = "backup-stop?";

    /**
     * The request that asks a member whether the backup is ahead of the database. The response repeats the request,
     * followed by the member's message if the backup is ahead.
     */
    private static final String AHEAD_TOPIC = "backup-ahead?";

    /**
     * The prefix of a request that passes the leader's {@link BackupConflict} to a member. Releases up to 0.5.0 fail to
     * parse it.
     */
    private static final String CONFLICT_TOPIC = "backup-conflict?";

    /**
     * The prefix of a request for whether a backup must exist at the URL that follows. A member that expects one there
     * echoes the request. Releases up to 0.5.0 fail to parse it.
     */
    private static final String EXPECTED_TOPIC = "backup-expected?";

    /**
     * How many consecutive comparisons may fail to read the differing blocks before the incomplete result is used. Such
     * a result can stop the cluster although its fork is harmless, so a single failed request must not be enough.
     */
    private static final int ATTEMPTS = 3;

    private final Node node;

    /** The backup's bucket, or null if this server has no backup. Such a server still exits with its cluster. */
    private final @Nullable Bucket bucket;

    private final BackupEncryption keys;
    private final BackupFeed feed;
    private final BackupState state;
    private final BackupMembers members;
    private final CompletableFuture<IOException> refusal = new CompletableFuture<>();
    private int failedAttempts;
    private volatile boolean backupMissing;

    LateStartCheck(
            Node node,
            @Nullable Bucket bucket,
            BackupEncryption keys,
            BackupFeed feed,
            BackupState state,
            BackupMembers members) {
        this.node = node;
        this.bucket = bucket;
        this.keys = keys;
        this.feed = feed;
        this.state = state;
        this.members = members;
        node.answerAbout(
                AHEAD_TOPIC, request -> CompletableFuture.completedFuture((AHEAD_TOPIC + ahead()).getBytes(UTF_8)));
        node.answerAbout(
                EXPECTED_TOPIC, request -> Task.later(ForkJoinPool.commonPool(), () -> answerExpected(request)));
        listen(CONFLICT_TOPIC, text -> adopt(BackupConflict.parse(text)));
        listen(STOP_TOPIC, reason -> {
            // Record the conflict only if it concerns this member's URL. A member that already has a new URL must be
            // able to start again.
            if (reason.contains(" " + state.url() + " ")) {
                state.record(Kind.REFUSED, reason);
            }
            refusal.complete(new BackupRefusedException(reason));
        });
    }

    private byte[] answerExpected(byte[] request) throws IOException {
        String url = new String(request, UTF_8).substring(EXPECTED_TOPIC.length());
        return state.standing().expectsBackup() && state.address().matches(url) ? request : new byte[0];
    }

    private void listen(String topic, Consumer<String> listener) {
        node.answerAbout(
                topic,
                request -> Task.later(ForkJoinPool.commonPool(), () -> {
                    listener.accept(new String(request, UTF_8).substring(topic.length()));
                    return new byte[0];
                }));
    }

    /**
     * Compares the database with the backup, and returns normally if uploads may proceed.
     *
     * @return whether the database is known to have all of the backup's blocks
     * @throws BackupRefusedException if the backup must stop, whether or not the servers also exit
     * @throws IOException if the comparison must be repeated
     */
    boolean compare() throws IOException {
        if (state.hasDivergedAtStart()) {
            throw new BackupRefusedException(state.conflict().reason());
        }
        BackupFinding found = find(Objects.requireNonNull(bucket));
        forgetFailures();
        if (state.conflict().kind() == Kind.REFUSED_AS_FOUNDER) {
            state.record(Kind.NONE, ""); // The cluster has formed from another member's ledgers.
        }
        BackupDecision decision = BackupDecision.of(state.directory(), standing(found), state.conflict(), found);
        String reason = decision.reason();
        backupMissing = found == Plain.ABSENT && decision.action() == BackupDecision.Action.RETRY;
        switch (decision.action()) {
            case PROCEED -> {
                assert !(found instanceof Different) : "uploads must not proceed to a backup with other blocks";
                if (found == Plain.MATCHING) {
                    state.recordMatch();
                }
            }
            case RETRY -> throw new IOException(reason);
            case SERVE_WITHOUT_BACKUP -> {
                state.record(Kind.DIVERGED, reason);
                tellMembers(false);
                throw new BackupRefusedException(reason);
            }
            case REFUSE -> {
                state.record(Kind.REFUSED, reason);
                members.askAll(STOP_TOPIC + reason);
                refusal.complete(new BackupRefusedException(reason));
                throw new BackupRefusedException(reason);
            }
        }
        return found == Plain.MATCHING;
    }

    /** Gives the next comparison all its {@link #ATTEMPTS} again. */
    void forgetFailures() {
        failedAttempts = 0;
    }

    /** Returns whether the last comparison found no backup where one must exist. */
    boolean isBackupMissing() {
        return backupMissing;
    }

    /**
     * Returns the data directory's history with the backup. If this directory has never seen the backup and finds none,
     * the other members are asked whether one must exist, because a new member's backup disk may not be mounted.
     */
    private Standing standing(BackupFinding found) throws IOException {
        Standing own = state.standing();
        String request = EXPECTED_TOPIC + state.url();
        return own == Standing.NEW
                        && found == Plain.ABSENT
                        && members.askAll(request).containsValue(request)
                ? Standing.EXPECTING
                : own;
    }

    private BackupFinding find(Bucket bucket) throws IOException {
        if (!ContinuousBackup.isIn(bucket)) {
            return Plain.ABSENT;
        }
        BackupEnd end = ContinuousBackup.endOf(bucket, keys);
        BackupFinding found = BackupFinding.of(
                bucket,
                keys,
                end,
                new BackupFinding.Database(
                        feed.ledgers(), feed.breaks(), () -> node.principals().list()));
        if (found instanceof Different different
                && !different.difference().failure().isEmpty()
                && ++failedAttempts < ATTEMPTS) {
            throw new IOException(different.difference().failure());
        }
        if (found == Plain.MATCHING) {
            state.lag().recordBackupEnd(end.time());
        }
        return found;
    }

    /**
     * Sends the leader's conflict to the other members, because they erase values in the shards that they lead, and may
     * become leader.
     *
     * @param uploads whether this server is uploading. Only an uploading server also reports that there is no conflict
     */
    void tellMembers(boolean uploads) {
        BackupConflict conflict = state.conflict();
        if (conflict.kind() == Kind.DIVERGED
                || conflict.kind() == Kind.CLONED
                || (uploads && conflict.kind() == Kind.NONE)) {
            members.askAll(CONFLICT_TOPIC + conflict.text());
        }
    }

    private void adopt(BackupConflict ofLeader) {
        if (!state.address().matches(ofLeader.url()) || state.conflict().kind() == Kind.REFUSED) {
            return;
        }
        if (ofLeader.kind() == Kind.NONE) {
            state.recordUpload();
        } else {
            state.record(ofLeader.kind(), ofLeader.reason());
        }
    }

    /** Returns a future that completes with the reason if this server must exit because of the comparison. */
    CompletableFuture<IOException> refusal() {
        return refusal.copy();
    }

    /**
     * Returns this member's recorded message about blocks that only the backup has, or an empty string if there is
     * none.
     */
    String ahead() {
        BackupConflict conflict = state.conflict();
        return conflict.kind() == Kind.DIVERGED || conflict.kind() == Kind.REFUSED ? conflict.reason() : "";
    }

    /**
     * Returns the message about blocks that only the backup has, querying the leader if this member has none. Returns
     * null if neither has one.
     */
    @Nullable
    String whyAhead() {
        String leader = node.leaderId();
        String found = ahead();
        if (found.isEmpty() && !leader.isEmpty() && !leader.equals(node.nodeId())) {
            String response = members.ask(leader, AHEAD_TOPIC).join();
            found = response.startsWith(AHEAD_TOPIC) ? response.substring(AHEAD_TOPIC.length()) : "";
        }
        return found.isEmpty() ? null : found;
    }
}
