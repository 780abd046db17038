package io.blockdb.db.find.execution;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.Options;
import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.TableEntry;
import io.blockdb.db.index.TableScanner;
import io.blockdb.db.rules.IndexesTable;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.stateproofs.StateAudit;
import io.blockdb.db.stateproofs.TableProvers;
import io.blockdb.db.totals.TotalsAudit;
import io.blockdb.db.verify.FieldIndexAudit;
import io.blockdb.db.verify.UniqueIndexAudit;
import io.blockdb.db.verify.Verifier;
import io.blockdb.io.SequenceSet;
import io.blockdb.manifest.ExpiryIndex.Span;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The phase of {@code verify} that checks that the secondary indexes match the ledger, and that the ledger obeys the
 * unique ones. It also runs the {@link StateAudit} and the {@link TotalsAudit}, which need the same open database.
 *
 * <p>Threading: not thread-safe. Each instance serves one verification.
 */
public final class FieldIndexVerifier {
    private static final Logger LOG = LoggerFactory.getLogger(FieldIndexVerifier.class);

    /**
     * The maximum number of attempts to compare an index with the ledger, if it keeps changing during the comparison.
     */
    private static final int ATTEMPTS = 10;

    /**
     * The total number of sequence ranges, across all indexes, into which the comparison is split. Each takes 40 bytes.
     */
    private static final int RANGES = 1 << 16;

    private static final int RANGES_OF_INDEX_MIN = 16;

    private final DataDirectory directory;
    private final LedgerState state;
    private final FieldIndexes indexes;
    private final Options options;
    private final Set<String> notes = new LinkedHashSet<>();

    /** The failure found in each index, keyed by the sequence of the entry that created the index. */
    private final Map<Long, Failure> found = new TreeMap<>();

    /**
     * For each index that differed from the ledger because of concurrent erasures, the sequence ranges to compare
     * again.
     */
    private final Map<Long, List<Span>> rangesToRecheck = new HashMap<>();

    public FieldIndexVerifier(DataDirectory directory, LedgerState state, FieldIndexes indexes, Options options) {
        this.directory = directory;
        this.state = state;
        this.indexes = indexes;
        this.options = options;
    }

    /** Opens a database for reading. The caller must close the returned state's index, and abandon its ledger. */
    @FunctionalInterface
    public interface StateOpener {
        LedgerState open(DataDirectory directory, Options options) throws IOException;
    }

    /** Verifies a database that is not open in this process, including its secondary indexes. */
    public static VerifyReport verifyClosed(
            Path directory, Options options, StateOpener reading, VerifyScope scope, VerifyProgress progress)
            throws IOException {
        AtomicBoolean declared = new AtomicBoolean();
        Verifier.IndexOpener opener = (data, with) -> {
            LedgerState opened = reading.open(data, with);
            declared.set(opened.index().isReadable() && opened.level() >= IndexesTable.LEVEL);
            return opened;
        };
        VerifyReport report = Verifier.closed(directory, options, opener, scope, progress, System::nanoTime);
        if (!report.valid() || !scope.isWhole() || !declared.get()) {
            return report;
        }
        try (DataDirectory data =
                DataDirectory.openBesideWriter(options.environment().fileSystem(), directory)) {
            LedgerState state = reading.open(data, options);
            try (FieldIndexes indexes = new FieldIndexes(data, options.withReadOnly(true), state)) {
                return new FieldIndexVerifier(data, state, indexes, options.withReadOnly(true))
                        .addTo(report, scope, null);
            } finally {
                state.index().close();
                state.ledger().abandon();
            }
        }
    }

