package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.MerkleTree;
import java.io.Closeable;
import java.io.IOException;

/**
 * Reads the ledger's block headers in order and returns their hashes. Entries are read only from short frames, which do
 * not store the whole header. Only the hash chain is checked: each header must contain the hash of the previous one. So
 * if the last hash is the expected one, all headers were correct.
 *
 * <p>Threading: not thread-safe.
 */
final class BlockHeaderScanner implements Closeable {
    /**
     * The size of the read buffer in bytes. It holds a hundred small frames, and wastes little when frames are large.
     */
    private static final int WINDOW = 32 << 10;

    private final byte[] hash = new byte[Hash.LENGTH];
    private long height;
    private long segmentNumber;
    private long offset;
    private final CurrentSegmentReader reader;

    BlockHeaderScanner(SegmentPool pool, LedgerPoint start) {
        this.reader = new CurrentSegmentReader(pool::acquire);
        this.height = start.blocks();
        this.segmentNumber = start.place().segment();
        this.offset = start.place().offset();
        start.lastHash().copyTo(hash, 0);
    }

    /** Returns the height of the block that {@link #next} reads next. */
    long height() {
        return height;
    }

    /**
     * Reads the next block header, which must exist, and returns the block's hash.
     *
     * @param chainChecked whether the caller checks by itself that the following block exists and contains this block's
     *     hash. The hash may then be copied from the following block instead of being computed
     * @return the hash, in an array that the next call overwrites
     * @throws CorruptionException if the block is corrupt or does not follow the previous one
     */
    byte[] next(boolean chainChecked) throws IOException {
        SegmentReader frames = reader.at(segmentNumber, WINDOW);
        while (frames.kindAt(offset) == SegmentReader.Kind.SEAL) {
            segmentNumber++;
            offset = SegmentFormat.HEADER_LENGTH;
            frames = reader.at(segmentNumber, WINDOW);
        }
        FrameFormat.Head head = frames.headAt(offset);
        if (!chainChecked || head.height() != height || !takeHashFromNext(frames, head)) {
            computeHash(frames, head);
        }
        offset += head.frameLength();
        height++;
        return hash;
    }

    private boolean takeHashFromNext(SegmentReader frames, FrameFormat.Head head) throws IOException {
        Hash previous = frames.previousHashIfShort(offset);
        Hash own = previous != null && previous.matches(hash, 0)
                ? frames.previousHashIfShort(offset + head.frameLength())
                : null;
        if (own != null) {
            own.copyTo(hash, 0);
        }
        return own != null;
    }

    private void computeHash(SegmentReader frames, FrameFormat.Head head) throws IOException {
        byte[] header = frames.headerBytes(head);
        if (head.height() != height || !Hash.of(hash).matches(header, BlockHeader.PREVIOUS_HASH_OFFSET)) {
            LedgerBlock block = frames.blockAt(offset);
            throw block.corrupt("block " + block.header().height() + " does not follow: expected block " + height
                    + " with previous hash " + Hash.of(hash));
        }
        MerkleTree.leafHash(header, 0, header.length, hash, 0);
    }

    @Override
    public void close() throws IOException {
        reader.close();
    }
}
