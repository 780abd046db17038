package io.blockdb.db.stateproofs;

import io.blockdb.base.ByteWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.WritableFile;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.proof.StateSearch.Leaf;
import io.blockdb.proof.StateTree;
import io.blockdb.proof.StateTree.Span;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the sorted runs that the merge schedule ({@link StateTree#schedule}) prescribes, by k-way merges of existing
 * runs and new records. It never looks up a key or modifies a run. A wrong root would stay in the ledger for ever, so
 * each new run is read back and rehashed, and its checksum is compared with the sum of its inputs.
 *
 * <p>Threading: one thread at a time. Large merges start before they are due, each in its own thread. Any thread may
 * call {@link #stop}.
 */
final class RunMerger {
    private static final Logger LOG = LoggerFactory.getLogger(RunMerger.class);

    /** The number of entries from which a run is large. A large run is always stored in a file. */
    static final int LARGE = 65_536;

    /** The approximate stored size of a record without its position, in bytes. */
    private static final int RECORD_BYTES = 38;

    /** A merge rechecks the free disk space each time it has written this many bytes. */
    private static final long SPACE_CHECK_BYTES = 1 << 20;

    private final RunFiles files;
    private final LongSupplier memoryBytes;
    private final SpaceLimit freeSpace;
    private final boolean tentative;

    /** The background merges that started before their run was due, by span. A failed merge completes with null. */
    private final Map<Span, CompletableFuture<@Nullable SortedRun>> earlyMerges = new HashMap<>();

    private final MergeProgress progress = new MergeProgress();

    private volatile boolean stopped;

    /** Supplies the number of bytes of disk space that merges may still use. */
    @FunctionalInterface
    interface SpaceLimit {
        long bytes() throws IOException;
    }

    /** A merge input. It yields records in ascending order of position, and then null. */
    @FunctionalInterface
    private interface Source {
        @Nullable
        Leaf next() throws IOException;
    }

    /**
     * Creates a merger for the runs of one table.
     *
     * @param memoryBytes supplies the size of the largest run that may stay in memory
     * @param tentative skips the read-back and allows vectorised hashing. Only for a caller that compares the runs with
     *     known roots, discards them, and repeats its work without this flag before it reports a mismatch
     */
    RunMerger(RunFiles files, LongSupplier memoryBytes, SpaceLimit freeSpace, boolean tentative) {
        this.tentative = tentative;
        this.files = files;
        this.memoryBytes = memoryBytes;
        this.freeSpace = freeSpace;
    }

    /**
     * Returns the runs that the schedule prescribes after more entries are appended to a table. The caller must release
     * them, and keeps its references to the old runs.
     *
     * @param added the records of the new entries, in ledger order
     * @param reusable other runs of this table, which are reused if their span matches
     */
    List<SortedRun> grow(RunSet old, List<Leaf> added, List<SortedRun> reusable) throws IOException {
        long entries = old.entries() + added.size();
        List<SortedRun> runs = make(StateTree.schedule(entries), old, added, reusable);
        assert runs.stream().map(SortedRun::span).toList().equals(StateTree.schedule(entries))
                : runs + " do not follow the schedule for " + entries + " entries";
        beginEarly(runs, entries);
        progress.forgetDue(entries);
        return runs;
    }

    /**
     * Adds entries like {@link #grow}, but builds no run of more than {@link #LARGE} entries. The result does not
     * follow the schedule until the next {@code grow}. That call merges many runs at once, so each record is hashed
     * less often.
     */
    List<SortedRun> append(RunSet old, List<Leaf> added, List<SortedRun> reusable) throws IOException {
        long entries = old.entries() + added.size();
        List<Span> spans = new ArrayList<>();
        old.runs().stream()
                .map(SortedRun::span)
                .filter(span -> span.size() >= LARGE)
                .forEach(spans::add);
        for (long first = old.entries() / LARGE * LARGE; first + LARGE <= entries; first += LARGE) {
            spans.add(new Span(first, first + LARGE));
        }
        StateTree.schedule(entries).stream().filter(span -> span.size() < LARGE).forEach(spans::add);
        return make(spans, old, added, reusable);
    }

    private List<SortedRun> make(List<Span> spans, RunSet old, List<Leaf> added, List<SortedRun> reusable)
            throws IOException {
        long before = old.entries();
        List<SortedRun> runs = new ArrayList<>();
        try {
            for (Span span : spans) {
                SortedRun run = existing(span, old.runs());
                run = run != null ? run : existing(span, reusable);
                run = run != null ? run : awaitEarlyMerge(span);
                if (run == null) {
                    int from = (int) Math.max(0, span.first() - before);
                    int to = (int) Math.max(0, span.end() - before);
                    run = merge(span, within(span, old.runs()), added.subList(from, to));
                }
                runs.add(run);
            }
        } catch (IOException | RuntimeException | Error e) {
            runs.forEach(SortedRun::release);
            throw e;
        }
        return List.copyOf(runs);
    }

    private static @Nullable SortedRun existing(Span span, List<SortedRun> runs) {
        return runs.stream()
                .filter(run -> run.span().equals(span))
                .findAny()
                .map(SortedRun::retain)
                .orElse(null);
    }

    private static List<SortedRun> within(Span span, List<SortedRun> runs) {
        return runs.stream()
                .filter(run -> run.span().first() >= span.first() && run.span().end() <= span.end())
                .toList();
    }

    private @Nullable SortedRun awaitEarlyMerge(Span span) {
        CompletableFuture<@Nullable SortedRun> merge = earlyMerges.remove(span);
        return merge == null ? null : merge.join();
    }

    /**
     * Starts a background merge for each run of more than {@link #LARGE} entries whose entries all exist, but which is
     * not due yet. Such a run is due once the table has grown by a further sixteenth of the run's size.
     */
    private void beginEarly(List<SortedRun> runs, long entries) {
        earlyMerges.entrySet().removeIf(merge -> {
            // If many entries are added at once, the schedule can skip a run that was merged early. Discard it.
            boolean passed = MergeProgress.dueAt(merge.getKey()) <= entries
                    && merge.getValue().isDone();
            if (passed) {
                release(merge.getValue());
            }
            return passed;
        });
        for (Span span : MergeProgress.newestSpans(entries)) {
            if (entries < MergeProgress.dueAt(span) && !earlyMerges.containsKey(span)) {
                List<SortedRun> inputs = within(span, runs);
                CompletableFuture<@Nullable SortedRun> result = new CompletableFuture<>();
                Thread thread = new Thread(() -> mergeEarly(span, inputs, result), "blockdb-state-merge");
                thread.setDaemon(true);
                inputs.forEach(SortedRun::retain);
                thread.start();
                earlyMerges.put(span, result);
            }
        }
    }

    /**
     * Returns the seconds of work by which the large merges lag behind the writers ({@link MergeProgress#lateSeconds}).
     * Thread-safe.
     */
    double lateSeconds(long merged, long written) {
        return progress.lateSeconds(merged, written, MergeProgress.now());
    }

    private void mergeEarly(Span span, List<SortedRun> inputs, CompletableFuture<@Nullable SortedRun> result) {
        SortedRun run = null;
        try {
            run = merge(span, inputs, List.of());
        } catch (IOException | RuntimeException e) {
            LOG.debug("the merge of {} is tried again when it is due: {}", span, e.toString());
        } finally {
            inputs.forEach(SortedRun::release);
            result.complete(run);
        }
    }

    private SortedRun merge(Span span, List<SortedRun> inputs, List<Leaf> added) throws IOException {
        progress.report(span, 0, MergeProgress.now());
        try {
            return writeAndCheck(span, inputs, added);
        } finally {
            progress.report(span, 1, MergeProgress.now());
        }
    }

    /**
     * Records the progress of a merge, or throws a {@link CancellationException} after {@link #stop}.
     *
     * @param done the completed fraction, from 0 to 1. Writing the run and checking it count as one half each
     */
    private void reportUnlessStopped(Span span, double done) {
        checkRunning();
        progress.report(span, done, MergeProgress.now());
    }

    private SortedRun writeAndCheck(Span span, List<SortedRun> inputs, List<Leaf> added) throws IOException {
        Iterator<Leaf> fresh = RecordSorter.sorted(added).iterator();
        List<Source> sources = new ArrayList<>(List.of(() -> fresh.hasNext() ? fresh.next() : null));
        long sum = 0;
        long bytes = 0;
        for (Leaf record : added) {
            bytes += record.position().length + RECORD_BYTES;
        }
        for (SortedRun input : inputs) {
            sum += input.head().sum();
            bytes += input.head().bytes();
            sources.add(RunReader.ofAll(input)::next);
        }
        SortedRun run = span.size() < LARGE && bytes <= memoryBytes.getAsLong() && SortedRun.fitsInMemory(bytes)
                ? inMemory(span, sources, (int) bytes)
                : inFile(span, sources, bytes);
        try {
            if (!run.span().equals(span) || !hasSum(added, run.head().sum() - sum)) {
                throw new CorruptRunException(run + " does not have the records of its inputs", null);
            }
            if (!tentative) {
                RunReader.check(
                        run,
                        offset -> reportUnlessStopped(
                                span, 0.5 + 0.5 * offset / run.head().bytes()));
            }
            return run;
        } catch (IOException | RuntimeException | Error e) {
            run.release();
            throw e;
        }
    }

    /**
     * Returns whether the records have this checksum. A mismatch from vectorised hashing counts only if the JDK's
     * SHA-256 confirms it.
     */
    private static boolean hasSum(List<Leaf> records, long sum) {
        return GroupHashes.sumOf(records, true) == sum || GroupHashes.sumOf(records, false) == sum;
    }

    private SortedRun inMemory(Span span, List<Source> sources, int bytes) throws IOException {
        ByteWriter all = new ByteWriter(bytes);
        SortedRun.Head head = write(span, sources, (offset, part, length) -> all.bytes(part, 0, length));
        return SortedRun.inMemory(head, all.toBytes());
    }

    private SortedRun inFile(Span span, List<Source> sources, long bytes) throws IOException {
        FileSystem fileSystem = files.files();
        Path path = files.newFile();
        requireFreeSpace(path, bytes);
        try {
            SortedRun.Head head;
            try (WritableFile file = files.create(path)) {
                head = write(span, sources, (offset, part, length) -> {
                    reportUnlessStopped(span, 0.5 * Math.min(bytes, offset + length) / bytes);
                    // Recheck the free space, because other writers use the disk during a large merge.
                    if (offset / SPACE_CHECK_BYTES != (offset + length) / SPACE_CHECK_BYTES) {
                        requireFreeSpace(path, Math.max(length, bytes - offset));
                    }
                    file.write(offset, part, 0, length);
                });
                file.sync();
            }
            return SortedRun.inFile(head, fileSystem, path);
        } catch (IOException | RuntimeException | Error e) {
            try {
                fileSystem.delete(path);
            } catch (IOException left) {
                e.addSuppressed(left);
            }
            throw e;
        }
    }

    private void requireFreeSpace(Path path, long bytes) throws IOException {
        long free = freeSpace.bytes();
        if (free < bytes) {
            throw new DiskFullException(
                    "a merge needs " + bytes + " bytes for " + path + ", and " + free + " are free: free some space");
        }
    }

    private SortedRun.Head write(Span span, List<Source> sources, RunWriter.Sink sink) throws IOException {
        record Next(Leaf record, Source source) {}
        PriorityQueue<Next> queue = new PriorityQueue<>((a, b) -> RecordSorter.BY_POSITION.compare(a.record, b.record));
        for (Source source : sources) {
            Leaf first = source.next();
            if (first != null) {
                queue.add(new Next(first, source));
            }
        }
        RunWriter writer = new RunWriter(sink, tentative);
        for (Next least; (least = queue.poll()) != null; ) {
            writer.add(least.record);
            Leaf record = least.source.next();
            if (record != null) {
                queue.add(new Next(record, least.source));
            }
        }
        return writer.finish(span.first());
    }

    /**
     * Checks for cancellation.
     *
     * @throws CancellationException after {@link #stop}
     */
    void checkRunning() {
        if (stopped) {
            throw new CancellationException("the table is no longer proved, or the database was closed");
        }
    }

    /** Cancels the running merges, without waiting for them. */
    void stop() {
        stopped = true;
    }

    /** Waits for the background merges to end, and deletes their results. */
    void discardEarly() {
        earlyMerges.values().forEach(RunMerger::release);
        earlyMerges.clear();
    }

    private static void release(CompletableFuture<@Nullable SortedRun> merge) {
        SortedRun run = merge.join();
        if (run != null) {
            run.release();
        }
    }
}
