package io.blockdb.hashing;

import static io.blockdb.hashing.Sha256Lanes.BLOCK;
import static io.blockdb.hashing.Sha256Lanes.LANES;

import java.util.Arrays;
import java.util.function.Consumer;

/**
 * A {@link HashBatch} that buffers padded messages, and hashes them together in {@link Sha256Lanes}. An instance takes
 * about 240 KB, so instances are pooled. Messages may be erasable values, so {@link #close} zeroes their bytes.
 */
final class VectorHashBatch implements HashBatch {
    /**
     * The minimum number of messages that are hashed in parallel. With fewer, starting the loops costs more than
     * vectorising them saves.
     */
    static final int LANES_MIN = 64;

    private static final int BLOCKS_MAX = blocksOf(MESSAGE_MAX);
    private static final byte[] NO_TARGET = {};

    private final Consumer<VectorHashBatch> whenClosed;
    private final Sha256Lanes lanes = new Sha256Lanes();
    private final HashBatch jdk = HashBatch.jdk();

    /** The pending messages, concatenated with their SHA-256 padding. All bytes from {@link #end} on are zero. */
    private final byte[] padded = new byte[160 << 10];

    private int end;
    private int count;

    // ---- Indexed by pending message
    private final int[] starts = new int[LANES + 1];
    private final int[] lengths = new int[LANES];
    private final byte[][] targets = new byte[LANES][];
    private final int[] offsets = new int[LANES];

    // ---- Indexed by SIMD lane
    private final int[] laneMessages = new int[LANES];
    private final int[] laneStarts = new int[LANES];

    VectorHashBatch(Consumer<VectorHashBatch> whenClosed) {
        this.whenClosed = whenClosed;
    }

    /**
     * Returns the number of 64-byte blocks in a padded message. The padding is one byte 0x80, zeros, and the bit count
     * in eight bytes.
     */
    private static int blocksOf(int length) {
        return (length + Long.BYTES) / BLOCK + 1;
    }

    @Override
    public HashBatch update(byte oneByte) {
        padded[end++] = oneByte;
        return this;
    }

    @Override
    public HashBatch update(byte[] bytes, int offset, int length) {
        System.arraycopy(bytes, offset, padded, end, length);
        end += length;
        return this;
    }

    @Override
    public void digestTo(byte[] target, int offset) {
        int length = end - starts[count];
        if (length > MESSAGE_MAX) {
            throw new IllegalArgumentException("a message has " + length + " bytes, the limit is " + MESSAGE_MAX);
        }
        padded[end] = (byte) 0x80;
        end = starts[count] + BLOCK * blocksOf(length);
        int bits = Byte.SIZE * length;
        padded[end - 2] = (byte) (bits >>> Byte.SIZE);
        padded[end - 1] = (byte) bits;
        lengths[count] = length;
        targets[count] = target;
        offsets[count] = offset;
        starts[++count] = end;
        if (count == LANES || end > padded.length - BLOCK * BLOCKS_MAX) {
            flush();
        }
    }

    /**
     * Hashes all pending messages. The longest messages get the first lanes, so the lanes that still have a block to
     * process are always a prefix. The few longest messages are hashed with the JDK instead if they would leave fewer
     * than {@link #LANES_MIN} lanes busy.
     */
    @Override
    public void flush() {
        int[] longerThan = new int[BLOCKS_MAX + 1];
        for (int i = 0; i < count; i++) {
            longerThan[blocksOf(lengths[i]) - 1]++;
        }
        int outliers = 0;
        for (int blocks = BLOCKS_MAX - 1; blocks >= 0; blocks--) {
            longerThan[blocks] += longerThan[blocks + 1];
            if (longerThan[blocks] < LANES_MIN) {
                outliers = longerThan[blocks];
            }
        }
        assignLanes(longerThan.clone(), outliers);
        lanes.reset(count - outliers);
        for (int block = 0; longerThan[block] > outliers; block++) {
            lanes.compress(padded, laneStarts, BLOCK * block, longerThan[block] - outliers);
        }
        copyHashes(count - outliers);
        clear();
    }

    /**
     * Assigns messages to lanes in descending order of length with a counting sort, and hashes the {@code outliers}
     * longest with the JDK instead.
     *
     * @param ranks for each number of blocks, the sorted position of the next message with that many blocks
     */
    private void assignLanes(int[] ranks, int outliers) {
        for (int i = 0; i < count; i++) {
            int lane = ranks[blocksOf(lengths[i])]++ - outliers;
            if (lane < 0) {
                jdk.update(padded, starts[i], lengths[i]).digestTo(targets[i], offsets[i]);
            } else {
                laneMessages[lane] = i;
                laneStarts[lane] = starts[i];
            }
        }
    }

    private void copyHashes(int used) {
        for (int lane = 0; lane < used; lane++) {
            lanes.copyHash(lane, targets[laneMessages[lane]], offsets[laneMessages[lane]]);
        }
    }

    private void clear() {
        Arrays.fill(padded, 0, end, (byte) 0);
        Arrays.fill(targets, 0, count, NO_TARGET);
        count = 0;
        end = 0;
    }

    @Override
    public void close() {
        clear();
        lanes.wipe();
        whenClosed.accept(this);
    }
}
