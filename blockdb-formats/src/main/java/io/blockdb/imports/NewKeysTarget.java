package io.blockdb.imports;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.TableLine;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * An {@link ImportTarget} that writes only keys that the database has never had. An imported record therefore never
 * replaces a value, and never revives a key that was deleted, was erased or has expired. The {@link Importer} must be
 * configured to skip the operations that {@link #unchanged} returns.
 *
 * <p>Not thread-safe.
 */
public final class NewKeysTarget implements ImportTarget {
    /**
     * The maximum length of a key range's bounds in a request, in bytes. Longer keys are truncated, so that the request
     * fits into a URL.
     */
    private static final int BOUND_BYTES_MAX = 512;

    private final ImportDatabase db;
    private final DatabaseTarget target;

    /**
     * Creates a target that writes to the given database.
     *
     * @param written the entries that the import wrote before it was interrupted; an empty range for a new import
     */
    public NewKeysTarget(ImportDatabase db, ImportedRange written) {
        this.db = db;
        this.target = new DatabaseTarget(db, written, Author.NONE);
    }

    @Override
    public boolean create(TableLine table) throws IOException {
        return target.create(table);
    }

    @Override
    public boolean isVersioned(TableName table) throws IOException {
        return target.isVersioned(table);
    }

    /**
     * Returns the list indexes, in ascending order, of the operations whose keys have ever been written. This takes
     * about one request per table.
     */
    @Override
    public List<Integer> unchanged(List<OperationLine> operations) throws IOException {
        Map<TableName, NavigableMap<byte[], Integer>> tables = new HashMap<>();
        for (int i = 0; i < operations.size(); i++) {
            tables.computeIfAbsent(operations.get(i).table(), table -> new TreeMap<>(Arrays::compareUnsigned))
                    .put(operations.get(i).key(), i);
        }
        StoreSnapshot now = db.now();
        List<Integer> written = new ArrayList<>();
        for (Map.Entry<TableName, NavigableMap<byte[], Integer>> table : tables.entrySet()) {
            NavigableMap<byte[], Integer> keys = table.getValue();
            // Query the range with a diff, because a scan would miss the keys that were written but are absent now.
            KeyRange range = KeyRange.between(
                    bound(keys.firstKey()),
                    KeyRange.prefix(bound(keys.lastKey())).to());
            DiffQuery query = DiffQuery.of(table.getKey()).range(range).keysOnly();
            do {
                DiffPage page = now.diff(null, query).page();
                page.changes().forEach(change -> {
                    Integer number = keys.get(change.key());
                    if (number != null) {
                        written.add(number);
                    }
                });
                query = query.after(page.next());
            } while (query.position() != null);
        }
        return written.stream().sorted().toList();
    }

    private static byte[] bound(byte[] key) {
        return Arrays.copyOf(key, Math.min(key.length, BOUND_BYTES_MAX));
    }

    /**
     * Writes the batch on the condition that all its keys are absent. The batch is therefore rejected if another writer
     * has put one of those keys since the call to {@link #unchanged}.
     */
    @Override
    public List<Boolean> write(ImportBatch batch) throws IOException {
        for (OperationLine operation : batch.operations()) {
            batch.writes().expectAbsent(operation.table(), operation.key());
        }
        return target.write(batch);
    }

    @Override
    public List<Boolean> wrote(List<OperationLine> stored) throws IOException {
        return target.wrote(stored);
    }
}
