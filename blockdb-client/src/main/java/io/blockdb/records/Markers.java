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
 * Writes each outbox row to the ledger exactly once, and writes the relay's other bookkeeping records. A row's batch
 * ends with a deduplication <i>marker</i>: a put of the row's id, on the condition that this key is absent. Markers can
 * never be erased, so they contain no part of a value.
 *
 * <p>Thread-safe.
 */
record Markers(Backend ledger) {
    static final Table TABLE = new Table(Bookkeeping.TABLE_OF_RELAY.toString(), Table.Policy.WRITE_ONCE, false);

    /**
     * An outbox row together with the batch that delivers it.
     *
     * @param notes additional fields for the marker, {@code absent} and {@code withheld}, which list the records that
     *     the batch omits
     */
    record Delivery(OutboxTable.Row row, SourceTransaction transaction, Map<String, ?> notes) {}

    static Key key(String id) {
        return Key.of(TABLE.name(), id);
    }

    /**
     * Returns the id that binds a source database to this ledger, and writes it on first use. Unlike the ledger's own
     * id, it is a record in the marker table, and so is copied to a new database with the markers.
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
            // Derive the id from the ledger's first public key, so that a copy of the ledger from before this write
            // gets the same id. The relay then records a loss, instead of mistaking the copy for another ledger.
            UUID id = UUID.nameUUIDFromBytes(ledger.firstKey().toString().getBytes(StandardCharsets.UTF_8));
            writeOnce(List.of(), key, tagged(key, Map.of("id", id.toString())), Author.NONE);
            found = ledger.find(key);
        }
        return found.map(Backend.Found::value)
                .map(value -> String.valueOf(JsonObjects.parse(value).get("id")))
                .orElseThrow(() -> new LedgerException(Reason.UNAVAILABLE, key + " has no value", null));
    }

    /**
     * Writes rows that share no record in bulk, as a fast path, and returns how many leading rows the ledger has
     * acknowledged. The caller must pass the others to {@link #write}, which determines whether each was rejected or
     * has arrived after all.
     */
    int writeSome(List<Delivery> rows) {
        List<SourceTransaction> batches =
                rows.stream().map(Markers::batchWithMarker).toList();
        try {
            ledger.requireTables(
                    batches.stream().flatMap(batch -> batch.writes().stream()).toList());
            return ledger.writeSome(batches);
        } catch (LedgerException e) {
            return 0;
        }
    }

    private static SourceTransaction batchWithMarker(Delivery row) {
        SourceTransaction transaction = row.transaction();
        Key key = key(row.row().id());
        return new SourceTransaction(
                transaction.author(),
                transaction.time(),
                withMarker(transaction.writes(), key, marker(key, transaction.time(), row.notes())));
    }

    /**
     * Builds a marker's value. A marker with notes gets no bookkeeping tag, so that {@code blockdb-cli log} shows it.
     */
    private static byte[] marker(Key key, Instant time, Map<String, ?> notes) {
        Map<String, Object> fields = new HashMap<>(notes);
        fields.put("time", time.toString());
        return notes.isEmpty() ? tagged(key, fields) : JsonObjects.toBytes(fields);
    }

    /** Returns the JSON fields that identify a record in a marker's notes. */
    static Map<String, String> describe(Key key) {
        return Map.of("table", key.table(), "key", key.text());
    }

    private static List<Write> withMarker(List<Write> writes, Key marker, byte[] value) {
        return Stream.concat(writes.stream(), Stream.of(new Write(marker, value, Version.ABSENT)))
                .toList();
    }

    /**
     * Writes one outbox row's batch, unless its marker shows that the ledger already has it. On return the batch is
     * committed, but not necessarily durable.
     */
    void write(Delivery row) {
        Key key = key(row.row().id());
        SourceTransaction transaction = row.transaction();
        ledger.requireTables(transaction.writes());
        try {
            writeOnce(transaction.writes(), key, marker(key, transaction.time(), row.notes()), transaction.author());
        } catch (LedgerException failure) {
            // Do not retry a batch with conditions here. It comes from a comparison with the ledger, which the next
            // attempt must redo.
            if (failure.reason() != Reason.REFUSED
                    || transaction.writes().stream().anyMatch(write -> write.expected() != null)) {
                throw failure;
            }
            writeWithoutAbsent(key, transaction, failure);
        }
    }

    /**
     * Retries a rejected batch without its deletes of absent records, which the ledger does not accept. Such a record
     * may predate the outbox. The marker lists the omitted deletes, and so appears in {@code blockdb-cli log}.
     */
    private void writeWithoutAbsent(Key marker, SourceTransaction transaction, LedgerException rejection) {
        List<Write> possible = new ArrayList<>();
        List<Map<String, String>> absent = new ArrayList<>();
        for (Write write : transaction.writes()) {
            if (write.value() == null && ledger.find(write.key()).isEmpty()) {
                absent.add(describe(write.key()));
            } else {
                possible.add(write);
            }
        }
        // Check the marker too: another relay may have delivered this row meanwhile, and then recreated the record.
        if (absent.isEmpty() && ledger.find(marker).isEmpty()) {
            throw rejection;
        }
        byte[] value = marker(marker, transaction.time(), Map.of("absent", absent));
        writeOnce(possible, marker, value, transaction.author());
    }

    /** Commits writes together with a marker, or does nothing if the ledger already has that marker. */
    void writeOnce(List<Write> writes, Key marker, byte[] value, Author author) {
        try {
            ledger.write(withMarker(writes, marker, value), author);
        } catch (LedgerException failure) {
            // A batch that was already written may be rejected for a reason other than its marker's condition. So look
            // up the marker to see whether the batch was written.
            boolean refused = failure.reason() == Reason.CONFLICT || failure.reason() == Reason.REFUSED;
            if (!refused || ledger.find(marker).isEmpty()) {
                throw failure;
            }
        }
    }

    /**
     * Records that a table receives its changes from a source, with the time of the first change. Does nothing if that
     * record exists.
     *
     * @param id the record's key, which names the table and the source
     */
    void writeTable(String id, Instant firstChange) {
        writeTime(key(id), firstChange);
    }

    /**
     * Returns the period of the latest comparison of all of a table's SQL rows with their records, or empty if there
     * was none.
     */
    Optional<RelayPeriod> lastComparison(String table) {
        String prefix = RelayPeriod.COMPARED_PREFIX + table + "/";
        return ledger.last(key(prefix), 1).keySet().stream()
                .findFirst()
                .flatMap(key -> RelayPeriod.parse(key.text().substring(prefix.length())));
    }

    /**
     * Records a source's watermark: the time up to which all its transactions are in the ledger. All relays of the
     * source share at most one such record per minute.
     */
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

    /**
     * Makes the given markers, and with them their batches, durable. Returns the id of the newest of them in each
     * shard.
     *
     * @throws LedgerException if the ledger lacks one of the markers, although it has acknowledged it
     */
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

    /**
     * Checks that the ledger still has the given markers, which were durable earlier, and throws if one was lost.
     * Returns the id of the newest of them in each shard.
     */
    List<String> requireKept(List<String> ids) {
        List<String> newest = ids.isEmpty() ? ids : sync(ids);
        if (newest.isEmpty() && !ids.isEmpty()) {
            throw loss();
        }
        return newest;
    }

    /** Returns whether any of the given markers is missing from the ledger. */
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

    /** Builds a JSON value with the {@link Bookkeeping} tag, which hides the entry from {@code blockdb-cli log}. */
    static byte[] tagged(Key key, Map<String, ?> fields) {
        return Bookkeeping.tag(key.bytes(), null, JsonObjects.toBytes(fields));
    }
}
