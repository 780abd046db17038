package io.blockdb.bench.engine;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import org.h2.mvstore.Cursor;
import org.h2.mvstore.DataUtils;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.WriteBuffer;
import org.h2.mvstore.type.BasicDataType;
import org.jspecify.annotations.Nullable;

/**
 * H2's MVStore, with a cache of the same size as the others. Synced puts are committed and synced. Other puts stay on
 * the heap until the store commits automatically within a second, so unlike in other engines they are lost if the
 * process is killed.
 */
final class MvStoreEngine implements Engine {
    private final MVStore store;
    private final MVMap<byte[], byte[]> map;
    private final boolean synced;

    MvStoreEngine(Path directory, EngineSettings settings) {
        this.synced = settings.synced();
        this.store = new MVStore.Builder()
                .fileName(directory.resolve("data.mv").toString())
                .cacheSize((int) (settings.cacheBytes() >> 20))
                .open();
        this.map = store.openMap(
                "bench",
                new MVMap.Builder<byte[], byte[]>().keyType(UnsignedBytes.TYPE).valueType(UnsignedBytes.TYPE));
    }

    @Override
    public void put(byte[] key, byte[] value) {
        map.put(key, value);
        if (synced) {
            store.commit();
            store.sync();
        }
    }

    @Override
    public void putBatch(byte[][] keys, byte[][] values) {
        for (int i = 0; i < keys.length; i++) {
            map.put(keys[i], values[i]);
        }
        store.commit();
        if (synced) {
            store.sync();
        }
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        return map.get(key);
    }

    @Override
    public int seek(byte[] key, int next) {
        int found = 0;
        Cursor<byte[], byte[]> entries = map.cursor(key);
        while (found <= next && entries.hasNext()) {
            Sink.take(entries.next(), entries.getValue());
            found++;
        }
        return found;
    }

    @Override
    public long scan() {
        long found = 0;
        Cursor<byte[], byte[]> entries = map.cursor(null);
        while (entries.hasNext()) {
            Sink.take(entries.next(), entries.getValue());
            found++;
        }
        return found;
    }

    @Override
    public void rest() {
        store.commit();
        store.sync();
    }

    @Override
    public void close() {
        store.close();
    }

    /** Byte strings in the order of their unsigned bytes. The store's own type compares signed bytes. */
    private static final class UnsignedBytes extends BasicDataType<byte[]> {
        static final UnsignedBytes TYPE = new UnsignedBytes();
        /** Approximate size of an array's header. */
        private static final int OVERHEAD = 24;

        @Override
        public int compare(byte[] left, byte[] right) {
            return Arrays.compareUnsigned(left, right);
        }

        @Override
        public int getMemory(byte[] bytes) {
            return bytes.length + OVERHEAD;
        }

        @Override
        public void write(WriteBuffer out, byte[] bytes) {
            out.putVarInt(bytes.length);
            out.put(bytes);
        }

        @Override
        public byte[] read(ByteBuffer in) {
            byte[] bytes = new byte[DataUtils.readVarInt(in)];
            in.get(bytes);
            return bytes;
        }

        @Override
        public byte[][] createStorage(int size) {
            return new byte[size][];
        }
    }
}
