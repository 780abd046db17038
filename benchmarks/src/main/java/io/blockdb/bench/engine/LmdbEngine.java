package io.blockdb.bench.engine;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.GetOp;
import org.lmdbjava.PutFlagSet;
import org.lmdbjava.PutFlags;
import org.lmdbjava.Txn;

/**
 * LMDB: each put is a transaction. Each thread keeps its reading transaction and its cursor and renews them, as the
 * authors of LMDB recommend.
 */
final class LmdbEngine implements Engine {
    /** Reserved address space. The file takes only as much space as its content. */
    private static final long MAP_SIZE = 16L << 30;

    private final Env<ByteBuffer> env;
    private final Dbi<ByteBuffer> entries;
    private final PutFlagSet putFlags;
    private final Queue<Reader> readers = new ConcurrentLinkedQueue<>();
    private final ThreadLocal<Reader> reader = ThreadLocal.withInitial(this::newReader);
    private final ThreadLocal<Buffers> buffers;

    /** The buffers for keys and values of a call. */
    private record Buffers(ByteBuffer key, ByteBuffer value) {
        ByteBuffer key(byte[] bytes) {
            return key.clear().put(bytes).flip();
        }

        ByteBuffer value(byte[] bytes) {
            return value.clear().put(bytes).flip();
        }
    }

    /** One thread's reading transaction. */
    private record Reader(Txn<ByteBuffer> transaction, Cursor<ByteBuffer> cursor, ByteBuffer key) {}

    LmdbEngine(Path directory, EngineSettings settings) {
        // Without syncs, writing through the map saves a system call for each page. With them, it costs more.
        EnvFlags[] flags = settings.synced()
                ? new EnvFlags[] {EnvFlags.MDB_NOTLS, EnvFlags.MDB_NORDAHEAD, EnvFlags.MDB_NOMEMINIT}
                : new EnvFlags[] {EnvFlags.MDB_NOTLS, EnvFlags.MDB_NORDAHEAD, EnvFlags.MDB_NOSYNC, EnvFlags.MDB_WRITEMAP
                };
        this.putFlags = settings.ascending() ? PutFlagSet.of(PutFlags.MDB_APPEND) : PutFlagSet.empty();
        this.env = Env.builder().mapSize(MAP_SIZE).maxDbs(1).flags(flags).open(directory);
        this.entries = env.dbiBuilder()
                .name("bench")
                .defaultComparator()
                .flags(DbiFlags.MDB_CREATE)
                .open();
        this.buffers = ThreadLocal.withInitial(() -> new Buffers(
                ByteBuffer.allocateDirect(Dataset.KEY_SIZE), ByteBuffer.allocateDirect(settings.valueSize())));
    }

    private Reader newReader() {
        Txn<ByteBuffer> transaction = env.txnRead();
        Reader made =
                new Reader(transaction, entries.openCursor(transaction), ByteBuffer.allocateDirect(Dataset.KEY_SIZE));
        transaction.reset();
        readers.add(made);
        return made;
    }

    @Override
    public void put(byte[] key, byte[] value) {
        Buffers own = buffers.get();
        try (Txn<ByteBuffer> transaction = env.txnWrite()) {
            entries.put(transaction, own.key(key), own.value(value), putFlags);
            transaction.commit();
        }
    }

    @Override
    public void putBatch(byte[][] keys, byte[][] values) {
        Buffers own = buffers.get();
        try (Txn<ByteBuffer> transaction = env.txnWrite()) {
            for (int i = 0; i < keys.length; i++) {
                entries.put(transaction, own.key(keys[i]), own.value(values[i]), putFlags);
            }
            transaction.commit();
        }
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        Reader own = reader.get();
        own.transaction.renew();
        try {
            ByteBuffer found =
                    entries.get(own.transaction, own.key.clear().put(key).flip());
            return found == null ? null : copy(found);
        } finally {
            own.transaction.reset();
        }
    }

    private static byte[] copy(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    @Override
    public int seek(byte[] key, int next) {
        Reader own = reader.get();
        own.transaction.renew();
        int found = 0;
        try {
            Cursor<ByteBuffer> cursor = own.cursor;
            cursor.renew(own.transaction);
            boolean there = cursor.get(own.key.clear().put(key).flip(), GetOp.MDB_SET_RANGE);
            while (there) {
                Sink.take(copy(cursor.key()), copy(cursor.val()));
                there = ++found <= next && cursor.next();
            }
        } finally {
            own.transaction.reset();
        }
        return found;
    }

    @Override
    public long scan() {
        Reader own = reader.get();
        own.transaction.renew();
        long found = 0;
        try {
            Cursor<ByteBuffer> cursor = own.cursor;
            cursor.renew(own.transaction);
            for (boolean there = cursor.first(); there; there = cursor.next()) {
                Sink.take(copy(cursor.key()), copy(cursor.val()));
                found++;
            }
        } finally {
            own.transaction.reset();
        }
        return found;
    }

    @Override
    public void rest() {
        env.sync(true);
    }

    @Override
    public void close() {
        for (Reader open : readers) {
            open.cursor.close();
            open.transaction.close();
        }
        env.close();
    }
}
