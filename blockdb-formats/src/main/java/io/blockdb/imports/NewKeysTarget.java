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
 * A database in which an import writes only keys that it has never had. So no record replaces a value, or revives a key
 * that was deleted, was erased or has expired. The {@link Importer} must skip what is {@link #unchanged}.
 *
 * <p>Threading: one thread at a time.
 */
public final class NewKeysTarget implements ImportTarget {
    /** The bounds of a range are cut to this length, so that they fit into a URL. */
    private static final int BOUND_BYTES_MAX = 512;

    private final ImportDatabase db;
    private final DatabaseTarget target;

    /** @param written the entries that this run of the import wrote before it was interrupted */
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

    /** The numbers of the operations whose keys have ever been written. It takes about one request for each table. */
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
            // Unlike a scan, a diff also lists the keys that are absent again.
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

    /** The batch is refused if somebody has put one of its keys after {@link #unchanged} has looked. */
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
