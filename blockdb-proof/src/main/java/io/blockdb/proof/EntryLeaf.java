package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The leaf data of an entry: one write of one key, in the form that the ledger hashes (LEDGER.md, section Entry). Its
 * layout:
 *
 * <pre>
 *   0        1        2        3        4                 6                 8
 *   +--------+--------+--------+--------+-----------------+-----------------+
 *   | format | kind   | salt   | flags  | author length A | table length T  |
 *   |   1    |  1, 2  | 0, 16  |  0, 1  |    0 to 255     |    1 to 255     |
 *   +--------+--------+--------+--------+-----------------+-----------------+ 8
 *   | key length K, 1 to 64,000         | value length V                    |
 *   +-----------------------------------+-----------------------------------+ 16
 *   | expires_at, microseconds since the Unix epoch, 0 = never              |
 *   +-----------------------------------------------------------------------+ 24
 *   | author, A bytes | table, T bytes | key, K bytes | value digest, 32    |
 *   +-----------------------------------------------------------------------+ 56 + A + T + K
 * </pre>
 *
 * <p>Numbers are big-endian. The leaf data contains only the digest {@code H(salt || value)} of the value, so a value
 * can be withheld or erased without breaking a proof. It does not depend on the entry's position in the ledger, so
 * client threads can encode and hash their own entries.
 *
 * <p>An instance is a view of leaf data that satisfies every rule which can be checked with the entry alone. Rules that
 * involve neighbours or the table are not checked here: the last entry of a block is not joined, and only versioned
 * tables have tombstones and expiry.
 *
 * <p>Threading: immutable, provided that nobody writes to the parsed array.
 */
public final class EntryLeaf {
    /** The version of the leaf data layout, which is stored in the first byte. */
    public static final int FORMAT = 1;
    /** The kind of an entry that puts a value. */
    public static final int KIND_PUT = 1;
    /** The kind of an entry that deletes its key (a tombstone). Only versioned tables have such entries. */
    public static final int KIND_DELETE = 2;
    /** Bit 0 of the flags, which is set if the next entry of the block belongs to the same batch. */
    public static final int FLAG_JOINED = 1;
    /** The length in bytes of the salt of an erasable value. Other values have no salt. */
    public static final int SALT_LENGTH = 16;
    /** The maximum length of an author, in bytes of UTF-8. */
    public static final int AUTHOR_LENGTH_MAX = 255;
    /** The maximum length of a key, in bytes. */
    public static final int KEY_LENGTH_MAX = 64_000;
    /** The maximum combined length of a key and its value, in bytes. */
    public static final int KEY_PLUS_VALUE_MAX = 8 << 20;
    /**
     * The maximum of every integer in the ledger: 2^53 - 1, which both {@code long} and {@code double} represent
     * exactly.
     */
    public static final long NUMBER_MAX = (1L << 53) - 1;
    /** The length in bytes of the fixed-size fields of leaf data, that is, everything except author, table and key. */
    public static final int FIXED = 56;
    /** An upper bound on the length of leaf data in bytes, which follows from the limits on author, table and key. */
    public static final int LEAF_LENGTH_MAX = 65_535;

    /** The length in bytes of the fixed-size fields that precede the author. */
    private static final int HEAD = FIXED - Hash.LENGTH;

    private final byte[] array;
    private final int offset;
    private final int length;

    private EntryLeaf(byte[] array, int offset, int length) {
        this.array = array;
        this.offset = offset;
        this.length = length;
    }

    /**
     * Returns the length in bytes of an entry's leaf data, given its table and the lengths of its author and key in
     * bytes.
     */
    public static int encodedLength(int authorLength, TableName table, int keyLength) {
        return FIXED + authorLength + table.utf8Length() + keyLength;
    }

    /**
     * Encodes the leaf data of an entry into a new array of exactly its length. Computes the value's digest.
     *
     * @param kind {@link #KIND_PUT} or {@link #KIND_DELETE}; a delete has an empty value and salt, and never expires
     * @param author the author in UTF-8; empty if unknown
     * @param table the table written to
     * @param key the key, 1 to 64,000 bytes
     * @param value the value; at most 8 MiB together with the key
     * @param salt 16 random bytes if the value must be erasable later, otherwise empty
     * @param expiresAt the expiry time in microseconds since the Unix epoch, or 0 for never
     * @param joined whether the next entry of the block belongs to the same batch
     * @throws IllegalArgumentException if a limit is exceeded
     */
    public static byte[] encode(
            int kind,
            byte[] author,
            TableName table,
            byte[] key,
            byte[] value,
            byte[] salt,
            long expiresAt,
            boolean joined) {
        byte[] leaf = new byte[encodedLength(author.length, table, key.length)];
        encode(kind, author, table, key, value, salt, expiresAt, joined, leaf, 0);
        return leaf;
    }

