package io.blockdb.server.redis;

import io.blockdb.server.security.ReadLog;
import io.blockdb.service.StoreException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive reads of one client whose lines are not yet in the log of reads. A system call for each line would cost
 * more than the read. If the lines cannot be written, errors replace the replies.
 *
 * <p>Threading: as {@link RedisSession}.
 */
final class PipelinedReads {
    /** Limits the collected lines, and the commands that add to them. The memory budget does not count the lines. */
    private static final int BYTES_MAX = 4 << 10;

    private final ReadLog log;
    private final RedisClientState client;
    private final RedisReply reply;
    private final Executor afterRound;
    private final StringBuilder lines = new StringBuilder();

    /** Where the first reply begins that depends on the lines. */
    private int begin;

    private int replies;

    /** @param afterRound runs a task when the selector has served the other clients that are ready */
    PipelinedReads(ReadLog log, RedisClientState client, RedisReply reply, Executor afterRound) {
        this.log = log;
        this.client = client;
        this.reply = reply;
        this.afterRound = afterRound;
    }

    /** Called before a command that changes nothing and has one reply. */
    void add(RedisRequest request) {
        if (request.memory() > BYTES_MAX) {
            flush();
            return;
        }
        if (lines.isEmpty() || lines.length() > BYTES_MAX) {
            flush();
            begin = reply.size();
            replies = 0;
        }
        replies++;
        client.guard().deferReads(lines);
    }

    /** Writes the lines now. Called before anything else is added to the reply. */
    void flush() {
        client.guard().deferReads(null);
        if (!lines.isEmpty()) {
            finish(log.enqueue(lines).flush());
        }
    }

    /** Writes the lines together with those of other clients. The future completes when the replies may be sent. */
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

    private void finish(@Nullable StoreException refusal) {
        if (refusal != null) {
            reply.truncate(begin);
            for (int i = 0; i < replies; i++) {
                reply.error(client.explain("get", refusal));
            }
        }
        lines.setLength(0);
        if (lines.capacity() > BYTES_MAX) {
            lines.trimToSize();
        }
    }
}
