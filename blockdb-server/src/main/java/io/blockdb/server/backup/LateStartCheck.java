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
 * Compares a running database with its continuous backup, and carries out the {@link BackupDecision} on all members. It
 * also makes up for a {@link FirstStartCheck} that could not compare.
 *
 * <p>Only the leader compares, and it reads what the cluster has committed. So nobody stops if any member has brought
 * the blocks.
 *
 * <p>Threading: one thread compares; otherwise any thread.
 */
final class LateStartCheck {
    /**
     * Tells a member to stop. The reason follows. A release before 0.5.0 fails to read this question, and the next one.
     */
    private static final String STOP_TOPIC = "backup-stop?";

    /** The answer repeats this, followed by what the member has found. */
    private static final String AHEAD_TOPIC = "backup-ahead?";

    /** The leader's {@link BackupConflict} follows. Releases up to 0.5.0 fail to read it. */
    private static final String CONFLICT_TOPIC = "backup-conflict?";

    /**
     * A URL follows. A member that knows of a backup there repeats the question. Releases up to 0.5.0 fail to read it.
     */
    private static final String EXPECTED_TOPIC = "backup-expected?";

    /** One failed request must not stop a cluster whose fork may be harmless. */
    private static final int ATTEMPTS = 3;

    private final Node node;

    /** Null if this server has no backup. It still stops with its cluster. */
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
                AHEAD_TOPIC, question -> CompletableFuture.completedFuture((AHEAD_TOPIC + ahead()).getBytes(UTF_8)));
        node.answerAbout(
                EXPECTED_TOPIC, question -> Task.later(ForkJoinPool.commonPool(), () -> answerExpected(question)));
        listen(CONFLICT_TOPIC, text -> adopt(BackupConflict.parse(text)));
        listen(STOP_TOPIC, reason -> {
            // A member that has a new URL already must be able to start again.
            if (reason.contains(" " + state.url() + " ")) {
                state.record(Kind.REFUSED, reason);
            }
            refusal.complete(new BackupRefusedException(reason));
        });
    }

    private byte[] answerExpected(byte[] question) throws IOException {
        String url = new String(question, UTF_8).substring(EXPECTED_TOPIC.length());
        return state.standing().expectsBackup() && state.address().matches(url) ? question : new byte[0];
    }

    private void listen(String topic, Consumer<String> listener) {
        node.answerAbout(
                topic,
                question -> Task.later(ForkJoinPool.commonPool(), () -> {
                    listener.accept(new String(question, UTF_8).substring(topic.length()));
                    return new byte[0];
                }));
    }

    /**
     * Returns if the writer may go on.
     *
     * @return whether the database is known to have all blocks of the backup
     * @throws BackupRefusedException if the backup must stop, whether or not the servers do
     * @throws IOException if the comparison must be repeated
     */
    boolean compare() throws IOException {
        if (state.hasDivergedAtStart()) {
            throw new BackupRefusedException(state.conflict().reason());
        }
        BackupFinding found = find(Objects.requireNonNull(bucket));
        if (state.conflict().kind() == Kind.REFUSED_AS_FOUNDER) {
            state.record(Kind.NONE, ""); // The cluster has formed from other ledgers.
        }
        BackupDecision decision = BackupDecision.of(state.directory(), standing(found), state.conflict(), found);
        String reason = decision.reason();
        backupMissing = found == Plain.ABSENT && decision.action() == BackupDecision.Action.RETRY;
        switch (decision.action()) {
            case PROCEED -> {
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

    /** Whether the last comparison found nothing where the backup has been. */
    boolean isBackupMissing() {
        return backupMissing;
    }

    /** A new member whose backup disk is not mounted has never seen the backup. */
    private Standing standing(BackupFinding found) throws IOException {
        Standing own = state.standing();
        String question = EXPECTED_TOPIC + state.url();
        return own == Standing.NEW
                        && found == Plain.ABSENT
                        && members.askAll(question).containsValue(question)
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
     * Gives the leader's conflict to the other members, which erase in the shards that they lead, and may lead next.
     *
     * @param uploads whether this server writes the backup. Only that shows that there is no conflict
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

    /** As {@link BackupTask#refusal}. */
    CompletableFuture<IOException> refusal() {
        return refusal.copy();
    }

    /** What this member knows of blocks that only the backup has; empty if nothing. */
    String ahead() {
        BackupConflict conflict = state.conflict();
        return conflict.kind() == Kind.DIVERGED || conflict.kind() == Kind.REFUSED ? conflict.reason() : "";
    }

    /** As {@link BackupTask#whyAhead}. */
    @Nullable
    String whyAhead() {
        String leader = node.leaderId();
        String found = ahead();
        if (found.isEmpty() && !leader.isEmpty() && !leader.equals(node.nodeId())) {
            String answer = members.ask(leader, AHEAD_TOPIC).join();
            found = answer.startsWith(AHEAD_TOPIC) ? answer.substring(AHEAD_TOPIC.length()) : "";
        }
        return found.isEmpty() ? null : found;
    }
}
