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
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Makes the batch for one outbox row of format 2. An entry shows what its user did only if the record before it was the
 * row that the user found. Otherwise the batch's author gets a mark, and the table a gap.
 *
 * <p>Each write expects the version that was compared. So the batch fails if an erasure or another relay comes first,
 * and the next attempt compares again.
 *
 * <p>Threading: one thread.
 */
final class RowComparison {
    private static final String EARLIER_CHANGES = "may include earlier changes";
    private static final String MIGRATION = "may include a migration";

    /** A table has one record for each outbox that has ever written to it. */
    private static final int SOURCES_MAX = 1000;

    private final Backend ledger;
    private final List<Write> writes = new ArrayList<>();
    private final Map<String, List<Map<String, String>>> notes = new HashMap<>();

    /** For each table, the keys whose record was not the row before the change. */
    private final Map<String, List<String>> differing = new TreeMap<>();

    /** The same for rows without a record. They are no gap while the initial load is still to come. */
    private final Map<String, List<String>> unrecorded = new TreeMap<>();

    private boolean columnsDiffer;

    private RowComparison(Backend ledger) {
        this.ledger = ledger;
    }

    /**
     * @param records those of the transaction's keys that are not absent, read after all earlier rows with these keys
     *     arrived
     */
    static Markers.Delivery of(
            Backend ledger, OutboxTable.Row row, RowTransaction transaction, Map<Key, StoredRecord> records) {
        RowComparison comparison = new RowComparison(ledger);
        transaction.changes().forEach(change -> comparison.compare(change, records.get(change.key())));
        Author author = comparison.marked(transaction.author());
        comparison.addGaps(row.id());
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
            } else if (Arrays.equals(stored.value(), after)) {
                return;
            } else if (after != null) {
                columnsDiffer |= ColumnHashes.differInFormat(stored.value(), after);
            }
            writes.add(new Write(change.key(), after, version));
        } else if (after == null) {
            writes.add(new Write(change.key(), null, version));
        } else {
            // The row may still have the erased data.
            note("withheld", change.key());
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
        if (before == null || change.mixed() || !before.agreesWith(recorded)) {
            return false;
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

    /** A reference needs a user. Without one, nobody is blamed. */
    private Author marked(Author author) {
        String mark =
                !differing.isEmpty() || !unrecorded.isEmpty() ? EARLIER_CHANGES : columnsDiffer ? MIGRATION : null;
        return author.hasEndUser() ? Author.onBehalfOf(author.endUser(), mark) : author;
    }

    /** The unseen change came after the last comparison of the table had begun, or that would have found it. */
    private void addGaps(String id) {
        unrecorded.forEach((table, keys) -> {
            if (!awaitsLoad(table)) {
                differing.computeIfAbsent(table, unused -> new ArrayList<>()).addAll(keys);
            }
        });
        differing.forEach((table, keys) -> {
            RelayPeriod gap = RelayPeriod.since(
                    lastComparison(table).map(RelayPeriod::from).orElse(0L), Instant.now());
            Map<String, Object> value = new HashMap<>(gap.fields());
            value.put("keys", keys);
            writes.add(new Write(
                    Markers.key(gap.key(RelayPeriod.GAP_PREFIX, table, id)), JsonObjects.toBytes(value), null));
        });
    }

    /**
     * Whether readers count the present time as part of the table's initial load. That ends with a row of format 1,
     * too.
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
