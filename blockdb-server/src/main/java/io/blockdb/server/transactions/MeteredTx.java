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
 * The reads and writes of a client's transaction. What the transaction will keep is counted first: against the limits
 * of one batch, and against the memory of the server. So a step that is refused leaves nothing behind.
 *
 * <p>Threading: only the request that has entered the transaction.
 */
public final class MeteredTx {
    /** What an open transaction, and each of its scans, takes without any key. */
    private static final int OWN_BYTES = 2 << 10;

    /** What a key takes besides its bytes. */
    private static final int KEY_BYTES = 300;

    /** A key is kept here, in the transaction, and in a lock. */
    private static final int KEY_COPIES = 3;

    /** A value that is read is in memory as stored, and twice as text. */
    private static final int VALUE_COPIES = 3;

    /** What one request may read without being counted. The number of threads limits that. */
    private static final int FREE_BYTES = 64 << 10;

    private final GuardedTx transaction;
    private final boolean readOnly;
    private final ServerConfig config;
    private final MemoryBudget.Account memory;
    private final MemoryBudget.Account answer;
    private final Set<ByteBuffer> read = new HashSet<>();

    /** The length of each key that was written, with its last value. */
    private final Map<ByteBuffer, Integer> written = new HashMap<>();

    private long bytes;
    private long answered;

    MeteredTx(GuardedTx transaction, boolean readOnly, ServerConfig config, MemoryBudget budget) {
        this.transaction = transaction;
        this.readOnly = readOnly;
        this.config = config;
        this.memory = budget.forState();
        this.answer = budget.forRequest();
        keep(OWN_BYTES);
    }

    /** Releases what the present request has read. */
    void endRequest() {
        answered = 0;
        answer.close();
    }

    /** Releases everything, because the transaction has ended. */
    void close() {
        memory.close();
    }

    private Entry counted(Entry entry) {
        long length = entry.revision().key().length + length(entry.revision().value());
        answered += length;
        if (answered > FREE_BYTES) {
            answer.take(VALUE_COPIES * length, "this read");
        }
        return entry;
    }

    private void keep(long more) {
        memory.take(more, "open transactions");
    }

    private void fit(int keys, long moreBytes) {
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
            fit(read.size() + 1, key.length);
            keep(KEY_BYTES + KEY_COPIES * (long) key.length);
            read.add(name);
            bytes += key.length;
        }
    }

    /** An earlier value of the same key stays in memory for savepoints, but is not part of the batch. */
    private void countWrite(TableName table, byte[] key, int valueLength) throws IOException {
        requireWritable(table);
        ByteBuffer name = ByteBuffer.wrap(table.indexKey(key));
        int length = key.length + valueLength;
        int more = length - written.getOrDefault(name, 0);
        fit(written.size() + (written.containsKey(name) ? 0 : 1), more);
        keep(KEY_BYTES + KEY_COPIES * (long) key.length + valueLength);
        written.put(name, length);
        bytes += more;
    }

    private void requireWritable(TableName table) throws IOException {
        transaction.check(table, true);
        if (readOnly) {
            throw new IllegalArgumentException("the transaction was begun with read_only");
        }
    }

    /** As {@link Tx#get}. */
    public @Nullable Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException {
        transaction.check(table, false);
        countRead(table, key);
        Entry entry = transaction.get(table, key, detail);
        return entry == null ? null : counted(entry);
    }

    /** As {@link Tx#lock}, for a key that will be read. */
    public CompletableFuture<Void> lock(TableName table, byte[] key, Executor threads) throws IOException {
        transaction.check(table, false);
        requireWritable(table);
        countRead(table, key);
        return transaction.lock(table, key, threads);
    }

    /** Takes the entries of a scan. */
    @FunctionalInterface
    public interface Visitor {
        /** Returns whether it has taken the entry, and wants another one. */
        boolean take(Entry entry) throws IOException;
    }

    /** As {@link Tx#scan}. Returns the key of the entry that the visitor has not taken, or null at the end. */
    public byte @Nullable [] scan(TableName table, KeyRange range, EntryDetail detail, Visitor visitor)
            throws IOException {
        transaction.check(table, false);
        if (!readOnly) {
            keep(OWN_BYTES + length(range.from()) + length(range.to()));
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

    /** As {@link Tx#put}. */
    public void put(TableName table, byte[] key, byte[] value, long expiresAt) throws IOException {
        countWrite(table, key, value.length);
        transaction.put(table, key, value, expiresAt);
    }

    /** As {@link Tx#delete}. */
    public void delete(TableName table, byte[] key) throws IOException {
        countWrite(table, key, 0);
        transaction.delete(table, key);
    }
}
