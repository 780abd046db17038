package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.compaction.Compaction;
import io.blockdb.compaction.CompactionBacklog;
import io.blockdb.compaction.CompactionJob;
import io.blockdb.compaction.CompactionPicker;
import io.blockdb.db.Options;
import io.blockdb.db.Timings;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.FileSystem;
import io.blockdb.manifest.ExpiryIndex;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SharedSstable;
import io.blockdb.sstable.SstableEntries;
import io.blockdb.sstable.SstableOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Picks and runs compactions, one at a time, concurrently with the flushes of {@link IndexMaintenance}. It never writes
 * the manifest: it hands each result to the maintenance thread, and waits until that thread has applied it to the
 * current version. Flushes only add newer files to level 0, so the inputs of a compaction stay valid meanwhile.
 *
 * <p>Threading: the background task ({@link #duty}) must not run on the maintenance thread. Any thread may call the
 * non-private methods.
 */
final class CompactionWorker {
    private static final Logger LOG = LoggerFactory.getLogger(CompactionWorker.class);

    private static final Duration FIRST_PAUSE = Duration.ofMillis(10);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(30);

    /**
     * The interval at which a compaction that lacks disk space checks again. The check is one cheap call, and the
     * health status recovers as soon as it succeeds.
     */
    private static final Duration SPACE_CHECK_INTERVAL = Duration.ofMillis(250);

    private final FileSystem fileSystem;
    private final Path directory;
    private final LsmIndex index;
    private final Owner owner;
    private final long diskReserve;
    private final Timings timings;
    private final CompactionPicker picker;
    private final CompactionJob job;
    private final Duty duty;
    private final AtomicLong compactions = new AtomicLong();

    /** The compaction that has begun and is not in the current version yet, or null. */
    @GuardedBy("this")
    private @Nullable Compaction running;

    @GuardedBy("this")
    private double progress;

    /** The component that writes the manifest and allocates file numbers: {@link IndexMaintenance}. */
    interface Owner {
        long newFileNumber();

        /**
         * Applies a change to the current version on the maintenance thread, and waits until the new version is visible
         * to readers.
         *
         * @throws CancellationException if maintenance has stopped. The change was then not applied
         */
        void apply(UnaryOperator<IndexVersion> change) throws IOException;

        /**
         * Stops the index's background tasks and makes the database read-only, after a failure that must not be
         * retried.
         */
        void end(Throwable cause);
    }

    CompactionWorker(FileSystem fileSystem, DataDirectory directory, Options options, LsmIndex index, Owner owner) {
        this.fileSystem = fileSystem;
        this.directory = directory.index();
        this.index = index;
        this.owner = owner;
        this.diskReserve = options.diskReserve();
        this.timings = options.timings();
        this.picker = new CompactionPicker(index.compactionOptions());
        this.job = new CompactionJob(
                fileSystem,
                directory.root(),
                index.compactionOptions(),
                SstableOptions::ofLevel,
                owner::newFileNumber,
                this::reportProgress);
        this.duty = new Duty("compaction", "compacting the index", this::step)
                .retryAfter(FIRST_PAUSE, PAUSE_MAX)
                .behind("bytes", () -> debt(version()))
                .whenFailing(cause -> index.setCompactionBlocked(true))
                .stoppedByOwner();
    }

    Duty duty() {
        return duty;
    }

    private IndexVersion version() {
        return index.state().tables().version();
    }

    private StepResult step() throws IOException {
        try {
            return index.damage() == null ? compactSome() : StepResult.DONE;
        } catch (CorruptionException | UnsupportedFormatException e) {
            index.noteDamage(e);
        } catch (CancellationException e) {
            LOG.debug("a compaction was cancelled because the database is being closed");
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } catch (OutOfMemoryError retried) {
            throw retried;
        } catch (RuntimeException | Error e) {
            owner.end(e);
            throw e;
        }
        return StepResult.DONE;
    }

    private StepResult compactSome() throws IOException {
        IndexVersion version = version();
        Compaction compaction = picker.pick(version);
        if (compaction == null && isReadOften(version)) {
            compaction = picker.pickLevel0(version);
        }
        if (compaction == null) {
            return version.expiries() == null ? findExpiries() : StepResult.DONE;
        }
        if (compaction.isTrivialMove()) {
            commit(compaction, compaction.moved());
        } else {
            String shortage = shortageFor(compaction);
            if (shortage != null) {
                return StepResult.paused(shortage).nextIn(SPACE_CHECK_INTERVAL);
            }
            compact(compaction);
        }
        if (duty.failure() != null) {
            index.setCompactionBlocked(false);
        }
        return StepResult.MORE;
    }

    private boolean isReadOften(IndexVersion version) {
        LiveSstables live = index.state().tables();
        return live.version() == version && live.isReadOften();
    }

    /**
     * Returns a message if the disk is too full for a compaction, and otherwise null. A compaction needs space for its
     * output, and as much again for the writes that arrive meanwhile, which would otherwise be rejected until the
     * inputs are deleted. Postponing a compaction loses nothing.
     */
    private @Nullable String shortageFor(Compaction compaction) throws IOException {
        long needed = 2 * compaction.inputBytes() + index.unflushedBytes() + diskReserve;
        long usable = fileSystem.usableSpace(directory, needed);
        boolean hasSpace = usable >= needed;
        index.setCompactionBlocked(!hasSpace || duty.keepsFailing());
        return hasSpace
                ? null
                : "too little disk space: " + usable + " bytes are free, " + needed
                        + " are needed; reads become slower until there is more";
    }

    private void compact(Compaction compaction) throws IOException {
        long begin = timings.now();
        if (!version().allowsCodedSstables()) {
            owner.apply(IndexVersion::allowingCodedSstables);
        }
        List<SstableInfo> outputs = List.of();
        setRunning(compaction);
        try {
            outputs = merge(compaction);
            commit(compaction, outputs);
        } catch (CancellationException e) {
            // Delete the outputs only after a cancellation. After any other failure, a manifest on disk may list them.
            outputs.forEach(file -> index.sstables().deleteFile(file.fileNumber()));
            throw e;
        } finally {
            setRunning(null);
        }
        timings.record(Timings.Stage.COMPACTION, begin);
    }

    private List<SstableInfo> merge(Compaction compaction) throws IOException {
        List<EntryCursor> cursors = new ArrayList<>();
        List<SharedSstable> opened = new ArrayList<>();
        try {
            for (SstableInfo input : compaction.inputs()) {
                SharedSstable shared = index.acquire(input);
                opened.add(shared);
                cursors.add(shared.table().cursorForCopying());
            }
            return job.run(compaction, cursors, index.compression().newCoder(compaction.inputEntries()));
        } finally {
            opened.forEach(SharedSstable::close);
        }
    }

    private void commit(Compaction compaction, List<SstableInfo> outputs) throws IOException {
        owner.apply(current -> {
            setRunning(null); // From now on, compute the backlog from the new version alone.
            return compaction.applyTo(current, outputs);
        });
        compactions.incrementAndGet();
    }

    private synchronized void setRunning(@Nullable Compaction compaction) {
        running = compaction;
        progress = 0;
    }

    /**
     * Publishes the progress of the running merge, which calls this between entries. Returns whether the merge must
     * stop.
     */
    private synchronized boolean reportProgress() {
        duty.progress();
        progress = job.progress();
        reportBacklog();
        return duty.isCancelled();
    }

    /** Reports the current compaction backlog to the index, where it drives the write throttle. */
    synchronized void reportBacklog() {
        index.setCompactionBacklog(CompactionBacklog.of(index.compactionOptions(), version(), running, progress));
    }

    /**
     * Builds the {@link ExpiryIndex} for a manifest of format version 1, which lacks it, by reading all SSTables once.
     */
    private StepResult findExpiries() throws IOException {
        ExpiryIndex expiries = new ExpiryIndex();
        Set<SstableInfo> read = new HashSet<>();
        while (version().expiries() == null) {
            for (SstableInfo file : version().files()) {
                if (duty.isCancelled()) {
                    return StepResult.DONE;
                }
                if (read.add(file)) {
                    readExpiries(file, expiries);
                    duty.progress();
                }
            }
            // If a flush has added a file meanwhile, change nothing, and read that file in the next pass.
            owner.apply(current -> read.containsAll(current.files()) ? current.withExpiries(expiries) : current);
        }
        return StepResult.MORE;
    }

    private void readExpiries(SstableInfo file, ExpiryIndex expiries) throws IOException {
        try (SharedSstable shared = index.acquire(file);
                EntryCursor cursor = shared.table().cursor()) {
            for (boolean there = cursor.first(); there; there = cursor.next()) {
                long expiresAt = IndexValue.decode(cursor).expiresAt();
                if (expiresAt != 0) {
                    expiries.add(SstableEntries.table(cursor), cursor.sequence(), expiresAt);
                }
            }
        }
    }

    /** Returns the compaction debt of a version: the SSTable bytes that wait to be compacted. */
    long debt(IndexVersion version) {
        return Math.max(picker.compactionDebt(version), isReadOften(version) ? version.totalBytes(0) : 0);
    }

    long compactions() {
        return compactions.get();
    }
}
