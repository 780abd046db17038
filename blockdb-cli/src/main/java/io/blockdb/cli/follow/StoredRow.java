package io.blockdb.cli.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.client.wire.BulkCalls;
import io.blockdb.client.wire.PagedQuery;
import io.blockdb.client.wire.Write;
import io.blockdb.db.Revision;
import io.blockdb.service.Cut;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.Moment;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the ledger has under a key.
 *
 * @param sequence what a conditional write must expect
 * @param erased whether the row's value was erased, under this key or an earlier one
 * @param value null if there is none, or if it was not kept
 */
record StoredRow(long sequence, boolean erased, byte @Nullable [] value) {

    static final StoredRow ABSENT = new StoredRow(Write.ABSENT, false, null);

    /** Stands for the sequence of a record that the same request writes. The server adds the condition. */
    static final long PENDING = -2;

    /** The value of an erased row under its new key. Without it, the next update would bring the row back. */
    static final byte[] WITHHELD = "{\"$withheld\":\"erased under an earlier key\"}".getBytes(UTF_8);

    static StoredRow of(long sequence, byte @Nullable [] value) {
        return value == null ? ABSENT : new StoredRow(sequence, Arrays.equals(value, WITHHELD), value);
    }

    static StoredRow of(Revision revision) {
        return revision.state() == Revision.State.ERASED
                ? new StoredRow(revision.erasureSequence(), true, null)
                : of(revision.sequence(), revision.value());
    }

    static StoredRow read(Moment moment, RowKey key) throws IOException {
        Entry entry = moment.get(key.table(), key.bytes(), EntryDetail.VALUE);
        return entry == null ? ABSENT : of(entry.revision());
    }

    /**
     * Reads many records, without their values.
     *
     * @param at null for the present
     */
    static Map<RowKey, StoredRow> readAll(RemoteDatabase server, @Nullable Cut at, Stream<RowKey> keys)
            throws IOException {
        Map<RowKey, StoredRow> rows = new HashMap<>();
        for (List<RowKey> rest :
                keys.distinct().collect(Collectors.groupingBy(RowKey::table)).values()) {
            TableName table = rest.get(0).table();
            rest.forEach(key -> rows.put(key, ABSENT));
            while (!rest.isEmpty()) {
                List<byte[]> page = rest.stream()
                        .limit(PagedQuery.PAGE_MAX)
                        .map(RowKey::bytes)
                        .toList();
                BulkCalls.Found found =
                        server.execute(BulkCalls.lookup(table, page, at)).orElse(null);
                if (found == null) {
                    break;
                }
                found.entries().stream()
                        .map(Entry::revision)
                        .forEach(each -> rows.put(new RowKey(table, each.key()), of(each).withoutValue()));
                rest = rest.subList(found.count(), rest.size());
            }
            // An older server reads one key at a time.
            for (RowKey key : rest) {
                Moment moment = Task.await(server.store().read(at == null ? ReadPoint.NOW : ReadPoint.NOW.cut(at)));
                rows.put(key, read(moment, key).withoutValue());
            }
        }
        return rows;
    }

    boolean exists() {
        return sequence != Write.ABSENT;
    }

    StoredRow withoutValue() {
        return new StoredRow(sequence, erased, null);
    }
}
