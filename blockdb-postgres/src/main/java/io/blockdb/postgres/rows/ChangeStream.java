package io.blockdb.postgres.rows;

import io.blockdb.postgres.authors.Spool;
import io.blockdb.postgres.source.ConnectorName;
import io.blockdb.postgres.source.Interval;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.sql.SqlSession;
import java.io.Closeable;
import java.io.DataInput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;

/**
 * The pgoutput messages of a logical replication slot. A reader thread fills a bounded queue, and keeps the connection
 * alive while BlockDB is slow.
 *
 * <p>Messages are delivered in the order in which the application wrote them. PostgreSQL sorts them by LSN, but the LSN
 * of a logical decoding message is the end of its WAL record, and that of a change is the start. A message can
 * therefore share its LSN with the changes after it, and if they are in different subtransactions, PostgreSQL sends
 * them in any order. So the changes of one LSN are held back until another LSN arrives, and a logical decoding message
 * overtakes them. Changes keep their relative order, so a position inside a transaction stays valid.
 *
 * <p>Each standby status update requests a keepalive. A healthy connection is therefore never silent, and the socket's
 * deadline detects a lost connection.
 *
 * <p>PostgreSQL's shutdown waits until the stream has confirmed everything or has ended. While the connector's main
 * thread waits for an unresponsive BlockDB, it can neither confirm nor end the stream, so the reader thread ends it.
 * The reader thread does so only for a shutdown: a slow step, such as a large truncation, must not lose the connection.
 *
 * <p>Threading: only one thread at a time may call the public methods.
 */
public final class ChangeStream implements AutoCloseable {

    private static final int QUEUE_BYTES = 1 << 20;
    private static final long STATUS_MILLIS = 100;
    private static final long IDLE_PAUSE_MILLIS = 4;

    /**
     * After this long without a call of {@link #poll}, the reader thread checks whether PostgreSQL is waiting to shut
     * down.
     */
    private static final Duration STALL_PERIOD = Duration.ofSeconds(3);

    private final SqlSession replication;
    private final PGReplicationStream stream;
    private final BlockingQueue<Queued> queue = new LinkedBlockingQueue<>();
    private final Semaphore capacity = new Semaphore(QUEUE_BYTES);
    private final Thread reader = new Thread(this::read, "blockdb-follow-stream");
    private volatile long confirmed;
    private volatile @Nullable Throwable failure;
    private volatile boolean sawNonTransactional;

    /**
     * Whether {@link #poll} was called in the current stall period. The reader thread clears the flag at the end of
     * each period.
     */
    private volatile boolean polled;

    private final Interval stall = new Interval(STALL_PERIOD);

    /** The {@link System#nanoTime} at which the reader thread last sent a standby status update. */
    private long lastStatusNanos = System.nanoTime();

    /**
     * The bytes of consumed messages whose queue capacity has not been released yet. Waking the reader thread for each
     * message would be slow.
     */
    private int unreleasedBytes;

    /** The author trigger's last message in the current transaction, or null. Confined to the reader thread. */
    private @Nullable LogMessage lastOfTrigger;

    private record Queued(LogMessage message, int bytes) {}

    /** Starts streaming from the slot's {@code confirmed_flush_lsn}. */
    public ChangeStream(SqlSession replication, String slot, ConnectorName name) throws SQLException {
        this.replication = replication;
        stream = replication
                .driver()
                .getReplicationAPI()
                .replicationStream()
                .logical()
                .withSlotName(slot)
                .withSlotOption("proto_version", 1)
                .withSlotOption("publication_names", name.inSource())
                .withSlotOption("messages", true)
                // With automatic flush, the driver would confirm LSNs that the ledger does not have yet.
                .withAutomaticFlush(false)
                .withStatusInterval(20, TimeUnit.SECONDS)
                .start();
        reader.setDaemon(true);
        reader.start();
    }

