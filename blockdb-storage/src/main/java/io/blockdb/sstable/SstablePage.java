package io.blockdb.sstable;

import io.blockdb.base.CorruptionException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A verified and decompressed SSTable page on the heap, with an array of key samples that speeds up searches. One entry
 * in every {@value #BYTES_PER_SAMPLE} bytes is sampled, or every entry if they are longer. A sample has the entry's
 * offset and an abbreviated key: the six bytes after the prefix that all keys of the page share. Samples are adjacent
 * in memory, while entries are separated by their values. So a search touches two or three cache lines, instead of one
 * per visited entry.
 *
 * <p>The samples are computed when the page enters the cache, and are not stored on disk. A page is also its own node
 * in the lists of the {@link PageCache}, which saves an indirection on each lookup.
 *
 * <p>Threading: immutable, except for the links that the cache maintains.
 */
sealed class SstablePage permits IndexPage {
    private static final int BYTES_PER_SAMPLE = 64;
    private static final int COMPARED_TOGETHER = 40;
    /** The longest page that gets samples, in bytes. A sample has only 16 bits for the entry's offset. */
    private static final int LENGTH_WITH_SAMPLES_MAX = 1 << 16;

    private static final long OFFSET_MASK = LENGTH_WITH_SAMPLES_MAX - 1;
    /**
     * Memory overhead in addition to the bytes and the samples: the object, two array headers, and a part of the
     * cache's table.
     */
    private static final int OVERHEAD = 144;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final long[] NO_SAMPLES = {};

    /** The minimum length of an entry in bytes: one each for its three lengths and its sequence. */
    private static final int ENTRY_LENGTH_MIN = 4;

    /** The file's name for error messages. It is empty for a Bloom filter chunk, which cannot be malformed. */
    private final String file;

    final long fileNumber;
    final long offset;
    private final byte[] bytes;
    /**
     * The page's length in bytes. It is less than the length of {@link #bytes} only if that array belongs to a
     * {@link PageBuffer}.
     */
    private final int length;

    private final int restartCount;
    /** Length of the common prefix of all keys, or 0 if there are no samples. */
    private final int prefixLength;
    /** Whether every entry has a sample. */
    private final boolean allSampled;
    /**
     * The samples in ascending order. Each has an abbreviated key ({@link #word}) in its upper six bytes, and the
     * entry's offset in its lower two.
     */
    private final long[] samples;

    // ---- Fields that the PageCache maintains

    /**
     * The next page in the same hash bucket of the cache. An evicted page keeps this link, so that concurrent lookups
     * can continue.
     */
    volatile @Nullable SstablePage nextInChain;

    /**
     * The CLOCK reference bit: whether the page was read since the hand last passed it. It is only a hint, so races are
     * harmless.
     */
    boolean read;

    /**
     * The previous page in the cache's CLOCK ring; {@link #behind} is the next one. A page outside the ring refers to
     * itself.
     */
    SstablePage before = this;

    SstablePage behind = this;

    /**
     * The array through which readers reach this cached page without a hash lookup, or null. {@link #shortcut} is the
     * page's index in it.
     */
    @Nullable
    SstablePage @Nullable [] shortcuts;

    int shortcut;

    /** Creates a page with the content of another one. */
    SstablePage(SstablePage content) {
        this(
                content.file,
                content.fileNumber,
                content.offset,
                content.bytes,
                content.length,
                content.restartCount,
                content.prefixLength,
                content.allSampled,
                content.samples);
    }

    private SstablePage(
            String file,
            long fileNumber,
            long offset,
            byte[] bytes,
            int length,
            int restartCount,
            int prefixLength,
            boolean all,
            long[] samples) {
        this.file = file;
        this.fileNumber = fileNumber;
        this.offset = offset;
        this.bytes = bytes;
        this.length = length;
        this.restartCount = restartCount;
        this.prefixLength = prefixLength;
        this.allSampled = all;
        this.samples = samples;
    }

    /**
     * Creates a data or index page with samples, from the content of the frame at {@code offset}. Sampling visits every
     * entry, and so also checks the order and the restart points, on which a search by samples relies.
     */
    static SstablePage ofEntries(String file, long fileNumber, long offset, byte[] bytes) throws CorruptionException {
        SstablePage bare = withoutSamples(file, fileNumber, offset, bytes, bytes.length);
        if (bytes.length > LENGTH_WITH_SAMPLES_MAX) {
            return bare;
        }
        SstablePageCursor cursor = new SstablePageCursor(true);
        cursor.reset(bare);
        cursor.last();
        byte[] last = Arrays.copyOf(cursor.key(), cursor.keyLength());
        cursor.first();
        int common = Arrays.mismatch(last, 0, last.length, cursor.key(), 0, cursor.keyLength());
        int prefixLength = common < 0 ? last.length : common;

        long[] samples = new long[bytes.length / BYTES_PER_SAMPLE + 1];
        int count = 0;
        boolean all = true;
        int restarts = 0;
        for (int next = 0; cursor.valid(); cursor.next()) {
            if (cursor.shared() == 0
                    && restarts < bare.restartCount
                    && cursor.restartAt(restarts) == cursor.entryAt()) {
                restarts++;
            }
            if (cursor.entryAt() >= next) {
                samples[count++] = word(cursor.key(), prefixLength, cursor.keyLength()) | cursor.entryAt();
                next = cursor.entryAt() + BYTES_PER_SAMPLE;
            } else {
                all = false;
            }
        }
        if (restarts < bare.restartCount) {
            throw bare.corrupt("restart " + restarts + " is not at an entry with a complete key");
        }
        return new SstablePage(
                file,
                fileNumber,
                offset,
                bytes,
                bytes.length,
                bare.restartCount,
                prefixLength,
                all,
                Arrays.copyOf(samples, count));
    }

    /**
     * Creates a data or index page without samples. That suits a page that is read only once, where samples would cost
     * more than they save.
     */
    static SstablePage withoutSamples(String file, long fileNumber, long offset, byte[] bytes, int length)
            throws CorruptionException {
        int restartCount = length < Integer.BYTES ? 0 : (int) INT.get(bytes, length - Integer.BYTES);
        if (restartCount < 1 || restartCount > (length - Integer.BYTES) / (ENTRY_LENGTH_MIN + Integer.BYTES)) {
            throw new CorruptionException(
                    file, offset, 0, restartCount + " restarts in a page of " + length + " bytes");
        }
        return new SstablePage(file, fileNumber, offset, bytes, length, restartCount, 0, false, NO_SAMPLES);
    }

    /** Wraps a Bloom filter chunk, from the frame at {@code offset}, as a page that can be cached. */
    static SstablePage ofFilter(long fileNumber, long offset, byte[] bytes) {
        return new SstablePage("", fileNumber, offset, bytes, bytes.length, 0, 0, false, NO_SAMPLES);
    }

    /**
     * Returns an abbreviated key: the six bytes of {@code key[at, end)} from {@code at} on, padded with zeros, in the
     * upper bytes of a long. The signed order of the results is the unsigned order of the bytes. So of two keys that
     * are equal before {@code at}, the one with the smaller result is smaller.
     */
    static long word(byte[] key, int at, int end) {
        int rest = end - at;
        long word = 0;
        if (rest >= Long.BYTES) {
            word = (long) LONG.get(key, at);
        } else {
            for (int i = 0; i < rest; i++) {
                word |= (key[at + i] & 0xffL) << (56 - 8 * i);
            }
        }
        return (word & ~OFFSET_MASK) ^ Long.MIN_VALUE;
    }

    /** Creates the exception for corruption in this page, with the file offset of the page's frame. */
    CorruptionException corrupt(String reason) {
        return new CorruptionException(file, offset, 0, reason);
    }

    byte[] bytes() {
        return bytes;
    }

    int length() {
        return length;
    }

    int restartCount() {
        return restartCount;
    }

    int prefixLength() {
        return prefixLength;
    }

    int sampleCount() {
        return samples.length;
    }

    /** Whether every entry has a sample. */
    boolean allSampled() {
        return allSampled;
    }

    /** Returns the abbreviated key ({@link #word}) of a sample. */
    long sampleWord(int sample) {
        return samples[sample] & ~OFFSET_MASK;
    }

    /** Returns the offset in the page of a sample's entry. */
    int sampleOffset(int sample) {
        return (int) (samples[sample] & OFFSET_MASK);
    }

    /**
     * Returns the position of the first sample whose abbreviated key is at least {@code word}, or {@link #sampleCount}
     * if there is none.
     */
    int firstSampleAtOrAfter(long word) {
        return countLess(samples, word);
    }

    /**
     * Returns how many elements of a sorted array are less than {@code word}. A binary search narrows the range, and a
     * branch-free scan finishes it, because the CPU then fetches the remaining cache lines in parallel.
     */
    static int countLess(long[] words, long word) {
        int low = 0;
        int high = words.length;
        while (high - low > COMPARED_TOGETHER) {
            int middle = (low + high) >>> 1;
            if (words[middle] < word) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        int count = low;
        for (int i = low; i < high; i++) {
            count -= lessMask(words[i], word);
        }
        return count;
    }

    /**
     * Returns -1 if {@code word} is less than {@code other}, and otherwise 0, without a branch. The lowest bit of each
     * is ignored, to avoid overflow.
     */
    private static int lessMask(long word, long other) {
        return (int) (((word >> 1) - (other >> 1)) >> (Long.SIZE - 1));
    }

    /** Memory use in bytes. */
    long memoryBytes() {
        return bytes.length + (long) samples.length * Long.BYTES + OVERHEAD;
    }
}
