package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.ErasedException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.LockedException;
import io.blockdb.db.Operation;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.Transaction;
import io.blockdb.service.Cut;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Transaction} over all shards. It reads the newest state of each key, and its commit checks that none of them
 * has changed. So what it has read fits together only if the commit succeeds. A read-only one reads a closed cut
 * instead.
 *
 * <p>Threading: one thread at a time. Calls block.
 */
public final class ShardTransaction {
    private static final long ABSENT = -1;
    private static final int SCANNED_USUALLY = 100;

    private final ShardRouter router;
    private final TwoPhaseCoordinator coordinator;
    private final DefinitionAgreement agreement;
    private final CrossShardReads reads;
    private final Function<TableName, TablePolicy> policies;
    private final String id;
    private final String author;

    /** When it began. One that only reads hides what had expired then. */
    private final long age;

    /** Null unless it only reads. */
    private final @Nullable Cut cut;

    /** By index key. */
    private final NavigableMap<byte[], Condition.OfKey> seen = new TreeMap<>(Arrays::compareUnsigned);

    /** By index key. */
    private final NavigableMap<byte[], Revision> written = new TreeMap<>(Arrays::compareUnsigned);

    private final List<Scan> scans = new ArrayList<>();

    /**
     * A present key.
     *
     * @param revision its entry; the sequence is -1 if this transaction has written it
     * @param block the block of the entry; null if this transaction has written it
     */
    public record Entry(Revision revision, @Nullable BlockInfo block) {}

    ShardTransaction(
            ShardRouter router,
            TwoPhaseCoordinator coordinator,
            DefinitionAgreement agreement,
            Function<TableName, TablePolicy> policies,
            String id,
            String author,
            boolean readOnly)
            throws IOException {
        this.router = router;
        this.coordinator = coordinator;
        this.agreement = agreement;
        this.reads = new CrossShardReads(router, coordinator);
        this.policies = policies;
        this.id = id;
        this.author = author;
        this.age = coordinator.now();
        this.cut = readOnly ? reads.cut() : null;
    }

    /**
     * The newest revision of a key, or null if the key is absent.
     *
     * @throws ConflictException if the key has changed since this transaction first read it
     */
    public @Nullable Entry find(TableName table, byte[] key) throws IOException {
        Revision own = written.get(table.indexKey(key));
        if (own != null) {
            return own.value() == null ? null : new Entry(own, null);
        }
        CrossShardReads.LocatedRow found = read(table, key);
        return found == null ? null : new Entry(reads.revision(table, found.row()), found.block());
    }

    private CrossShardReads.@Nullable LocatedRow read(TableName table, byte[] key) throws IOException {
        CrossShardReads.LocatedRow found =
                cut == null ? reads.find(table, key, null) : reads.findAsOf(table, key, cut, age);
        if (cut == null) {
            long sequence = found == null
                    ? ABSENT
                    : Math.max(found.row().sequence(), found.row().erasure());
            Condition.OfKey first = seen.putIfAbsent(
                    table.indexKey(key),
                    found == null ? new Condition.Absent(table, key) : new Condition.Unchanged(table, key, sequence));
            if (first != null
                    && sequence != (first instanceof Condition.Unchanged unchanged ? unchanged.sequence() : ABSENT)) {
                throw new ConflictException(first, key, sequence);
            }
        }
        return found;
    }

    /** As {@link Transaction#put(TableName, byte[], byte[], long)}. */
    public void put(TableName table, byte[] key, byte[] value, long expiresAt) throws IOException {
        Entry present = policies.apply(table) == TablePolicy.WRITE_ONCE && expiresAt == 0 ? find(table, key) : null;
        if (present == null) {
            write(new Revision(table, key, -1, Revision.State.PRESENT, value, expiresAt, -1));
        } else if (present.revision.value() == null) {
            throw new ErasedException(present.revision.erasureSequence());
        } else if (!Arrays.equals(present.revision.value(), value)) {
            throw new DuplicateKeyException(List.of(), "the key already exists with another value");
        }
    }

