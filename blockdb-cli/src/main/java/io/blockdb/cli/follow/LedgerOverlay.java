package io.blockdb.cli.follow;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.client.wire.Write;
import io.blockdb.service.Moment;
import io.blockdb.text.Sizes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A moment of the ledger, with the changes that the follower has yet to write in memory above it. */
final class LedgerOverlay implements RowStore {

    private static final long BYTES_MAX = 64 << 20;
    private static final int BYTES_OF_OBJECTS = 64;

    private final Moment moment;
    private final RemoteDatabase server;
    private final Map<TableName, NavigableMap<byte[], StoredRow>> tables = new HashMap<>();
    private long bytes;
    private long changes;
    private long lastCommit;

    LedgerOverlay(RemoteDatabase server, Moment moment) {
        this.server = server;
        this.moment = moment;
    }

    long changes() {
        return changes;
    }

    /** The LSN of the last commit that is only in memory, or 0. */
    long lastCommit() {
        return lastCommit;
    }

    @Override
    public void add(Part part) throws IOException {
        bytes += part.weight() + (long) BYTES_OF_OBJECTS * part.rows().size();
        if (bytes > BYTES_MAX) {
            throw new IOException("the ledger is too far behind for a check: it lacks over " + Sizes.format(BYTES_MAX)
                    + " of changes. Let the follower catch up");
        }
        List<Write> writes = new ArrayList<>();
        Map<RowKey, StoredRow> below = StoredRow.readAll(
                server,
                moment.cut(),
                part.keysToRead().filter(key -> !changed(key.table()).containsKey(key.bytes())));
        Function<RowKey, StoredRow> known =
                key -> changed(key.table()).getOrDefault(key.bytes(), below.getOrDefault(key, StoredRow.ABSENT));
        for (RowWrite row : part.rows()) {
            Write write = row.resolve(known.apply(row.key()), known.apply(row.origin()), new Notes());
            if (write != null) {
                writes.add(write);
            }
        }
        writes.forEach(write -> changed(write.table()).put(write.key(), StoredRow.of(0, write.value())));
        changes += writes.size();
        lastCommit = writes.isEmpty() ? lastCommit : part.lsn();
    }

    private NavigableMap<byte[], StoredRow> changed(TableName table) {
        return tables.computeIfAbsent(table, unused -> new TreeMap<>(Arrays::compareUnsigned));
    }

    @Override
    public StoredRow get(RowKey key) throws IOException {
        StoredRow row = changed(key.table()).get(key.bytes());
        return row != null ? row : StoredRow.read(moment, key);
    }

    @Override
    public RowStore.Cursor scan(TableName table) throws IOException {
        NavigableMap<byte[], StoredRow> above = new TreeMap<>(changed(table));
        RowStore.Cursor below = RowStore.Cursor.of(moment, table);
        return new RowStore.Cursor() {
            private RowStore.@Nullable Row stored = below.next();

            @Override
            public RowStore.@Nullable Row next() throws IOException {
                while (stored != null || !above.isEmpty()) {
                    if (stored != null && above.lowerKey(stored.key().bytes()) == null) {
                        above.putIfAbsent(stored.key().bytes(), stored.stored());
                        stored = below.next();
                    }
                    Map.Entry<byte[], StoredRow> first = above.pollFirstEntry();
                    if (first.getValue().exists()) {
                        return new RowStore.Row(new RowKey(table, first.getKey()), first.getValue());
                    }
                }
                return null;
            }
        };
    }
}
