package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.FileSystem;
import io.blockdb.io.SequenceSet;
import io.blockdb.proof.MerkleTree;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Scans a corrupt ledger from its first block to its last, and plans the repairs: headers and seals are reconstructed
 * from neighbouring data, and blocks are taken from a copy of the same files. This class modifies nothing;
 * {@link SegmentRepairPlan} writes the repaired segments.
 *
 * <p>A block from the copy is used only if it chains in both directions. It must follow the previous block by height,
 * sequence, previous hash and timestamp. It must also be confirmed by something after the gap: the ledger's next valid
 * block, the header of its next segment, a point that is known to have been synced, or a signed root. The block's
 * Merkle root and value digests are checked too. Blocks that nothing confirms are not used.
 *
 * <p>The copy must have been made from the same files, so that its frames have the same offsets and nonces.
 *
 * <p>Threading: not thread-safe.
 */
public final class LedgerRepairer {
    private final FileSystem fileSystem;
    private final Path directory;
    private final @Nullable Path copy;
    private final LedgerId ledgerId;
    private final List<LedgerPoint> evidence;
    private final @Nullable Anchor anchor;
    private final boolean copyFirst;
    private final LongConsumer progress;

    private final List<SegmentRepairPlan> plans = new ArrayList<>();
    private final List<LostRange> lost = new ArrayList<>();
    /**
     * The blocks taken from the copy that no later block, segment header, synced point or signed root has confirmed
     * yet.
     */
    private final List<SegmentRepairPlan.Patch> unconfirmed = new ArrayList<>();

    /**
     * The completed first pass if this instance is the second pass, and otherwise null. An erasure's entry comes after
     * the erased value. So only a second pass, once all erasures and losses are known, can decide which missing values
     * to restore from the copy.
     */
    private @Nullable LedgerRepairer firstPass;

    /**
     * The number of blocks up to and including the newest one that was read from the ledger itself, and not from the
     * copy.
     */
    private long ownBlocks;

    /**
     * Whether some block lacks values in the ledger and also exists in the copy. A second pass may then restore those
     * values.
     */
    private boolean canRefill;

    private final MissingValueCheck values = new MissingValueCheck();

    /**
     * The missing and erased values of the {@link #unconfirmed} blocks. They are added to {@link #values} once those
     * blocks are confirmed.
     */
    private MissingValueCheck unconfirmedValues = new MissingValueCheck();

    /** The Merkle tree of the blocks scanned so far, for comparison with the signed root. Null once a block is lost. */
    private @Nullable MerkleTree tree = new MerkleTree();

    /**
     * A checkpoint's Merkle root, signed with the ledger's key. It is unrelated to external anchors.
     *
     * @param treeSize the number of blocks that the root covers
     * @param root the Merkle root of those blocks
     */
    public record Anchor(long treeSize, Hash root) {}

    /**
     * A range of blocks that can be recovered neither from the ledger nor from the copy.
     *
     * @param file the segment that contained them
     * @param fromHeight the height of the first lost block
     * @param toHeight the height of the next valid block, or -1 if it is unknown where the loss ends
     * @param fromSequence the sequence number of the first lost entry
     * @param toSequence the sequence number of the next valid entry, or -1 if it is unknown
     */
    public record LostRange(String file, long fromHeight, long toHeight, long fromSequence, long toSequence) {}

    /**
     * The planned repairs, and what they cannot recover.
     *
     * @param plans the segments that can be repaired completely or in part, in order
     * @param lost the blocks that remain lost, in order
     * @param valuesLost the sequence numbers of values that neither the ledger nor the copy has, and that no readable
     *     entry erased
     * @param copiedEnd the end of the ledger if its last block comes from the copy, in which case later blocks may have
     *     been lost without a trace; otherwise null
     */
    public record Result(
            List<SegmentRepairPlan> plans,
            List<LostRange> lost,
            SequenceSet valuesLost,
            @Nullable LedgerPoint copiedEnd) {}