    /**
     * Encodes the leaf data of an entry into {@code target} at {@code offset}, without allocating. The other parameters
     * are those of the overload that returns a new array.
     *
     * @return the number of bytes written, which equals {@link #encodedLength}
     */
    public static int encode(
            int kind,
            byte[] author,
            TableName table,
            byte[] key,
            byte[] value,
            byte[] salt,
            long expiresAt,
            boolean joined,
            byte[] target,
            int offset) {
        checkLimits(kind, author, key, value, salt, expiresAt);
        target[offset] = FORMAT;
        target[offset + 1] = (byte) kind;
        target[offset + 2] = (byte) salt.length;
        target[offset + 3] = (byte) (joined ? FLAG_JOINED : 0);
        BigEndian.put16(target, offset + 4, author.length);
        BigEndian.put16(target, offset + 6, table.utf8Length());
        BigEndian.put32(target, offset + 8, key.length);
        BigEndian.put32(target, offset + 12, value.length);
        BigEndian.put64(target, offset + 16, expiresAt);
        int at = offset + HEAD;
        System.arraycopy(author, 0, target, at, author.length);
        at += author.length;
        table.copyUtf8To(target, at);
        at += table.utf8Length();
        System.arraycopy(key, 0, target, at, key.length);
        at += key.length;
        MessageDigest digest = Sha256.digest();
        digest.update(salt);
        digest.update(value);
        Sha256.finish(digest, target, at);
        return at + Hash.LENGTH - offset;
    }

    private static void checkLimits(int kind, byte[] author, byte[] key, byte[] value, byte[] salt, long expiresAt) {
        String problem = problemOfFields(kind, salt.length, author.length, key.length, value.length, expiresAt);
        if (problem == null) {
            problem = PlainText.problem(author, 0, author.length, "author");
        }
        if (problem != null) {
            throw new IllegalArgumentException(problem);
        }
    }

    /**
     * Returns the length in bytes of the leaf data that begins at {@code offset}, for scans over consecutive entries.
     * Checks only the format version and the lengths; {@link #parse} checks all rules.
     *
     * @param available number of bytes from {@code offset} to the end of the data
     * @throws MalformedException if the format is unknown, a length is out of range, or there are too few bytes
     */
    public static int lengthAt(byte[] array, int offset, int available) throws MalformedException {
        if (available < 1) {
            throw new MalformedException("entry is empty");
        }
        int format = array[offset] & 0xff;
        if (format > FORMAT) {
            throw MalformedException.tooNew("entry format", format, FORMAT);
        }
        if (format != FORMAT) {
            throw new MalformedException("entry format is " + format + ", not " + FORMAT);
        }
        if (available < HEAD) {
            throw new MalformedException("entry has " + available + " bytes, fewer than its first " + HEAD);
        }
        int authorLength = BigEndian.u16(array, offset + 4);
        int tableLength = BigEndian.u16(array, offset + 6);
        long keyLength = BigEndian.u32(array, offset + 8);
        rejectIfPresent(problemOfLengths(authorLength, keyLength));
        if (tableLength < 1 || tableLength > TableName.MAX_LENGTH) {
            throw new MalformedException("table has " + tableLength + " bytes, not 1 to " + TableName.MAX_LENGTH);
        }
        int total = FIXED + authorLength + tableLength + (int) keyLength;
        if (total > available) {
            throw new MalformedException("entry is cut off: needs " + total + " bytes, has " + available);
        }
        return total;
    }

    /**
     * Validates leaf data against the rules of LEDGER.md, section Entry, and returns a view of it. The array is not
     * copied and must not change while the view is in use.
     *
     * @throws MalformedException if a rule is violated, or {@code length} is not exactly the length of the leaf data
     */
    public static EntryLeaf parse(byte[] array, int offset, int length) throws MalformedException {
        int total = lengthAt(array, offset, length);
        if (total != length) {
            throw new MalformedException("entry has " + (length - total) + " extra bytes after its end");
        }
        int flags = array[offset + 3] & 0xff;
        if ((flags & ~FLAG_JOINED) != 0) {
            throw new MalformedException("flags 0x%02x has unknown bits".formatted(flags));
        }
        int authorLength = BigEndian.u16(array, offset + 4);
        int kind = array[offset + 1] & 0xff;
        rejectIfPresent(problemOfFields(
                kind,
                array[offset + 2] & 0xff,
                authorLength,
                BigEndian.u32(array, offset + 8),
                BigEndian.u32(array, offset + 12),
                BigEndian.i64(array, offset + 16)));
        rejectIfPresent(PlainText.problem(array, offset + HEAD, authorLength, "author"));
        rejectIfPresent(
                PlainText.problem(array, offset + HEAD + authorLength, BigEndian.u16(array, offset + 6), "table"));
        EntryLeaf leaf = new EntryLeaf(array, offset, length);
        if (kind == KIND_DELETE && !MerkleTree.EMPTY_ROOT.matches(array, leaf.digestAt())) {
            throw new MalformedException("value digest of a delete is " + leaf.valueDigest() + ", not H(\"\")");
        }
        return leaf;
    }

    private static void rejectIfPresent(@Nullable String problem) throws MalformedException {
        if (problem != null) {
            throw new MalformedException(problem);
        }
    }

