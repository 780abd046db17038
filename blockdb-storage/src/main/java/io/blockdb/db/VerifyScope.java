package io.blockdb.db;

import io.blockdb.base.TableName;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects which part of a database to verify, and which external checkpoints to check it against. Each {@code with…}
 * method returns a modified copy.
 *
 * <p>Threading: immutable and thread-safe.
 */
public final class VerifyScope {
    /** The scope of a full verification: all blocks, entries and indexes. */
    public static final VerifyScope ALL = new VerifyScope(0, false);

    private final long fromHeight;
    private final boolean quick;
    private final @Nullable TableName table;
    private final byte @Nullable [] key;
    private final List<RootClaim> claims;
    private final @Nullable Path tempDirectory;
    private final long keptFree;

    /**
     * Creates a scope that covers all tables, starting at a given block.
     *
     * @param fromHeight the height of the first block to verify; earlier blocks are trusted
     * @param quick whether to verify only the block headers, the hash chain, the Merkle tree and the block checksums,
     *     and skip the entries and the index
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

    /** Returns a copy that verifies only the entries of one table. */
    public VerifyScope withTable(TableName only) {
        return new VerifyScope(fromHeight, quick, only, key, claims, tempDirectory, keptFree);
    }

    /** Returns a copy that verifies only the entries of one key. */
    public VerifyScope withKey(TableName onlyTable, byte[] onlyKey) {
        return new VerifyScope(fromHeight, quick, onlyTable, onlyKey.clone(), claims, tempDirectory, keptFree);
    }

    /**
     * Returns a copy with the given external checkpoints, which the ledger must match. They replace any that were set
     * before.
     */
    public VerifyScope withClaims(List<RootClaim> more) {
        return new VerifyScope(fromHeight, quick, table, key, List.copyOf(more), tempDirectory, keptFree);
    }

    /**
     * Returns a copy with a directory for the temporary files that verifying proved tables needs. By default, a
     * database that is open for writing uses its own directory, and any other uses the system's temporary directory. A
     * server ignores this setting.
     */
    public VerifyScope withTempDirectory(Path directory) {
        return new VerifyScope(fromHeight, quick, table, key, claims, directory, keptFree);
    }

    /**
     * Returns a copy with the number of bytes that temporary files must leave free on their disk. If the files do not
     * fit, the verification throws a {@code DiskFullException}. Space for this process's own writes is always left
     * free.
     *
     * @throws IllegalArgumentException if the number is negative
     */
    public VerifyScope withKeptFree(long bytes) {
        if (bytes < 0) {
            throw new IllegalArgumentException("the bytes to keep free must not be negative, found " + bytes);
        }
        return new VerifyScope(fromHeight, quick, table, key, claims, tempDirectory, bytes);
    }

    /** Returns the directory for temporary files, or null for the default. */
    public @Nullable Path tempDirectory() {
        return tempDirectory;
    }

    /** Returns the number of bytes that temporary files must leave free on their disk. */
    public long keptFree() {
        return keptFree;
    }

    /** Returns the height of the first block to verify. */
    public long fromHeight() {
        return fromHeight;
    }

    /** Returns whether this is a quick verification, which skips the entries and the index. */
    public boolean quick() {
        return quick;
    }

    /** Returns the only table to verify, or null for all tables. */
    public @Nullable TableName table() {
        return table;
    }

    /** Returns a copy of the only key to verify, or null for all keys. */
    public byte @Nullable [] key() {
        return key == null ? null : key.clone();
    }

    /**
     * Returns the external checkpoints that the ledger must match, in addition to those that the database itself
     * stores.
     */
    public List<RootClaim> claims() {
        return claims;
    }

    /** Returns whether this scope is limited to a single key. */
    public boolean ofKey() {
        return key != null;
    }

    /** Returns whether this scope skips nothing. Only then does the result hold for the whole database. */
    public boolean isWhole() {
        return fromHeight == 0 && !quick && table == null;
    }

    /**
     * Returns one phrase for each part of the database that this scope skips, for use in reports. The list is empty for
     * a full verification.
     */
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

    /**
     * Returns whether an entry passes this scope's table and key filters. Its key is the {@code keyLength} bytes of
     * {@code array} at {@code keyOffset}.
     */
    public boolean covers(TableName entryTable, byte[] array, int keyOffset, int keyLength) {
        byte[] only = key;
        return (table == null || table.equals(entryTable))
                && (only == null || Arrays.equals(only, 0, only.length, array, keyOffset, keyOffset + keyLength));
    }

    /**
     * Returns whether an {@linkplain TableName#indexKey(byte[]) index key} passes this scope's table and key filters.
     */
    public boolean covers(byte[] indexKey) {
        byte[] only = key;
        TableName of = table;
        if (of == null) {
            return true;
        }
        return only == null ? of.isPrefixOf(indexKey, 0, indexKey.length) : Arrays.equals(of.indexKey(only), indexKey);
    }

    /** Returns the inclusive lower bound of the index keys in this scope, or null if it covers all tables. */
    public byte @Nullable [] firstIndexKey() {
        byte[] only = key;
        return table == null ? null : table.indexKey(only == null ? new byte[0] : only);
    }

    /**
     * Returns an upper bound for the index keys in this scope, inclusive if the scope is a single key. Returns null if
     * the scope covers all tables.
     */
    public byte @Nullable [] lastIndexKey() {
        byte[] only = key;
        return table == null ? null : only == null ? table.indexKeyBehindAll() : table.indexKey(only);
    }
}
