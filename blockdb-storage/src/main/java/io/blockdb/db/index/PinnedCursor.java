package io.blockdb.db.index;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * Wraps a cursor whose SSTables are pinned. It releases them when it is closed, and reports any corruption that a move
 * finds to the index.
 *
 * <p>Threading: not thread-safe.
 */
final class PinnedCursor implements EntryCursor {
    private final EntryCursor cursor;
    private final Runnable release;
    private final Consumer<IOException> onCorruption;
    private boolean closed;

    PinnedCursor(EntryCursor cursor, Runnable release, Consumer<IOException> onCorruption) {
        this.cursor = cursor;
        this.release = release;
        this.onCorruption = onCorruption;
    }

    private interface Move {
        boolean run() throws IOException;
    }

    private boolean move(Move move) throws IOException {
        try {
            return move.run();
        } catch (CorruptionException e) {
            onCorruption.accept(e);
            throw e;
        }
    }

    @Override
    public boolean valid() {
        return cursor.valid();
    }

    @Override
    public boolean first() throws IOException {
        return move(cursor::first);
    }

    @Override
    public boolean last() throws IOException {
        return move(cursor::last);
    }

    @Override
    public boolean seek(byte[] key, long sequence) throws IOException {
        return move(() -> cursor.seek(key, sequence));
    }

    @Override
    public boolean seekBefore(byte[] key, long sequence) throws IOException {
        return move(() -> cursor.seekBefore(key, sequence));
    }

    @Override
    public boolean next() throws IOException {
        // Does not use move, whose lambda would cost an allocation for each entry of a scan.
        try {
            return cursor.next();
        } catch (CorruptionException e) {
            onCorruption.accept(e);
            throw e;
        }
    }

    @Override
    public boolean previous() throws IOException {
        return move(cursor::previous);
    }

    @Override
    public EntryCursor source() {
        return cursor.source();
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
        if (!closed) {
            closed = true;
            cursor.close();
            release.run();
        }
    }
}
