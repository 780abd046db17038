package io.blockdb.server.redis;

import io.blockdb.server.security.ReadLog;
import io.blockdb.service.StoreException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the read audit log lines of one client's consecutive reads, because a system call for each line would cost
 * more than the read. The lines are written before the replies are sent. If that fails, errors replace the replies.
 *
 * <p>Threading: not thread-safe. Used only by the connection's {@link RedisSession}.
 */
final class PipelinedReads {
    /**
     * The size in bytes above which the buffered audit lines are written at once. The lines of a request above this
     * size are not buffered at all. The limit is small because the lines are not charged to the memory budget.
     */
    private static final int BYTES_MAX = 4 << 10;

    private final ReadLog log;
    private final RedisClientState client;
    private final RedisReply reply;
    private final Executor afterRound;
    private final StringBuilder lines = new StringBuilder();

    /** The offset in the reply buffer of the first reply whose audit lines are still unwritten. */
    private int firstReplyOffset;

    private int replyCount;

    /**
     * Creates an empty buffer for one client.
     *
     * @param afterRound runs a task once the selector has served the other clients that are ready
     */
    PipelinedReads(ReadLog log, RedisClientState client, RedisReply reply, Executor afterRound) {
        this.log = log;
        this.client = client;
        this.reply = reply;
        this.afterRound = afterRound;
    }

    /**
     * Prepares to buffer the audit lines of a read. Call it before running a read-only command that has exactly one
     * reply.
     */
    void add(RedisRequest request) {
        if (request.memory() > BYTES_MAX) {
            flush();
            return;
        }
        if (lines.isEmpty() || lines.length() > BYTES_MAX) {
            flush();
            firstReplyOffset = reply.size();
            replyCount = 0;
        }
        replyCount++;
        client.guard().deferReads(lines);
    }

    /**
     * Writes the buffered lines now, and stops buffering. Must be called before anything other than a buffered read
     * adds to the reply.
     */
    void flush() {
        client.guard().deferReads(null);
        if (!lines.isEmpty()) {
            finish(log.enqueue(lines).flush());
        }
    }

    /**
     * Writes the buffered lines once the selector has served all ready clients, so that those clients share the write.
     * The future completes when the replies may be sent.
     */
    CompletableFuture<?> settle() {
        if (lines.isEmpty()) {
            return RedisCommandRunner.DONE;
        }
        ReadLog.LineBatch batch = log.enqueue(lines);
        CompletableFuture<Boolean> written = new CompletableFuture<>();
        afterRound.execute(() -> {
            finish(batch.flush());
            written.complete(true);
        });
        return written;
    }

    private void finish(@Nullable StoreException failure) {
        if (failure != null) {
            reply.truncate(firstReplyOffset);
            for (int i = 0; i < replyCount; i++) {
                reply.error(client.explain("get", failure));
            }
        }
        lines.setLength(0);
        if (lines.capacity() > BYTES_MAX) {
            lines.trimToSize();
        }
    }
}
