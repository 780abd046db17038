package io.blockdb.manifest;

import java.util.Arrays;
import java.util.HexFormat;

/**
 * Describes a live SSTable without opening it. Keys are index keys (table name, zero byte, key), compared as unsigned
 * bytes. Two instances are equal if all fields are equal, including the bytes of the keys.
 *
 * @param fileNumber the file's number, at least 1
 * @param level its level, 0 to {@link IndexVersion#LEVELS} - 1
 * @param fileSize length of the file in bytes
 * @param entries number of entries, at least 1
 * @param smallestKey index key of the first entry; not copied; must not be modified
 * @param largestKey index key of the last entry; not copied; must not be modified
 * @param smallestSequence the lowest sequence number
 * @param largestSequence the highest sequence number
 */
public record SstableInfo(
        long fileNumber,
        int level,
        long fileSize,
        long entries,
        byte[] smallestKey,
        byte[] largestKey,
        long smallestSequence,
        long largestSequence) {

    /**
     * Checks that the file number, level, sizes and ranges are valid.
     *
     * @throws IllegalArgumentException if one of them is not
     */
    public SstableInfo {
        require(fileNumber >= 1, fileNumber, "its number is not at least 1");
        require(level >= 0 && level < IndexVersion.LEVELS, fileNumber, "there is no level " + level);
        require(fileSize > 0 && entries > 0, fileNumber, "it has " + fileSize + " bytes and " + entries + " entries");
        require(
                Arrays.compareUnsigned(smallestKey, largestKey) <= 0,
                fileNumber,
                "its smallest key is greater than its largest");
        require(
                smallestSequence >= 0 && smallestSequence <= largestSequence,
                fileNumber,
                "its sequences are " + smallestSequence + " to " + largestSequence);
    }

    private static void require(boolean holds, long fileNumber, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException("SSTable " + fileNumber + ": " + otherwise);
        }
    }

    /** Returns the same file in another level. */
    public SstableInfo movedTo(int newLevel) {
        return new SstableInfo(
                fileNumber, newLevel, fileSize, entries, smallestKey, largestKey, smallestSequence, largestSequence);
    }

    /** Whether the key is between the smallest and the largest key, inclusive. */
    public boolean covers(byte[] indexKey) {
        return overlaps(indexKey, indexKey);
    }

    /** Whether the key range of this file overlaps another range, inclusive. */
    public boolean overlaps(byte[] from, byte[] to) {
        return Arrays.compareUnsigned(smallestKey, to) <= 0 && Arrays.compareUnsigned(largestKey, from) >= 0;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof SstableInfo info
                && fileNumber == info.fileNumber
                && level == info.level
                && fileSize == info.fileSize
                && entries == info.entries
                && smallestSequence == info.smallestSequence
                && largestSequence == info.largestSequence
                && Arrays.equals(smallestKey, info.smallestKey)
                && Arrays.equals(largestKey, info.largestKey);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(fileNumber);
    }

    /** Describes the file for error messages and logs, with its keys in hex. */
    @Override
    public String toString() {
        HexFormat hex = HexFormat.of();
        return "SSTable " + fileNumber + " of level " + level + " (" + fileSize + " bytes, " + entries
                + " entries, keys "
                + hex.formatHex(smallestKey) + " to " + hex.formatHex(largestKey) + ", sequences " + smallestSequence
                + " to " + largestSequence + ")";
    }
}
