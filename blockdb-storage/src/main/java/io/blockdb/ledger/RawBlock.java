package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.proof.BlockHeader;
import io.blockdb.segments.FrameIndex;
import java.io.IOException;

/**
 * The bytes of a block's frame, of which only the head has been checked. So one thread can read frames while others
 * decode them.
 *
 * <p>Threading: immutable; can be passed between threads.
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

    /** The name of the segment's file in messages. */
    public String file() {
        return file;
    }

    /** Offset of the frame in the segment, in bytes. */
    public long offset() {
        return head.offset();
    }

    /** The block's height, from the frame head. */
    public long height() {
        return head.height();
    }

    /** Length of the frame in bytes. */
    public int frameLength() {
        return head.frameLength();
    }

    /** The frame as the segment has it. It must not be modified. */
    byte[] bytes() {
        return frame;
    }

    /** Whether damage is located in this frame. */
    public boolean holds(CorruptionException damage) {
        return damage.file().equals(file) && damage.offset() >= offset() && damage.offset() < offset() + frameLength();
    }

    /** Whether the block has the height and first sequence that a frame index names, or is too damaged to tell. */
    boolean mayBe(FrameIndex.Start named) throws IOException {
        if (!head.isShort()
                && BlockHeader.entryCount(frame, FrameFormat.HEAD_LENGTH, named.height(), named.sequence()) > 0) {
            return true;
        }
        try {
            BlockHeader header = decode().header();
            return header.height() == named.height() && header.firstSequence() == named.sequence();
        } catch (CorruptionException reportedByWhoeverDecodesIt) {
            return true;
        }
    }

    /** Id of the ledger to which the segment belongs. */
    LedgerId ledgerId() {
        return segment.ledgerId();
    }

    /**
     * Checks and reads the block.
     *
     * @throws CorruptionException if it is damaged
     */
    public LedgerBlock decode() throws IOException {
        return head.isShort()
                ? ShortFrameFormat.expand(file, segment, head, frame)
                : LedgerBlock.decode(file, segment.fileNumber(), head, frame);
    }
}
