package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.MerkleTree;
import java.io.Closeable;
import java.io.IOException;

/**
 * Reads the block headers of the ledger in order and hashes them. It reads entries only in short frames. Only the chain
 * is checked: each header must contain the hash of the previous one. So if the last hash is the expected one, all
 * headers were correct.
 *
 * <p>Threading: one thread at a time.
 */
final class BlockHeaderScanner implements Closeable {
    /** Large enough for a hundred small frames, and small enough to waste little on large ones. */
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

    /** Height of the next block. */
    long height() {
        return height;
    }

    /**
     * Reads the next header, which must exist.
     *
     * @param checked whether the caller knows that another block follows and has the right hash of this one
     * @return the block's hash, in an array that the next call overwrites
     * @throws CorruptionException if a block is damaged or does not follow the previous one
     */
    byte[] next(boolean checked) throws IOException {
        SegmentReader frames = reader.at(segmentNumber, WINDOW);
        while (frames.kindAt(offset) == SegmentReader.Kind.SEAL) {
            segmentNumber++;
            offset = SegmentFormat.HEADER_LENGTH;
            frames = reader.at(segmentNumber, WINDOW);
        }
        FrameFormat.Head head = frames.headAt(offset);
        if (!checked || head.height() != height || !takeHashFromNext(frames, head)) {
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
