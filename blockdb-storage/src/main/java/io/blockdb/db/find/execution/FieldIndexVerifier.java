package io.blockdb.db.find.execution;

import io.blockdb.db.Options;
import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.rules.IndexesTable;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.stateproofs.StateAudit;
import io.blockdb.db.verify.FieldIndexAudit;
import io.blockdb.db.verify.UniqueIndexAudit;
import io.blockdb.db.verify.Verifier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The part of verify that concerns declared indexes: they match the ledger, and the ledger obeys the unique ones. It
 * also runs the {@link StateAudit}, which needs the same open database.
 *
 * <p>Threading: one thread, for one run.
 */
public final class FieldIndexVerifier {
    /** How often an index is compared if it changes meanwhile. */
    private static final int ATTEMPTS = 5;

    private final DataDirectory directory;
    private final LedgerState state;
    private final FieldIndexes indexes;
    private final Options options;
    private final Set<String> notes = new LinkedHashSet<>();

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
                return new FieldIndexVerifier(data, state, indexes, options).addTo(report, scope);
            } finally {
                state.index().close();
                state.ledger().abandon();
            }
        }
    }

    /** Adds what is wrong with the indexes to the report on everything else, unless that has found damage. */
    public VerifyReport addTo(VerifyReport report, VerifyScope scope) throws IOException {
        if (!report.valid()
                || !scope.isWhole()
                || !state.isWhole()
                || !state.index().isReadable()) {
            return report;
        }
        List<Failure> failures = new ArrayList<>(StateAudit.run(state, directory, options));
        for (long sequence : indexes.current().keySet()) {
            Failure failure = check(sequence);
            if (failure != null) {
                failures.add(failure);
            }
        }
        return new VerifyReport(
                report.blocks(),
                report.entries(),
                report.bytes(),
                report.micros(),
                report.direct(),
                List.copyOf(failures),
                report.failuresOmitted(),
                Stream.concat(report.notes().stream(), notes.stream()).toList());
    }

    private @Nullable Failure check(long sequence) throws IOException {
        for (int attempt = 1; ; attempt++) {
            long entries = state.published().entries();
            long erasure = state.index().erasures().newest();
            DeclaredIndex index = indexes.current().get(sequence);
            if (index == null) {
                return null;
            }
            try {
                Failure failure = check(index, entries);
                if (failure == null || (erasure == state.index().erasures().newest() && !wasReplaced(index))) {
                    return failure;
                }
            } catch (IOException | IllegalStateException e) {
                if (!wasReplaced(index)) {
                    throw e;
                }
            }
            if (attempt == ATTEMPTS) {
                notes.add("Index " + named(index) + " was not checked, because it kept changing; verify again.");
                return null;
            }
        }
    }

    private boolean wasReplaced(DeclaredIndex index) throws IOException {
        if (index.index().isOvertaken()) {
            state.refresh(); // The writer may have removed values by erasures that this reader has not seen.
            indexes.replace(index);
        }
        return index.isClosed();
    }

    private @Nullable Failure check(DeclaredIndex index, long entries) throws IOException {
        if (index.isUnique() && !indexes.addAll(index, entries, FieldIndexes.PATIENT)) {
            notes.add("Unique index " + named(index)
                    + " is too far behind the ledger, so not all values were checked; verify again when it is built.");
        }
        long end = Math.min(entries, index.index().reached().entries());
        byte[] hashKey = new byte[16];
        options.environment().randomness().fill(hashKey);
        Failure failure = new FieldIndexAudit(index.index(), named(index), hashKey)
                .run(index.table(), index.keys(), state.ledger(), state.erasedValues(), end);
        return failure != null || !index.isUnique()
                ? failure
                : new UniqueIndexAudit(state.index(), state.ledger(), state.erasedValues(), index.table())
                        .check(index.index(), index.name(), end);
    }

    private static String named(DeclaredIndex index) {
        return index.name() + " of table " + index.table();
    }
}
