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
 * A transaction over all shards, with optimistic concurrency control. It reads the latest state of each key, buffers
 * its writes, and validates at commit that nothing it read has changed. Unlike in a {@link Transaction}, its reads are
 * thus mutually consistent only if the commit succeeds. A read-only transaction reads a consistent cross-shard snapshot
 * instead.
 *
 * <p>Threading: not thread-safe. Calls block.
 */
public final class ShardTransaction {
    private static final long ABSENT = -1;
    private static final int EXPECTED_SCAN_ROWS = 100;

    private final ShardRouter router;
    private final TwoPhaseCoordinator coordinator;
    private final DefinitionAgreement agreement;
    private final CrossShardReads reads;
    private final Function<TableName, TablePolicy> policies;
    private final String id;
    private final String author;

    /**
     * When the transaction began, in microseconds since the Unix epoch. This time is the transaction's wait-die
     * priority. A read-only transaction also evaluates expiry at this time.
     */
    private final long age;

    /** The snapshot that a read-only transaction reads; null for a read-write transaction. */
    private final @Nullable Cut cut;

    /**
     * The read set: for each key that was read, the condition that it is unchanged. Keyed by
     * {@link TableName#indexKey}.
     */
    private final NavigableMap<byte[], Condition.OfKey> readSet = new TreeMap<>(Arrays::compareUnsigned);

    /** The buffered puts and deletes, keyed by {@link TableName#indexKey}. */
    private final NavigableMap<byte[], Revision> written = new TreeMap<>(Arrays::compareUnsigned);

    private final List<Scan> scans = new ArrayList<>();

    /**
     * The result of reading a key that exists.
     *
     * @param revision the key's entry; its sequence number is -1 if this transaction wrote it
     * @param block the block of the entry, or null if this transaction wrote it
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
     * Returns the newest revision of a key, including this transaction's own writes, or null if the key is absent.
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
            Condition.OfKey first = readSet.putIfAbsent(
                    table.indexKey(key),
                    found == null ? new Condition.Absent(table, key) : new Condition.Unchanged(table, key, sequence));
            if (first != null
                    && sequence != (first instanceof Condition.Unchanged unchanged ? unchanged.sequence() : ABSENT)) {
                throw new ConflictException(first, key, sequence);
            }
        }
        return found;
    }

    /**
     * Buffers a put until the commit. In a write-once table, a put without expiry does nothing if the key already has
     * the same value. It fails if the key has another value, or the value was erased.
     *
     * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 for never
     */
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

    /**
     * Buffers a delete until the commit.
     *
     * @throws RefusedException if the table is write-once or the key is absent
     */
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

    /** Returns the buffered writes, ordered by table and key. */
    public Collection<Revision> written() {
        return Collections.unmodifiableCollection(written.values());
    }

    /** Starts an ascending scan of a key range, which includes the writes that this transaction has made so far. */
    public Scan scan(TableName table, KeyRange range) throws IOException {
        Scan scan = new Scan(table, range);
        if (cut == null) {
            scans.add(scan);
        }
        return scan;
    }

    /** A range scan within a transaction. The commit validates only the part of the range that was actually read. */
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
                    EXPECTED_SCAN_ROWS,
                    cut,
                    bytes -> {});
            this.own = new ArrayDeque<>(written.values().stream()
                    .filter(each -> each.table().equals(table) && range.contains(each.key()))
                    .toList());
        }

        /** Returns the entry of the next key, or null at the end. */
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

        /** Frees the buffered rows that were not read. */
        @Override
        public void close() {
            stored.clear();
            own.clear();
        }
    }

    /**
     * Validates the reads and commits the writes. A transaction without writes is validated too, if it has read more
     * than one key or scanned a range.
     *
     * @return the commit in the home shard, or null if there was nothing to write or validate
     * @throws RefusedException with the reason {@code CONDITION_FAILED} if the transaction should be retried
     * @throws OutcomeUnknownException if the transaction may have been committed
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
        readSet.values().forEach(partitioned::expect);
        for (Scan scan : scans) {
            KeyRange read = scan.read;
            if (read != null) {
                router.all().forEach(shard -> partitioned.expect(shard, scan.stored.unchanged(shard, read)));
            }
        }
        if (!partitioned.writes() && partitioned.shards().size() <= 1 && readSet.size() <= 1) {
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
