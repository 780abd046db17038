package io.blockdb.postgres.ledger;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.Write;
import io.blockdb.db.KeyRange;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.Notes;
import io.blockdb.postgres.records.Part;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowStore;
import io.blockdb.postgres.records.RowWrite;
import io.blockdb.postgres.records.StoredRow;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.Sizes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A ledger snapshot, overlaid in memory with the changes that the connector has yet to write. It lets the consistency
 * check apply those changes without writing to BlockDB.
 */
public final class LedgerOverlay implements RowStore {

    private static final long BYTES_MAX = 64 << 20;
    private static final long PAGES_WEIGHT_MAX = 8 << 20;
    private static final int BYTES_OF_OBJECTS = 64;

    private final StoreSnapshot snapshot;
    private final LedgerServer server;
    private final Map<RowKey, StoredRow> changed = new LinkedHashMap<>();

    /**
     * Records prefetched from the snapshot by recent lookups. The results of several lookups are kept, because an
     * outbox event under a reused key needs one lookup for each key variant that it tries.
     */
    private final Map<RowKey, StoredRow> prefetched = new HashMap<>();

    private long prefetchedWeight;
    private Position position;
    private long bytes;
    private long changes;
    private long lastCommit;

    /**
     * Creates an empty overlay.
     *
     * @param position the connector's position in that snapshot
     */
    public LedgerOverlay(LedgerServer server, StoreSnapshot snapshot, Position position) {
        this.server = server;
        this.snapshot = snapshot;
        this.position = position;
    }

    public long changes() {
        return changes;
    }

    /**
     * Returns the commit LSN of the last transaction whose changes exist only in the overlay, or 0 if there is none.
     */
    public long lastCommit() {
        return lastCommit;
    }

    @Override
    public Position position() {
        return position;
    }

    @Override
    public void store(FollowState next) {
        position = position.with(next);
    }

    @Override
    public void record(FollowState next, String kind, Map<String, String> details) {
        store(next);
    }

    @Override
    public void add(Part part) throws IOException {
        bytes += part.weight() + (long) BYTES_OF_OBJECTS * part.rows().size();
        if (bytes > BYTES_MAX) {
            throw new IOException("the ledger is too far behind for a check: it lacks over " + Sizes.format(BYTES_MAX)
                    + " of changes. Let the connector catch up");
        }
        Map<RowKey, StoredRow> known = new HashMap<>();
        lookUp(part.keysToRead().distinct().toList(), (key, stored) -> known.put(key, stored.withoutValue()));
        for (RowWrite row : part.rows()) {
            Write write = row.resolve(
                    Objects.requireNonNull(known.get(row.key())),
                    Objects.requireNonNull(known.get(row.origin())),
                    new Notes());
            if (write != null) {
                changed.put(row.key(), StoredRow.of(0, write.value()));
                changes++;
                lastCommit = part.position().last().lsn();
            }
        }
        position = part.position();
    }

    @Override
    public StoredRow get(RowKey key, Supplier<Stream<RowKey>> upcoming) throws IOException {
        if (inMemory(key) == null) {
            if (prefetchedWeight > PAGES_WEIGHT_MAX) {
                prefetched.clear();
                prefetchedWeight = 0;
            }
            StoredRow.readAhead(server, snapshot.cut(), key, upcoming.get()).forEach((found, stored) -> {
                prefetched.put(found, stored);
                prefetchedWeight += found.weight() + stored.bytes();
            });
        }
        return Objects.requireNonNull(inMemory(key));
    }

    private @Nullable StoredRow inMemory(RowKey key) {
        return changed.getOrDefault(key, prefetched.get(key));
    }

    @Override
    public void lookUp(List<RowKey> keys, StoredRow.Visitor visitor) throws IOException {
        List<RowKey> rest = new ArrayList<>();
        for (RowKey key : keys) {
            StoredRow stored = inMemory(key);
            if (stored == null) {
                rest.add(key);
            } else {
                visitor.visit(key, stored);
            }
        }
        StoredRow.readAll(server, snapshot.cut(), rest.stream(), visitor);
    }

    @Override
    public RowStore.Cursor scan(TableName table) throws IOException {
        Map<RowKey, StoredRow> above = new LinkedHashMap<>();
        changed.forEach((key, stored) -> {
            if (key.table().equals(table)) {
                above.put(key, stored);
            }
        });
        Iterator<Map.Entry<RowKey, StoredRow>> added =
                above.entrySet().stream().filter(row -> row.getValue().exists()).iterator();
        RowStore.Cursor below = RowStore.Cursor.of(snapshot, table, KeyRange.all());
        return () -> {
            if (added.hasNext()) {
                Map.Entry<RowKey, StoredRow> row = added.next();
                return new RowStore.Row(row.getKey(), row.getValue());
            }
            RowStore.Row row = below.next();
            while (row != null && above.containsKey(row.key())) {
                row = below.next();
            }
            return row;
        };
    }
}
