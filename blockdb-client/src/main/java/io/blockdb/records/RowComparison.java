package io.blockdb.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.client.Key;
import io.blockdb.client.rows.ColumnHashes;
import io.blockdb.client.rows.RowChange;
import io.blockdb.client.rows.StoredRecord;
import io.blockdb.db.JsonObjects;
import io.blockdb.service.SourceRecords;
import io.blockdb.service.SourceRecords.RelayPeriod;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds the ledger batch for one outbox row with changes of SQL rows (format 2), by comparing each row's previous
 * state with its record. An entry shows what its user changed only if the previous record equals the row that the user
 * found. If they differ, a change went unrecorded: the batch's author gets a warning as its reference, and the table
 * gets a recording gap.
 *
 * <p>Each write is conditional on the version that was compared. If an erasure or another relay changes the record
 * first, the batch fails, and the next attempt compares again.
 *
 * <p>Not thread-safe.
 */
final class RowComparison {
    private static final String EARLIER_CHANGES = "may include earlier changes";
    private static final String MIGRATION = "may include a migration";

    /**
     * The maximum number of source registrations to read for a table, which has one for each outbox that has ever
     * written to it.
     */
    private static final int SOURCES_MAX = 1000;

    private final Backend ledger;
    private final List<Write> writes = new ArrayList<>();
    private final Map<String, List<Map<String, String>>> notes = new HashMap<>();

    /** The keys, by table, whose record differs from the SQL row's state before the change. */
    private final Map<String, List<String>> differing = new TreeMap<>();

    /**
     * The keys, by table, of SQL rows that existed before the change but have no record. They cause no recording gap
     * while the table's initial load is still pending.
     */
    private final Map<String, List<String>> unrecorded = new TreeMap<>();

    /** The keys, by table, whose change is left out because their record was erased. */
    private final Map<String, List<String>> withheld = new TreeMap<>();

    private boolean columnsDiffer;

    private RowComparison(Backend ledger) {
        this.ledger = ledger;
    }

    /**
     * Compares a transaction's changes with the ledger's records, and returns the batch to write.
     *
     * @param records the existing records for the transaction's keys, read after all earlier outbox rows with these
     *     keys were delivered
     */
    static Markers.Delivery of(
            Backend ledger, OutboxTable.Row row, RowTransaction transaction, Map<Key, StoredRecord> records) {
        RowComparison comparison = new RowComparison(ledger);
        transaction.changes().forEach(change -> comparison.compare(change, records.get(change.key())));
        Author author = comparison.withWarning(transaction.author());
        comparison.addGaps(row.id(), transaction.time());
        transaction.compared().forEach((table, since) -> {
            RelayPeriod period = RelayPeriod.between(since, transaction.time());
            Key key = Markers.key(period.key(RelayPeriod.COMPARED_PREFIX, table, row.id()));
            comparison.writes.add(new Write(key, Markers.tagged(key, period.fields()), null));
        });
        return new Markers.Delivery(
                row, new SourceTransaction(author, transaction.time(), comparison.writes), comparison.notes);
    }

    private void compare(RowChange change, @Nullable StoredRecord stored) {
        long version = stored == null ? Version.ABSENT : stored.version();
        if (change.revision() != null && change.revision() != version) {
            return;
        }
        byte[] after = change.after() == null ? null : change.after().getBytes(UTF_8);
        if (stored == null) {
            compareWithAbsent(change, after);
        } else if (stored.value() != null) {
            if (!isRowBefore(change, ColumnHashes.of(stored.value()))) {
                add(differing, change.key());
                if (change.mixed() && Arrays.equals(stored.value(), after)) {
                    // The other transaction has already recorded this content under its own user.
                    return;
                }
            } else if (Arrays.equals(stored.value(), after)) {
                return;
            } else if (after != null) {
                columnsDiffer |= ColumnHashes.differInFormat(stored.value(), after);
            }
            writes.add(new Write(change.key(), after, version));
        } else if (after == null) {
            writes.add(new Write(change.key(), null, version));
        } else {
            // The record was erased. Skip the write, because the SQL row may still contain the erased data.
            note("withheld", change.key());
            add(withheld, change.key());
        }
    }

