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
 * The unique indexes of a dry run. A <i>claim</i> is a hash of an index and of what a value has in its fields. Of an
 * array, only one element counts.
 *
 * <p>It remembers the claim of each key, and the last key that had each claim. A claim is taken while both agree.
 *
 * <p>Threading: one thread at a time.
 */
final class DryRunUniqueIndexes {
    /** The claim of a value that lacks a field. Other claims are odd. */
    private static final long NONE = 2;

    private record UniqueIndex(IndexInfo index, Query byFields) {
        /** The search orders values by the same bytes that the index compares. */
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
    private final KeyHashTable memory;

    DryRunUniqueIndexes(List<IndexInfo> all, KeyHashTable memory) {
        this.indexes = all.stream()
                .filter(IndexInfo::unique)
                .map(index -> new UniqueIndex(index, Query.of(index.table()).order(index.fields())))
                .toList();
        this.memory = memory;
    }

    /** Whether a table has a unique index. */
    boolean covers(TableName table) {
        return !of(table).isEmpty();
    }

    private List<UniqueIndex> of(TableName table) {
        return indexes.stream().filter(each -> each.index.table().equals(table)).toList();
    }

    /** @param value null if the key no longer has one */
    void remember(TableName table, byte[] key, byte @Nullable [] value) {
        for (UniqueIndex unique : of(table)) {
            long claim = unique.claim(value);
            memory.put(unique.holder(key), claim);
            if (claim != NONE) {
                memory.put(claim, unique.holder(key));
            }
        }
    }

    /**
     * For each operation of a batch, the index that refuses it, or null. A key that the batch writes frees its claims.
     */
    List<@Nullable IndexInfo> check(List<OperationLine> operations) {
        Set<Long> written = new HashSet<>();
        for (OperationLine operation : operations) {
            of(operation.table()).forEach(unique -> written.add(unique.holder(operation.key())));
        }
        Set<Long> claimed = new HashSet<>();
        List<@Nullable IndexInfo> refusing = new ArrayList<>();
        for (OperationLine operation : operations) {
            IndexInfo first = null;
            List<Long> claims = new ArrayList<>();
            for (UniqueIndex unique : of(operation.table())) {
                long claim = unique.claim(operation.delete() ? null : operation.value());
                long holder = memory.get(claim);
                boolean held = holder != 0 && memory.get(holder) == claim && !written.contains(holder);
                if (first == null && claim != NONE && (held || claimed.contains(claim))) {
                    first = unique.index;
                }
                claims.add(claim);
            }
            if (first == null) {
                claimed.addAll(claims);
            }
            refusing.add(first);
        }
        return refusing;
    }
}
