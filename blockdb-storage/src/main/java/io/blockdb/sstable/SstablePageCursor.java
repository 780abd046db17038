package io.blockdb.sstable;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.KeyBytes;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Searches and iterates over the entries of one decompressed data or index page ({@link SstableFormat}), without
 * allocating. It compares the prefix-compressed keys in place. Only a cursor that was created to do so assembles full
 * keys, in a reusable buffer.
 *
 * <p>A matching checksum does not prove that a page is well-formed: it may have been computed over bytes that were
 * already wrong. So the cursor checks the bounds of each entry that it decodes, and a cursor that assembles keys checks
 * their order at each step. It does not check the entries that a search skips; {@link SstableVerifier} does.
 *
 * <p>Threading: not thread-safe.
 */
final class SstablePageCursor {
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG_FROM_LOW =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    /** The continuation bits of eight varint bytes: the top bit of each. */
    private static final long MORE_BITS = 0x8080_8080_8080_8080L;
    /**
     * The continuation bits of an entry's first three bytes, read as a big-endian int. If none is set, each of its
     * three lengths has one byte.
     */
    private static final int LENGTHS_MORE_BITS = 0x8080_8000;
    /**
     * The maximum number of a page's sampled keys ({@link SstablePage}) whose abbreviation may equal that of the search
     * target. With more, the search uses the restart points instead.
     */
    private static final int EQUAL_SAMPLES_MAX = 4;

    private static final int LENGTH_BYTES_MAX = 4;
    private static final int OFFSET_BYTES_MAX = 9;

    private static final byte[] NO_BYTES = new byte[0];
    private static final SstablePage NO_PAGE = SstablePage.ofFilter(0, 0, NO_BYTES);

    private final boolean assemblesKeys;

    private SstablePage page = NO_PAGE;
    private byte[] bytes = NO_BYTES;
    /** The offset in the page at which the entries end and the restart offsets begin. */
    private int entriesEnd;

    private int restartCount;

    /** The offset in the page of the current entry, or -1 if there is none. {@link #nextAt} is its end. */
    private int entryAt = -1;

    private int nextAt;

    private int shared;
    private int unshared;
    private int sequenceAt;
    private int unsharedAt;
    private int valueAt;

    private byte[] key;
    private int keyLength;

    private boolean exact;

    /** During a search, the length of the common prefix of the target and the key before {@link #nextAt}. */
    private int match;

    /**
     * The offset of the next varint to decode. It is a field so that a method can both return a number and advance past
     * it.
     */
    private int position;

    /**
     * Creates a cursor without a page.
     *
     * @param assemblesKeys whether the cursor reconstructs full keys, which {@link #key} needs
     */
    SstablePageCursor(boolean assemblesKeys) {
        this.assemblesKeys = assemblesKeys;
        this.key = assemblesKeys ? new byte[64] : NO_BYTES;
    }

    /** Switches the cursor to another page, where it is at no entry. */
    void reset(SstablePage newPage) {
        page = newPage;
        bytes = newPage.bytes();
        restartCount = newPage.restartCount();
        entriesEnd = newPage.length() - 4 - 4 * restartCount;
        entryAt = -1;
    }

    boolean valid() {
        return entryAt >= 0;
    }

    /** Moves to the first entry. Every page has one. */
    void first() throws CorruptionException {
        startAt(0);
    }

    /** Moves to the last entry. Every page has one. */
    void last() throws CorruptionException {
        walk(restartCount - 1, entriesEnd - 1);
    }

    boolean next() throws CorruptionException {
        if (nextAt >= entriesEnd) {
            entryAt = -1;
            return false;
        }
        step();
        return true;
    }

    boolean previous() throws CorruptionException {
        int before = entryAt;
        if (before == 0) {
            entryAt = -1;
            return false;
        }
        int low = 0;
        int high = restartCount - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (restartAt(middle) < before) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        walk(low, before - 1);
        return true;
    }