    /** As {@link Transaction#delete}. */
    public void delete(TableName table, byte[] key) throws IOException {
        if (policies.apply(table) != TablePolicy.VERSIONED) {
            throw new RefusedException(
                    Reason.NOT_VERSIONED,
                    List.of(),
                    "table '" + table
                            + "' is write-once: nothing can be deleted from it (only from a versioned table)");
        }
        boolean stored = read(table, key) != null;
        Revision own = written.get(table.indexKey(key));
        if (own != null ? own.value() == null : !stored) {
            throw new RefusedException(
                    Reason.KEY_ABSENT, List.of(), "table '" + table + "' does not hold the key that should be deleted");
        }
        if (stored) {
            write(new Revision(table, key, -1, Revision.State.DELETED, null, 0, -1));
        } else {
            written.remove(table.indexKey(key));
        }
    }

    private void write(Revision revision) {
        if (cut != null) {
            throw new IllegalStateException("the transaction was begun to read only");
        }
        written.put(revision.table().indexKey(revision.key()), revision);
    }

    /** What it has written so far, ordered by table and key. */
    public Collection<Revision> written() {
        return Collections.unmodifiableCollection(written.values());
    }

    /** Reads the present keys of a range in order, with the writes that this transaction has made so far. */
    public Scan scan(TableName table, KeyRange range) throws IOException {
        Scan scan = new Scan(table, range);
        if (cut == null) {
            scans.add(scan);
        }
        return scan;
    }

    /** A scan. The transaction depends on the part of its range that was read. */
    public final class Scan implements AutoCloseable {
        private final TableName table;
        private final KeyRange range;
        private final MergedRows stored;
        private final Deque<Revision> own;
        private @Nullable KeyRange read;

        private Scan(TableName table, KeyRange range) throws IOException {
            this.table = table;
            this.range = range;
            this.stored = new MergedRows(
                    router,
                    new ShardScanSpec(table, range, false, false, cut != null),
                    SCANNED_USUALLY,
                    cut,
                    bytes -> {});
            this.own = new ArrayDeque<>(written.values().stream()
                    .filter(each -> each.table().equals(table) && range.contains(each.key()))
                    .toList());
        }

        /** The next present key, or null at the end. */
        public @Nullable Revision next() throws IOException {
            for (ShardRow row; (row = stored.peek()) != null || !own.isEmpty(); ) {
                int order = row == null
                        ? -1
                        : own.isEmpty()
                                ? 1
                                : Arrays.compareUnsigned(own.element().key(), row.key());
                Revision next = row != null && order > 0 ? reads.revision(table, row) : own.remove();
                if (order >= 0) {
                    stored.next();
                }
                read = KeyRange.between(range.from(), Arrays.copyOf(next.key(), next.key().length + 1));
                boolean expired = cut != null && next.expiresAt() != 0 && next.expiresAt() <= age;
                if (next.state() != Revision.State.DELETED && !expired) {
                    return next;
                }
            }
            read = range;
            return null;
        }

        /** Frees the rows that were not read. */
        @Override
        public void close() {
            stored.clear();
            own.clear();
        }
    }

    /**
     * Commits. A transaction without writes is checked in the same way, if it has read more than one key.
     *
     * @return where its decision is; null if it needed none
     * @throws RefusedException with the reason {@code CONDITION_FAILED} if it should be run again
     * @throws OutcomeUnknownException if it may have been committed
     */
    public @Nullable ShardCommit commit() throws IOException {
        PartitionedBatch partitioned = new PartitionedBatch(router.layout(), author, null);
        for (Revision each : written.values()) {
            byte[] value = each.value();
            partitioned.write(
                    value == null
                            ? new Operation.Delete(each.table(), each.key())
                            : new Operation.Put(each.table(), each.key(), value, each.expiresAt()));
        }
        seen.values().forEach(partitioned::expect);
        for (Scan scan : scans) {
            KeyRange read = scan.read;
            if (read != null) {
                router.all().forEach(shard -> partitioned.expect(shard, scan.stored.unchanged(shard, read)));
            }
        }
        if (!partitioned.writes() && partitioned.shards().size() <= 1 && seen.size() <= 1) {
            return null;
        }
        agreement.requireWritable(partitioned);
        try {
            return coordinator.commit(id, age, partitioned);
        } catch (LockedException e) {
            throw new RefusedException(Reason.CONDITION_FAILED, List.of(), String.valueOf(e.getMessage()));
        }
    }
}