    private static @Nullable String problemOfLengths(int authorLength, long keyLength) {
        if (authorLength > AUTHOR_LENGTH_MAX) {
            return "author has " + authorLength + " bytes, at most " + AUTHOR_LENGTH_MAX + " are allowed";
        }
        if (keyLength < 1 || keyLength > KEY_LENGTH_MAX) {
            return "key has " + keyLength + " bytes, not 1 to " + KEY_LENGTH_MAX;
        }
        return null;
    }

    private static @Nullable String problemOfFields(
            int kind, int saltLength, int authorLength, long keyLength, long valueLength, long expiresAt) {
        String lengths = problemOfLengths(authorLength, keyLength);
        if (lengths != null) {
            return lengths;
        }
        if (kind != KIND_PUT && kind != KIND_DELETE) {
            return "kind is " + kind + ", neither 1 (put) nor 2 (delete)";
        }
        if (saltLength != 0 && saltLength != SALT_LENGTH) {
            return "salt has " + saltLength + " bytes, neither 0 nor " + SALT_LENGTH;
        }
        if (keyLength + valueLength > KEY_PLUS_VALUE_MAX) {
            return "key and value have " + (keyLength + valueLength) + " bytes, at most " + KEY_PLUS_VALUE_MAX
                    + " are allowed";
        }
        if (expiresAt < 0 || expiresAt > NUMBER_MAX) {
            return "expires_at " + Long.toUnsignedString(expiresAt) + " is over 2^53 - 1";
        }
        if (kind == KIND_DELETE && (saltLength != 0 || valueLength != 0 || expiresAt != 0)) {
            return "a delete has a salt, a value or an expiry";
        }
        return null;
    }

    /** Returns {@link #KIND_PUT} or {@link #KIND_DELETE}. */
    public int kind() {
        return array[offset + 1];
    }

    /** Returns the length of the salt in bytes: 16 if the value is erasable, otherwise 0. */
    public int saltLength() {
        return array[offset + 2];
    }

    /** Returns whether the next entry of the block belongs to the same batch. */
    public boolean joined() {
        return (array[offset + 3] & FLAG_JOINED) != 0;
    }

    /** Returns the id of the principal that wrote the entry, which may be followed by an end user. Empty if unknown. */
    public String author() {
        return new String(array, offset + HEAD, authorLength(), StandardCharsets.UTF_8);
    }

    /** Returns the table to which the entry belongs. */
    public TableName table() {
        return TableName.of(new String(array, offset + HEAD + authorLength(), tableLength(), StandardCharsets.UTF_8));
    }

    /** Returns whether the entry belongs to the given table. Cheaper than comparing with {@link #table}. */
    public boolean isOf(TableName table) {
        return table.isUtf8(array, offset + HEAD + authorLength(), tableLength());
    }

    /** Returns a copy of the key. */
    public byte[] key() {
        int from = keyOffset();
        return Arrays.copyOfRange(array, from, from + keyLength());
    }

    /** Returns the index of the key's first byte in the array that was passed to {@link #parse}. */
    public int keyOffset() {
        return offset + HEAD + authorLength() + tableLength();
    }

    /** Returns the length of the key in bytes. */
    public int keyLength() {
        return (int) BigEndian.u32(array, offset + 8);
    }

    /** Returns the length of the value in bytes, or 0 for a delete. */
    public int valueLength() {
        return (int) BigEndian.u32(array, offset + 12);
    }

    /** Returns the expiry time in microseconds since the Unix epoch, or 0 if the entry never expires. */
    public long expiresAt() {
        return BigEndian.i64(array, offset + 16);
    }

    /** Returns the stored digest of the value: the SHA-256 of the salt followed by the value. */
    public Hash valueDigest() {
        return Hash.of(array, digestAt(), Hash.LENGTH);
    }

    /** Returns the length of the leaf data in bytes. */
    public int length() {
        return length;
    }

    /** Computes the entry's hash, which is the Merkle leaf hash of its leaf data. */
    public Hash hash() {
        return MerkleTree.leafHash(array, offset, length);
    }

    /**
     * Returns whether the given salt and value are the ones that were written. Compares their lengths as well as the
     * digest, because the digest alone does not show where the salt ends.
     */
    public boolean digestMatches(byte[] salt, byte[] value) {
        if (salt.length != saltLength() || value.length != valueLength()) {
            return false;
        }
        return digest(salt, value).matches(array, digestAt());
    }

    /** Computes a value digest: the SHA-256 of the salt followed by the value. */
    public static Hash digest(byte[] salt, byte[] value) {
        MessageDigest digest = Sha256.digest();
        digest.update(salt);
        digest.update(value);
        return Sha256.finish(digest);
    }

    /** Writes the 32-byte digest of an unsalted value to {@code target} at {@code targetOffset}, without allocating. */
    public static void digest(byte[] value, int offset, int length, byte[] target, int targetOffset) {
        MessageDigest digest = Sha256.digest();
        digest.update(value, offset, length);
        Sha256.finish(digest, target, targetOffset);
    }

    private int authorLength() {
        return BigEndian.u16(array, offset + 4);
    }

    private int tableLength() {
        return BigEndian.u16(array, offset + 6);
    }

    private int digestAt() {
        return offset + length - Hash.LENGTH;
    }
}
