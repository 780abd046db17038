package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.proof.BlockHeader;
import io.blockdb.segments.FrameIndex;
import java.io.IOException;

/**
 * The undecoded bytes of a block's frame, of which only the head has been checked. It lets one thread read frames while
 * others decode them.
 *
 * <p>Threading: immutable.
 */
public final class RawBlock {
    private final String file;
    private final SegmentFormat.Header segment;
    private final FrameFormat.Head head;
    private final byte[] frame;

    RawBlock(String file, SegmentFormat.Header header, FrameFormat.Head head, byte[] frame) {
        this.file = file;
        this.segment = header;
        this.head = head;
        this.frame = frame;
    }

    /** Returns the name of the segment's file, for messages. */
    public String file() {
        return file;
    }

    /** Returns the frame's byte offset in its segment. */
    public long offset() {
        return head.offset();
    }

    /** Returns the block's height according to the frame head. */
    public long height() {
        return head.height();
    }

    /** Returns the number of bytes that the frame takes in its segment. */
    public int frameLength() {
        return head.frameLength();
    }

    /** Returns the frame exactly as the segment stores it, in full or short form. The array must not be modified. */
    byte[] bytes() {
        return frame;
    }

    /** Returns whether the file and offset of {@code corruption} lie within this frame. */
    public boolean holds(CorruptionException corruption) {
        return corruption.file().equals(file)
                && corruption.offset() >= offset()
                && corruption.offset() < offset() + frameLength();
    }

    /**
     * Returns whether the block has the height and first sequence of a frame index entry. Also returns true if the
     * block is too corrupt to decide that.
     */
    boolean mayBe(FrameIndex.Start indexed) throws IOException {
        if (!head.isShort()
                && BlockHeader.entryCount(frame, FrameFormat.HEAD_LENGTH, indexed.height(), indexed.sequence()) > 0) {
            return true;
        }
        try {
            BlockHeader header = decode().header();
            return header.height() == indexed.height() && header.firstSequence() == indexed.sequence();
        } catch (CorruptionException reportedByWhoeverDecodesIt) {
            return true;
        }
    }

    /** Returns the ledger id from the header of the block's segment. */
    LedgerId ledgerId() {
        return segment.ledgerId();
    }

    /**
     * Verifies the body's checksum and structure, and decodes the block. A short frame is expanded to a full one.
     *
     * @throws CorruptionException if the frame is corrupt
     */
    public LedgerBlock decode() throws IOException {
        return head.isShort()
                ? ShortFrameFormat.expand(file, segment, head, frame)
                : LedgerBlock.decode(file, segment.fileNumber(), head, frame);
    }
}
