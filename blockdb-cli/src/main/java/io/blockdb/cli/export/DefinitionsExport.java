package io.blockdb.cli.export;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.definitions.DefinitionLines;
import io.blockdb.cli.definitions.Definitions;
import io.blockdb.cli.definitions.DefinitionsReader;
import io.blockdb.cli.definitions.ErasableRecords;
import io.blockdb.cli.definitions.Permissions;
import io.blockdb.cli.options.AtOption;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.prove.LedgerOption;
import io.blockdb.cli.prove.SigningSource;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.imports.rows.DefinitionsInput;
import io.blockdb.imports.rows.DefinitionsInput.Mark;
import io.blockdb.postgres.records.FollowedTables;
import io.blockdb.proof.Checkpoint;
import io.blockdb.service.Entry;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code export --definitions}: writes the checkpoints, the definitions and the records, in the sections
 * that {@code import --definitions} reads.
 *
 * <p>Threading: not thread-safe.
 */
final class DefinitionsExport {
    private static final int WRITERS_SHOWN = 5;

    private final DatabaseProvider source;
    private final ErrorOutput messages;
    private final @Nullable AtOption writersAt;
    private final boolean withRecords;
    private final List<Checkpoint> checkpoints = new ArrayList<>();

    /**
     * Prepares the export. For a local directory, signs the checkpoint now, because the directory is open read-only
     * during the export.
     */
    DefinitionsExport(DatabaseProvider source, ErrorOutput messages, @Nullable AtOption writersAt, boolean withRecords)
            throws IOException {
        this.source = source;
        this.messages = messages;
        this.writersAt = writersAt;
        this.withRecords = withRecords;
        if (source.reading(DefinitionsExport::isDirectory)) {
            checkpoints.add(new SigningSource(source, messages).checkpoint());
        }
    }

    /**
     * Returns whether the database is a local directory. Throws if the user is not an admin, or if the directory holds
     * only one shard of a database.
     */
    private static boolean isDirectory(Database db) throws IOException {
        Permissions.of(db).requireAdmin();
        if (db instanceof EmbeddedDatabase
                && EmbeddedDatabase.engine(db).shard().layout() != null) {
            throw new UsageException("this directory holds only one shard; to export with --definitions, start the"
                    + " cluster and use --url");
        }
        return db instanceof EmbeddedDatabase;
    }

    /**
     * Writes the export, and returns the definitions in it. Writes nothing if {@code only} names a table that does not
     * exist.
     */
    Definitions write(
            Database db, StoreSnapshot snapshot, @Nullable TableName only, Exporter exporter, OutputStream out)
            throws IOException {
        DefinitionsReader reader = new DefinitionsReader(db, snapshot, only);
        Definitions definitions = reader.read(Permissions.of(db), writersAt == null ? null : writersSnapshot(db));
        if (only != null && definitions.tables().isEmpty()) {
            return definitions;
        }
        sign(snapshot);
        DefinitionLines.write(new Definitions.Source(db.expiryAfter(Duration.ZERO), checkpoints), definitions, out);

        List<TableInfo> tables = withRecords
                ? definitions.tables().stream().map(Definitions.Table::info).toList()
                : List.of();
        ErasableRecords erasable = new ErasableRecords(db);
        Map<TableName, byte[]> placeholders = new HashMap<>();
        FollowedTables.all(snapshot).forEach(table -> placeholders.put(table, FollowedTables.erasedRow()));
        if (!withRecords && definitions.tables().stream().anyMatch(table -> placeholders.containsKey(table.name()))) {
            messages.warning("without the records, 'follow' starts again in the new database. It then "
                    + (only == null
                            ? "keeps the excluded columns, but does not know"
                            : "knows neither the excluded columns nor")
                    + " the erased rows, and would record those. docs/operate/new-database.md says what to do");
        }
        Map<TableName, Predicate<Entry>> earlier = new HashMap<>();
        Set<TableName> withErased = new HashSet<>();
        write(Mark.EARLIER_RECORDS, out);
        for (TableInfo table : tables) {
            Predicate<Entry> canErase = erasable.of(table);
            if (canErase != null) {
                Predicate<Entry> differs = table.erasable() ? canErase.negate() : canErase;
                earlier.put(table.name(), differs);
                if (leavesOutErased(exporter, table.name(), differs, placeholders.get(table.name()))) {
                    withErased.add(table.name());
                }
            }
        }
        write(Mark.RECORDS, out);
        for (TableInfo table : tables) {
            Predicate<Entry> rest =
                    earlier.getOrDefault(table.name(), entry -> false).negate();
            if (leavesOutErased(exporter, table.name(), rest, placeholders.get(table.name()))) {
                withErased.add(table.name());
            }
        }
        if (withRecords) {
            warnOfDifferences(definitions, withErased);
        }
        if (!withRecords) {
            for (Definitions.Table table : definitions.tables()) {
                exporter.records(table.name(), FollowedTables.recordsToKeep(snapshot, table.name()));
            }
        }
        out.write((DefinitionsInput.lastLine(exporter.rows()) + "\n").getBytes(UTF_8));
        return definitions;
    }

