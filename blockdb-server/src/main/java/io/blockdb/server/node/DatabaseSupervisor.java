package io.blockdb.server.node;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.DaemonThreads;
import io.blockdb.base.LedgerId;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DatabaseInUseException;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.db.NotADatabaseException;
import io.blockdb.db.OpeningCancelledException;
import io.blockdb.db.Options;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.LockLostException;
import io.blockdb.server.config.FileErrorText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a standalone server's database, and reopens it after a failed ledger write or fsync, or if its index is
 * corrupt. Reopening has three steps:
 * <ol>
 *   <li>The database stays open for reads until the disk accepts writes again. {@link DiskProbe} checks that
 *       immediately, and then with exponential backoff.
 *   <li>The database is closed and opened. Nothing can be read until the end of the ledger is checked and indexed.
 *   <li>If the database cannot be opened for writing, it is opened read-only, and these steps are repeated.
 * </ol>
 *
 * <p>A corrupt ledger stays read-only, because only an operator can repair it. A database that has lost its directory
 * lock is closed permanently. A database that was restored to a past point in time stays read-only until its marker
 * file is deleted.
 *
 * <p>Threading: thread-safe. A dedicated thread opens and reopens the database.
 */
final class DatabaseSupervisor {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseSupervisor.class);

    /** How often the database is polled for a write failure. Nothing else reports the failures of background writes. */
    private static final long WATCH_MILLIS = 1_000;

    /** How long the database must stay open before the reopening backoff is reset. */
    private static final long BACKOFF_RESET_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * The free bytes, beyond the disk reserve, that opening needs. It may rewrite the last block, and write a manifest
     * and other small records.
     */
    private static final long FREE_BYTES_TO_OPEN = 1 << 20;

    private final Path directory;
    private final Options options;
    private final boolean authenticates;
    private final EmbeddedNode.BeforeWrites beforeWrites;
    private final DiskProbe probe;
    private final ScheduledThreadPoolExecutor thread;
    private final CompletableFuture<BlockDb> firstOpening = new CompletableFuture<>();

    /** The open database; null while there is none. */
    private volatile @Nullable BlockDb db;

    /** Why the database is closed or read-only; empty if it accepts writes. */
    private volatile String failureReason = "the database is being opened";

    /** Whether the database was opened read-only as a fallback, so that opening it for writing must be retried. */
    private volatile boolean retryWritable;

    private final AtomicLong openings = new AtomicLong();
    private volatile String ledgerId = "";
    private volatile boolean stopped;
    private volatile boolean lockLost;

    /** Whether an attempt to reopen the database is scheduled or running. */
    private final AtomicBoolean reopenScheduled = new AtomicBoolean();

    /**
     * The delay between attempts to reopen. This field and the following ones are confined to the supervisor's thread.
     */
    private final ReopenBackoff backoff = new ReopenBackoff();

    private long openedNanos = System.nanoTime();

    /** The {@code System.nanoTime()} before which the database is not reopened. */
    private long notBeforeNanos = openedNanos;

    /**
     * Creates a supervisor without opening the database.
     *
     * @param authenticates whether the server authenticates its clients
     */
    DatabaseSupervisor(Path directory, Options options, boolean authenticates, EmbeddedNode.BeforeWrites beforeWrites) {
        this.authenticates = authenticates;
        this.beforeWrites = beforeWrites;
        this.directory = directory;
        this.options = options.withOpeningCancelled(() -> stopped);
        this.probe = new DiskProbe(
                options.environment().fileSystem(), directory, options.diskReserve() + FREE_BYTES_TO_OPEN);
        this.thread = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("blockdb-supervisor"));
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** Starts opening the database in the background. */
    @SuppressWarnings("FutureReturnValueIgnored") // The task throws nothing, and ends with the thread.
    void start() {
        thread.execute(this::openFirst);
        thread.scheduleWithFixedDelay(this::reopenIfFailed, WATCH_MILLIS, WATCH_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Waits until the database is open, for writing or read-only.
     *
     * @throws IOException if the database cannot be opened, and waiting does not help
     */
    void awaitOpen() throws IOException {
        boolean interrupted = false;
        try {
            for (; ; ) {
                try {
                    firstOpening.get();
                    return;
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException cause) {
                throw cause;
            }
            throw new IllegalStateException("the database could not be opened", e.getCause());
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Returns a future that completes when the first attempt to open the database has ended. */
    CompletableFuture<?> opened() {
        return firstOpening.copy();
    }

    /** Returns the open database, or null while there is none. */
    @Nullable
    BlockDb currentDatabase() {
        return db;
    }

    /** Returns why the database is closed or read-only, or an empty string if it accepts writes. */
    String failureReason() {
        return failureReason;
    }

    /**
     * Returns a counter that is incremented each time the database is opened, and each time it is closed after a
     * failure.
     */
    long openings() {
        return openings.get();
    }

    /** Returns the ledger's ID in hex, or an empty string before the database was first opened. */
    String ledgerId() {
        return ledgerId;
    }

    /**
     * Returns whether the database was closed permanently because it lost its directory lock, so that another process
     * may be writing there.
     */
    boolean hasLostLock() {
        return lockLost;
    }

    boolean isStopped() {
        return stopped;
    }

    private void openFirst() {
        try {
            BlockDb opened = open();
            firstOpening.complete(opened);
            if (retryWritable) {
                scheduleOpen(backoff.next());
            }
        } catch (IOException | RuntimeException | Error e) {
            failureReason = "the database cannot be opened: " + FileErrorText.text(e);
            firstOpening.completeExceptionally(e);
        }
    }

    /**
     * Opens the database for writing, or read-only if that fails.
     *
     * @throws IOException if both attempts fail, or the directory has no database that can be served
     */
    private BlockDb open() throws IOException {
        try {
            // When reopening, never create: a database that has vanished must not be replaced by an empty one.
            BlockDb opened = BlockDb.open(directory, ledgerId.isEmpty() ? options : options.withCreateIfMissing(false));
            try {
                beforeWrites.run();
            } catch (IOException e) {
                try (opened) {
                    throw e;
                }
            }
            opened.shard().reportAuthentication(authenticates);
            retryWritable = false;
            publish(opened, "");
            return opened;
        } catch (NotADatabaseException
                | NoDatabaseException
                | DatabaseInUseException
                | UnsupportedFormatException
                | OpeningCancelledException rejected) {
            throw rejected;
        } catch (CorruptionException corruption) {
            LOG.error("{} is corrupt and is served read-only: {}", directory, corruption.getMessage());
            return openForReading(
                    false,
                    corruption,
                    "the ledger is damaged: " + corruption.getMessage()
                            + "; stop the server, and see 'blockdb-cli verify' and 'restore'");
        } catch (IOException failed) {
            LOG.error("{} cannot be opened for writing: {}", directory, FileErrorText.text(failed));
            return openForReading(
                    true,
                    failed,
                    "the database cannot be opened for writing (retrying): " + FileErrorText.text(failed));
        }
    }

    private BlockDb openForReading(boolean again, IOException cause, String why) throws IOException {
        try {
            BlockDb opened = BlockDb.open(directory, options.withReadOnly(true).withCreateIfMissing(false));
            retryWritable = again;
            publish(opened, why);
            return opened;
        } catch (IOException | RuntimeException e) {
            cause.addSuppressed(e);
            throw cause;
        }
    }

    private void publish(BlockDb opened, String why) {
        long now = System.nanoTime();
        if (now - openedNanos > BACKOFF_RESET_NANOS) {
            backoff.reset();
        }
        openedNanos = now;
        notBeforeNanos = now + TimeUnit.MILLISECONDS.toNanos(backoff.next());
        LedgerId id = opened.engine().ledgerId();
        ledgerId = id == null ? "" : id.toString();
        failureReason = why;
        openings.incrementAndGet();
        db = opened;
    }

    /** Schedules a reopening if a write to the database has failed. Call this after any failure. */
    void reopenIfFailed() {
        BlockDb current = db;
        if (current != null && current.engine().writeFailure() != null && !stopped) {
            scheduleOpen(0);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The task logs its own failures.
    private void scheduleOpen(long millis) {
        if (!reopenScheduled.compareAndSet(false, true)) {
            return;
        }
        try {
            thread.schedule(this::openAgain, millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("the database will not be reopened: the server is shutting down");
        }
    }

    private void openAgain() {
        long wait = tryToOpen();
        reopenScheduled.set(false);
        if (wait >= 0) {
            scheduleOpen(wait);
        }
    }

    /** Reopens the database if necessary. Returns the milliseconds until the next attempt, or -1 if none is needed. */
    private long tryToOpen() {
        BlockDb current = db;
        Throwable failure = current == null ? null : current.engine().writeFailure();
        if (stopped || lockLost || (current != null && failure == null && !retryWritable)) {
            return -1;
        }
        if (failure instanceof LockLostException) {
            // Close permanently: reads could be stale, and only the operator can tell whether the directory now holds
            // an older copy.
            LOG.error("{}", failure.getMessage());
            lockLost = true;
            closeFailed(current, String.valueOf(failure.getMessage()));
            return -1;
        }
        long early = notBeforeNanos - System.nanoTime();
        if (early > 0) {
            return 1 + TimeUnit.NANOSECONDS.toMillis(early);
        }
        if (failure != null) {
            LOG.error("{} rejects writes after a write failure, and will be reopened", directory, failure);
        }
        try {
            if (failure == null && current != null && isRestoredToThePast()) {
                // Opening for writing would be rejected again, and closing would interrupt the readers.
                return WATCH_MILLIS;
            }
            probe.check();
            closeFailed(current, "the database is being opened again after a failed write");
            open();
            LOG.info(
                    "{} was opened again{}",
                    directory,
                    failureReason.isEmpty() ? " and takes writes" : ": " + failureReason);
            return retryWritable ? backoff.next() : -1;
        } catch (IOException | RuntimeException e) {
            long wait = backoff.next();
            LOG.warn("{} cannot be reopened yet; retrying in {} ms: {}", directory, wait, FileErrorText.text(e));
            failureReason = "the database rejects writes until it can be reopened (retrying): " + FileErrorText.text(e);
            return wait;
        }
    }

    private boolean isRestoredToThePast() throws IOException {
        return !DataDirectory.refusalOfPast(options.environment().fileSystem(), directory)
                .isEmpty();
    }

    /**
     * Closes a database that no longer accepts writes. A failure to close is only logged, because it may just repeat
     * the original write failure.
     */
    private void closeFailed(@Nullable BlockDb current, String why) {
        if (current == null) {
            return;
        }
        failureReason = why;
        db = null;
        openings.incrementAndGet();
        try {
            current.close();
        } catch (IOException | RuntimeException e) {
            LOG.warn("{} was closed after a failure: {}", directory, FileErrorText.text(e));
        }
    }

    /** Closes the database permanently, and cancels any opening that is in progress. */
    void close() throws IOException {
        stopped = true;
        thread.shutdown();
        boolean interrupted = false;
        for (boolean ended = false; !ended; ) {
            try {
                ended = thread.awaitTermination(1, TimeUnit.DAYS);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        firstOpening.completeExceptionally(new UnavailableException("the server is stopping"));
        BlockDb current = db;
        if (current != null) {
            current.close();
        }
    }
}
