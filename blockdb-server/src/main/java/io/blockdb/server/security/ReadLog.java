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
 * Records in the security log who reads the tables of {@code auth.audit_reads}. A line never has a value or a condition
 * of a search. It is written before the answer, and without it the read is refused.
 *
 * <p>Threading: any thread.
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

    /** The lines of the open batch. */
    private final StringBuilder queued = new StringBuilder();

    private LineBatch open = new LineBatch();

    /** Lines of several requests that reach the file in one system call. The lock of the log guards it. */
    public final class LineBatch {
        private @Nullable StoreException refusal;

        /**
         * Writes the lines, unless that has been tried. Returns null if they are written, or else why the reads are
         * refused.
         */
        public @Nullable StoreException flush() {
            synchronized (ReadLog.this) {
                if (open == this) {
                    try {
                        write(queued);
                    } catch (StoreException e) {
                        refusal = e;
                    }
                    queued.setLength(0);
                    open = new LineBatch();
                }
                return refusal;
            }
        }
    }

    /** @param logged the tables. The majority of a cluster may add some, also to a server that has no file */
    ReadLog(Supplier<Set<String>> logged, boolean hasFile) {
        this.logged = logged;
        this.hasFile = hasFile;
    }

    void start(Duties duties) {
        if (hasFile) {
            duties.add(duty).start();
        }
    }

    /** After a failure, finds out when the file takes lines again. */
    private StepResult resume() {
        LOG.info("resumed after refusing reads");
        failure = null;
        return StepResult.DONE;
    }

    /**
     * @param table null if the read may reach any table
     * @param key null if it reads the range
     * @param deferred takes the line; null if it is written now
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

    /** Queues lines that were {@linkplain AccessGuard#deferReads deferred}. Flush their batch before the answer. */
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

    /** Escapes bytes as a URL does, so that no key can forge a field or a line. */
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
