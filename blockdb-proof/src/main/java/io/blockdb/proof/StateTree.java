package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The labels, hashes and schedule of a proved table (LEDGER.md, section State proofs).
 *
 * <p>Threading: any thread.
 *
 * @hidden
 */
@Internal
public final class StateTree {
    /** Bytes of height and sequence, with which a position ends. */
    public static final int PLACE_LENGTH = 16;

    /** A label has at most this many bytes of its escaped key. */
    public static final int ESCAPED_MAX = 200;

    /** The longest position, in bytes. */
    public static final int POSITION_MAX = ESCAPED_MAX + Hash.LENGTH + PLACE_LENGTH;

    /** Greater than every position. Nobody writes to it. */
    static final byte[] TOP = pastAll(new byte[0]);

    static final byte RECORD = 2;
    static final byte NODE = 3;
    private static final byte ROOT = 4;
    private static final byte LONG_KEY = 5;

    private static final long SMALLEST_RUN = 256;
    private static final long PROMPT_RUN_MAX = 65_536;

    private StateTree() {}

    /** The entries of a table that form one run. They are numbered from 0, and {@code end} is not among them. */
    public record Span(long first, long end) {
        /** The number of entries. */
        public long size() {
            return end - first;
        }
    }

    /** The runs of a table with this many entries, oldest first. */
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

    /** The first {@code limit} bytes of the escaped key, or all if there are fewer. */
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

    /** The label of a key. No label is a prefix of another one. */
    public static byte[] label(byte[] key) {
        byte[] escaped = escape(key, ESCAPED_MAX);
        if (escaped.length + 2 <= ESCAPED_MAX) {
            return Arrays.copyOf(escaped, escaped.length + 2);
        }
        // After 199 escaped bytes the padding is the first byte of the terminator.
        byte[] label = Arrays.copyOf(escaped, ESCAPED_MAX + Hash.LENGTH);
        MessageDigest digest = Sha256.digest();
        digest.update(LONG_KEY);
        digest.update(key);
        Sha256.finish(digest, label, ESCAPED_MAX);
        return label;
    }

    /** The length of the label with which a text begins, or -1 if it does not begin with a whole label. */
    static int labelLength(byte[] text) {
        for (int end = 2; end <= Math.min(text.length, ESCAPED_MAX); end++) {
            if (text[end - 2] == 0 && text[end - 1] == 0) {
                return end;
            }
        }
        return text.length >= ESCAPED_MAX + Hash.LENGTH ? ESCAPED_MAX + Hash.LENGTH : -1;
    }

    /** Where an entry stands in its run. */
    public static byte[] position(byte[] key, long height, long sequence) {
        byte[] label = label(key);
        byte[] position = Arrays.copyOf(label, label.length + PLACE_LENGTH);
        BigEndian.put64(position, label.length, height);
        BigEndian.put64(position, label.length + Long.BYTES, sequence);
        return position;
    }

    /** The label in a position. */
    public static byte[] labelOf(byte[] position) {
        return Arrays.copyOf(position, position.length - PLACE_LENGTH);
    }

    /** The height in a position. */
    public static long heightOf(byte[] position) {
        return BigEndian.i64(position, position.length - PLACE_LENGTH);
    }

    /** The sequence in a position. */
    public static long sequenceOf(byte[] position) {
        return BigEndian.i64(position, position.length - Long.BYTES);
    }

    /** {@code prefix || TOP}, which is greater than every position with this prefix. */
    public static byte[] pastAll(byte[] prefix) {
        byte[] end = Arrays.copyOf(prefix, prefix.length + POSITION_MAX + 1);
        Arrays.fill(end, prefix.length, end.length, (byte) 0xff);
        return end;
    }

    /**
     * Whether a text is greater than {@code pastAll(prefix)}. A search asks this at every node, so it avoids that long
     * array.
     */
    static boolean exceedsAll(byte[] text, byte[] prefix) {
        int order = Arrays.compareUnsigned(text, 0, Math.min(text.length, prefix.length), prefix, 0, prefix.length);
        if (order != 0) {
            return order > 0;
        }
        return text.length > prefix.length + TOP.length && Arrays.compareUnsigned(text, pastAll(prefix)) > 0;
    }

    /** The shortest prefix of a position that is greater than the position before it. */
    public static byte[] separator(byte[] before, byte[] position) {
        return Arrays.copyOf(position, Arrays.mismatch(before, position) + 1);
    }

    /** The hash of a record. */
    public static byte[] recordHash(byte[] position, byte[] entryHash) {
        MessageDigest digest = Sha256.digest();
        digest.update(RECORD);
        digest.update(entryHash);
        return digest.digest(position);
    }

    /** The hash of a node. */
    public static byte[] nodeHash(byte[] left, byte[] right, byte[] separator) {
        MessageDigest digest = Sha256.digest();
        digest.update(NODE);
        digest.update(left);
        digest.update(right);
        return digest.digest(separator);
    }

    /** The root of a table, from the hashes of its runs, newest first. */
    public static Hash root(List<byte[]> runs) {
        MessageDigest digest = Sha256.digest();
        digest.update(ROOT);
        runs.forEach(digest::update);
        return Sha256.finish(digest);
    }
}
