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
 * The part of verify that concerns declared indexes: they match the ledger, and the ledger obeys the unique ones. It
 * also runs the {@link StateAudit} and the {@link TotalsAudit}, which need the same open database.
 *
 * <p>Threading: one thread, for one run.
 */
public final class FieldIndexVerifier {
    private static final Logger LOG = LoggerFactory.getLogger(FieldIndexVerifier.class);

    /** How often an index is compared if it changes meanwhile. */
    private static final int ATTEMPTS = 10;

    /** How many ranges of sequences all indexes together compare. Each takes 40 bytes. */
    private static final int RANGES = 1 << 16;

    private static final int RANGES_OF_INDEX_MIN = 16;

    private final DataDirectory directory;
    private final LedgerState state;
    private final FieldIndexes indexes;
    private final Options options;
    private final Set<String> notes = new LinkedHashSet<>();

    /** What is wrong with each index, by the sequence of its declaration. */
    private final Map<Long, Failure> found = new TreeMap<>();

    /** For each index that has differed because of erasures, the ranges that must be compared again. */
    private final Map<Long, List<Span>> unsettled = new HashMap<>();

    public FieldIndexVerifier(DataDirectory directory, LedgerState state, FieldIndexes indexes, Options options) {
        this.directory = directory;
        this.state = state;
        this.indexes = indexes;
        this.options = options;
    }

    /** Opens a database for reading. The caller closes the index and abandons the ledger. */
    @FunctionalInterface
    public interface StateOpener {
        LedgerState open(DataDirectory directory, Options options) throws IOException;
    }

    /** Verifies a database that is not open in this process, with its declared indexes. */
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
     * Adds what is wrong with the indexes to the report on everything else, unless that has found damage.
     *
     * @param provers those of the open database; null if it is not open in this process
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
        // Unsaved runs come first, so that a run which is saved meanwhile is not missed by both checks.
        List<Failure> unsavedRuns = provers == null ? List.of() : provers.verifyUnsavedRuns();
        List<Failure> failures = new ArrayList<>(StateAudit.run(state, directory, options, scope));
        unsavedRuns.stream().filter(failure -> !failures.contains(failure)).forEach(failures::add);
        failures.addAll(TotalsAudit.run(state));
        Set<Long> left = checkManifests();
        for (int attempt = 0; attempt < ATTEMPTS && !left.isEmpty(); attempt++) {
            left = check(left);
        }
        failures.addAll(found.values());
        reportUnchecked(left, failures.isEmpty());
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
     * Checks the manifest of each index on disk. Opening an index silently discards a corrupt one, so the comparison
     * with the ledger would find nothing. Returns the sequences of the indexes that can be compared.
     */
    private Set<Long> checkManifests() throws IOException {
        Set<Long> sound = new TreeSet<>();
        for (DeclaredIndex index : indexes.current().values()) {
            try {
                String unusable = index.index().checkManifest();
                if (unusable != null) {
                    notes.add("Index " + named(index) + " is rebuilt by the next open for writing: " + unusable + ".");
                }
                sound.add(index.sequence());
            } catch (CorruptionException e) {
                found.put(index.sequence(), FieldIndexAudit.failure(index.index(), e));
            }
        }
        return sound;
    }

    /** @param sound whether no damage was found. Then the verification fails, because it must not pass for a success */
    private void reportUnchecked(Set<Long> sequences, boolean sound) throws IOException {
        for (long sequence : sequences) {
            DeclaredIndex index = indexes.current().get(sequence);
            if (index == null) {
                continue; // It was deleted meanwhile.
            }
            String problem = "index " + named(index) + " was not checked, because it changed during each of " + ATTEMPTS
                    + " attempts. Verify again, or let the process that writes verify, as with 'verify --url'";
            if (sound) {
                throw new IOException("no damage was found, but " + problem);
            }
            notes.add("The " + problem + ".");
        }
    }

    /** A step of a check. It returns what is wrong, or null. */
    @FunctionalInterface
    private interface Step {
        @Nullable
        Failure run() throws IOException;
    }

    /**
     * Compares some indexes with the ledger, which is read once for all of them. A value that is erased between the two
     * reads makes them differ, and retention erases all the time. So the next attempt compares only the ranges with
     * such values.
     *
     * @param sequences of their declarations
     * @return those that have changed meanwhile, and must be compared again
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

    /** Lets the unique indexes read what they lack together. Each must have all entries for its check. */
    private void catchUpUnique(Collection<DeclaredIndex> all, long entries) {
        try {
            indexes.updater()
                    .addAll(all.stream().filter(DeclaredIndex::isUnique).toList(), entries, (done, total) -> {});
        } catch (IOException | IllegalStateException e) {
            LOG.debug("an index is tried again by itself, which shows whether it was replaced meanwhile", e);
        }
    }

    /**
     * Runs a step, and records its failure. Returns false if the failure may come from a change of the index.
     *
     * @param erasure the newest erasure when the comparison began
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
            state.refresh(); // The writer may have removed values by erasures that this reader has not seen.
            indexes.replace(index);
        }
        return index.isClosed();
    }

    private FieldIndexAudit begin(DeclaredIndex index, long entries, int ranges) throws IOException {
        if (index.isUnique() && !indexes.updater().addAll(index, entries, FieldIndexUpdater.PATIENT)) {
            notes.add("Unique index " + named(index)
                    + " is too far behind the ledger, so not all values were checked; verify again when it is built.");
        }
        List<Span> compared = Span.separate(
                unsettled.getOrDefault(index.sequence(), List.of(new Span(0, entries))), end(index, entries));
        byte[] hashKey = new byte[16];
        options.environment().randomness().fill(hashKey);
        return new FieldIndexAudit(index.index(), named(index), index.table(), index.keys(), compared, ranges, hashKey);
    }

    private static long end(DeclaredIndex index, long entries) {
        return Math.min(entries, index.index().reached().entries());
    }

    /** The values that the entries from a sequence on have erased. */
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
     * Records what is wrong with an index that was compared. Returns false if it must be compared again.
     *
     * @param erased the values that were erased during the comparison
     * @param erasure as for {@link #run}
     */
    private boolean finish(DeclaredIndex index, FieldIndexAudit audit, SequenceSet erased, long entries, long erasure)
            throws IOException {
        List<Span> differing = audit.differing();
        if (differing.stream().allMatch(range -> erased.next(range.first()) < range.end())) {
            unsettled.put(index.sequence(), differing);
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

    private static String named(DeclaredIndex index) {
        return index.name() + " of table " + index.table();
    }
}
