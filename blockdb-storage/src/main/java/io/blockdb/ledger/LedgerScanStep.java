package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import org.jspecify.annotations.Nullable;

/**
 * One step of a {@link LedgerScanner}: a block, the start of a segment, its seal, or damage, after which the walk
 * continues if possible.
 *
 * <p>Threading: immutable.
 */
public final class LedgerScanStep {
    private final @Nullable RawBlock block;
    private final @Nullable CorruptionException damage;
    private final @Nullable Segment segment;
    private final SegmentFormat.@Nullable Seal seal;
    private final long offset;

    private LedgerScanStep(
            @Nullable RawBlock block,
            @Nullable CorruptionException damage,
            @Nullable Segment segment,
            SegmentFormat.@Nullable Seal seal,
            long offset) {
        this.block = block;
        this.damage = damage;
        this.segment = segment;
        this.seal = seal;
        this.offset = offset;
    }

    static LedgerScanStep block(RawBlock block) {
        return new LedgerScanStep(block, null, null, null, block.offset());
    }

    static LedgerScanStep damage(CorruptionException damage) {
        return new LedgerScanStep(null, damage, null, null, damage.offset());
    }

    static LedgerScanStep begin(Segment segment) {
        return new LedgerScanStep(null, null, segment, null, 0);
    }

    static LedgerScanStep seal(Segment segment, SegmentFormat.Seal seal, long offset) {
        return new LedgerScanStep(null, null, segment, seal, offset);
    }

    /** The block, or null if this step is not one. */
    public @Nullable RawBlock block() {
        return block;
    }

    /** The damage, or null if there is none. */
    @Nullable
    CorruptionException damage() {
        return damage;
    }

    /** The segment that begins or, with a {@link #seal}, ends here. */
    @Nullable
    Segment segment() {
        return segment;
    }

    SegmentFormat.@Nullable Seal seal() {
        return seal;
    }

    /** Offset of the step in its segment. */
    long offset() {
        return offset;
    }
}
