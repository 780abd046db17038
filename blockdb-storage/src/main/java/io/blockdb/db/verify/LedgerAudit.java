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
 * Reads the ledger from disk and verifies it, as a pipeline. The calling thread reads the blocks, and an
 * {@link AuditPool} checks each on its own. The calling thread then checks the hash chain, the rules and the erasures
 * in block order.
 *
 * <p>Threading: not thread-safe.
 */
final class LedgerAudit implements ChainAudit.Findings {
    /** The size, in bytes, at which a batch of blocks is submitted to the pool. A few batches are in memory at once. */
    private static final int BATCH_BYTES_MAX = 1 << 20;

    private static final int BATCH_STEPS_MAX = 2000;

    /** With a small heap, a batch is limited to the maximum heap size divided by this. */
    private static final int BATCHES_PER_HEAP = 256;

    private final CorruptionCollector findings;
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
    /** The first sequence of the first corrupt block; {@code Long.MAX_VALUE} if there is none so far. */
    private long soundEntries = Long.MAX_VALUE;

    private long covered;
    private @Nullable CorruptionException known;
    private long heightOfKnown = -1;

    /** A point that the ledger must contain, and the file that records it. */
    record Evidence(String file, LedgerPoint point) {}

    LedgerAudit(
            CorruptionCollector findings,
            RootsAudit tree,
            RulesAudit rules,
            ErasureCheck erasures,
            LedgerPoint start,
            ReadThrottle progress,
            ReadThrottle throttle) {
        this.findings = findings;
        this.tree = tree;
        this.rules = rules;
        this.erasures = erasures;
        this.start = start;
        this.chain = new ChainAudit(start, this);
        this.progress = progress;
        this.throttle = throttle;
    }

    /** Adds a point that the ledger must contain, according to {@code file}. */
    void expect(String file, LedgerPoint point) {
        evidence.add(new Evidence(file, point));
    }

    /**
     * Registers corruption that was found when the ledger was opened, so that the scan can determine its block
     * ({@link #heightOfKnown}).
     */
    void locate(CorruptionException damage) {
        known = damage;
    }

    /**
     * Verifies all blocks that the scanner returns, and checks that the ledger reaches the expected points.
     *
     * @param pause runs between batches of blocks, for background verification; otherwise null
     */
    void run(LedgerScanner scanner, AuditPool pool, @Nullable Pause pause) throws IOException {
        checkEvidence();
        long batchBytesMax = Math.min(BATCH_BYTES_MAX, Runtime.getRuntime().maxMemory() / BATCHES_PER_HEAP);
        List<LedgerScanStep> batch = new ArrayList<>();
        long batchBytes = 0;
        for (LedgerScanStep step; (step = scanner.next()) != null; ) {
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
        direct = scanner.isDirect();
        for (Evidence known : evidence) {
            LedgerPoint point = known.point();
            if (point.blocks() > chain.point().blocks() && !chain.endsUnreadable()) {
                findings.add(new Failure(
                        "ledger/",
                        0,
                        chain.point().blocks(),
                        "the ledger is cut short: " + known.file() + " records more blocks on disk: expected "
                                + point.blocks() + ", found " + chain.point().blocks()));
            }
        }
    }

    /** Processes the results of one batch, in block order. */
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
                findings.add(failure);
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
            findings.add(new Failure(
                    file,
                    0,
                    found.blocks() - 1,
                    "does not match the ledger: expected " + expected + ", found " + found));
        }
    }

    // ---- Callbacks from the check of the hash chain

    @Override
    public void damage(CorruptionException damage, long height) {
        soundEntries = Math.min(soundEntries, chain.point().entries());
        findings.add(damage, height);
    }

    @Override
    public void block(long height, Hash hash) {
        tree.add(height, hash);
    }

    @Override
    public void missing(long from, long to) {
        tree.missing();
        if (to > from) {
            findings.note("Unreadable: " + (to - from == 1 ? "block " + from : "blocks " + from + " to " + (to - 1))
                    + ". The check continued after that.");
        }
    }

    // ---- Results

    LedgerPoint end() {
        return chain.point();
    }

    /** Returns whether the scan ended in unreadable data, so that more blocks may follow. */
    boolean endsUnreadable() {
        return chain.endsUnreadable();
    }

    /**
     * Returns the height of the block with the corruption given to {@link #locate}; if no block contains it, the height
     * after the last block.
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

    /** Returns the number of entries read that are within the verification's scope. */
    long covered() {
        return covered;
    }

    /**
     * Returns the sequence below which all verified entries are in intact blocks; {@code Long.MAX_VALUE} if no
     * corruption was found.
     */
    long soundEntries() {
        return soundEntries;
    }
}