    /**
     * Checks the secondary indexes, state proofs and totals, and returns the report extended by the results. Returns
     * the report unchanged if it already has failures, covers only part of the ledger, or the database is not fully
     * readable.
     *
     * @param provers the state provers of the open database; null if it is not open in this process
     */
    public VerifyReport addTo(VerifyReport report, VerifyScope scope, @Nullable TableProvers provers)
            throws IOException {
        if (!report.valid()
                || !scope.isWhole()
                || !state.isWhole()
                || !state.index().isReadable()) {
            return report;
        }
        long begin = Duty.MACHINE.nanos();
        // StateAudit checks only the state proof files that are listed in RUNS. Check the unlisted files first, so that
        // a file which becomes listed in between is not missed by both checks.
        List<Failure> unsavedRuns = provers == null ? List.of() : provers.verifyUnsavedRuns();
        List<Failure> failures = new ArrayList<>(StateAudit.run(state, directory, options, scope));
        unsavedRuns.stream().filter(failure -> !failures.contains(failure)).forEach(failures::add);
        failures.addAll(TotalsAudit.run(state));
        Set<Long> unchecked = checkManifests();
        for (int attempt = 0; attempt < ATTEMPTS && !unchecked.isEmpty(); attempt++) {
            unchecked = check(unchecked);
        }
        failures.addAll(found.values());
        reportUnchecked(unchecked, failures.isEmpty());
        return new VerifyReport(
                report.blocks(),
                report.entries(),
                report.bytes(),
                report.micros() + (Duty.MACHINE.nanos() - begin) / 1000,
                report.direct(),
                List.copyOf(failures),
                report.failuresOmitted(),
                Stream.concat(report.notes().stream(), notes.stream()).toList());
    }

    /**
     * Checks the manifest of each index on disk. This is a separate check because opening an index silently discards a
     * corrupt manifest, so comparing the index with the ledger would not reveal the corruption. Returns the sequences
     * of the indexes that can be compared.
     */
    private Set<Long> checkManifests() throws IOException {
        Set<Long> intact = new TreeSet<>();
        for (DeclaredIndex index : indexes.current().values()) {
            try {
                String unusable = index.index().checkManifest();
                if (unusable != null) {
                    notes.add(
                            "Index " + describe(index) + " is rebuilt by the next open for writing: " + unusable + ".");
                }
                intact.add(index.sequence());
            } catch (CorruptionException e) {
                found.put(index.sequence(), FieldIndexAudit.failure(index.index(), e));
            }
        }
        return intact;
    }

    /**
     * Reports the indexes that could not be checked because they kept changing.
     *
     * @param noCorruption whether no corruption was found. If so, an unchecked index causes an exception, so that an
     *     incomplete verification is not taken for a success
     */
    private void reportUnchecked(Set<Long> sequences, boolean noCorruption) throws IOException {
        for (long sequence : sequences) {
            DeclaredIndex index = indexes.current().get(sequence);
            if (index == null) {
                continue; // The index was deleted concurrently.
            }
            String problem =
                    "index " + describe(index) + " was not checked, because it changed during each of " + ATTEMPTS
                            + " attempts. Verify again, or let the process that writes verify, as with 'verify --url'";
            if (noCorruption) {
                throw new IOException("no damage was found, but " + problem);
            }
            notes.add("The " + problem + ".");
        }
    }

    /** One check of a secondary index, which returns the failure that it found, or null. */
    @FunctionalInterface
    private interface Step {
        @Nullable
        Failure run() throws IOException;
    }

    /**
     * Compares some indexes with the ledger, which is read once for all of them. A value that is erased between reading
     * an index and reading the ledger makes them differ, and age-based erasure may run continuously. The next attempt
     * therefore compares only the ranges with such values.
     *
     * @param sequences the sequences that identify the indexes
     * @return the sequences of the indexes that changed concurrently, and must be compared again
     */
    private Set<Long> check(Set<Long> sequences) throws IOException {
        long entries = state.published().entries();
        long erasure = state.index().erasures().newest();
        int ranges = Math.max(RANGES_OF_INDEX_MIN, RANGES / sequences.size());
        Map<Long, DeclaredIndex> declared = new TreeMap<>(indexes.current());
        declared.keySet().retainAll(sequences);
        catchUpUnique(declared.values(), entries);
        Map<Long, FieldIndexAudit> audits = new HashMap<>();
        Set<Long> changed = new TreeSet<>();
        for (Map.Entry<Long, DeclaredIndex> each : declared.entrySet()) {
            Step readIndex = () -> {
                FieldIndexAudit audit = begin(each.getValue(), entries, ranges);
                Failure failure = audit.readIndex(state.erasedValues());
                if (failure == null) {
                    audits.put(each.getKey(), audit);
                }
                return failure;
            };
            if (!run(readIndex, each.getKey(), each.getValue(), erasure)) {
                changed.add(each.getKey());
            }
        }
        FieldIndexAudit.readLedger(audits.values(), state.ledger(), state.erasedValues());
        SequenceSet erased = erasedSince(entries);
        for (Map.Entry<Long, DeclaredIndex> each : declared.entrySet()) {
            FieldIndexAudit audit = audits.get(each.getKey());
            if (audit != null && !finish(each.getValue(), audit, erased, entries, erasure)) {
                changed.add(each.getKey());
            }
        }
        return changed;
    }