    /**
     * Prepares a scan, which {@link #run} performs.
     *
     * @param directory the corrupt ledger's directory
     * @param copy the ledger directory of an intact copy, or null if there is none
     * @param evidence points up to which the ledger is known to have been synced
     * @param anchor the newest signed root, or null if there is none
     * @param copyFirst whether to prefer the copy's block if ledger and copy have different blocks that both continue
     *     the chain. Use this if the chain of the ledger's own blocks breaks off. The copy's blocks are checked as
     *     usual
     * @param progress receives each increment of scanned bytes
     */
    public LedgerRepairer(
            FileSystem fileSystem,
            Path directory,
            @Nullable Path copy,
            LedgerId ledgerId,
            List<LedgerPoint> evidence,
            @Nullable Anchor anchor,
            boolean copyFirst,
            LongConsumer progress) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.copy = copy;
        this.ledgerId = ledgerId;
        this.evidence = List.copyOf(evidence);
        this.anchor = anchor;
        this.copyFirst = copyFirst;
        this.progress = progress;
    }

    /**
     * Scans the ledger and returns the planned repairs. Scans it a second time if missing values may be restorable from
     * the copy.
     */
    public Result run() throws IOException {
        long last = lastSegment();
        LedgerPoint point = Ledger.GENESIS;
        for (long number = 1; number <= last; number++) {
            SegmentFormat.@Nullable Header next = number < last ? headerOf(directory, number + 1) : null;
            boolean nextIsOwn = next != null;
            if (next == null && number < last && copy != null) {
                next = headerOf(copy, number + 1);
            }
            SegmentRepairPlan plan = SegmentRepairPlan.of(fileSystem, directory, copy, number);
            point = repair(plan, point, next, nextIsOwn, number < last);
            if (plan.changes()) {
                plans.add(plan);
            }
        }
        if (!unconfirmed.isEmpty()) {
            LedgerPoint end = point;
            LedgerPoint from = dropUnconfirmed(end);
            point = from;
            if (from.blocks() < knownBlocks()) {
                lost.add(new LostRange(
                        Segment.displayName(from.place().segment()), from.blocks(), -1, from.entries(), -1));
            }
        }
        SequenceSet unexplained = values.unexplained();
        if (firstPass == null && canRefill && !unexplained.isEmpty()) {
            LedgerRepairer second =
                    new LedgerRepairer(fileSystem, directory, copy, ledgerId, evidence, anchor, copyFirst, progress);
            second.firstPass = this;
            return second.run();
        }
        plans.removeIf(plan -> !plan.changes());
        plans.forEach(plan -> plan.blank(values::isErased));
        return new Result(
                List.copyOf(plans), List.copyOf(lost), unexplained, point.blocks() > ownBlocks ? point : null);
    }

    private long lastSegment() throws IOException {
        long last = 1;
        for (String name : fileSystem.list(directory)) {
            last = Math.max(last, SegmentFormat.fileNumber(name));
        }
        for (LedgerPoint point : evidence) {
            last = Math.max(last, point.place().segment());
        }
        Path good = copy;
        for (String name : good == null ? List.<String>of() : SegmentPool.names(fileSystem, good)) {
            long number = SegmentFormat.fileNumber(name);
            SegmentFormat.Header header = good == null || number <= last ? null : headerOf(good, number);
            // The ledger is known to have had this segment's first block, so the repair must include this segment.
            if (header != null && header.firstHeight() < knownBlocks()) {
                last = number;
            }
        }
        return last;
    }

    /**
     * Returns the header of segment {@code number} in directory {@code from}, or null if the file is missing, or its
     * header is corrupt or belongs to another ledger.
     */
    private SegmentFormat.@Nullable Header headerOf(Path from, long number) throws IOException {
        Path path = from.resolve(SegmentFormat.fileName(number));
        if (!fileSystem.exists(path)) {
            return null;
        }
        try (Segment segment = Segment.openFile(fileSystem, path, number)) {
            return segment.header().ledgerId().equals(ledgerId) ? segment.header() : null;
        } catch (CorruptionException e) {
            return null; // The corruption is handled when this segment is scanned.
        }
    }

    /**
     * Scans one segment from {@code begin} on, and adds its repairs to {@code plan}.
     *
     * @param next the header of the next segment, or null if it is unknown
     * @param nextIsOwn whether that header comes from the ledger and not from the copy
     * @param sealed whether the segment must be sealed, because it has a successor
     * @return the point at which the scan continues
     */
    private LedgerPoint repair(
            SegmentRepairPlan plan,
            LedgerPoint begin,
            SegmentFormat.@Nullable Header next,
            boolean nextIsOwn,
            boolean sealed)
            throws IOException {
        SegmentFormat.@Nullable Header header = headerFor(plan, begin);
        LedgerPoint point = begin;
        if (header == null) {
            header = headerOf(directory, plan.number());
            if (header == null || header.firstHeight() < begin.blocks()) {
                return recordRestAsLost(plan, begin, next, sealed);
            }
            recordLoss(plan, begin, header.firstHeight(), header.firstSequence());
            point = header.start(0);
        }
        boolean any = false;
        try (SalvageReader own = SalvageReader.own(fileSystem, plan.isForeign() ? null : plan.file(), header);
                SalvageReader other = SalvageReader.copy(fileSystem, plan.copy(), header)) {
            for (; ; ) {
                if (next != null && point.blocks() == next.firstHeight()) {
                    return endOf(plan, own, header, point, next, nextIsOwn);
                }
                LedgerBlock block = nextBlock(plan, own, other, point);
                if (block == null && isEnd(own, point, sealed)) {
                    return sealed ? point.movedTo(Segment.beginOf(plan.number() + 1)) : point;
                }
                if (block == null) {
                    block = own.nextGoodBehind(point);
                    if (block == null || (next != null && block.header().height() >= next.firstHeight())) {
                        if (!any) {
                            plan.dropHeader();
                        }
                        return recordRestAsLost(plan, point, next, sealed);
                    }
                    recordLoss(
                            plan, point, block.header().height(), block.header().firstSequence());
                    values.block(block);
                }
                any = true;
                point = block.pointBehind();
                acceptBlock(block, point);
            }
        }
    }

    /**
     * Returns the block that follows {@code point}, from the ledger or else from the copy, or null if neither has it. A
     * block from the copy is added to {@code plan} as a patch.
     */
    private @Nullable LedgerBlock nextBlock(
            SegmentRepairPlan plan, SalvageReader own, SalvageReader other, LedgerPoint point) throws IOException {
        LedgerBlock block = own.blockAfter(point);
        LedgerBlock taken = block == null || copyFirst ? other.blockAfter(point) : null;
        if (block == null) {
            // Retry, allowing missing values. They may have been erased, in the ledger, the copy or both. The scan
            // cannot tell yet, because the erasing entry comes later.
            block = own.blockAfterOrWithout(point);
            LedgerBlock spare = taken != null ? taken : other.blockAfterOrWithout(point);
            if (block != null && spare != null && spare.hash().equals(block.hash())) {
                refill(plan, point, block, spare);
                ownBlocks = point.blocks() + 1;
                return block;
            }
            if (block != null && !copyFirst) {
                taken = null;
            } else if (block == null) {
                taken = spare;
            }
        }
        if (block != null && (taken == null || taken.hash().equals(block.hash()))) {
            confirmPatches();
            values.block(block);
            ownBlocks = point.blocks() + 1;
            return block;
        }
        if (taken != null) {
            unconfirmed.add(plan.patch(taken, point));
            unconfirmedValues.block(taken);
        }
        return taken;
    }

    /**
     * Chooses between the ledger's instance of a block, {@code own}, which lacks values, and the copy's instance,
     * {@code spare}. The second pass takes {@code spare} if {@code own} lacks a value that was not erased, and
     * {@code spare} lacks only erased values.
     */
    private void refill(SegmentRepairPlan plan, LedgerPoint point, LedgerBlock own, LedgerBlock spare)
            throws IOException {
        canRefill = true;
        boolean take = firstPass != null && firstPass.needsValuesOf(own) && firstPass.values.explains(lackingIn(spare));
        if (take) {
            plan.patch(spare, point);
        }
        confirmPatches();
        values.block(take ? spare : own);
    }

    /**
     * Returns whether a block lacks a value that cannot have been erased. Call this only after {@link #run} has scanned
     * the whole ledger.
     */
    private boolean needsValuesOf(LedgerBlock block) throws IOException {
        MissingValueCheck lacking = lackingIn(block);
        // If blocks are lost, one of them may have held the entry that erased a value. So a value that is marked as
        // erased is then not restored.
        boolean mayBeErased = !lost.isEmpty() && lacking.anyGone();
        return !mayBeErased && !values.explains(lacking);
    }

    private static MissingValueCheck lackingIn(LedgerBlock block) throws IOException {
        MissingValueCheck lacking = new MissingValueCheck();
        lacking.block(block);
        return lacking;
    }

    /**
     * Returns whether the segment may end at {@code point}. A sealed segment needs a valid seal there. For the last
     * segment, no evidence may show that later blocks were synced.
     */
    private boolean isEnd(SalvageReader own, LedgerPoint point, boolean sealed) throws IOException {
        if (sealed) {
            return own.endsWithSeal(point);
        }
        return point.blocks() >= knownBlocks()
                && point.blocks() >= own.durableBlocksBehind(point.place().offset());
    }

    /**
     * Returns the header with which to read a segment that starts at {@code begin}, or null if there is none. It tries
     * the segment's own header, then the copy's header, and then a header reconstructed from {@code begin} and the
     * first frame's nonce. If the file has a valid header that does not fit, it is a different segment, and none of its
     * data is combined with the copy's header.
     */
    private SegmentFormat.@Nullable Header headerFor(SegmentRepairPlan plan, LedgerPoint begin) throws IOException {
        SegmentFormat.Header own = headerOf(directory, plan.number());
        if (own != null && own.follows(begin)) {
            return own;
        }
        SegmentFormat.Header other = copy == null ? null : headerOf(copy, plan.number());
        SegmentFormat.Header made = null;
        boolean foreign = SalvageReader.hasHeader(fileSystem, plan.file());
        if (other != null && other.follows(begin)) {
            made = other;
            if (foreign) {
                plan.foreign();
            }
        } else if (!foreign && fileSystem.exists(plan.file())) {
            Long nonce = SalvageReader.nonceOfFirstFrame(fileSystem, plan.file());
            made = nonce == null
                    ? null
                    : new SegmentFormat.Header(
                            SegmentFormat.VERSION,
                            plan.number(),
                            nonce,
                            begin.blocks(),
                            begin.entries(),
                            begin.lastHash(),
                            ledgerId);
        }
        if (made != null) {
            plan.header(made);
        }
        return made;
    }

    /**
     * Finishes the scan of a segment that has a successor, and returns the point at the successor's start. Records a
     * loss if the successor does not follow {@code point}. Otherwise, if the segment's seal is missing or wrong, plans
     * to rewrite it.
     */
    private LedgerPoint endOf(
            SegmentRepairPlan plan,
            SalvageReader own,
            SegmentFormat.Header header,
            LedgerPoint point,
            SegmentFormat.Header next,
            boolean nextIsOwn)
            throws IOException {
        if (!next.follows(point)) {
            recordLoss(plan, point, point.blocks(), point.entries());
            return next.start(0);
        }
        if (nextIsOwn) {
            confirmPatches();
        }
        if (!own.endsWithSeal(point)) {
            plan.seal(header, point);
        }
        return point.movedTo(Segment.beginOf(next.fileNumber()));
    }

    private LedgerPoint recordRestAsLost(
            SegmentRepairPlan plan, LedgerPoint point, SegmentFormat.@Nullable Header next, boolean sealed) {
        if (next != null) {
            recordLoss(plan, point, next.firstHeight(), next.firstSequence());
            return next.start(0);
        }
        LedgerPoint end = farthest();
        boolean known = !sealed && end != null && end.blocks() > point.blocks();
        recordLoss(plan, point, known && end != null ? end.blocks() : -1, known && end != null ? end.entries() : -1);
        return point;
    }

    private @Nullable LedgerPoint farthest() {
        LedgerPoint farthest = null;
        for (LedgerPoint point : evidence) {
            farthest = farthest == null || point.blocks() > farthest.blocks() ? point : farthest;
        }
        return farthest;
    }

    private long knownBlocks() {
        LedgerPoint farthest = farthest();
        return Math.max(farthest == null ? 0 : farthest.blocks(), anchor == null ? 0 : anchor.treeSize());
    }

    /**
     * Adds a valid block to the Merkle tree. If the block matches a synced point or the signed root, that confirms the
     * blocks taken from the copy so far.
     */
    private void acceptBlock(LedgerBlock block, LedgerPoint after) throws CorruptionException {
        progress.accept(block.frameLength());
        MerkleTree growing = tree;
        if (growing != null) {
            growing.append(block.hash());
        }
        for (LedgerPoint point : evidence) {
            if (point.blocks() == after.blocks() && point.lastHash().equals(after.lastHash())) {
                confirmPatches();
            }
        }
        Anchor signed = anchor;
        if (signed != null
                && growing != null
                && growing.size() == signed.treeSize()
                && growing.root().equals(signed.root())) {
            confirmPatches();
        }
    }

    /** Accepts the pending blocks from the copy, because a later hash has confirmed them. */
    private void confirmPatches() {
        unconfirmed.clear();
        values.add(unconfirmedValues);
        unconfirmedValues = new MissingValueCheck();
    }

    private void recordLoss(SegmentRepairPlan plan, LedgerPoint point, long toHeight, long toSequence) {
        LedgerPoint from = dropUnconfirmed(point);
        tree = null;
        lost.add(new LostRange(plan.name(), from.blocks(), toHeight, from.entries(), toSequence));
    }

    /**
     * Removes the unconfirmed blocks from their repair plans. Returns the point before the first of them, or
     * {@code point} if there are none.
     */
    private LedgerPoint dropUnconfirmed(LedgerPoint point) {
        if (unconfirmed.isEmpty()) {
            return point;
        }
        SegmentRepairPlan.Patch first = unconfirmed.get(0);
        unconfirmed.forEach(SegmentRepairPlan.Patch::drop);
        unconfirmed.clear();
        unconfirmedValues = new MissingValueCheck();
        return first.before();
    }
}
