package io.blockdb.db;

import io.blockdb.base.TableName;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What to verify, and what to compare it with. Immutable; each {@code with…} method returns a changed copy.
 *
 * <p>Threading: any thread.
 */
public final class VerifyScope {
    /** Everything. */
    public static final VerifyScope ALL = new VerifyScope(0, false);

    private final long fromHeight;
    private final boolean quick;
    private final @Nullable TableName table;
    private final byte @Nullable [] key;
    private final List<RootClaim> claims;
    private final @Nullable Path tempDirectory;
    private final long keptFree;

    /**
     * All tables, starting at a block.
     *
     * @param fromHeight the first block to check; earlier blocks are trusted
     * @param quick whether to check only headers, the chain, the tree and the checksums of blocks, but neither entries
     *     nor the index
     * @throws IllegalArgumentException if the height is negative
     */
    public VerifyScope(long fromHeight, boolean quick) {
        this(fromHeight, quick, null, null, List.of(), null, 0);
        if (fromHeight < 0) {
            throw new IllegalArgumentException("there is no block " + fromHeight);
        }
    }

    private VerifyScope(
            long fromHeight,
            boolean quick,
            @Nullable TableName table,
            byte @Nullable [] key,
            List<RootClaim> claims,
            @Nullable Path tempDirectory,
            long keptFree) {
        this.fromHeight = fromHeight;
        this.quick = quick;
        this.table = table;
        this.key = key;
        this.claims = claims;
        this.tempDirectory = tempDirectory;
        this.keptFree = keptFree;
    }

    /** The same scope, limited to the entries of one table. */
    public VerifyScope withTable(TableName only) {
        return new VerifyScope(fromHeight, quick, only, key, claims, tempDirectory, keptFree);
    }

    /** The same scope, limited to the entries of one key. */
    public VerifyScope withKey(TableName onlyTable, byte[] onlyKey) {
        return new VerifyScope(fromHeight, quick, onlyTable, onlyKey.clone(), claims, tempDirectory, keptFree);
    }

    /** The same scope, with checkpoints from other sources that the ledger must match. */
    public VerifyScope withClaims(List<RootClaim> more) {
        return new VerifyScope(fromHeight, quick, table, key, List.copyOf(more), tempDirectory, keptFree);
    }

    /**
     * The same scope, with the directory for the temporary files of proved tables. Without it, a database that is open
     * for writing uses its own directory, and any other uses the system's temporary directory. A server ignores it.
     */
    public VerifyScope withTempDirectory(Path directory) {
        return new VerifyScope(fromHeight, quick, table, key, claims, directory, keptFree);
    }

    /**
     * The same scope, with the number of bytes that the temporary files must leave free on their disk. If they do not
     * fit, the verification throws a {@code DiskFullException}. They always leave room for the writes of this process.
     *
     * @throws IllegalArgumentException if the number is negative
     */
    public VerifyScope withKeptFree(long bytes) {
        if (bytes < 0) {
            throw new IllegalArgumentException("the bytes to keep free must not be negative, found " + bytes);
        }
        return new VerifyScope(fromHeight, quick, table, key, claims, tempDirectory, bytes);
    }

    /** The directory for temporary files, or null for the default. */
    public @Nullable Path tempDirectory() {
        return tempDirectory;
    }

    /** The number of bytes that temporary files leave free. */
    public long keptFree() {
        return keptFree;
    }

    /** The first block to check. */
    public long fromHeight() {
        return fromHeight;
    }

    /** Whether entries and the index are skipped. */
    public boolean quick() {
        return quick;
    }

    /** The only table to check, or null for all. */
    public @Nullable TableName table() {
        return table;
    }

    /** The only key to check, or null for all. Returns a copy. */
    public byte @Nullable [] key() {
        return key == null ? null : key.clone();
    }

    /** Checkpoints from other sources that the ledger must match, in addition to those that the database remembers. */
    public List<RootClaim> claims() {
        return claims;
    }

    /** Whether only one key is checked. */
    public boolean ofKey() {
        return key != null;
    }

    /** Whether nothing is skipped. Only then does the result hold for the whole database. */
    public boolean isWhole() {
        return fromHeight == 0 && !quick && table == null;
    }

    /** What is not checked, one phrase each; empty if everything is. */
    public List<String> notChecked() {
        List<String> parts = new ArrayList<>();
        if (fromHeight > 0) {
            parts.add(fromHeight == 1 ? "block 0" : "blocks 0 to " + (fromHeight - 1));
            parts.add("what rests on earlier blocks, such as the root of the ledger");
        }
        if (quick) {
            parts.add("keys and values");
            parts.add("the index");
        } else if (table != null) {
            parts.add(key == null ? "entries of other tables" : "entries of other keys");
        }
        return parts;
    }

    /** Whether an entry is checked. */
    public boolean covers(TableName entryTable, byte[] array, int keyOffset, int keyLength) {
        byte[] only = key;
        return (table == null || table.equals(entryTable))
                && (only == null || Arrays.equals(only, 0, only.length, array, keyOffset, keyOffset + keyLength));
    }

    /** Whether the entry of an index key is checked. */
    public boolean covers(byte[] indexKey) {
        byte[] only = key;
        TableName of = table;
        if (of == null) {
            return true;
        }
        return only == null ? of.isPrefixOf(indexKey, 0, indexKey.length) : Arrays.equals(of.indexKey(only), indexKey);
    }

    /** The smallest index key that may be checked, or null if there is no bound. */
    public byte @Nullable [] firstIndexKey() {
        byte[] only = key;
        return table == null ? null : table.indexKey(only == null ? new byte[0] : only);
    }

    /** The upper bound of the index keys that may be checked, or null if there is none. */
    public byte @Nullable [] lastIndexKey() {
        byte[] only = key;
        return table == null ? null : only == null ? table.indexKeyBehindAll() : table.indexKey(only);
    }
}
