package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/**
 * The header of a block. It links the block to the previous one and commits to the entries (LEDGER.md, section Block).
 * Only this class knows the layout: 112 bytes, big-endian.
 *
 * <pre>
 *   0          4             8        16               24          32          48               80             112
 *   +----------+-------------+--------+----------------+-----------+-----------+----------------+--------------+
 *   | BDB 0x01 | entry_count | height | first_sequence | timestamp | ledger_id | previous_hash  | entries_root |
 *   +----------+-------------+--------+----------------+-----------+-----------+----------------+--------------+
 * </pre>
 *
 * <p>An instance satisfies every rule that can be checked with the header alone. The caller must check that it follows
 * the previous header (height, sequence, time, hash, ledger).
 *
 * @param entryCount number of entries, 1 to 2^32 - 1
 * @param height number of the block, 0 for the first
 * @param firstSequence number of entries in all earlier blocks: 0 at height 0, otherwise at least the height; the sum
 *     with {@code entryCount} is at most 2^53
 * @param timestamp microseconds since the Unix epoch
 * @param ledgerId the ledger that the block belongs to
 * @param previousHash hash of the previous block, 32 zero bytes at height 0
 * @param entriesRoot root of the Merkle tree of the entries' leaf data, in order
 */
public record BlockHeader(
        long entryCount,
        long height,
        long firstSequence,
        long timestamp,
        LedgerId ledgerId,
        Hash previousHash,
        Hash entriesRoot) {
    /** The length of an encoded header in bytes. */
    public static final int LENGTH = 112;

    /** The offset of the previous block's hash in an encoded header, in bytes. */
    public static final int PREVIOUS_HASH_OFFSET = 48;

    /** The version of the header layout, which is stored as the last byte of the magic number. */
    public static final int VERSION = 1;

    /** The first three bytes of every header: "BDB" in ASCII. */
    private static final int MAGIC = 0x424442;

    private static final long ENTRY_COUNT_MAX = 0xffff_ffffL;

    /**
     * Creates a header, and checks the rules that need no other block.
     *
     * @throws IllegalArgumentException if the fields violate a rule of LEDGER.md
     */
    public BlockHeader {
        String problem = problem(entryCount, height, firstSequence, timestamp, previousHash);
        if (problem != null) {
            throw new IllegalArgumentException(problem);
        }
    }

    /**
     * Parses the encoded header that begins at {@code offset}.
     *
     * @throws MalformedException if a rule of LEDGER.md is violated, or {@code length} is not 112
     */
    public static BlockHeader parse(byte[] array, int offset, int length) throws MalformedException {
        if (length != LENGTH) {
            throw new MalformedException("block header has " + length + " bytes, not " + LENGTH);
        }
        long magic = BigEndian.u32(array, offset);
        if (magic >>> 8 != MAGIC) {
            throw new MalformedException("block header begins with %08x, not 42444201".formatted(magic));
        }
        int version = (int) magic & 0xff;
        if (version > VERSION) {
            throw MalformedException.tooNew("block header version", version, VERSION);
        }
        if (version != VERSION) {
            throw new MalformedException("block header version is " + version + ", not " + VERSION);
        }
        long entryCount = BigEndian.u32(array, offset + 4);
        long height = BigEndian.i64(array, offset + 8);
        long firstSequence = BigEndian.i64(array, offset + 16);
        long timestamp = BigEndian.i64(array, offset + 24);
        Hash previousHash = Hash.of(array, offset + 48, Hash.LENGTH);
        String problem = problem(entryCount, height, firstSequence, timestamp, previousHash);
        if (problem != null) {
            throw new MalformedException(problem);
        }
        return new BlockHeader(
                entryCount,
                height,
                firstSequence,
                timestamp,
                LedgerId.of(array, offset + 32),
                previousHash,
                Hash.of(array, offset + 80, Hash.LENGTH));
    }

    /**
     * Reads the number of entries from an encoded header without allocating, for scans over many headers.
     *
     * @return the entry count, or -1 unless the header has the right magic number, the given height and first sequence,
     *     and at least one entry; use {@link #parse} to diagnose a malformed header
     */
    public static long entryCount(byte[] array, int offset, long height, long firstSequence) {
        long entryCount = BigEndian.u32(array, offset + 4);
        boolean follows = BigEndian.u32(array, offset) == (MAGIC << 8 | VERSION)
                && BigEndian.i64(array, offset + 8) == height
                && BigEndian.i64(array, offset + 16) == firstSequence;
        return follows && entryCount > 0 ? entryCount : -1;
    }

    private static @Nullable String problem(
            long entryCount, long height, long firstSequence, long timestamp, Hash previousHash) {
        if (entryCount < 1 || entryCount > ENTRY_COUNT_MAX) {
            return "entry_count is " + entryCount + ", not 1 to 2^32 - 1";
        }
        if (outOfRange(height) || outOfRange(firstSequence) || outOfRange(timestamp)) {
            return "height %s, first_sequence %s or timestamp %s is over 2^53 - 1"
                    .formatted(
                            Long.toUnsignedString(height),
                            Long.toUnsignedString(firstSequence),
                            Long.toUnsignedString(timestamp));
        }
        if (firstSequence + entryCount > EntryLeaf.NUMBER_MAX + 1) {
            return "first_sequence " + firstSequence + " and entry_count " + entryCount + " add up to more than 2^53";
        }
        if (height == 0 && firstSequence != 0) {
            return "first_sequence of block 0 is " + firstSequence + ", not 0";
        }
        if (height == 0 && !previousHash.equals(Hash.ZERO)) {
            return "previous_hash of block 0 is " + previousHash + ", not zero";
        }
        if (firstSequence < height) {
            return "first_sequence " + firstSequence + " is below height " + height + ": every block has an entry";
        }
        return null;
    }

    private static boolean outOfRange(long number) {
        return number < 0 || number > EntryLeaf.NUMBER_MAX;
    }

    /** Encodes the header into a new array of 112 bytes. */
    public byte[] encode() {
        byte[] header = new byte[LENGTH];
        encode(header, 0);
        return header;
    }

    /** Writes the header's 112 bytes to {@code target} at {@code offset}. */
    public void encode(byte[] target, int offset) {
        BigEndian.put32(target, offset, (long) MAGIC << 8 | VERSION);
        BigEndian.put32(target, offset + 4, entryCount);
        BigEndian.put64(target, offset + 8, height);
        BigEndian.put64(target, offset + 16, firstSequence);
        BigEndian.put64(target, offset + 24, timestamp);
        ledgerId.copyTo(target, offset + 32);
        previousHash.copyTo(target, offset + 48);
        entriesRoot.copyTo(target, offset + 80);
    }

    /**
     * Computes the block's hash, which is the Merkle leaf hash of the encoded header. The block hashes are thus the
     * leaves of the ledger tree.
     */
    public Hash hash() {
        // Byte 0 stays 0x00, the RFC 6962 leaf prefix. Hashing prefix and header in one update is faster than in two.
        byte[] leaf = new byte[1 + LENGTH];
        encode(leaf, 1);
        MessageDigest digest = Sha256.digest();
        digest.update(leaf);
        Sha256.finish(digest, leaf, 0);
        return Hash.of(leaf, 0, Hash.LENGTH);
    }
}
