package io.blockdb.imports;

import io.blockdb.base.TableName;
import io.blockdb.db.Hits;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.Query;
import io.blockdb.db.Revision;
import io.blockdb.imports.rows.OperationLine;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Simulates unique indexes for a dry run, using hashes instead of the values. A record's <i>claim</i> is a hash of the
 * index and of the record's values in the indexed fields. If such a field is an array, only one element is considered.
 *
 * <p>Two mappings share one hash table: from each key to its current claim, and from each claim to the last key that
 * made that claim. A key holds a claim only while both mappings agree, so a stale claim never has to be removed.
 *
 * <p>Not thread-safe.
 */
final class DryRunUniqueIndexes {
    /**
     * The placeholder claim of a record that is not in the index, because the record has no value or lacks an indexed
     * field. This even number cannot equal a real claim, because those are odd hashes.
     */
    private static final long NONE = 2;

    private record UniqueIndex(IndexInfo index, Query byFields) {
        /**
         * Returns an odd hash of the value's indexed fields, or {@code NONE} if the value is null or lacks one of those
         * fields. To encode the fields, it uses the sort key of a query that is ordered by them. That sort key has the
         * same bytes that the real unique index compares.
         */
        long claim(byte @Nullable [] value) {
            Hits.Hit hit =
                    byFields.match(new Revision(index.table(), new byte[0], 0, Revision.State.PRESENT, value, 0, -1));
            return hit == null ? NONE : DuplicateLineDetector.hash(~index.sequence(), hit.position()) << 1 | 1;
        }

        long holder(byte[] key) {
            return DuplicateLineDetector.hash(index.sequence(), key) << 1 | 1;
        }
    }

    private final List<UniqueIndex> indexes;
    private final KeyHashTable hashTable;

    DryRunUniqueIndexes(List<IndexInfo> all, KeyHashTable hashTable) {
        this.indexes = all.stream()
                .filter(IndexInfo::unique)
                .map(index -> new UniqueIndex(index, Query.of(index.table()).order(index.fields())))
                .toList();
        this.hashTable = hashTable;
    }

    /** Returns whether the table has a unique index. */
    boolean covers(TableName table) {
        return !indexesOf(table).isEmpty();
    }

    private List<UniqueIndex> indexesOf(TableName table) {
        return indexes.stream().filter(each -> each.index.table().equals(table)).toList();
    }

    /**
     * Records a key's new value in all unique indexes of its table.
     *
     * @param value null if the key no longer has a value
     */
    void remember(TableName table, byte[] key, byte @Nullable [] value) {
        for (UniqueIndex unique : indexesOf(table)) {
            long claim = unique.claim(value);
            hashTable.put(unique.holder(key), claim);
            if (claim != NONE) {
                hashTable.put(claim, unique.holder(key));
            }
        }
    }

    /**
     * Returns, for each operation of a batch, the first unique index that the operation would violate, or null. A
     * stored value causes no conflict if the batch also overwrites or deletes its key.
     */
    List<@Nullable IndexInfo> check(List<OperationLine> operations) {
        Set<Long> written = new HashSet<>();
        for (OperationLine operation : operations) {
            indexesOf(operation.table()).forEach(unique -> written.add(unique.holder(operation.key())));
        }
        Set<Long> claimed = new HashSet<>();
        List<@Nullable IndexInfo> violated = new ArrayList<>();
        for (OperationLine operation : operations) {
            IndexInfo first = null;
            List<Long> claims = new ArrayList<>();
            for (UniqueIndex unique : indexesOf(operation.table())) {
                long claim = unique.claim(operation.delete() ? null : operation.value());
                long holder = hashTable.get(claim);
                boolean held = holder != 0 && hashTable.get(holder) == claim && !written.contains(holder);
                if (first == null && claim != NONE && (held || claimed.contains(claim))) {
                    first = unique.index;
                }
                claims.add(claim);
            }
            if (first == null) {
                claimed.addAll(claims);
            }
            violated.add(first);
        }
        return violated;
    }
}
