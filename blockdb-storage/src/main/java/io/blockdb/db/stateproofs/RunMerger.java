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
 * Makes the runs that the schedule asks for. It only merges: it looks up no key, and changes no run. A false root stays
 * in the ledger for ever, so each new run is read back, hashed again, and compared with the sum of its inputs.
 *
 * <p>Threading: one thread at a time. Large merges begin early, each in a thread of its own. {@link #stop} may be
 * called from any thread.
 */
final class RunMerger {
    private static final Logger LOG = LoggerFactory.getLogger(RunMerger.class);

    /** Runs of this size and more always have a file. */
    static final int LARGE = 65_536;

    /** About the bytes of a record besides its position. */
    private static final int RECORD_BYTES = 38;

    /** A merge measures the free space again after this many bytes. */
    private static final long ROOM_CHECK_BYTES = 1 << 20;

    private final RunFiles files;
    private final LongSupplier memoryBytes;
    private final SpaceLimit freeSpace;
    private final boolean tentative;

    /** Merges that have begun before they are due. The result is null if one has failed. */
    private final Map<Span, CompletableFuture<@Nullable SortedRun>> earlyMerges = new HashMap<>();

    private final MergeProgress progress = new MergeProgress();

    private volatile boolean stopped;

    /** Tells how many bytes may be written. */
    @FunctionalInterface
    interface SpaceLimit {
        long bytes() throws IOException;
    }

    /** Gives sorted records, and then null. */
    @FunctionalInterface
    private interface Source {
        @Nullable
        Leaf next() throws IOException;
    }

    /**
     * @param memoryBytes a larger run gets a file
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
     * The runs of a table after more entries. The caller releases them, and still holds the old ones.
     *
     * @param added the records of the next entries, in the order of the ledger
     * @param reusable other runs of this table, which need not be made again
     */
    List<SortedRun> grow(RunSet old, List<Leaf> added, List<SortedRun> reusable) throws IOException {
        long entries = old.entries() + added.size();
        List<SortedRun> runs = make(StateTree.schedule(entries), old, added, reusable);
        beginEarly(runs, entries);
        progress.forgetDue(entries);
        return runs;
    }

    /**
     * Like {@link #grow}, but makes no run of more than {@link #LARGE} entries. The result does not follow the schedule
     * until it has grown again. That merges many runs at once, so each record is hashed less often.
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
                run = run != null ? run : finished(span);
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

    private @Nullable SortedRun finished(Span span) {
        CompletableFuture<@Nullable SortedRun> merge = earlyMerges.remove(span);
        return merge == null ? null : merge.join();
    }

    /** A large run is due a sixteenth of its size after its last entry. Its merge has that much time. */
    private void beginEarly(List<SortedRun> runs, long entries) {
        earlyMerges.entrySet().removeIf(merge -> {
            // A long step can pass a run without ever needing it.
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

    /** As {@link MergeProgress#lateSeconds}. Any thread may ask. */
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

    /** @param done from 0 to 1. Writing a run and checking it take about half of the time each */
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

    /** The JDK confirms a mismatch. */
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
        requireRoom(path, bytes);
        try {
            SortedRun.Head head;
            try (WritableFile file = files.create(path)) {
                head = write(span, sources, (offset, part, length) -> {
                    reportUnlessStopped(span, 0.5 * Math.min(bytes, offset + length) / bytes);
                    // Others write to the disk, too, while a large merge runs.
                    if (offset / ROOM_CHECK_BYTES != (offset + length) / ROOM_CHECK_BYTES) {
                        requireRoom(path, Math.max(length, bytes - offset));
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

    private void requireRoom(Path path, long bytes) throws IOException {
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

    /** @throws CancellationException after {@link #stop} */
    void checkRunning() {
        if (stopped) {
            throw new CancellationException("the table is no longer proved, or the database was closed");
        }
    }

    /** Makes the merges that are under way fail soon. */
    void stop() {
        stopped = true;
    }

    /** Waits for the early merges, and deletes their results. */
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
