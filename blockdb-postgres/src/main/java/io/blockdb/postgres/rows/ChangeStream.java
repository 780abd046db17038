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
 * The messages of a slot. A thread reads a little ahead, and keeps the connection alive while BlockDB is slow.
 *
 * <p>The messages have the order in which the application wrote them. PostgreSQL sorts them by LSN, but the LSN of a
 * context is the end of its WAL record, and that of a change is the start. So a context may have the LSN of the changes
 * after it. If they are in different subtransactions, PostgreSQL sends them in any order. The changes of one LSN
 * therefore wait until another LSN comes, and a context passes them. Changes keep their order, so a position inside a
 * transaction keeps its meaning.
 *
 * <p>Each status that it sends asks for a keepalive. So a sound connection is never silent, and the deadline of its
 * socket finds a lost one.
 *
 * <p>PostgreSQL's shutdown waits until the stream has confirmed everything, or has ended. While BlockDB does not
 * answer, the follower can do neither, so the reading thread ends the stream. It does so only for a shutdown: a slow
 * step, such as a large truncation, must not cost the connection.
 *
 * <p>Threading: one thread at a time.
 */
public final class ChangeStream implements AutoCloseable {

    private static final int QUEUE_BYTES = 1 << 20;
    private static final long STATUS_MILLIS = 100;
    private static final long IDLE_PAUSE_MILLIS = 4;

    /** After this time without a poll, the reader asks whether PostgreSQL is waiting to shut down. */
    private static final Duration STALL_PERIOD = Duration.ofSeconds(3);

    private final SqlSession replication;
    private final PGReplicationStream stream;
    private final BlockingQueue<Queued> queue = new LinkedBlockingQueue<>();
    private final Semaphore room = new Semaphore(QUEUE_BYTES);
    private final Thread reader = new Thread(this::read, "blockdb-follow-stream");
    private volatile long confirmed;
    private volatile @Nullable Throwable failure;
    private volatile boolean sawNonTransactional;

    /** Set by each poll, and cleared by the reader once in each period. */
    private volatile boolean polled;

    private final Interval stall = new Interval(STALL_PERIOD);

    /** When the reader last sent a status. */
    private long statusAt = System.nanoTime();

    /** The room that was freed, but not yet given back. Waking the reader for each message would be slow. */
    private int freed;

    /** What the trigger has last sent in this transaction. Only the reader uses it. */
    private @Nullable LogMessage lastOfTrigger;

    private record Queued(LogMessage message, int bytes) {}

    /** Begins where the slot was last confirmed. */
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
                // The driver would otherwise confirm what the ledger does not have.
                .withAutomaticFlush(false)
                .withStatusInterval(20, TimeUnit.SECONDS)
                .start();
        reader.setDaemon(true);
        reader.start();
    }

    /** The next message, or null if none comes in this time. A failure is thrown after all messages before it. */
    public @Nullable LogMessage poll(long millis) throws IOException, SQLException {
        if (!polled) {
            polled = true;
        }
        if (freed > QUEUE_BYTES / 4 || queue.isEmpty()) {
            room.release(freed);
            freed = 0;
        }
        try {
            Queued next = queue.poll(millis, TimeUnit.MILLISECONDS);
            if (next != null) {
                freed += next.bytes();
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

    /** Whether the next poll returns a message, and so throws no failure of the stream. */
    public boolean hasMessage() {
        return !queue.isEmpty();
    }

    /** Lets PostgreSQL forget all commits before an LSN. */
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

    /** The trigger sends its message for each statement, and often the same one. */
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
     * The changes of one LSN, and the relations and types among them. COPY gives one LSN to a page of rows, which may
     * be long.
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

        /** Queues them if the next message has another LSN, as a commit always does. A relation or type has no LSN. */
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
        while (!room.tryAcquire(bytes, STATUS_MILLIS, TimeUnit.MILLISECONDS)) {
            sendStatus();
        }
        queue.add(new Queued(message, bytes));
    }

    private void sendStatus() throws SQLException {
        LogSequenceNumber lsn = LogSequenceNumber.valueOf(confirmed);
        long millis = lsn.equals(stream.getLastFlushedLSN()) ? STATUS_MILLIS : IDLE_PAUSE_MILLIS;
        if (System.nanoTime() - statusAt >= TimeUnit.MILLISECONDS.toNanos(millis)) {
            stream.setFlushedLSN(lsn);
            stream.setAppliedLSN(lsn);
            stream.forceUpdateStatus();
            statusAt = System.nanoTime();
            if (stall.isDue()) {
                giveWayToShutdown();
            }
        }
    }

    private void giveWayToShutdown() throws SQLException {
        if (!polled && replication.isServerStopping()) {
            replication.abort();
            throw new SQLException("the server is shutting down", Source.CONNECTION_FAILURE);
        }
        polled = false;
    }

    /** Cuts the connection, because an orderly end would first read the rest of a transaction into memory. */
    @Override
    public void close() throws SQLException {
        reader.interrupt();
        replication.abort();
    }
}
