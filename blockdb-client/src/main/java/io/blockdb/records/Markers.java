package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.client.Key;
import io.blockdb.client.Table;
import io.blockdb.db.JsonObjects;
import io.blockdb.records.LedgerException.Reason;
import io.blockdb.service.Bookkeeping;
import io.blockdb.service.SourceRecords;
import io.blockdb.service.SourceRecords.RelayPeriod;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Writes each outbox row once. Its batch ends with a marker under the row's id, on the condition that this key is
 * absent. Markers stay for ever, so they contain no part of a value.
 *
 * <p>Threading: any thread.
 */
record Markers(Backend ledger) {
    static final Table TABLE = new Table(Bookkeeping.TABLE_OF_RELAY.toString(), Table.Policy.WRITE_ONCE, false);

    /**
     * An outbox row, ready to be written.
     *
     * @param notes lists of the records that the batch leaves out, by the field that the marker has for them
     */
    record Delivery(OutboxTable.Row row, SourceTransaction transaction, Map<String, ?> notes) {}

    static Key key(String id) {
        return Key.of(TABLE.name(), id);
    }

    /**
     * The id by which a source knows this ledger. Unlike the ledger's own id, it moves to a new database with the
     * markers.
     */
    String targetId() {
        Key key = key(Bookkeeping.SOURCE_KEY);
        Optional<Backend.Found> found = ledger.find(key);
        if (found.isEmpty()) {
            if (ledger.table(TABLE.name()).isEmpty()) {
                throw new LedgerException(
                        Reason.REFUSED,
                        "table '" + TABLE.name()
                                + "' was not created. Call Outbox.createTables, or run: blockdb-cli table create "
                                + TABLE.name(),
                        null);
            }
            // A copy from before this write gets the same id, so the relay records its loss and does not take it for
            // another ledger.
            UUID id = UUID.nameUUIDFromBytes(ledger.firstKey().toString().getBytes(StandardCharsets.UTF_8));
            writeOnce(List.of(), key, tagged(key, Map.of("id", id.toString())), Author.NONE);
            found = ledger.find(key);
        }
        return found.map(Backend.Found::value)
                .map(value -> String.valueOf(JsonObjects.parse(value).get("id")))
                .orElseThrow(() -> new LedgerException(Reason.UNAVAILABLE, key + " has no value", null));
    }

    /**
     * A shortcut for rows that share no record. Returns how many of the first ones the ledger has confirmed. The others
     * need {@link #write}, which also finds out which row was refused, or has arrived after all.
     */
    int writeSome(List<Delivery> rows) {
        List<SourceTransaction> batches = rows.stream().map(Markers::marked).toList();
        try {
            ledger.requireTables(
                    batches.stream().flatMap(batch -> batch.writes().stream()).toList());
            return ledger.writeSome(batches);
        } catch (LedgerException e) {
            return 0;
        }
    }

    private static SourceTransaction marked(Delivery row) {
        SourceTransaction transaction = row.transaction();
        Key key = key(row.row().id());
        return new SourceTransaction(
                transaction.author(),
                transaction.time(),
                withMarker(transaction.writes(), key, marker(key, transaction.time(), row.notes())));
    }

    /** A marker with notes has no tag, so {@code log} shows it. */
    private static byte[] marker(Key key, Instant time, Map<String, ?> notes) {
        Map<String, Object> fields = new HashMap<>(notes);
        fields.put("time", time.toString());
        return notes.isEmpty() ? tagged(key, fields) : JsonObjects.toBytes(fields);
    }

    /** How a note names a record. */
    static Map<String, String> describe(Key key) {
        return Map.of("table", key.table(), "key", key.text());
    }

    private static List<Write> withMarker(List<Write> writes, Key marker, byte[] value) {
        return Stream.concat(writes.stream(), Stream.of(new Write(marker, value, Version.ABSENT)))
                .toList();
    }

    /** Returns once the ledger has the transaction, from this call or from an earlier one. It may not be synced yet. */
    void write(Delivery row) {
        Key key = key(row.row().id());
        SourceTransaction transaction = row.transaction();
        ledger.requireTables(transaction.writes());
        try {
            writeOnce(transaction.writes(), key, marker(key, transaction.time(), row.notes()), transaction.author());
        } catch (LedgerException failure) {
            // Writes with conditions were compared with the ledger, and must be compared again.
            if (failure.reason() != Reason.REFUSED
                    || transaction.writes().stream().anyMatch(write -> write.expected() != null)) {
                throw failure;
            }
            writeWithoutAbsent(key, transaction, failure);
        }
    }

