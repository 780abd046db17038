package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The encodings and hashes of the Merkle search trees behind state proofs (LEDGER.md, section State proofs). A table's
 * entries are split into <i>runs</i> of consecutive entries, each of which is one tree. Within a run, entries are
 * sorted by <i>position</i>: the key's <i>label</i>, which is a prefix-free encoding of the key, followed by the height
 * and the sequence.
 *
 * <p>Threading: thread-safe.
 *
 * @hidden
 */
@Internal
public final class StateTree {
    /**
     * The length in bytes of the suffix of an entry's sort key ({@link #position}): the entry's height and sequence, 8
     * bytes each.
     */
    public static final int PLACE_LENGTH = 16;

    /**
     * The maximum number of bytes of the escaped key in an encoded key ({@link #label}). A longer key is truncated, and
     * its hash is appended.
     */
    public static final int ESCAPED_MAX = 200;

    /** The maximum length of an entry's sort key ({@link #position}), in bytes. */
    public static final int POSITION_MAX = ESCAPED_MAX + Hash.LENGTH + PLACE_LENGTH;

    /** A sentinel that sorts after the sort key ({@link #position}) of every entry. Must not be modified. */
    static final byte[] TOP = pastAll(new byte[0]);

    static final byte RECORD = 2;
    static final byte NODE = 3;
    private static final byte ROOT = 4;
    private static final byte LONG_KEY = 5;

    private static final long SMALLEST_RUN = 256;
    private static final long PROMPT_RUN_MAX = 65_536;

    private StateTree() {}

    /**
     * The range of a table's entries that form one run (Merkle search tree), from {@code first} (inclusive) to
     * {@code end} (exclusive). The table's entries are numbered from 0 in ledger order.
     */
    public record Span(long first, long end) {
        /** Returns the number of entries in the run. */
        public long size() {
            return end - first;
        }
    }

    /**
     * Splits a table with the given number of entries into its runs (Merkle search trees), oldest first. The split
     * depends only on that number.
     */
    public static List<Span> schedule(long entries) {
        List<Span> runs = new ArrayList<>();
        long first = 0;
        while (first < entries) {
            long size = SMALLEST_RUN;
            while (isReady(first, 2 * size, entries)) {
                size *= 2;
            }
            runs.add(new Span(first, Math.min(first + size, entries)));
            first += size;
        }
        return runs;
    }

    private static boolean isReady(long first, long size, long entries) {
        return size <= PROMPT_RUN_MAX
                ? first % size == 0 && first + size <= entries
                : first % (2 * size) == 0 && first + size + size / 16 <= entries;
    }

    /** Escapes each 0x00 of a key as 0x00 0xFF, and returns at most the first {@code limit} bytes of the result. */
    static byte[] escape(byte[] key, int limit) {
        byte[] escaped = new byte[Math.min(2 * key.length, limit + 1)];
        int length = 0;
        for (int i = 0; i < key.length && length < limit; i++) {
            escaped[length++] = key[i];
            if (key[i] == 0) {
                escaped[length++] = (byte) 0xff;
            }
        }
        return Arrays.copyOf(escaped, Math.min(length, limit));
    }

    /**
     * Returns a key's label, which is a prefix-free encoding of the key. The label is the escaped key terminated by two
     * zero bytes. If that would exceed 200 bytes, the label is the first 200 of those bytes, followed by the key's
     * hash.
     */
    public static byte[] label(byte[] key) {
        byte[] escaped = escape(key, ESCAPED_MAX);
        if (escaped.length + 2 <= ESCAPED_MAX) {
            return Arrays.copyOf(escaped, escaped.length + 2);
        }
        // If the escaped key has 199 bytes, copyOf pads it with the zero byte that begins the terminator.
        byte[] label = Arrays.copyOf(escaped, ESCAPED_MAX + Hash.LENGTH);
        MessageDigest digest = Sha256.digest();
        digest.update(LONG_KEY);
        digest.update(key);
        Sha256.finish(digest, label, ESCAPED_MAX);
        return label;
    }

    /**
     * Returns the length in bytes of the label at the start of {@code text}, or -1 if it does not begin with a whole
     * label.
     */
    static int labelLength(byte[] text) {
        for (int end = 2; end <= Math.min(text.length, ESCAPED_MAX); end++) {
            if (text[end - 2] == 0 && text[end - 1] == 0) {
                return end;
            }
        }
        return text.length >= ESCAPED_MAX + Hash.LENGTH ? ESCAPED_MAX + Hash.LENGTH : -1;
    }

    /** Returns an entry's sort key within its run: the key's label, followed by the height and the sequence. */
    public static byte[] position(byte[] key, long height, long sequence) {
        byte[] label = label(key);
        byte[] position = Arrays.copyOf(label, label.length + PLACE_LENGTH);
        BigEndian.put64(position, label.length, height);
        BigEndian.put64(position, label.length + Long.BYTES, sequence);
        return position;
    }

    /** Extracts the key's label from a position. */
    public static byte[] labelOf(byte[] position) {
        return Arrays.copyOf(position, position.length - PLACE_LENGTH);
    }

    /** Extracts the block height from a position. */
    public static long heightOf(byte[] position) {
        return BigEndian.i64(position, position.length - PLACE_LENGTH);
    }

    /** Extracts the entry's sequence from a position. */
    public static long sequenceOf(byte[] position) {
        return BigEndian.i64(position, position.length - Long.BYTES);
    }

    /**
     * Returns the prefix padded with 0xFF bytes ({@code prefix || TOP}), which sorts after every position with that
     * prefix.
     */
    public static byte[] pastAll(byte[] prefix) {
        byte[] end = Arrays.copyOf(prefix, prefix.length + POSITION_MAX + 1);
        Arrays.fill(end, prefix.length, end.length, (byte) 0xff);
        return end;
    }

    /**
     * Returns whether {@code text} sorts after {@code pastAll(prefix)}. A search calls this at every node, so it
     * normally avoids building that long array.
     */
    static boolean exceedsAll(byte[] text, byte[] prefix) {
        int order = Arrays.compareUnsigned(text, 0, Math.min(text.length, prefix.length), prefix, 0, prefix.length);
        if (order != 0) {
            return order > 0;
        }
        return text.length > prefix.length + TOP.length && Arrays.compareUnsigned(text, pastAll(prefix)) > 0;
    }

    /**
     * Returns the separator between two adjacent leaves: the shortest prefix of {@code position} that sorts after
     * {@code before}.
     */
    public static byte[] separator(byte[] before, byte[] position) {
        return Arrays.copyOf(position, Arrays.mismatch(before, position) + 1);
    }

    /** Computes the hash of a leaf of a run, which LEDGER.md calls a record. */
    public static byte[] recordHash(byte[] position, byte[] entryHash) {
        MessageDigest digest = Sha256.digest();
        digest.update(RECORD);
        digest.update(entryHash);
        return digest.digest(position);
    }

    /** Computes the hash of an interior node from its children's hashes and its separator. */
    public static byte[] nodeHash(byte[] left, byte[] right, byte[] separator) {
        MessageDigest digest = Sha256.digest();
        digest.update(NODE);
        digest.update(left);
        digest.update(right);
        return digest.digest(separator);
    }

    /** Computes a table's root from the hashes of its runs, newest first. */
    public static Hash root(List<byte[]> runs) {
        MessageDigest digest = Sha256.digest();
        digest.update(ROOT);
        runs.forEach(digest::update);
        return Sha256.finish(digest);
    }
}