    /**
     * Exports a table's records that pass a filter, and returns whether any was omitted because its value is erased.
     */
    private static boolean leavesOutErased(
            Exporter exporter, TableName table, Predicate<Entry> wanted, byte @Nullable [] placeholder)
            throws IOException {
        long before = exporter.erased();
        exporter.records(table, wanted, placeholder);
        return exporter.erased() > before;
    }

    /**
     * Warns where the new database will behave differently: automatic erasure counts from the import, and erased
     * write-once keys can be written again.
     */
    private void warnOfDifferences(Definitions definitions, Set<TableName> withErased) {
        for (Definitions.Table table : definitions.tables()) {
            Duration period = table.retention().eraseAfter();
            if (!period.isZero()) {
                messages.warning(
                        "the new database counts the %s of table '%s' from the import, so it erases these"
                                        .formatted(RetentionRule.text(period), table.name())
                                + " records later than this one. Erase them there by key when they are due, or use --no-records");
            }
            if (table.info().policy() == TablePolicy.WRITE_ONCE && withErased.contains(table.name())) {
                messages.warning("the erased keys of the write-once table '" + table.name()
                        + "' are not exported, so they can be written again in the new database. Make sure that no"
                        + " program sends them again");
            }
        }
    }

    private StoreSnapshot writersSnapshot(Database db) throws IOException {
        try {
            return AtOption.of(db, writersAt);
        } catch (UsageException e) {
            throw new UsageException(String.valueOf(e.getMessage()).replaceFirst("^--at", "--writers-at"));
        }
    }

    /** Obtains a checkpoint of each ledger, and throws unless they cover the snapshot. */
    private void sign(StoreSnapshot snapshot) throws IOException {
        List<Long> heights = snapshot.cut().heights();
        if (checkpoints.isEmpty()) {
            for (DatabaseProvider ledger : new LedgerOption().all(source)) {
                checkpoints.add(ledger.signing(db -> db.proofs().checkpoint()));
            }
        }
        for (int shard = 0; shard < heights.size(); shard++) {
            long size = checkpoints.get(shard).treeSize();
            if (size <= heights.get(shard)) {
                throw new IOException("the ledger has %s, but its newest checkpoint covers only %s. If a server has the"
                                .formatted(
                                        CountFormat.format(heights.get(shard) + 1, "block"), CountFormat.format(size))
                        + " directory open, use --url. Otherwise export where the directory can be written to");
            }
        }
    }

    private static void write(Mark mark, OutputStream out) throws IOException {
        out.write((mark.line() + "\n").getBytes(UTF_8));
    }

    /** Warns if any principal can still write to the database, because the export would miss their later writes. */
    void warnOfWriters(DefinitionsReader reader) throws IOException {
        List<String> writers = reader.writers();
        if (!writers.isEmpty()) {
            messages.warning(
                    "%s can still write here (%s%s), and the file lacks later writes. docs/operate/new-database.md says"
                                    .formatted(
                                            CountFormat.format(writers.size(), "principal"),
                                            String.join(
                                                    ", ", writers.subList(0, Math.min(WRITERS_SHOWN, writers.size()))),
                                            writers.size() > WRITERS_SHOWN ? ", ..." : "")
                            + " how to close a database");
        }
    }
}
