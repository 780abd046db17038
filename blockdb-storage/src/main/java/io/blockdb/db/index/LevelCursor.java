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
 * A concatenating cursor over one table's entries in a level whose SSTables do not overlap. Only the current file is
 * open, so a seek opens no more files as the level grows.
 *
 * <p>The caller must keep the files from being deleted while the cursor is open. Threading: not thread-safe.
 */
public final class LevelCursor implements EntryCursor {
    /** Opens an SSTable, which the cursor closes when it leaves the file. */
    @FunctionalInterface
    public interface SstableOpener {
        SharedSstable open(SstableInfo file) throws IOException;
    }

    private final TableName table;
    private final List<SstableInfo> files;
    private final SstableOpener opener;

    /** The position of the open SSTable in {@link #files}, or -1 if none is open. */
    private int current = -1;

    private @Nullable SharedSstable shared;
    private @Nullable EntryCursor entries;

    /**
     * Creates a cursor that is at no entry.
     *
     * @param files the SSTables of one level that may contain entries of the table, ordered by key; at least one
     */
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
        return (file < files.size() && switchTo(file).seek(key, sequence)) || firstFrom(file + 1);
    }

    @Override
    public boolean seekBefore(byte[] key, long sequence) throws IOException {
        int file = firstEndingAtOrAfter(key);
        return (file < files.size() && switchTo(file).seekBefore(key, sequence)) || lastFrom(file - 1);
    }

    @Override
    public boolean next() throws IOException {
        return open().next() || firstFrom(current + 1);
    }

    @Override
    public boolean previous() throws IOException {
        return open().previous() || lastFrom(current - 1);
    }

    /** Moves to the table's first entry in the file at this position or a later one. Returns false if there is none. */
    private boolean firstFrom(int file) throws IOException {
        for (int i = file; i < files.size(); i++) {
            if (switchTo(i).first()) {
                return true;
            }
        }
        closeFile();
        return false;
    }

    /**
     * Moves to the table's last entry in the file at this position or an earlier one. Returns false if there is none.
     */
    private boolean lastFrom(int file) throws IOException {
        for (int i = Math.min(file, files.size() - 1); i >= 0; i--) {
            if (switchTo(i).last()) {
                return true;
            }
        }
        closeFile();
        return false;
    }

    /**
     * Returns the position of the first file whose largest key is at or above {@code key}, or the number of files if
     * there is none.
     */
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
        // Every file overlaps this table's key range. So a largest key that belongs to another table sorts after all
        // keys of this table.
        return table.isPrefixOf(largestKey, 0, largestKey.length)
                && Arrays.compareUnsigned(largestKey, table.indexPrefixLength(), largestKey.length, key, 0, key.length)
                        < 0;
    }

    /** Returns a cursor over the file at a position, after closing any other open file. */
    private EntryCursor switchTo(int file) throws IOException {
        EntryCursor open = entries;
        if (open != null && current == file) {
            return open;
        }
        closeFile();
        SharedSstable opened = opener.open(files.get(file));
        shared = opened;
        current = file;
        open = opened.table().cursor(table);
        entries = open;
        return open;
    }

    private void closeFile() {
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
        closeFile();
    }
}