    /**
     * Moves to the last entry that begins at or before the offset {@code limit}, by scanning from the restart point
     * with the number {@code fromRestart}.
     */
    private void walk(int fromRestart, int limit) throws CorruptionException {
        startAt(restartAt(fromRestart));
        while (nextAt <= limit) {
            step();
        }
    }

    /** Moves to the entry at an offset, which must be a restart point. */
    private void startAt(int offset) throws CorruptionException {
        entryAt = offset;
        decodeRestart(offset);
        if (assemblesKeys) {
            assembleKey();
        }
    }

    /** Moves to the next entry, which must exist. */
    private void step() throws CorruptionException {
        int previousSequenceAt = sequenceAt;
        int previousSequenceEnd = unsharedAt;
        entryAt = nextAt;
        decode(entryAt);
        if (assemblesKeys) {
            // The first differing byte usually proves the order. Do the full check only if it does not.
            if (shared >= keyLength || unshared == 0 || (bytes[unsharedAt] & 0xff) <= (key[shared] & 0xff)) {
                requireAfterPrevious(sequence(previousSequenceAt, previousSequenceEnd));
            }
            assembleKey();
        }
    }

    /** Throws unless the entry just decoded sorts after the previous one, whose key is still in the buffer. */
    private void requireAfterPrevious(long previousSequence) throws CorruptionException {
        if (shared > 0 && shared != keyLength) {
            throw corruptEntry(
                    entryAt, "is out of order, or does not share " + shared + " bytes with the previous key");
        }
        int order = Arrays.compareUnsigned(key, shared, keyLength, bytes, unsharedAt, valueAt);
        if (order > 0 || (order == 0 && previousSequence <= sequence())) {
            throw corruptEntry(entryAt, "is out of order");
        }
    }

    private void assembleKey() {
        keyLength = shared + unshared;
        if (key.length < keyLength) {
            key = Arrays.copyOf(key, keyLength + (keyLength >> 1));
        }
        KeyBytes.copy(bytes, unsharedAt, key, shared, unshared);
    }

    /**
     * Moves to the first entry at or after (target, sequence), in the order of {@link io.blockdb.base.EntryCursor}.
     *
     * @return whether there is one in this page
     */
    boolean seek(byte[] target, int length, long targetSequence) throws CorruptionException {
        exact = false;
        if (!chooseScanStart(target, length, targetSequence) || !scan(target, length, targetSequence)) {
            entryAt = -1;
            return false;
        }
        if (assemblesKeys) {
            // The scan assembled no keys, so take the shared prefix from the target, which has the same bytes there.
            keyLength = shared + unshared;
            if (key.length < keyLength) {
                key = new byte[keyLength + (keyLength >> 1)];
            }
            System.arraycopy(target, 0, key, 0, shared);
            System.arraycopy(bytes, unsharedAt, key, shared, unshared);
        }
        return true;
    }

    /**
     * Uses the samples or restart points to choose where the linear scan begins. Sets {@link #nextAt} to a restart
     * point, or to the end of an entry that is before the target.
     *
     * @return false if all keys of the page are less than the target
     */
    private boolean chooseScanStart(byte[] target, int length, long targetSequence) throws CorruptionException {
        match = 0;
        nextAt = 0;
        int prefixLength = page.prefixLength();
        if (prefixLength > 0) {
            decode(0);
            int common = KeyBytes.shared(bytes, unsharedAt, target, 0, Math.min(prefixLength, length));
            if (common < prefixLength) {
                nextAt = 0;
                // The target lacks the page's common prefix. It is below all keys, unless its first differing byte is
                // greater.
                return common == length || (target[common] & 0xff) < (bytes[unsharedAt + common] & 0xff);
            }
            nextAt = 0;
        }
        long word = SstablePage.word(target, prefixLength, length);
        int sample = page.firstSampleAtOrAfter(word);
        int farther = sample + EQUAL_SAMPLES_MAX;
        if (page.sampleCount() == 0 || (farther < page.sampleCount() && page.sampleWord(farther) == word)) {
            nextAt = restartAt(restartBefore(target, length, targetSequence));
        } else if (sample > 0) {
            startAfterSample(sample, word, prefixLength);
        }
        return true;
    }

