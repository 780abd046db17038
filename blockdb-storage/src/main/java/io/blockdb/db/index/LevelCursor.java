package io.blockdb.db.index;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SharedSstable;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over the entries of one table in a level whose SSTables do not overlap. Only the current file is open, so
 * the cost of a seek does not depend on the number of files.
 *
 * <p>The files must exist while the cursor is open. Threading: one thread at a time.
 */
public final class LevelCursor implements EntryCursor {
    /** Opens an SSTable. The caller closes it. */
    @FunctionalInterface
    public interface SstableOpener {
        SharedSstable open(SstableInfo file) throws IOException;
    }

    private final TableName table;
    private final List<SstableInfo> files;
    private final SstableOpener opener;

    /** Index of the open file, or -1. */
    private int current = -1;

    private @Nullable SharedSstable shared;
    private @Nullable EntryCursor entries;

    /** @param files the files of one level that may contain entries of the table, ordered by key; at least one */
    public LevelCursor(TableName table, List<SstableInfo> files, SstableOpener opener) {
        this.table = table;
        this.files = files;
        this.opener = opener;
    }

    @Override
    public boolean valid() {
        EntryCursor open = entries;
        return open != null && open.valid();
    }

    @Override
    public boolean first() throws IOException {
        return firstFrom(0);
    }

    @Override
    public boolean last() throws IOException {
        return lastFrom(files.size() - 1);
    }

    @Override
    public boolean seek(byte[] key, long sequence) throws IOException {
        int file = firstEndingAtOrAfter(key);
        return (file < files.size() && turnTo(file).seek(key, sequence)) || firstFrom(file + 1);
    }

    @Override
    public boolean seekBefore(byte[] key, long sequence) throws IOException {
        int file = firstEndingAtOrAfter(key);
        return (file < files.size() && turnTo(file).seekBefore(key, sequence)) || lastFrom(file - 1);
    }

    @Override
    public boolean next() throws IOException {
        return open().next() || firstFrom(current + 1);
    }

    @Override
    public boolean previous() throws IOException {
        return open().previous() || lastFrom(current - 1);
    }

    /** Moves to the first entry at or after the beginning of a file. */
    private boolean firstFrom(int file) throws IOException {
        for (int i = file; i < files.size(); i++) {
            if (turnTo(i).first()) {
                return true;
            }
        }
        leave();
        return false;
    }

    /** Moves to the last entry at or before the end of a file. */
    private boolean lastFrom(int file) throws IOException {
        for (int i = Math.min(file, files.size() - 1); i >= 0; i--) {
            if (turnTo(i).last()) {
                return true;
            }
        }
        leave();
        return false;
    }

    /** The first file whose last key is not less than a key, or the number of files. */
    private int firstEndingAtOrAfter(byte[] key) {
        int low = 0;
        int high = files.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (endsBefore(files.get(middle).largestKey(), key)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private boolean endsBefore(byte[] largestKey, byte[] key) {
        // The file may contain entries of this table, so a last key of another table belongs to a later table.
        return table.isPrefixOf(largestKey, 0, largestKey.length)
                && Arrays.compareUnsigned(largestKey, table.indexPrefixLength(), largestKey.length, key, 0, key.length)
                        < 0;
    }

    /** A cursor over the entries of a file. Closes the previous file. */
    private EntryCursor turnTo(int file) throws IOException {
        EntryCursor open = entries;
        if (open != null && current == file) {
            return open;
        }
        leave();
        SharedSstable opened = opener.open(files.get(file));
        shared = opened;
        current = file;
        open = opened.table().cursor(table);
        entries = open;
        return open;
    }

    private void leave() {
        EntryCursor open = entries;
        SharedSstable opened = shared;
        entries = null;
        shared = null;
        current = -1;
        if (open != null) {
            open.close();
        }
        if (opened != null) {
            opened.close();
        }
    }

    private EntryCursor open() {
        EntryCursor open = entries;
        if (open == null) {
            throw new IllegalStateException("the cursor is at no entry");
        }
        return open;
    }

    @Override
    public EntryCursor source() {
        return open().source();
    }

    @Override
    public byte[] keyArray() {
        return open().keyArray();
    }

    @Override
    public int keyOffset() {
        return open().keyOffset();
    }

    @Override
    public int keyLength() {
        return open().keyLength();
    }

    @Override
    public long sequence() {
        return open().sequence();
    }

    @Override
    public byte[] valueArray() {
        return open().valueArray();
    }

    @Override
    public int valueOffset() {
        return open().valueOffset();
    }

    @Override
    public int valueLength() {
        return open().valueLength();
    }

    @Override
    public void close() {
        leave();
    }
}
