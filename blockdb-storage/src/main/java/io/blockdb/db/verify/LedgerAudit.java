package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.ledger.ChainAudit;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerScanStep;
import io.blockdb.ledger.LedgerScanner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the ledger from the disk and checks it. This thread reads, an {@link AuditPool} checks the blocks
 * independently, and this class then checks in order how their results fit together.
 *
 * <p>Threading: one thread at a time.
 */
final class LedgerAudit implements ChainAudit.Findings {
    /** A batch is handed over when it has this many bytes or steps. A few batches are in memory at once. */
    private static final int BATCH_BYTES_MAX = 1 << 20;

    private static final int BATCH_STEPS_MAX = 2000;

    /** In a small heap, a batch is limited to this part of the heap. */
    private static final int BATCHES_PER_HEAP = 256;

    private final CorruptionCollector damages;
    private final RootsAudit tree;
    private final RulesAudit rules;
    private final ErasureCheck erasures;
    private final ChainAudit chain;
    private final List<Evidence> evidence = new ArrayList<>();
    private final ReadThrottle progress;
    private final ReadThrottle throttle;
    private final LedgerPoint start;

    private long blocks;
    private long entries;
    private boolean direct = true;
    /** First sequence of the first block that is not known to be good. */
    private long soundEntries = Long.MAX_VALUE;

    private long covered;
    private @Nullable CorruptionException known;
    private long heightOfKnown = -1;

    /** A point of the ledger, and the file that records it. */
    record Evidence(String file, LedgerPoint point) {}

    LedgerAudit(
            CorruptionCollector damages,
            RootsAudit tree,
            RulesAudit rules,
            ErasureCheck erasures,
            LedgerPoint start,
            ReadThrottle progress,
            ReadThrottle throttle) {
        this.damages = damages;
        this.tree = tree;
        this.rules = rules;
        this.erasures = erasures;
        this.start = start;
        this.chain = new ChainAudit(start, this);
        this.progress = progress;
        this.throttle = throttle;
    }

    /** Adds a point that the ledger must have. */
    void expect(String file, LedgerPoint point) {
        evidence.add(new Evidence(file, point));
    }

    /** Sets damage that was found when the ledger was opened, so that its block is determined. */
    void locate(CorruptionException damage) {
        known = damage;
    }

    /** @param pause comes between blocks; null for none */
    void run(LedgerScanner walk, AuditPool pool, @Nullable Pause pause) throws IOException {
        checkEvidence();
        long batchBytesMax = Math.min(BATCH_BYTES_MAX, Runtime.getRuntime().maxMemory() / BATCHES_PER_HEAP);
        List<LedgerScanStep> batch = new ArrayList<>();
        long batchBytes = 0;
        for (LedgerScanStep step; (step = walk.next()) != null; ) {
            batch.add(step);
            batchBytes += step.block() == null ? 0 : step.block().frameLength();
            if (batchBytes >= batchBytesMax || batch.size() >= BATCH_STEPS_MAX) {
                pool.submit(batch, this::take);
                throttle.read(batchBytes);
                batch = new ArrayList<>();
                batchBytes = 0;
                if (pause != null && pause.isDue()) {
                    pool.drain(this::take);
                    pause.run();
                }
            }
        }
        pool.submit(batch, this::take);
        pool.drain(this::take);
        direct = walk.isDirect();
        for (Evidence known : evidence) {
            LedgerPoint point = known.point();
            if (point.blocks() > chain.point().blocks() && !chain.endsUnreadable()) {
                damages.add(new Failure(
                        "ledger/",
                        0,
                        chain.point().blocks(),
                        "the ledger is cut short: " + known.file() + " records more blocks on disk: expected "
                                + point.blocks() + ", found " + chain.point().blocks()));
            }
        }
    }

    /** Receives the results of a batch, in order. */
    private void take(List<AuditPool.Result> results) throws IOException {
        long read = 0;
        for (AuditPool.Result result : results) {
            AuditedBlock audited = result.block();
            if (audited == null) {
                chain.add(result.step());
                continue;
            }
            read += audited.raw.frameLength();
            CorruptionException unreadable = audited.unreadable;
            LedgerBlock block = audited.block;
            if (block == null) {
                chain.addUnreadable(
                        unreadable == null
                                ? new CorruptionException(audited.raw.file(), audited.raw.offset(), 0, "unreadable")
                                : unreadable);
            } else {
                add(audited, block);
            }
        }
        progress.read(read);
    }

    private void add(AuditedBlock audited, LedgerBlock block) throws IOException {
        chain.add(audited.raw, block);
        long height = block.header().height();
        if (known != null && audited.raw.holds(known)) {
            heightOfKnown = height;
        }
        boolean good = true;
        for (AuditedBlock.Problem problem : audited.problems) {
            Failure failure = new Failure(problem.damage(), height, problem.sequence(), problem.table(), problem.key());
            if (problem.inErasable()) {
                erasures.addDoubtful(failure);
            } else {
                good = false;
                damages.add(failure);
            }
        }
        if (good) {
            blocks++;
            entries += audited.covered;
        } else {
            soundEntries = Math.min(soundEntries, block.header().firstSequence());
        }
        erasures.beginBlock(audited, block);
        covered += audited.covered;
        rules.add(audited, block);
        checkEvidence();
    }

    private void checkEvidence() {
        LedgerPoint point = chain.point();
        for (Evidence known : evidence) {
            LedgerPoint expected = known.point();
            if (expected.blocks() == point.blocks() && !expected.isGenesis() && point.blocks() != start.blocks()) {
                checkEvidence(known.file(), expected, point);
            }
        }
    }

    private void checkEvidence(String file, LedgerPoint expected, LedgerPoint found) {
        LedgerPoint moved = found.movedTo(expected.place());
        boolean same = expected.equals(moved)
                && (expected.place().equals(found.place())
                        || expected.place().segment() == found.place().segment() + 1);
        if (!same) {
            damages.add(new Failure(
                    file,
                    0,
                    found.blocks() - 1,
                    "does not match the ledger: expected " + expected + ", found " + found));
        }
    }

    // ---- Findings of the chain

    @Override
    public void damage(CorruptionException damage, long height) {
        soundEntries = Math.min(soundEntries, chain.point().entries());
        damages.add(damage, height);
    }

    @Override
    public void block(long height, Hash hash) {
        tree.add(height, hash);
    }

    @Override
    public void missing(long from, long to) {
        tree.missing();
        if (to > from) {
            damages.note("Unreadable: " + (to - from == 1 ? "block " + from : "blocks " + from + " to " + (to - 1))
                    + ". The check continued after that.");
        }
    }

    // ---- Results

    LedgerPoint end() {
        return chain.point();
    }

    /** Whether the end of the ledger cannot be read. */
    boolean endsUnreadable() {
        return chain.endsUnreadable();
    }

    /**
     * Height of the block with the damage given to {@link #locate}; if no block has it, the height after the last one.
     */
    long heightOfKnown() {
        return heightOfKnown < 0 ? end().blocks() : heightOfKnown;
    }

    long blocks() {
        return blocks;
    }

    long entries() {
        return entries;
    }

    boolean isDirect() {
        return direct;
    }

    /** Number of entries within the scope. */
    long covered() {
        return covered;
    }

    /** All entries below this sequence, starting where the check began, are in good blocks. */
    long soundEntries() {
        return soundEntries;
    }
}
