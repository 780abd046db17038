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
 * Opens a database, and opens it again after a write or sync of its ledger has failed, or if its index is damaged.
 *
 * <ol>
 *   <li>The database stays open for reading until the disk accepts writes again. {@link DiskProbe} checks that at once,
 *       and then at growing intervals.
 *   <li>The database is closed and opened. Until the end of the ledger is checked and indexed, nothing can be read.
 *   <li>If the database cannot be opened for writing, it is opened read-only, and these steps are repeated.
 * </ol>
 *
 * <p>A damaged ledger is opened read-only and stays so, because only a person can repair it. A database that has lost
 * its lock is closed, and stays so. A database that was restored to the past stays open for reading until its mark is
 * deleted.
 *
 * <p>Threading: a thread of its own opens and closes the database. All methods may be called from any thread.
 */
final class DatabaseSupervisor {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseSupervisor.class);

    /**
     * How often to check whether the database still accepts writes. Failures in the background are not reported
     * otherwise.
     */
    private static final long WATCH_MILLIS = 1_000;

    /** A database that fails again within this time is not opened again at once. */
    private static final long STEADY_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Free space that opening needs: it may write the last block again, a manifest and records. */
    private static final long ROOM_TO_OPEN = 1 << 20;

    private final Path directory;
    private final Options options;
    private final boolean authenticates;
    private final DiskProbe probe;
    private final ScheduledThreadPoolExecutor thread;
    private final CompletableFuture<BlockDb> first = new CompletableFuture<>();

    /** The open database; null while there is none. */
    private volatile @Nullable BlockDb db;

    /** Why there is no database, or only a read-only one; empty if it accepts writes. */
    private volatile String trouble = "the database is being opened";

    /** Whether the database was opened read-only, and opening it for writing must be tried again. */
    private volatile boolean retry;

    private final AtomicLong openings = new AtomicLong();
    private volatile String ledgerId = "";
    private volatile boolean stopped;
    private volatile boolean lockLost;

    /** Whether another attempt to open the database is scheduled. */
    private final AtomicBoolean asked = new AtomicBoolean();

    /** Only the supervisor's thread uses this and the following fields. */
    private final ReopenBackoff backoff = new ReopenBackoff();

    private long openedNanos = System.nanoTime();

    /** The database is not opened again before this time. */
    private long notBeforeNanos = openedNanos;

    /** @param authenticates whether the server does */
    DatabaseSupervisor(Path directory, Options options, boolean authenticates) {
        this.authenticates = authenticates;
        this.directory = directory;
        this.options = options.withOpeningCancelled(() -> stopped);
        this.probe = new DiskProbe(options.environment().fileSystem(), directory, options.diskReserve() + ROOM_TO_OPEN);
        this.thread = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("blockdb-supervisor"));
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** Starts to open the database, and returns at once. */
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
                    first.get();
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

    /** Completes when the first attempt to open the database has ended. */
    CompletableFuture<?> opened() {
        return first.copy();
    }

    /** The database that is open, or null. */
    @Nullable
    BlockDb currentDatabase() {
        return db;
    }

    /** Why there is no database, or only a read-only one; empty if it accepts writes. */
    String failureReason() {
        return trouble;
    }

    /** How often the database was opened, plus how often it was closed to be opened again. */
    long openings() {
        return openings.get();
    }

    /** Id of the ledger in hex, empty before the database was opened once. */
    String ledgerId() {
        return ledgerId;
    }

    /** Whether the database was closed for good, because its directory may have another writer. */
    boolean hasLostLock() {
        return lockLost;
    }

    boolean isStopped() {
        return stopped;
    }

    private void openFirst() {
        try {
            BlockDb opened = open();
            first.complete(opened);
            if (retry) {
                scheduleOpen(backoff.next());
            }
        } catch (IOException | RuntimeException | Error e) {
            trouble = "the database cannot be opened: " + FileErrorText.text(e);
            first.completeExceptionally(e);
        }
    }

    /**
     * Opens the database for writing, or read-only if that fails.
     *
     * @throws IOException if both fail, or there is no database that can be served
     */
    private BlockDb open() throws IOException {
        try {
            // A database that has vanished under a running server must not become an empty one.
            BlockDb opened = BlockDb.open(directory, ledgerId.isEmpty() ? options : options.withCreateIfMissing(false));
            opened.shard().reportAuthentication(authenticates);
            retry = false;
            publish(opened, "");
            return opened;
        } catch (NotADatabaseException
                | NoDatabaseException
                | DatabaseInUseException
                | UnsupportedFormatException
                | OpeningCancelledException refused) {
            throw refused;
        } catch (CorruptionException damaged) {
            LOG.error("{} is corrupt and is served read-only: {}", directory, damaged.getMessage());
            return openForReading(
                    false,
                    damaged,
                    "the ledger is damaged: " + damaged.getMessage()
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
            retry = again;
            publish(opened, why);
            return opened;
        } catch (IOException | RuntimeException e) {
            cause.addSuppressed(e);
            throw cause;
        }
    }

    private void publish(BlockDb opened, String why) {
        long now = System.nanoTime();
        if (now - openedNanos > STEADY_NANOS) {
            backoff.reset();
        }
        openedNanos = now;
        notBeforeNanos = now + TimeUnit.MILLISECONDS.toNanos(backoff.next());
        LedgerId id = opened.engine().ledgerId();
        ledgerId = id == null ? "" : id.toString();
        trouble = why;
        openings.incrementAndGet();
        db = opened;
    }

    /** Opens the database again if a write has failed. Call this after any failure. */
    void reopenIfFailed() {
        BlockDb held = db;
        if (held != null && held.engine().writeFailure() != null && !stopped) {
            scheduleOpen(0);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The task logs its own failures.
    private void scheduleOpen(long millis) {
        if (!asked.compareAndSet(false, true)) {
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
        asked.set(false);
        if (wait >= 0) {
            scheduleOpen(wait);
        }
    }

    /**
     * Opens the database again if necessary. Returns the milliseconds until the next attempt, or -1 if none is needed.
     */
    private long tryToOpen() {
        BlockDb held = db;
        Throwable failure = held == null ? null : held.engine().writeFailure();
        if (stopped || lockLost || (held != null && failure == null && !retry)) {
            return -1;
        }
        if (failure instanceof LockLostException) {
            // Reads would be stale. Only the operator knows whether the directory now holds an older copy.
            LOG.error("{}", failure.getMessage());
            lockLost = true;
            closeFailed(held, String.valueOf(failure.getMessage()));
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
            if (failure == null && held != null && isRestoredToThePast()) {
                // Opening for writing would be refused again, and closing would interrupt the readers.
                return WATCH_MILLIS;
            }
            probe.check();
            closeFailed(held, "the database is being opened again after a failed write");
            open();
            LOG.info("{} was opened again{}", directory, trouble.isEmpty() ? " and takes writes" : ": " + trouble);
            return retry ? backoff.next() : -1;
        } catch (IOException | RuntimeException e) {
            long wait = backoff.next();
            LOG.warn("{} cannot be reopened yet; retrying in {} ms: {}", directory, wait, FileErrorText.text(e));
            trouble = "the database rejects writes until it can be reopened (retrying): " + FileErrorText.text(e);
            return wait;
        }
    }

    private boolean isRestoredToThePast() throws IOException {
        return !DataDirectory.refusalOfPast(options.environment().fileSystem(), directory)
                .isEmpty();
    }

    /** Closes the database that accepts no more writes. Closing may report the same failure again. */
    private void closeFailed(@Nullable BlockDb held, String why) {
        if (held == null) {
            return;
        }
        trouble = why;
        db = null;
        openings.incrementAndGet();
        try {
            held.close();
        } catch (IOException | RuntimeException e) {
            LOG.warn("{} was closed after a failure: {}", directory, FileErrorText.text(e));
        }
    }

    /** Closes the database for good, and cancels an opening that is under way. */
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
        first.completeExceptionally(new UnavailableException("the server is stopping"));
        BlockDb held = db;
        if (held != null) {
            held.close();
        }
    }
}
