package io.blockdb.sstable;

import static io.blockdb.sstable.SstableFormat.FILTER_BLOCKS_PER_CHUNK;
import static io.blockdb.sstable.SstableFormat.FILTER_BLOCK_LENGTH;

import java.util.Arrays;

/**
 * The blocked Bloom filter of an SSTable, as {@link SstableFormat} specifies it. All bits of a key are in one block of
 * 64 bytes, so a lookup touches one cache line. Blocks are stored in chunks of up to 4 KiB.
 *
 * <p>Chunks are loaded and verified on demand, like pages, and not all at once when the file is opened. So opening is
 * fast, the page cache limits the memory, and a flipped bit is detected instead of hiding a key.
 */
final class BloomFilter {
    private static final int PROBES = 7;
    private static final int BLOCK_BITS = FILTER_BLOCK_LENGTH * 8;

    private BloomFilter() {}

    /** The hash of an index key, from which its block and bits are derived. */
    static long hash(byte[] key, int offset, int length) {
        return XxHash64.hash(key, offset, length);
    }

    /** Number of blocks of a filter for this number of keys. */
    static int blocks(long keys, int bitsPerKey) {
        long blocks = (Math.multiplyExact(keys, bitsPerKey) + BLOCK_BITS - 1) / BLOCK_BITS;
        return Math.toIntExact(Math.max(1, blocks));
    }

    /** Number of chunks for this number of blocks. */
    static int chunks(int blocks) {
        return (int) ((blocks + (long) FILTER_BLOCKS_PER_CHUNK - 1) / FILTER_BLOCKS_PER_CHUNK);
    }

    /**
     * Returns the length in bytes of a chunk, in a filter of this many blocks. Only the last chunk can be shorter than
     * the others.
     */
    static int chunkLength(int blocks, int chunk) {
        return Math.min(FILTER_BLOCKS_PER_CHUNK, blocks - chunk * FILTER_BLOCKS_PER_CHUNK) * FILTER_BLOCK_LENGTH;
    }

    /** Returns the number of the block that holds a key's bits, in a filter of this many blocks. */
    static int block(long hash, int blocks) {
        return (int) (((hash >>> 32) * blocks) >>> 32);
    }

    /** Sets a key's bits in the chunk that contains its block. */
    static void add(byte[] chunk, int block, long hash) {
        int base = block % FILTER_BLOCKS_PER_CHUNK * FILTER_BLOCK_LENGTH;
        long bits = mix(hash);
        for (int i = 0; i < PROBES; i++, bits >>>= 9) {
            chunk[base + ((int) (bits >>> 3) & 63)] |= (byte) (1 << (bits & 7));
        }
    }

    /** Returns whether all of a key's bits are set. False means that the key is certainly absent. */
    static boolean mayContain(byte[] chunk, int block, long hash) {
        int base = block % FILTER_BLOCKS_PER_CHUNK * FILTER_BLOCK_LENGTH;
        long bits = mix(hash);
        for (int i = 0; i < PROBES; i++, bits >>>= 9) {
            if ((chunk[base + ((int) (bits >>> 3) & 63)] & (1 << (bits & 7))) == 0) {
                return false;
            }
        }
        return true;
    }

    /** Returns the positions in its chunk of a key's first two bits, packed into the two halves of an int. */
    static int firstBits(int block, long hash) {
        int base = block % FILTER_BLOCKS_PER_CHUNK * BLOCK_BITS;
        int bits = (int) mix(hash);
        return (base + (bits & (BLOCK_BITS - 1))) | (base + ((bits >>> 9) & (BLOCK_BITS - 1))) << Character.SIZE;
    }

    /**
     * Returns 1 if both {@link #firstBits} are set, and otherwise 0. It is branch-free, so the CPU can go on while the
     * chunk is loaded.
     */
    static int areSet(byte[] chunk, int firstBits) {
        int one = (char) firstBits;
        int other = firstBits >>> Character.SIZE;
        return (chunk[one >>> 3] >> (one & 7)) & (chunk[other >>> 3] >> (other & 7)) & 1;
    }

    /** The finalizer of MurmurHash3 (public domain, Austin Appleby). */
    private static long mix(long hash) {
        long mixed = (hash ^ (hash >>> 33)) * 0xff51afd7ed558ccdL;
        mixed = (mixed ^ (mixed >>> 33)) * 0xc4ceb9fe1a85ec53L;
        return mixed ^ (mixed >>> 33);
    }

    /**
     * Builds the filter of one SSTable. It buffers the hashes of all keys, 8 bytes each, because the filter's size
     * depends on the number of keys, which is unknown until the end.
     */
    static final class Builder {
        private long[] hashes = new long[1024];
        private int size;

        void add(long hash) {
            if (size == hashes.length) {
                hashes = Arrays.copyOf(hashes, Math.max(size + 1, size + (size >> 1)));
            }
            hashes[size++] = hash;
        }

        int keys() {
            return size;
        }

        /** Builds the chunks of the filter. */
        byte[][] build(int bitsPerKey) {
            int blocks = blocks(size, bitsPerKey);
            byte[][] chunks = new byte[chunks(blocks)][];
            for (int i = 0; i < chunks.length; i++) {
                chunks[i] = new byte[chunkLength(blocks, i)];
            }
            for (int i = 0; i < size; i++) {
                int block = block(hashes[i], blocks);
                BloomFilter.add(chunks[block / FILTER_BLOCKS_PER_CHUNK], block, hashes[i]);
            }
            return chunks;
        }

        /** Length of the filter in bytes, if it were built now. */
        long estimatedLength(int bitsPerKey) {
            return (long) blocks(size, bitsPerKey) * FILTER_BLOCK_LENGTH;
        }
    }
}