    private void compareWithAbsent(RowChange change, byte @Nullable [] after) {
        if (change.mixed()) {
            add(differing, change.key());
        } else if (change.before() != null) {
            add(unrecorded, change.key());
        }
        if (after != null) {
            writes.add(new Write(change.key(), after, Version.ABSENT));
        } else if (change.before() != null) {
            note("absent", change.key());
        }
    }

    private boolean isRowBefore(RowChange change, ColumnHashes recorded) {
        ColumnHashes before = change.before();
        if (before == null || change.mixed()) {
            return false;
        } else if (!before.agreesWith(recorded)) {
            boolean converted = before.formerlyAgreesWith(recorded);
            columnsDiffer |= converted && change.after() != null;
            return converted;
        }
        columnsDiffer |= change.after() != null && (before.hasValueBeyond(recorded) || recorded.hasValueBeyond(before));
        return true;
    }

    private static void add(Map<String, List<String>> keys, Key key) {
        keys.computeIfAbsent(key.table(), unused -> new ArrayList<>()).add(key.text());
    }

    private void note(String kind, Key key) {
        notes.computeIfAbsent(kind, unused -> new ArrayList<>()).add(Markers.describe(key));
    }

    /**
     * Returns the author with a reference that warns if the entries may include earlier changes or a migration. An
     * author without an end user is returned unchanged: it can have no reference, and nobody could be wrongly blamed.
     */
    private Author withWarning(Author author) {
        String warning =
                !differing.isEmpty() || !unrecorded.isEmpty() ? EARLIER_CHANGES : columnsDiffer ? MIGRATION : null;
        return author.hasEndUser() ? Author.onBehalfOf(author.endUser(), warning) : author;
    }

    /**
     * Adds a recording gap to the batch for each table with unrecorded changes. The gap starts when the table's last
     * full comparison began, because that comparison would have found any earlier change. Without a comparison, the gap
     * starts at the Unix epoch.
     *
     * <p>A withheld change is missing from the ledger too, so it also gets a gap. Its time is known, but the gap starts
     * up to a day earlier: readers merge the gaps that share a start, and an erased row may be edited very often.
     *
     * @param time when the transaction committed in the source
     */
    private void addGaps(String id, Instant time) {
        unrecorded.forEach((table, keys) -> {
            if (!awaitsLoad(table)) {
                differing.computeIfAbsent(table, unused -> new ArrayList<>()).addAll(keys);
            }
        });
        withheld.forEach((table, keys) -> {
            if (!differing.containsKey(table)) {
                long day = micros(time.truncatedTo(ChronoUnit.DAYS));
                long compared = startOfLastComparison(table);
                addGap(table, compared > day && compared <= micros(time) ? compared : day, id, "withheld", keys);
            }
        });
        differing.forEach((table, keys) -> addGap(table, startOfLastComparison(table), id, "keys", keys));
    }

    private void addGap(String table, long fromMicros, String id, String field, List<String> keys) {
        RelayPeriod gap = RelayPeriod.since(fromMicros, Instant.now());
        Map<String, Object> value = new HashMap<>(gap.fields());
        value.put(field, keys);
        writes.add(
                new Write(Markers.key(gap.key(RelayPeriod.GAP_PREFIX, table, id)), JsonObjects.toBytes(value), null));
    }

    private long startOfLastComparison(String table) {
        return lastComparison(table).map(RelayPeriod::from).orElse(0L);
    }

    private static long micros(Instant time) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, time);
    }

    /**
     * Returns whether the table's initial load is still pending. Readers consider it finished after the first full
     * comparison, or once an outbox row of format 1 has written to the table.
     */
    private boolean awaitsLoad(String table) {
        return lastComparison(table).isEmpty()
                && ledger.last(Markers.key(SourceRecords.TABLE_PREFIX + table + "/"), SOURCES_MAX).keySet().stream()
                        .allMatch(key -> key.text().endsWith(SourceRecords.ROWS_SUFFIX));
    }

    private Optional<RelayPeriod> lastComparison(String table) {
        return new Markers(ledger).lastComparison(table);
    }
}