    /**
     * Starts the scan after the entry of sample {@code sample - 1}, whose abbreviated key is less than the target's.
     */
    private void startAfterSample(int sample, long word, int prefixLength) throws CorruptionException {
        long before = page.sampleWord(sample - 1);
        int equalBytes = Long.numberOfLeadingZeros(before ^ word) >>> 3;
        match = prefixLength + equalBytes;
        // Equal zero bytes may be padding after the end of the sampled key, which then shares fewer bytes with the
        // target.
        boolean mayHaveEnded =
                equalBytes > 0 && (((before ^ Long.MIN_VALUE) >>> (Long.SIZE - 8 * equalBytes)) & 0xff) == 0;
        if (mayHaveEnded || !page.allSampled() || sample == page.sampleCount()) {
            decode(page.sampleOffset(sample - 1));
            match = Math.min(match, shared + unshared);
        } else {
            nextAt = page.sampleOffset(sample);
        }
    }

    /** Returns the number of the last restart point whose entry is before the target, or 0 if there is none. */
    private int restartBefore(byte[] target, int length, long targetSequence) throws CorruptionException {
        int low = 0;
        int high = restartCount - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            decodeRestart(restartAt(middle));
            int order = Arrays.compareUnsigned(bytes, unsharedAt, valueAt, target, 0, length);
            if (order < 0 || (order == 0 && sequence() > targetSequence)) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /**
     * Scans from {@link #nextAt} to the first entry at or after the target, without assembling keys. Returns false if
     * the page has none.
     *
     * <p>The previous key is less than the target, and shares {@link #match} bytes with it. So a key that shares more
     * than {@code match} bytes with the previous key is also less than the target, and one that shares fewer is
     * greater. A key that shares nothing may be a restart point, and is compared in full.
     */
    private boolean scan(byte[] target, int length, long targetSequence) throws CorruptionException {
        while (nextAt < entriesEnd) {
            entryAt = nextAt;
            decode(entryAt);
            if (shared > match) {
                continue;
            }
            if (shared < match) {
                if (shared > 0) {
                    return true;
                }
                match = 0;
            }
            int common = KeyBytes.shared(bytes, unsharedAt, target, match, Math.min(unshared, length - match));
            if (common == unshared && match + common == length) {
                if (sequence() <= targetSequence) {
                    exact = true;
                    return true;
                }
                match = length;
            } else if (match + common == length) {
                return true;
            } else if (common == unshared || (bytes[unsharedAt + common] & 0xff) < (target[match + common] & 0xff)) {
                match += common;
            } else {
                return true;
            }
        }
        return false;
    }

    /** Whether the last {@link #seek} found exactly the target key, with any sequence number. */
    boolean isExact() {
        return exact;
    }

    /** Returns the location of the child page to which the current entry of an index page points. */
    FrameRef child() throws CorruptionException {
        position = valueAt;
        FrameRef child = new FrameRef(number(OFFSET_BYTES_MAX), length());
        // A child must lie before its parent in the file. Checking that guarantees that a descent terminates.
        if (position != nextAt || child.offset() > page.offset - child.length()) {
            throw page.corrupt("expected a pointer to an earlier page at byte " + valueAt + ", found " + child);
        }
        return child;
    }

    /** Returns the location of the child page to which the index entry at an offset of the page points. */
    FrameRef childAt(int offset) throws CorruptionException {
        decode(offset);
        return child();
    }

    /** Returns the length of the key prefix that the current entry takes from the previous entry. */
    int shared() {
        return shared;
    }

    byte[] bytes() {
        return bytes;
    }

    SstablePage page() {
        return page;
    }

    /** Returns the offset of the current entry in the page, or -1 if there is none. */
    int entryAt() {
        return entryAt;
    }

    byte[] key() {
        return key;
    }

    int keyLength() {
        return keyLength;
    }

    long sequence() {
        return sequence(sequenceAt, unsharedAt);
    }

    /** Decodes the sequence in the varint at {@code [at, end)}, which has at most eight bytes. */
    private long sequence(int at, int end) {
        // Pack the 7-bit groups together without a loop: first in pairs, then in fours, then all eight.
        long bits = (long) LONG_FROM_LOW.get(bytes, at) & (-1L >>> (Long.SIZE - Byte.SIZE * (end - at)));
        bits = (bits & 0x007f_007f_007f_007fL) | (bits & 0x7f00_7f00_7f00_7f00L) >>> 1;
        bits = (bits & 0x0000_3fff_0000_3fffL) | (bits & 0x3fff_0000_3fff_0000L) >>> 2;
        return (bits & 0x0fff_ffffL) | (bits >>> Integer.SIZE) << 28;
    }

    int valueAt() {
        return valueAt;
    }

    int valueLength() {
        return nextAt - valueAt;
    }

    /**
     * Decodes the lengths and offsets of the entry at {@code at}. Its sequence is only skipped, and decoded on demand.
     * At least 8 bytes follow the entries of a page, so whole words can be read.
     */
    private void decode(int at) throws CorruptionException {
        int lengths = (int) INT.get(bytes, at);
        int valueLength;
        if ((lengths & LENGTHS_MORE_BITS) == 0) {
            shared = lengths >>> 24;
            unshared = (lengths >>> 16) & 0xff;
            valueLength = (lengths >>> 8) & 0xff;
            sequenceAt = at + 3;
        } else {
            position = at;
            shared = length();
            unshared = length();
            valueLength = length();
            sequenceAt = position;
        }
        if (sequenceAt >= entriesEnd) {
            throw malformed(at);
        }
        long lastBytes = ~(long) LONG_FROM_LOW.get(bytes, sequenceAt) & MORE_BITS;
        unsharedAt = sequenceAt + 1 + (Long.numberOfTrailingZeros(lastBytes) >>> 3);
        valueAt = unsharedAt + unshared;
        nextAt = valueAt + valueLength;
        if (nextAt > entriesEnd || lastBytes == 0) {
            throw malformed(at);
        }
    }

    private void decodeRestart(int at) throws CorruptionException {
        decode(at);
        if (shared != 0) {
            throw corruptEntry(at, "is at a restart, but shares " + shared + " bytes with the previous key");
        }
    }

    private CorruptionException malformed(int at) {
        return corruptEntry(at, "has a sequence of over 8 bytes, or extends into the restarts at byte " + entriesEnd);
    }

    private CorruptionException corruptEntry(int at, String problem) {
        return page.corrupt("the entry at byte " + at + " of the page " + problem);
    }

    /**
     * Decodes the varint length at {@link #position}, and advances past it. It has at most 28 bits, so the sum of an
     * entry's lengths cannot overflow. The first two bytes are read without a bounds check, because the restart offsets
     * follow the entries. The caller checks where the last length has ended.
     */
    private int length() throws CorruptionException {
        int first = bytes[position];
        if (first >= 0) {
            position++;
            return first;
        }
        int second = bytes[position + 1];
        if (second >= 0) {
            position += 2;
            return (first & 0x7f) | second << 7;
        }
        return (int) number(LENGTH_BYTES_MAX);
    }

    /** Decodes the varint at {@link #position}, and advances past it. */
    private long number(int bytesMax) throws CorruptionException {
        int begin = position;
        int end = Math.min(entriesEnd, begin + bytesMax);
        long value = 0;
        for (int shift = 0; position < end; shift += 7) {
            int next = bytes[position++];
            value |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw page.corrupt("the number at byte " + begin + " of the page does not end before byte " + end);
    }

    /**
     * Returns the offset in the page of the restart point with this number, after checking that it lies among the
     * entries.
     */
    int restartAt(int index) throws CorruptionException {
        int offset = (int) INT.get(bytes, entriesEnd + 4 * index);
        if (offset < 0 || offset >= entriesEnd) {
            throw page.corrupt("expected restart " + index + " before byte " + entriesEnd + ", found it at " + offset);
        }
        return offset;
    }
}
