package io.blockdb.postgres.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.BulkCalls;
import io.blockdb.client.wire.PagedQuery;
import io.blockdb.client.wire.Write;
import io.blockdb.db.Revision;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.service.Cut;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The ledger's current record under a key.
 *
 * @param sequence the sequence that a conditional write of the key must expect
 * @param erased whether the row's value was erased: under this key, under an earlier key, or in an earlier database
 * @param value null if the record is absent or its value was erased, or if the value was not kept in memory
 */
public record StoredRow(long sequence, boolean erased, byte @Nullable [] value) {

    public static final StoredRow ABSENT = new StoredRow(Write.ABSENT, false, null);

    /**
     * A placeholder for the sequence of a record that is not written yet. If the same request writes the key again, the
     * server adds the condition.
     */
    public static final long PENDING = -2;

    /**
     * The placeholder value of an erased row that has moved to a new key. Without it, the row's next update would bring
     * its values back.
     */
    public static final byte[] WITHHELD = "{\"$withheld\":\"erased under an earlier key\"}".getBytes(UTF_8);

    /**
     * The placeholder value of a row that was erased in an earlier database, before {@code export --definitions} copied
     * that database. The placeholder keeps the connector from recording the row again.
     */
    static final byte[] ERASED_BEFORE_IMPORT = "{\"$withheld\":\"erased in an earlier database\"}".getBytes(UTF_8);

    /** The bytes of values after which a prefetch sends no further request. */
    private static final int AHEAD_BYTES_MAX = 4 << 20;

    public interface Visitor {
        void visit(RowKey key, StoredRow stored) throws IOException;
    }

    public static StoredRow of(long sequence, byte @Nullable [] value) {
        boolean erased = Arrays.equals(value, WITHHELD) || Arrays.equals(value, ERASED_BEFORE_IMPORT);
        return value == null ? ABSENT : new StoredRow(sequence, erased, value);
    }

    public static StoredRow of(Revision revision) {
        return revision.state() == Revision.State.ERASED
                ? new StoredRow(revision.erasureSequence(), true, null)
                : of(revision.sequence(), revision.value());
    }

    public static StoredRow read(StoreSnapshot snapshot, RowKey key) throws IOException {
        Entry entry = snapshot.get(key.table(), key.bytes(), EntryDetail.VALUE);
        return entry == null ? ABSENT : of(entry.revision());
    }

    /**
     * Reads the records under many keys, page by page. The visitor is also called for absent records.
     *
     * @param at the snapshot to read, or null for the current state
     */
    public static void readAll(LedgerServer server, @Nullable Cut at, Stream<RowKey> keys, Visitor visitor)
            throws IOException {
        for (List<RowKey> rest : byTable(keys)) {
            while (!rest.isEmpty()) {
                rest = rest.subList(readPage(server, at, rest, visitor), rest.size());
            }
        }
    }

    /**
     * Reads the record under {@code key}, and prefetches as many of {@code others} as one request for each table
     * returns.
     */
    public static Map<RowKey, StoredRow> readAhead(
            LedgerServer server, @Nullable Cut at, RowKey key, Stream<RowKey> others) throws IOException {
        Map<RowKey, StoredRow> rows = new HashMap<>();
        long bytes = 0;
        for (List<RowKey> keys : byTable(Stream.concat(Stream.of(key), others))) {
            if (bytes < AHEAD_BYTES_MAX) {
                readPage(server, at, keys, rows::put);
                bytes = rows.values().stream().mapToLong(StoredRow::bytes).sum();
            }
        }
        return rows;
    }

    private static Collection<List<RowKey>> byTable(Stream<RowKey> keys) {
        return keys.distinct()
                .collect(Collectors.groupingBy(RowKey::table, LinkedHashMap::new, Collectors.toList()))
                .values();
    }

    /**
     * Reads the records under the first of these keys, as many as fit into one response, and returns how many keys it
     * has read. All keys must belong to one table.
     */
    private static int readPage(LedgerServer server, @Nullable Cut at, List<RowKey> keys, Visitor visitor)
            throws IOException {
        TableName table = keys.get(0).table();
        List<byte[]> page =
                keys.stream().limit(PagedQuery.PAGE_MAX).map(RowKey::bytes).toList();
        BulkCalls.Found found =
                server.execute(BulkCalls.lookup(table, page, at)).orElse(null);
        if (found == null) {
            // An older server has no bulk lookup, so read one key at a time.
            StoreSnapshot snapshot =
                    Task.await(server.store().read(at == null ? ReadPoint.NOW : ReadPoint.NOW.cut(at)));
            visitor.visit(keys.get(0), read(snapshot, keys.get(0)));
            return 1;
        }
        Map<RowKey, StoredRow> present = new HashMap<>();
        found.entries()
                .forEach(entry -> present.put(new RowKey(table, entry.revision().key()), of(entry.revision())));
        for (RowKey key : keys.subList(0, found.count())) {
            visitor.visit(key, present.getOrDefault(key, ABSENT));
        }
        return found.count();
    }

    public int bytes() {
        return value == null ? 0 : value.length;
    }

    public boolean exists() {
        return sequence != Write.ABSENT;
    }

    public StoredRow withoutValue() {
        return new StoredRow(sequence, erased, null);
    }
}
