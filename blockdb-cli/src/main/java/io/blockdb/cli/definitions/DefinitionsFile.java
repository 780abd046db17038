package io.blockdb.cli.definitions;

import io.blockdb.base.TableName;
import io.blockdb.imports.RuleViolationCounter;
import io.blockdb.imports.rows.DefinitionsInput;
import io.blockdb.imports.rows.DefinitionsInput.Mark;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The summary of a validated file from {@code export --definitions}. An import validates the whole file before it
 * writes anything.
 *
 * @param earlier the section with the records that predate a change of their table's erasability: erasable records of a
 *     table that is no longer erasable, or vice versa
 * @param later the section with all other records
 * @param violations for each table, the number of records that violate its constraint because they predate it
 * @param exportedRecords the number of records that the export wrote, according to the file's last line
 */
public record DefinitionsFile(
        Definitions.Source source,
        Definitions definitions,
        Section earlier,
        Section later,
        Map<TableName, Long> violations,
        long exportedRecords) {

    /** Returns the number of records that the file actually contains. */
    public long records() {
        return earlier.records() + later.records();
    }

    /**
     * One of the file's two sections of records. Offsets are in bytes of the uncompressed file.
     *
     * @param offset the offset at which the section begins
     * @param lines the number of lines before the section
     * @param liveEnd the offset just after the section's last unexpired record; 0 if there is none
     * @param records the number of records in the section
     * @param tables the tables of these records
     */
    public record Section(long offset, long lines, long liveEnd, long records, Set<TableName> tables) {
        /**
         * Returns whether the section has unexpired records after the byte offset {@code done}, up to which an import
         * has written the file.
         */
        public boolean hasRecordsAfter(long done) {
            return liveEnd > done;
        }
    }

    /**
     * Reads and validates a whole file.
     *
     * @param name the name of the file, for messages
     * @param now the current time, in microseconds since the Unix epoch, which determines the expired records
     * @throws UsageException if a line is not valid, or the file is truncated
     */
    public static DefinitionsFile read(String name, DefinitionsInput input, long now) throws IOException {
        try {
            DefinitionLines lines = new DefinitionLines();
            RuleViolationCounter violations = new RuleViolationCounter();
            lines.begin(input.next() ? input.text() : "");
            while (input.next()) {
                Definitions.Table table = lines.add(input.text());
                if (table != null && !table.rule().isEmpty()) {
                    violations.require(table.name(), table.rule());
                }
            }
            Definitions.Source source = lines.source();
            requireMark(input, Mark.EARLIER_RECORDS);
            Section earlier = section(input, lines, violations, now);
            requireMark(input, Mark.RECORDS);
            Section later = section(input, lines, violations, now);
            requireMark(input, Mark.END);
            if (input.next() || input.mark() != null) {
                throw new UsageException("there is more text after the end of the export");
            }
            return new DefinitionsFile(
                    source, lines.definitions(), earlier, later, violations.counts(), input.exportedRecords());
        } catch (UsageException | IllegalArgumentException e) {
            throw new UsageException(name + ": line " + input.line() + ": " + e.getMessage() + "; nothing was written");
        }
    }

    private static Section section(
            DefinitionsInput input, DefinitionLines lines, RuleViolationCounter violations, long now)
            throws IOException {
        long offset = input.offset();
        long before = input.linesEnded();
        long liveEnd = 0;
        long records = 0;
        Set<TableName> tables = new HashSet<>();
        while (input.next()) {
            OperationLine put = input.read();
            tables.add(lines.defined(put.table()).name());
            violations.add(put);
            records++;
            if (put.expiresAt() == 0 || put.expiresAt() > now) {
                liveEnd = input.offset();
            }
        }
        return new Section(offset, before, liveEnd, records, tables);
    }

    private static void requireMark(DefinitionsInput input, Mark expected) {
        Mark found = input.mark();
        if (found != expected) {
            throw new UsageException("expected " + expected.line() + ", found "
                    + (found == null ? "the end of the file, which was truncated: export again" : found.line()));
        }
    }
}
