package io.blockdb.db.index;

import io.blockdb.base.EntryCursor;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/** Counts the movements of a cursor. */
record CountingCursor(EntryCursor cursor, AtomicLong moves) implements EntryCursor {
    @Override
    public boolean valid() {
        return cursor.valid();
    }

    @Override
    public boolean first() throws IOException {
        moves.incrementAndGet();
        return cursor.first();
    }

    @Override
    public boolean last() throws IOException {
        moves.incrementAndGet();
        return cursor.last();
    }

    @Override
    public boolean seek(byte[] key, long sequence) throws IOException {
        moves.incrementAndGet();
        return cursor.seek(key, sequence);
    }

    @Override
    public boolean seekBefore(byte[] key, long sequence) throws IOException {
        moves.incrementAndGet();
        return cursor.seekBefore(key, sequence);
    }

    @Override
    public boolean next() throws IOException {
        moves.incrementAndGet();
        return cursor.next();
    }

    @Override
    public boolean previous() throws IOException {
        moves.incrementAndGet();
        return cursor.previous();
    }

    @Override
    public byte[] keyArray() {
        return cursor.keyArray();
    }

    @Override
    public int keyOffset() {
        return cursor.keyOffset();
    }

    @Override
    public int keyLength() {
        return cursor.keyLength();
    }

    @Override
    public long sequence() {
        return cursor.sequence();
    }

    @Override
    public byte[] valueArray() {
        return cursor.valueArray();
    }

    @Override
    public int valueOffset() {
        return cursor.valueOffset();
    }

    @Override
    public int valueLength() {
        return cursor.valueLength();
    }

    @Override
    public void close() {
        cursor.close();
    }
}
