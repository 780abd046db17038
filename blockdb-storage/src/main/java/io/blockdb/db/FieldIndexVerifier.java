package io.blockdb.db;

import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.audit.FieldIndexAudit;
import io.blockdb.db.audit.UniqueValues;
import io.blockdb.db.audit.Verifier;
import io.blockdb.db.rules.IndexesTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The part of verify that concerns declared indexes: they match the ledger, and the ledger obeys the unique ones.
 *
 * <p>Threading: one thread, for one run.
 */
final class FieldIndexVerifier {
    /** How often an index is compared if it changes meanwhile. */
    private static final int ATTEMPTS = 5;

    private final Engine engine;
    private final FieldIndexes indexes;
    private final Options options;
    private final Set<String> notes = new LinkedHashSet<>();

    FieldIndexVerifier(Engine engine, Options options) {
        this.engine = engine;
        this.indexes = Objects.requireNonNull(engine.fieldIndexes());
        this.options = options;
    }

    /** Verifies a database that is not open in this process, with its declared indexes. */
    static VerifyReport verifyClosed(Path directory, Options options, VerifyScope scope, VerifyProgress progress)
            throws IOException {
        AtomicBoolean declared = new AtomicBoolean();
        Verifier.IndexOpener opener = (data, with) -> {
            EngineLedger opened = Opener.openIndex(data, with);
            declared.set(opened.index().isReadable() && opened.engine().level() >= IndexesTable.LEVEL);
            return opened;
        };
        VerifyReport report = Verifier.closed(directory, options, opener, scope, progress, System::nanoTime);
        if (!report.valid() || !scope.isWhole() || !declared.get()) {
            return report;
        }
        try (BlockDb database = BlockDb.open(directory, options.withReadOnly(true))) {
            return new FieldIndexVerifier(database.engine(), options).addTo(report, scope);
        }
    }

    /** Adds what is wrong with the indexes to the report on everything else, unless that has found damage. */
    VerifyReport addTo(VerifyReport report, VerifyScope scope) throws IOException {
        if (!report.valid()
                || !scope.isWhole()
                || !engine.isWhole()
                || !engine.index().isReadable()) {
            return report;
        }
        List<Failure> failures = new ArrayList<>();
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
            long entries = engine.published().entries();
            long erasure = engine.newestErasure();
            DeclaredIndex index = indexes.current().get(sequence);
            if (index == null) {
                return null;
            }
            try {
                Failure failure = check(index, entries);
                if (failure == null || (erasure == engine.newestErasure() && !wasReplaced(index))) {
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
            engine.refresh(); // The writer may have removed values by erasures that this reader has not seen.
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
                .run(index.table(), index.keys(), engine.ledger(), engine.erasedValues(), end);
        return failure != null || !index.isUnique()
                ? failure
                : new UniqueValues(engine.index(), engine.ledger(), engine.erasedValues(), index.table())
                        .check(index.index(), index.name(), end);
    }

    private static String named(DeclaredIndex index) {
        return index.name() + " of table " + index.table();
    }
}
