package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the steps of a {@link LedgerScanner} fit together: every block must follow the previous one, and every
 * segment must match its seal and follow the previous segment. After unreadable data, the check continues from the next
 * readable block.
 *
 * <p>Threading: one thread at a time.
 */
public final class ChainAudit {
    private final Findings findings;
    private LedgerPoint point;
    /** Whether the data before the next block was unreadable. */
    private boolean hole;

    private SegmentFormat.@Nullable Header segment;

    /** Receives the findings. */
    public interface Findings {
        /** Reports damage in or before the block with this height. */
        void damage(CorruptionException damage, long height);

        /**
         * Reports the next block, in order of height, with its hash. This includes an unreadable block if the next one
         * contains its hash.
         */
        void block(long height, Hash hash);

        /** Reports that nothing is known about the blocks from {@code from} to {@code to} - 1. */
        void missing(long from, long to);
    }

    /** @param start the point that the first block must follow */
    public ChainAudit(LedgerPoint start, Findings findings) {
        this.point = start;
        this.findings = findings;
    }

    /** The point after the last readable block. */
    public LedgerPoint point() {
        return point;
    }

    /** Whether the last data was unreadable, so that the ledger may continue after {@link #point}. */
    public boolean endsUnreadable() {
        return hole;
    }

    /** Adds a block that is valid by itself. */
    public void add(RawBlock raw, LedgerBlock block) {
        try {
            block.checkLedger(raw.ledgerId());
        } catch (CorruptionException e) {
            damage(e);
        }
        long height = block.header().height();
        if (hole) {
            pass(
                    height,
                    block.header().previousHash(),
                    block.corrupt("expected a height of at least " + point.blocks() + ", found " + height));
        } else {
            try {
                block.follow(point);
            } catch (CorruptionException e) {
                damage(e);
                pass(height, block.header().previousHash(), null);
            }
        }
        hole = false;
        findings.block(height, block.hash());
        point = block.pointBehind();
    }

    /** Adds a block that cannot be read. */
    public void addUnreadable(CorruptionException damage) {
        damage(damage);
        hole = true;
    }

    /** Adds a step that is not a block. */
    public void add(LedgerScanStep step) {
        CorruptionException damage = step.damage();
        Segment at = step.segment();
        SegmentFormat.Seal seal = step.seal();
        if (damage != null) {
            addUnreadable(damage);
        } else if (seal != null && at != null) {
            checkSeal(at, seal, step.offset());
        } else if (at != null) {
            begin(at);
        }
    }

    private void checkSeal(Segment at, SegmentFormat.Seal seal, long offset) {
        if (hole) {
            pass(seal.lastHeight() + 1, seal.lastHash(), null);
            return;
        }
        try {
            LedgerCursor.checkSeal(at, seal, offset, point);
        } catch (CorruptionException e) {
            damage(e);
        }
    }

    private void begin(Segment at) {
        SegmentFormat.Header header = at.header();
        SegmentFormat.Header before = segment;
        segment = header;
        if (hole) {
            pass(
                    header.firstHeight(),
                    header.previousHash(),
                    new CorruptionException(
                            at.name(),
                            0,
                            SegmentFormat.HEADER_LENGTH,
                            "segment begins too early: expected at least height " + point.blocks() + ", found "
                                    + header.firstHeight()));
            point = header.start(point.timestamp());
            hole = false;
            return;
        }
        boolean within = point.place().segment() == at.number() && point.place().offset() > SegmentFormat.HEADER_LENGTH;
        try {
            if (!within) {
                SegmentPool.checkFollows(at, before == null ? header : before, point);
            }
        } catch (CorruptionException e) {
            damage(e);
        }
        point = within ? point : point.movedTo(Segment.beginOf(at.number()));
    }

    /** Continues at a height, after blocks of which only the hash of the last one is known. */
    private void pass(long height, Hash previousHash, @Nullable CorruptionException ifTooEarly) {
        long next = point.blocks();
        if (height < next && ifTooEarly != null) {
            damage(ifTooEarly);
        }
        if (height == next + 1) {
            findings.block(next, previousHash);
        } else if (height != next) {
            findings.missing(next, height);
        }
        point = new LedgerPoint(height, point.entries(), previousHash, point.timestamp(), Position.NONE, point.place());
    }

    private void damage(CorruptionException damage) {
        findings.damage(damage, point.blocks());
    }
}