    /**
     * A ledger cannot delete a record that it lacks, such as one that is older than the outbox. The marker then names
     * it, and {@code log} shows that marker.
     */
    private void writeWithoutAbsent(Key marker, SourceTransaction transaction, LedgerException refusal) {
        List<Write> possible = new ArrayList<>();
        List<Map<String, String>> absent = new ArrayList<>();
        for (Write write : transaction.writes()) {
            if (write.value() == null && ledger.find(write.key()).isEmpty()) {
                absent.add(describe(write.key()));
            } else {
                possible.add(write);
            }
        }
        // Another relay may have written this row meanwhile, and then the record again.
        if (absent.isEmpty() && ledger.find(marker).isEmpty()) {
            throw refusal;
        }
        byte[] value = marker(marker, transaction.time(), Map.of("absent", absent));
        writeOnce(possible, marker, value, transaction.author());
    }

    /** Writes a batch that ends with a marker, unless the ledger has that marker. */
    void writeOnce(List<Write> writes, Key marker, byte[] value, Author author) {
        try {
            ledger.write(withMarker(writes, marker, value), author);
        } catch (LedgerException failure) {
            // A repeated batch can break another rule first. Only the marker shows that it was written.
            boolean refused = failure.reason() == Reason.CONFLICT || failure.reason() == Reason.REFUSED;
            if (!refused || ledger.find(marker).isEmpty()) {
                throw failure;
            }
        }
    }

    /** Records that a table gets its changes from a source, unless the ledger knows that. */
    void writeTable(String id, Instant firstChange) {
        writeTime(key(id), firstChange);
    }

    /** The newest comparison of all rows of a table with their records. */
    Optional<RelayPeriod> lastComparison(String table) {
        String prefix = RelayPeriod.COMPARED_PREFIX + table + "/";
        return ledger.last(key(prefix), 1).keySet().stream()
                .findFirst()
                .flatMap(key -> RelayPeriod.parse(key.text().substring(prefix.length())));
    }

    /** Records that the ledger has a source's transactions up to a time. Its relays share one record a minute. */
    void writeReached(long source, Instant time) {
        writeTime(key(SourceRecords.REACHED_PREFIX + source + "/" + time.truncatedTo(ChronoUnit.MINUTES)), time);
    }

    private void writeTime(Key key, Instant time) {
        if (ledger.find(key).isEmpty()) {
            writeOnce(
                    List.of(),
                    key,
                    tagged(key, Map.of("micros", ChronoUnit.MICROS.between(Instant.EPOCH, time))),
                    Author.NONE);
        }
    }

    /** Returns once these markers are on disk, and with them their batches. The result has the newest of each shard. */
    List<String> requireSynced(List<String> ids) {
        List<String> newest = sync(ids);
        if (newest.isEmpty()) {
            throw new LedgerException(
                    Reason.UNAVAILABLE,
                    "the ledger lacks a write that it has confirmed, perhaps after a power failure",
                    null);
        }
        return newest;
    }

    /** Fails if the ledger lacks one of these markers, which it has synced before. Returns the newest of each shard. */
    List<String> requireKept(List<String> ids) {
        List<String> newest = ids.isEmpty() ? ids : sync(ids);
        if (newest.isEmpty() && !ids.isEmpty()) {
            throw loss();
        }
        return newest;
    }

    /** Whether the ledger lacks one of these markers. */
    boolean lacksAny(List<String> ids) {
        return !ids.isEmpty() && sync(ids).isEmpty();
    }

    static LedgerException loss() {
        return new LedgerException(
                Reason.REFUSED,
                "the ledger has lost transactions that were relayed to it, probably in a restore, and the outbox no longer"
                        + " has them. Restore a newer backup. If there is none, add the present values of your records again,"
                        + " and accept the gap in their history with: UPDATE blockdb_outbox_target SET last_ids = NULL",
                null);
    }

    private List<String> sync(List<String> ids) {
        return ledger.sync(ids.stream().map(Markers::key).distinct().toList()).stream()
                .map(Key::text)
                .toList();
    }

    /** A value with the tag of {@link Bookkeeping}, so that {@code log} leaves it out. */
    static byte[] tagged(Key key, Map<String, ?> fields) {
        return Bookkeeping.tag(key.bytes(), null, JsonObjects.toBytes(fields));
    }
}