    /**
     * Returns the next message, or null if none arrives within {@code millis}. A stream failure is thrown only after
     * all messages received before it.
     */
    public @Nullable LogMessage poll(long millis) throws IOException, SQLException {
        if (!polled) {
            polled = true;
        }
        if (unreleasedBytes > QUEUE_BYTES / 4 || queue.isEmpty()) {
            capacity.release(unreleasedBytes);
            unreleasedBytes = 0;
        }
        try {
            Queued next = queue.poll(millis, TimeUnit.MILLISECONDS);
            if (next != null) {
                unreleasedBytes += next.bytes();
                return next.message();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException();
        }
        if (failure == null || hasMessage()) {
            return null;
        } else if (failure instanceof SQLException known) {
            throw known;
        } else if (failure instanceof IOException known) {
            throw known;
        }
        throw new IllegalStateException(failure);
    }

    /**
     * Returns whether a message is queued, so that the next {@link #poll} returns it and cannot throw a stream failure.
     */
    public boolean hasMessage() {
        return !queue.isEmpty();
    }

    /**
     * Confirms an LSN with the next status update, so that the slot advances and never resends the commits before it.
     */
    public void confirm(long lsn) {
        confirmed = lsn;
    }

    public void warnOfIgnoredMessages(Consumer<String> warnings) {
        if (sawNonTransactional) {
            sawNonTransactional = false;
            warnings.accept("a message with the prefix 'blockdb' is not transactional, so neither it nor its user is"
                    + " recorded. Pass true as the first argument of pg_logical_emit_message");
        }
    }

    private void read() {
        try (HeldChanges held = new HeldChanges()) {
            boolean inTransaction = false;
            for (long reported = 0; ; sendStatus()) {
                if (stream.isClosed()) {
                    throw new SQLException("the server has ended the replication", Source.CONNECTION_FAILURE);
                }
                ByteBuffer bytes = stream.readPending();
                if (bytes != null) {
                    held.reach(stream.getLastReceiveLSN());
                }
                LogMessage message = bytes == null ? null : LogMessage.decode(bytes);
                if (message instanceof LogMessage.NonTransactional) {
                    sawNonTransactional = true;
                } else if (bytes != null && message != null && !isRepeated(message)) {
                    rememberTrigger(message);
                    inTransaction = !(message instanceof LogMessage.Commit);
                    if (message instanceof LogMessage.Begin
                            || message instanceof LogMessage.Context
                            || message instanceof LogMessage.Commit) {
                        enqueue(message, bytes.limit());
                    } else {
                        held.add(message, bytes.limit());
                    }
                } else if (!inTransaction && stream.getLastReceiveLSN().asLong() > reported) {
                    reported = stream.getLastReceiveLSN().asLong();
                    enqueue(new LogMessage.Keepalive(reported), Long.BYTES);
                } else if (bytes == null) {
                    Thread.sleep(IDLE_PAUSE_MILLIS);
                }
            }
        } catch (IOException | SQLException | InterruptedException | RuntimeException | Error e) {
            failure = e;
        }
    }

    /**
     * Returns whether a message repeats the author trigger's previous message, and can be dropped. The trigger emits a
     * message for each statement, so repeats are common.
     */
    private boolean isRepeated(LogMessage message) {
        return message.equals(lastOfTrigger);
    }

    private void rememberTrigger(LogMessage message) {
        if (message instanceof LogMessage.Begin) {
            lastOfTrigger = null;
        } else if (message instanceof LogMessage.Context context && context.fromTrigger()) {
            lastOfTrigger = message;
        }
    }

    /**
     * Holds back the changes that share one LSN, with the Relation and Type messages among them. {@code COPY} gives one
     * LSN to a whole page of rows, which may be large, so the excess spills to a {@link Spool}.
     */
    private final class HeldChanges implements Closeable {

        private final Deque<Queued> first = new ArrayDeque<>();
        private @Nullable Spool rest;
        private long bytes;
        private LogSequenceNumber lsn = LogSequenceNumber.INVALID_LSN;

        void add(LogMessage message, int length) throws IOException {
            if (bytes < QUEUE_BYTES) {
                first.add(new Queued(message, length));
                bytes += length;
                return;
            }
            if (rest == null) {
                rest = new Spool(Path.of(System.getProperty("java.io.tmpdir")));
            }
            rest.add(out -> {
                message.writeTo(out);
                out.writeInt(length);
            });
        }

        /**
         * Queues the held messages if the next message has another LSN, as a commit always does. Relation and Type
         * messages have no LSN, and release nothing.
         */
        void reach(LogSequenceNumber next) throws IOException, SQLException, InterruptedException {
            if (next.equals(lsn) || next.equals(LogSequenceNumber.INVALID_LSN)) {
                return;
            }
            for (Queued each = first.poll(); each != null; each = first.poll()) {
                enqueue(each.message(), each.bytes());
            }
            while (rest != null && !rest.isEmpty()) {
                DataInput in = rest.next();
                enqueue(LogMessage.readFrom(in), in.readInt());
            }
            close();
            rest = null;
            bytes = 0;
            lsn = next;
        }

        @Override
        public void close() throws IOException {
            if (rest != null) {
                rest.close();
            }
        }
    }

    private void enqueue(LogMessage message, int length) throws SQLException, InterruptedException {
        int bytes = Math.min(length, QUEUE_BYTES);
        while (!capacity.tryAcquire(bytes, STATUS_MILLIS, TimeUnit.MILLISECONDS)) {
            sendStatus();
        }
        queue.add(new Queued(message, bytes));
    }

    private void sendStatus() throws SQLException {
        LogSequenceNumber lsn = LogSequenceNumber.valueOf(confirmed);
        long millis = lsn.equals(stream.getLastFlushedLSN()) ? STATUS_MILLIS : IDLE_PAUSE_MILLIS;
        if (System.nanoTime() - lastStatusNanos >= TimeUnit.MILLISECONDS.toNanos(millis)) {
            stream.setFlushedLSN(lsn);
            stream.setAppliedLSN(lsn);
            stream.forceUpdateStatus();
            lastStatusNanos = System.nanoTime();
            if (stall.isDue()) {
                abortIfServerStopping();
            }
        }
    }

    private void abortIfServerStopping() throws SQLException {
        if (!polled && replication.isServerStopping()) {
            replication.abort();
            throw new SQLException("the server is shutting down", Source.CONNECTION_FAILURE);
        }
        polled = false;
    }

    /**
     * Aborts the connection, because an orderly close would first read the rest of the current transaction into memory.
     */
    @Override
    public void close() throws SQLException {
        reader.interrupt();
        replication.abort();
    }
}
