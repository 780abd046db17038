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
 * Examines a damaged ledger from its first block to its last, and finds what can be repaired: headers and seals from
 * neighbouring data, blocks from another copy of the same files. This class changes nothing; {@link SegmentRepairPlan}
 * writes the repaired segments.
 *
 * <p>A block of the copy is used only if it fits on both sides. It must follow the previous block by height, sequence,
 * previous hash and time. And something after the gap must follow it: the next valid block of the ledger, the header of
 * its next segment, a point that is known to have been on disk, or a signed root. Its entries root and the digests of
 * its values are also checked. If nothing confirms the far side, no block is used.
 *
 * <p>The copy must come from the same files, so that frames have the same offsets and nonces.
 *
 * <p>Threading: one thread.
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
    /** Patches that no later data has confirmed yet. */
    private final List<SegmentRepairPlan.Patch> unproven = new ArrayList<>();

    /**
     * An earlier examination, which knows all erasures and losses; null during the first one. The entry that erases a
     * value comes after the value, so only a second examination can tell which missing values to take from the copy.
     */
    private @Nullable LedgerRepairer earlier;

    /** The number of blocks up to the newest one that the ledger itself has. */
    private long ownBlocks;

    /** Whether the copy may have the values that a block of the ledger lacks. */
    private boolean canRefill;

    private final MissingValueCheck values = new MissingValueCheck();

    /** The missing and erased values of the {@link #unproven} blocks. They count only if the blocks are used. */
    private MissingValueCheck unprovenValues = new MissingValueCheck();

    /** The ledger tree so far; null after a gap that cannot be closed. */
    private @Nullable MerkleTree tree = new MerkleTree();

    /**
     * A root signed with the ledger's key.
     *
     * @param treeSize number of blocks that it covers
     * @param root their root
     */
    public record Anchor(long treeSize, Hash root) {}

    /**
     * Blocks that are lost.
     *
     * @param file the segment that contained them
     * @param fromHeight height of the first lost block
     * @param toHeight height of the next valid block; -1 if unknown, up to the end
     * @param fromSequence sequence number of their first entry
     * @param toSequence sequence number of the next valid entry; -1 if unknown
     */
    public record LostRange(String file, long fromHeight, long toHeight, long fromSequence, long toSequence) {}

    /**
     * The result of the examination.
     *
     * @param plans the segments that can be repaired completely or in part, in order
     * @param lost the blocks that stay lost, in order
     * @param valuesLost sequence numbers of values that neither the ledger nor the copy has, and that no readable entry
     *     erased
     * @param copiedEnd the end of the ledger if its last block is from the copy, so that later ones may have been lost
     *     without a trace; otherwise null
     */
    public record Result(
            List<SegmentRepairPlan> plans,
            List<LostRange> lost,
            SequenceSet valuesLost,
            @Nullable LedgerPoint copiedEnd) {}

    /**
     * @param directory the damaged ledger's directory
     * @param copy the ledger directory of an undamaged copy, or null
     * @param evidence points of the ledger that are known to have been on disk
     * @param anchor the newest signed root, or null
     * @param copyFirst whether to prefer the copy if ledger and copy have different blocks that both follow the
     *     previous one. This is for a ledger whose own blocks lead to a dead end. The blocks of the copy are checked in
     *     the same way
     * @param progress receives the numbers of examined bytes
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

    /** Examines the ledger. */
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
        if (!unproven.isEmpty()) {
            LedgerPoint end = point;
            LedgerPoint from = dropUnproven(end);
            point = from;
            if (from.blocks() < knownBlocks()) {
                lost.add(new LostRange(
                        Segment.displayName(from.place().segment()), from.blocks(), -1, from.entries(), -1));
            }
        }
        SequenceSet unexplained = values.unexplained();
        if (earlier == null && canRefill && !unexplained.isEmpty()) {
            LedgerRepairer second =
                    new LedgerRepairer(fileSystem, directory, copy, ledgerId, evidence, anchor, copyFirst, progress);
            second.earlier = this;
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
            // This segment or a later one contained a block that is known to have existed.
            if (header != null && header.firstHeight() < knownBlocks()) {
                last = number;
            }
        }
        return last;
    }

    /** The header of a segment, or null if it cannot be read or belongs to another ledger. */
    private SegmentFormat.@Nullable Header headerOf(Path from, long number) throws IOException {
        Path path = from.resolve(SegmentFormat.fileName(number));
        if (!fileSystem.exists(path)) {
            return null;
        }
        try (Segment segment = Segment.openFile(fileSystem, path, number)) {
            return segment.header().ledgerId().equals(ledgerId) ? segment.header() : null;
        } catch (CorruptionException e) {
            return null; // The damage is reported when this segment is examined.
        }
    }

    /**
     * Examines a segment.
     *
     * @param next the header of the next segment, or null if unknown
     * @param nextIsOwn whether that header comes from the ledger and not from the copy
     * @param sealed whether there must be a next segment
     * @return the start of the next segment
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
                return giveUp(plan, begin, next, sealed);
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
                        return giveUp(plan, point, next, sealed);
                    }
                    recordLoss(
                            plan, point, block.header().height(), block.header().firstSequence());
                    values.block(block);
                }
                any = true;
                point = block.pointBehind();
                see(block, point);
            }
        }
    }

    /** The next block, from the ledger or from the copy; null if neither has it. */
    private @Nullable LedgerBlock nextBlock(
            SegmentRepairPlan plan, SalvageReader own, SalvageReader other, LedgerPoint point) throws IOException {
        LedgerBlock block = own.blockAfter(point);
        LedgerBlock taken = block == null || copyFirst ? other.blockAfter(point) : null;
        if (block == null) {
            // A value may have been erased in the ledger, in the copy or in both. The entry that erased it comes later.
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
            unproven.add(plan.patch(taken, point));
            unprovenValues.block(taken);
        }
        return taken;
    }

    /**
     * Takes a block from the copy if the ledger's own one lacks a value that was not erased, and the copy's lacks none.
     */
    private void refill(SegmentRepairPlan plan, LedgerPoint point, LedgerBlock own, LedgerBlock spare)
            throws IOException {
        canRefill = true;
        boolean take = earlier != null && earlier.needsValuesOf(own) && earlier.values.explains(lackingIn(spare));
        if (take) {
            plan.patch(spare, point);
        }
        confirmPatches();
        values.block(take ? spare : own);
    }

    /** Whether a block lacks a value that cannot have been erased. Call it after the examination. */
    private boolean needsValuesOf(LedgerBlock block) throws IOException {
        MissingValueCheck lacking = lackingIn(block);
        // A lost block may have erased the value. So a value that is completely erased stays erased.
        boolean mayBeErased = !lost.isEmpty() && lacking.anyGone();
        return !mayBeErased && !values.explains(lacking);
    }

    private static MissingValueCheck lackingIn(LedgerBlock block) throws IOException {
        MissingValueCheck lacking = new MissingValueCheck();
        lacking.block(block);
        return lacking;
    }

    /** Whether the segment ends at a point, as far as is known. */
    private boolean isEnd(SalvageReader own, LedgerPoint point, boolean sealed) throws IOException {
        if (sealed) {
            return own.endsWithSeal(point);
        }
        return point.blocks() >= knownBlocks()
                && point.blocks() >= own.durableBlocksBehind(point.place().offset());
    }

    /**
     * The header with which to read a segment: its own, the copy's, or one reconstructed from the previous segment and
     * the first frame. A file with a valid but different header is another segment, and none of its data is used here.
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

    /** Handles the end of a segment that has a successor. The two must fit together, and a wrong seal is replaced. */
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

    private LedgerPoint giveUp(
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

    /** Processes a valid block: extends the tree, and confirms patches if the block matches known evidence. */
    private void see(LedgerBlock block, LedgerPoint behind) throws CorruptionException {
        progress.accept(block.frameLength());
        MerkleTree growing = tree;
        if (growing != null) {
            growing.append(block.hash());
        }
        for (LedgerPoint point : evidence) {
            if (point.blocks() == behind.blocks() && point.lastHash().equals(behind.lastHash())) {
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

    /** Accepts the pending patches, because later data has confirmed them. */
    private void confirmPatches() {
        unproven.clear();
        values.add(unprovenValues);
        unprovenValues = new MissingValueCheck();
    }

    private void recordLoss(SegmentRepairPlan plan, LedgerPoint point, long toHeight, long toSequence) {
        LedgerPoint from = dropUnproven(point);
        tree = null;
        lost.add(new LostRange(plan.name(), from.blocks(), toHeight, from.entries(), toSequence));
    }

    /**
     * Drops the pending patches, which nothing has confirmed. Returns the point before the first of them, or the given
     * point if there are none.
     */
    private LedgerPoint dropUnproven(LedgerPoint point) {
        if (unproven.isEmpty()) {
            return point;
        }
        SegmentRepairPlan.Patch first = unproven.get(0);
        unproven.forEach(SegmentRepairPlan.Patch::drop);
        unproven.clear();
        unprovenValues = new MissingValueCheck();
        return first.before();
    }
}
