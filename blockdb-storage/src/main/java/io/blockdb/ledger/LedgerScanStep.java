package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import org.jspecify.annotations.Nullable;

/**
 * One result of {@link LedgerScanner#next}: a block, the start of a segment, a seal, or corruption. After corruption,
 * the scan continues if possible.
 *
 * <p>Threading: immutable.
 */
public final class LedgerScanStep {
    private final @Nullable RawBlock block;
    private final @Nullable CorruptionException corruption;
    private final @Nullable Segment segment;
    private final SegmentFormat.@Nullable Seal seal;
    private final long offset;

    private LedgerScanStep(
            @Nullable RawBlock block,
            @Nullable CorruptionException corruption,
            @Nullable Segment segment,
            SegmentFormat.@Nullable Seal seal,
            long offset) {
        this.block = block;
        this.corruption = corruption;
        this.segment = segment;
        this.seal = seal;
        this.offset = offset;
    }

    static LedgerScanStep block(RawBlock block) {
        return new LedgerScanStep(block, null, null, null, block.offset());
    }

    static LedgerScanStep damage(CorruptionException corruption) {
        return new LedgerScanStep(null, corruption, null, null, corruption.offset());
    }

    static LedgerScanStep begin(Segment segment) {
        return new LedgerScanStep(null, null, segment, null, 0);
    }

    static LedgerScanStep seal(Segment segment, SegmentFormat.Seal seal, long offset) {
        return new LedgerScanStep(null, null, segment, seal, offset);
    }

    /** Returns the block, or null if the scan found a segment boundary or corruption here. */
    public @Nullable RawBlock block() {
        return block;
    }

    /** Returns the corruption that the scan found here, or null if it found none. */
    @Nullable
    CorruptionException damage() {
        return corruption;
    }

    /**
     * Returns the segment that begins here or, if {@link #seal} is not null, ends here. Null for a block or corruption.
     */
    @Nullable
    Segment segment() {
        return segment;
    }

    SegmentFormat.@Nullable Seal seal() {
        return seal;
    }

    /** Returns the offset of the block, seal or corruption in its segment, or 0 for the start of a segment. */
    long offset() {
        return offset;
    }
}
