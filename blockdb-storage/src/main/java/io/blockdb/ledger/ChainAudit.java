package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import org.jspecify.annotations.Nullable;

/**
 * Checks the hash chain of the blocks and segments that a {@link LedgerScanner} returns. Every block must follow the
 * previous one, and every segment must match its seal and follow the previous segment. After unreadable data, the check
 * resumes at the next readable block.
 *
 * <p>Threading: not thread-safe.
 */
public final class ChainAudit {
    private final Findings findings;
    private LedgerPoint point;
    /**
     * Whether unreadable data follows {@link #point}. If so, blocks may be missing between that point and the next
     * readable block.
     */
    private boolean afterUnreadable;

    private SegmentFormat.@Nullable Header segment;

    /** Receives the audit's results: each block's hash, corruption, and ranges of missing blocks. */
    public interface Findings {
        /** Reports corruption in or before the block at {@code height}. */
        void damage(CorruptionException corruption, long height);

        /**
         * Reports the hash of the next block, in order of height. An unreadable block is reported too if the following
         * block's header supplies the hash.
         */
        void block(long height, Hash hash);

        /**
         * Reports that the blocks from height {@code from} (inclusive) to {@code to} (exclusive) are missing or
         * unreadable, so their hashes are not reported.
         */
        void missing(long from, long to);
    }

    /** Creates an audit that expects its first block directly after {@code start}. */
    public ChainAudit(LedgerPoint start, Findings findings) {
        this.point = start;
        this.findings = findings;
    }

    /** Returns the point in the ledger after the last readable block. */
    public LedgerPoint point() {
        return point;
    }

    /**
     * Returns whether the most recently added data was unreadable, in which case the ledger may continue after
     * {@link #point}.
     */
    public boolean endsUnreadable() {
        return afterUnreadable;
    }

    /**
     * Checks that a successfully decoded block belongs to the ledger and continues the chain, and reports the block's
     * hash.
     */
    public void add(RawBlock raw, LedgerBlock block) {
        try {
            block.checkLedger(raw.ledgerId());
        } catch (CorruptionException e) {
            reportCorruption(e);
        }
        long height = block.header().height();
        if (afterUnreadable) {
            skipTo(
                    height,
                    block.header().previousHash(),
                    block.corrupt("expected a height of at least " + point.blocks() + ", found " + height));
        } else {
            try {
                block.follow(point);
            } catch (CorruptionException e) {
                reportCorruption(e);
                skipTo(height, block.header().previousHash(), null);
            }
        }
        afterUnreadable = false;
        findings.block(height, block.hash());
        point = block.pointBehind();
    }

    /** Reports a corrupt block, after which the next readable block may have any later height. */
    public void addUnreadable(CorruptionException corruption) {
        reportCorruption(corruption);
        afterUnreadable = true;
    }

    /** Checks a scan result other than a block: the start of a segment, a seal, or corruption. */
    public void add(LedgerScanStep step) {
        CorruptionException corruption = step.damage();
        Segment at = step.segment();
        SegmentFormat.Seal seal = step.seal();
        if (corruption != null) {
            addUnreadable(corruption);
        } else if (seal != null && at != null) {
            checkSeal(at, seal, step.offset());
        } else if (at != null) {
            begin(at);
        }
    }

    private void checkSeal(Segment at, SegmentFormat.Seal seal, long offset) {
        if (afterUnreadable) {
            skipTo(seal.lastHeight() + 1, seal.lastHash(), null);
            return;
        }
        try {
            LedgerCursor.checkSeal(at, seal, offset, point);
        } catch (CorruptionException e) {
            reportCorruption(e);
        }
    }

    private void begin(Segment at) {
        SegmentFormat.Header header = at.header();
        SegmentFormat.Header before = segment;
        segment = header;
        if (afterUnreadable) {
            skipTo(
                    header.firstHeight(),
                    header.previousHash(),
                    new CorruptionException(
                            at.name(),
                            0,
                            SegmentFormat.HEADER_LENGTH,
                            "segment begins too early: expected at least height " + point.blocks() + ", found "
                                    + header.firstHeight()));
            point = header.start(point.timestamp());
            afterUnreadable = false;
            return;
        }
        boolean within = point.place().segment() == at.number() && point.place().offset() > SegmentFormat.HEADER_LENGTH;
        try {
            if (!within) {
                SegmentPool.checkFollows(at, before == null ? header : before, point);
            }
        } catch (CorruptionException e) {
            reportCorruption(e);
        }
        point = within ? point : point.movedTo(Segment.beginOf(at.number()));
    }

    /**
     * Moves the audit to {@code height}, and reports the skipped blocks. If exactly one block is skipped, it is
     * reported with {@code previousHash} as its hash. Several skipped blocks are reported as missing.
     *
     * @param ifTooEarly reported if {@code height} is below the expected height; null to report nothing
     */
    private void skipTo(long height, Hash previousHash, @Nullable CorruptionException ifTooEarly) {
        long next = point.blocks();
        if (height < next && ifTooEarly != null) {
            reportCorruption(ifTooEarly);
        }
        if (height == next + 1) {
            findings.block(next, previousHash);
        } else if (height != next) {
            findings.missing(next, height);
        }
        point = new LedgerPoint(height, point.entries(), previousHash, point.timestamp(), Position.NONE, point.place());
    }

    private void reportCorruption(CorruptionException corruption) {
        findings.damage(corruption, point.blocks());
    }
}
