package io.blockdb.server.security;

import io.blockdb.base.TableName;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.KeyRange;
import io.blockdb.db.duty.Duties;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.server.config.AuthSettings;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The read audit log: records in the security log who reads the tables listed in {@code auth.audit_reads}. A line never
 * contains a value or a search condition. The log fails closed: each line is written before the response, and if that
 * fails, the read is rejected.
 *
 * <p>Threading: thread-safe.
 */
public final class ReadLog {
    private static final Logger LOG = LoggerFactory.getLogger(SecurityLog.READS_LOGGER);
    private static final int KEY_BYTES_MAX = 512;
    private static final int BATCH_CHARS_MAX = 64 << 10;
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private final Supplier<Set<String>> logged;
    private final boolean hasFile;
    private volatile @Nullable String failure;
    private final Duty duty =
            new Duty("read_log", "recording reads", this::resume).check(DutyStatus.State.FAILING, () -> failure);

    /** The lines of the current {@link LineBatch}, which have not been written yet. */
    private final StringBuilder queued = new StringBuilder();

    private LineBatch open = new LineBatch();

    /**
     * The audit lines of several requests, which are written to the file in one system call. Guarded by the enclosing
     * {@link ReadLog}'s lock.
     */
    public final class LineBatch {
        private @Nullable StoreException rejection;

        /**
         * Writes this batch's lines, unless that has already been attempted. Returns null if they were written, and
         * otherwise the exception with which to reject the reads.
         */
        public @Nullable StoreException flush() {
            synchronized (ReadLog.this) {
                if (open == this) {
                    try {
                        write(queued);
                    } catch (StoreException e) {
                        rejection = e;
                    }
                    queued.setLength(0);
                    open = new LineBatch();
                }
                return rejection;
            }
        }
    }

    /**
     * Creates the read audit log.
     *
     * @param logged supplies the names of the audited tables. A cluster's majority may add tables, even on a server
     *     that has no audit file
     * @param hasFile whether {@code auth.audit_file} is set. Without it, audited reads are rejected
     */
    ReadLog(Supplier<Set<String>> logged, boolean hasFile) {
        this.logged = logged;
        this.hasFile = hasFile;
    }

    void start(Duties duties) {
        if (hasFile) {
            duties.add(duty).start();
        }
    }

    /**
     * Tests whether the audit file is writable again after a failure, by logging a line. If it is, clears the failure.
     * If not, the logger throws, and this background task is retried.
     */
    private StepResult resume() {
        LOG.info("resumed after refusing reads");
        failure = null;
        return StepResult.DONE;
    }

    /**
     * Logs one read if its table is audited, and throws if the line cannot be written.
     *
     * @param table the table that is read; null if the read may reach any table
     * @param key the key that is read; null for a read of {@code range}
     * @param deferred the buffer to append the line to; null to write the line immediately
     */
    void record(
            RequestMetadata request,
            Caller caller,
            String how,
            @Nullable TableName table,
            byte @Nullable [] key,
            KeyRange range,
            @Nullable StringBuilder deferred) {
        Set<String> tables = logged.get();
        if (tables.isEmpty()
                || !(table == null || tables.contains(AuthSettings.ALL_TABLES) || tables.contains(table.toString()))) {
            return;
        }
        if (!hasFile) {
            throw new StoreException(
                    ErrorCode.UNAVAILABLE,
                    "the other members record this read, but this one has no auth.audit_file. Set it, or ask another member");
        }
        StringBuilder line = deferred == null ? new StringBuilder(160) : deferred;
        line.append("read principal=")
                .append(SecurityLog.name(caller.id()))
                .append(" source=")
                .append(request.source())
                .append(" request=")
                .append(request.id())
                .append(" how=")
                .append(how)
                .append(" table=")
                .append(table == null ? AuthSettings.ALL_TABLES : table);
        append(line, " key=", key);
        append(line, " from=", range.from());
        append(line, " to=", range.to());
        if (deferred == null) {
            write(line);
        } else {
            line.append('\n');
        }
    }

    /**
     * Queues {@linkplain AccessGuard#deferReads deferred} audit lines, and returns their batch. The caller must flush
     * the batch before sending the response.
     */
    public synchronized LineBatch enqueue(StringBuilder lines) {
        LineBatch batch = open;
        if (queued.append(lines).length() >= BATCH_CHARS_MAX) {
            batch.flush();
        }
        return batch;
    }

    private void write(StringBuilder lines) {
        try {
            LOG.info(lines.toString());
        } catch (UncheckedIOException e) {
            String reason = "reads of auth.audit_reads are refused, because auth.audit_file cannot be written: "
                    + e.getMessage();
            failure = reason;
            duty.wake();
            throw new StoreException(ErrorCode.UNAVAILABLE, reason);
        }
    }

    /**
     * Appends a key as a field of an audit line, unless the key is null. The key is truncated if long, and
     * percent-encoded so that it cannot forge a field or a line.
     */
    private static void append(StringBuilder line, String field, byte @Nullable [] key) {
        if (key == null) {
            return;
        }
        line.append(field);
        for (int i = 0; i < Math.min(key.length, KEY_BYTES_MAX); i++) {
            if (key[i] > ' ' && key[i] <= '~' && "%=\"\\".indexOf(key[i]) < 0) {
                line.append((char) key[i]);
            } else {
                HEX.toHexDigits(line.append('%'), key[i]);
            }
        }
        if (key.length > KEY_BYTES_MAX) {
            line.append("%...");
        }
    }
}