    /**
     * Catches the unique indexes up with the ledger in one shared scan, because the uniqueness check needs all entries.
     */
    private void catchUpUnique(Collection<DeclaredIndex> all, long entries) {
        try {
            indexes.updater()
                    .addAll(all.stream().filter(DeclaredIndex::isUnique).toList(), entries, (done, total) -> {});
        } catch (IOException | IllegalStateException e) {
            LOG.debug("an index is tried again by itself, which shows whether it was replaced meanwhile", e);
        }
    }

    /**
     * Runs a check, and records any failure that it finds. Returns false instead if a concurrent erasure or replacement
     * of the index may have caused the failure, so that the check must be repeated.
     *
     * @param erasure the newest erasure at the start of the comparison
     */
    private boolean run(Step step, long sequence, DeclaredIndex index, long erasure) throws IOException {
        try {
            Failure failure = step.run();
            if (failure == null) {
                return true;
            }
            if (erasure != state.index().erasures().newest() || wasReplaced(index)) {
                return false;
            }
            found.put(sequence, failure);
            return true;
        } catch (IOException | IllegalStateException e) {
            if (!wasReplaced(index)) {
                throw e;
            }
            return false;
        }
    }

    private boolean wasReplaced(DeclaredIndex index) throws IOException {
        if (index.index().isOvertaken()) {
            state.refresh(); // The writing process may have erased values that this reader has not seen as erased yet.
            indexes.replace(index);
        }
        return index.isClosed();
    }

    private FieldIndexAudit begin(DeclaredIndex index, long entries, int ranges) throws IOException {
        if (index.isUnique() && !indexes.updater().addAll(index, entries, FieldIndexUpdater.PATIENT)) {
            notes.add("Unique index " + describe(index)
                    + " is too far behind the ledger, so not all values were checked; verify again when it is built.");
        }
        List<Span> compared = Span.separate(
                rangesToRecheck.getOrDefault(index.sequence(), List.of(new Span(0, entries))), end(index, entries));
        byte[] hashKey = new byte[16];
        options.environment().randomness().fill(hashKey);
        return new FieldIndexAudit(
                index.index(), describe(index), index.table(), index.keys(), compared, ranges, hashKey);
    }

    private static long end(DeclaredIndex index, long entries) {
        return Math.min(entries, index.index().reached().entries());
    }

    /** Returns the sequences of the values that were erased by entries at or after {@code sequence}. */
    private SequenceSet erasedSince(long sequence) throws IOException {
        SequenceSet erased = new SequenceSet();
        LedgerPoint head = Objects.requireNonNull(state.head());
        for (long next = sequence; next < head.entries(); ) {
            TableScanner.Part part = state.scanner().read(SystemTables.ERASURES, next, head);
            for (TableEntry entry : part.entries()) {
                byte[] key = entry.leaf().key();
                erased.add(SystemTables.erasedSequence(key, 0, key.length));
            }
            next = part.end().entries();
        }
        return erased;
    }

    /**
     * Evaluates the comparison of an index with the ledger, checks uniqueness, and records any failure. Returns false
     * if the index must be compared again.
     *
     * @param erased the values that were erased during the comparison
     * @param erasure the newest erasure at the start of the comparison
     */
    private boolean finish(DeclaredIndex index, FieldIndexAudit audit, SequenceSet erased, long entries, long erasure)
            throws IOException {
        List<Span> differing = audit.differing();
        if (differing.stream().allMatch(range -> erased.next(range.first()) < range.end())) {
            rangesToRecheck.put(index.sequence(), differing);
            Step unique = () -> new UniqueIndexAudit(state.index(), state.ledger(), state.erasedValues(), index.table())
                    .check(index.index(), index.name(), end(index, entries));
            return differing.isEmpty() && (!index.isUnique() || run(unique, index.sequence(), index, erasure));
        }
        if (wasReplaced(index)) {
            return false;
        }
        found.put(index.sequence(), audit.difference());
        return true;
    }

    private static String describe(DeclaredIndex index) {
        return index.name() + " of table " + index.table();
    }
}
