package io.blockdb.server.transactions;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.security.GuardedTx;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreException;
import io.blockdb.service.Tx;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a client's transaction to enforce resource limits. Before each operation, the data that the transaction will
 * retain is checked against the batch limits, and reserved from the server's memory budget. A rejected operation
 * therefore has no effect.
 *
 * <p>Threading: confined to the request that is currently using the transaction.
 */
public final class MeteredTx {
    /** The estimated fixed memory of an open transaction, and of each of its scans. */
    private static final int OWN_BYTES = 2 << 10;

    /** The estimated memory overhead of each key that a transaction reads or writes, beyond the key's own bytes. */
    private static final int KEY_BYTES = 300;

    /** The number of copies of each key in memory: in this class, in the transaction, and in a lock. */
    private static final int KEY_COPIES = 3;

    /**
     * The memory needed for a value that is read, as a multiple of its length: once as stored, and twice as text for
     * the response.
     */
    private static final int VALUE_COPIES = 3;

    /**
     * The number of bytes that one request may read without reserving memory. The total of such unreserved memory is
     * bounded, because the number of threads is.
     */
    private static final int FREE_BYTES = 64 << 10;

    private final GuardedTx transaction;
    private final boolean readOnly;
    private final ServerConfig config;
    private final MemoryBudget.Account memory;
    private final MemoryBudget.Account responseMemory;
    private final Set<ByteBuffer> read = new HashSet<>();

    /** For each written key, the combined length in bytes of the key and its latest value. */
    private final Map<ByteBuffer, Integer> written = new HashMap<>();

    private long bytes;
    private long responseBytes;

    MeteredTx(GuardedTx transaction, boolean readOnly, ServerConfig config, MemoryBudget budget) {
        this.transaction = transaction;
        this.readOnly = readOnly;
        this.config = config;
        this.memory = budget.forState();
        this.responseMemory = budget.forRequest();
        reserve(OWN_BYTES);
    }

    /** Releases the memory reserved for the current request's response. */
    void endRequest() {
        responseBytes = 0;
        responseMemory.close();
    }

    /** Releases the transaction's memory reservation once it has ended. */
    void close() {
        memory.close();
    }

    private Entry counted(Entry entry) {
        long length = entry.revision().key().length + length(entry.revision().value());
        responseBytes += length;
        if (responseBytes > FREE_BYTES) {
            responseMemory.take(VALUE_COPIES * length, "this read");
        }
        return entry;
    }

    private void reserve(long more) {
        memory.take(more, "open transactions");
    }

    private void checkBatchLimits(int keys, long moreBytes) {
        if (keys > config.get(LimitSettings.BATCH_OPERATIONS)
                || bytes + moreBytes > config.get(LimitSettings.BATCH_SIZE)) {
            throw new StoreException(
                    ErrorCode.TOO_LARGE,
                    "a transaction reads at most " + config.get(LimitSettings.BATCH_OPERATIONS)
                            + " keys and writes as many, with " + config.get(LimitSettings.BATCH_SIZE)
                            + " bytes of keys and values; begin it with read_only to read more");
        }
    }

    private void countRead(TableName table, byte[] key) {
        ByteBuffer name = ByteBuffer.wrap(table.indexKey(key));
        if (!readOnly && !read.contains(name) && !written.containsKey(name)) {
            checkBatchLimits(read.size() + 1, key.length);
            reserve(KEY_BYTES + KEY_COPIES * (long) key.length);
            read.add(name);
            bytes += key.length;
        }
    }

    /**
     * Checks a write against the batch limits, and reserves its memory. An earlier value of the same key no longer
     * counts towards the limits. That value's memory stays reserved, however, because savepoints retain it.
     */
    private void countWrite(TableName table, byte[] key, int valueLength) throws IOException {
        requireWritable(table);
        ByteBuffer name = ByteBuffer.wrap(table.indexKey(key));
        int length = key.length + valueLength;
        int more = length - written.getOrDefault(name, 0);
        checkBatchLimits(written.size() + (written.containsKey(name) ? 0 : 1), more);
        reserve(KEY_BYTES + KEY_COPIES * (long) key.length + valueLength);
        written.put(name, length);
        bytes += more;
    }

    private void requireWritable(TableName table) throws IOException {
        transaction.check(table, true);
        if (readOnly) {
            throw new IllegalArgumentException("the transaction was begun with read_only");
        }
    }

    /** Reads a key through {@link Tx#get}, and counts it towards the transaction's limits. */
    public @Nullable Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException {
        transaction.check(table, false);
        countRead(table, key);
        Entry entry = transaction.get(table, key, detail);
        return entry == null ? null : counted(entry);
    }

    /** Locks a key through {@link Tx#lock}, and counts it as read. This requires both read and write permission. */
    public CompletableFuture<Void> lock(TableName table, byte[] key, Executor executor) throws IOException {
        transaction.check(table, false);
        requireWritable(table);
        countRead(table, key);
        return transaction.lock(table, key, executor);
    }

    /** Receives the entries of a scan, and decides where the scan stops. */
    @FunctionalInterface
    public interface Visitor {
        /** Returns true to consume an entry and continue, or false to stop the scan before this entry. */
        boolean take(Entry entry) throws IOException;
    }

    /**
     * Passes a range's entries to a visitor in ascending key order, and counts them towards the transaction's limits.
     * Returns the key of the entry that the visitor declined; null if the scan reached the end of the range.
     */
    public byte @Nullable [] scan(TableName table, KeyRange range, EntryDetail detail, Visitor visitor)
            throws IOException {
        transaction.check(table, false);
        if (!readOnly) {
            reserve(OWN_BYTES + length(range.from()) + length(range.to()));
        }
        try (ScanCursor entries = transaction.scan(table, range, detail)) {
            while (entries.next()) {
                if (!visitor.take(counted(entries.entry()))) {
                    return entries.key();
                }
                countRead(table, entries.key());
            }
            return null;
        }
    }

    private static long length(byte @Nullable [] data) {
        return data == null ? 0 : data.length;
    }

    /** Buffers a put through {@link Tx#put}, after checking the limits and reserving memory. */
    public void put(TableName table, byte[] key, byte[] value, long expiresAt) throws IOException {
        countWrite(table, key, value.length);
        transaction.put(table, key, value, expiresAt);
    }

    /** Buffers a delete through {@link Tx#delete}, after checking the limits and reserving memory. */
    public void delete(TableName table, byte[] key) throws IOException {
        countWrite(table, key, 0);
        transaction.delete(table, key);
    }
}
