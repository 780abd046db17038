package io.blockdb.db.copies;

import static io.blockdb.db.copies.BucketFormat.LENGTH_MAX;

import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupShard;
import io.blockdb.db.BackupSource;
import io.blockdb.db.copies.BucketFormat.End;
import io.blockdb.db.copies.BucketFormat.Point;
import io.blockdb.db.copies.BucketFormat.Shard;
import io.blockdb.db.copies.BucketFormat.Step;
import io.blockdb.db.copies.BucketFormat.Values;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes a continuous backup. {@code ContinuousBackup} has the contract.
 *
 * <ol>
 * <li>Take a closed cut. Write its new blocks as steps, and after each step its erasable values.
 * <li>If an erasure in the steps explains each missing value, write a restore point.
 * <li>Remove the values that these steps erase, and write another point that says so. Thus the newest point never
 *   lacks a value without its erasure.
 * </ol>
 *
 * <p>Crashes: all state is in the bucket. A writer reads what follows the newest point, and adds missing values.
 *
 * <p>Threading: one thread at a time.
 */
public final class BucketWriter {
    private static final int STEP_BYTES = 4 << 20;

    private final BucketObjects objects;
    private final List<BackupShard> shards;
    private final BackupSource.Cuts cuts;

    private boolean marked;

    /** Whether the bucket ends where the following fields say. A failed write may have happened or not. */
    private boolean sure;

    private @Nullable Point point;
    private long steps;
    private List<End> ends;
    private List<BucketErasures> erasures;
    private List<Long> erasedBelow = List.of();

    public BucketWriter(BucketObjects objects, List<BackupShard> shards, BackupSource.Cuts cuts) {
        this.objects = objects;
        this.shards = shards;
        this.cuts = cuts;
        this.ends = Collections.nCopies(shards.size(), End.NONE);
        this.erasures = noErasures();
    }

    private List<BucketErasures> noErasures() {
        return Stream.generate(BucketErasures::new).limit(shards.size()).toList();
    }

    /** As {@code ContinuousBackup.copy}. */
    public boolean copy() throws IOException {
        if (!marked) {
            objects.mark();
            marked = true;
        }
        if (!sure) {
            readBucket();
        }
        List<Long> cut = cuts.take();
        requireReached(ends, cut);
        while (lacks(cut)) {
            writeStep(cut);
        }
        if (erasures.stream().anyMatch(shard -> !shard.unexplained().isEmpty())) {
            return false;
        }
        writePoint();
        return true;
    }

    private boolean lacks(List<Long> cut) {
        for (int shard = 0; shard < shards.size(); shard++) {
            if (ends.get(shard).blocks() <= cut.get(shard)) {
                return true;
            }
        }
        return false;
    }

    private void writeStep(List<Long> cut) throws IOException {
        List<List<LedgerBlock>> blocks = new ArrayList<>();
        List<Values> values = new ArrayList<>();
        int bytes = 0;
        for (int shard = 0; shard < shards.size(); shard++) {
            blocks.add(new ArrayList<>());
            values.add(new Values(ends.get(shard).entries(), new TreeMap<>()));
            bytes += read(shard, cut.get(shard) + 1, STEP_BYTES - bytes, blocks.get(shard), values.get(shard));
        }
        Step step = new Step(steps, blocks, bytes);
        List<End> after = endsAfter(step);
        Point before = point;
        if (before != null && before.steps() == steps && !objects.has(before)) {
            throw lost(before);
        }
        sure = false;
        objects.put(step);
        for (int shard = 0; shard < shards.size(); shard++) {
            if (hasErasable(blocks.get(shard))) {
                objects.put(shard, after.get(shard).entries(), values.get(shard));
            }
        }
        add(step, values, after);
        sure = true;
    }

    /** Reads the blocks that follow in a shard, and moves their erasable values out. Returns the bytes of both. */
    private int read(int shard, long end, int room, List<LedgerBlock> blocks, Values values) throws IOException {
        int bytes = 0;
        for (long next = ends.get(shard).blocks(); next < end && bytes < room; ) {
            for (byte[] frame : shards.get(shard).syncedFrames(next, end)) {
                LedgerBlock block = LedgerBlock.received(label(shard), frame);
                // Nothing removes a wrong block from the bucket.
                block.checkEntriesRoot();
                block.checkValues();
                for (int i = 0; i < block.entryCount(); i++) {
                    StoredValue value = block.saltLength(i) > 0 ? block.value(i) : StoredValue.ERASED;
                    if (!value.isErased()) {
                        values.present().put(block.header().firstSequence() + i, value);
                        bytes += value.value().length;
                    }
                }
                block.hideSaltedValues();
                blocks.add(block);
                bytes += block.frameLength();
                next++;
                if (bytes >= room) {
                    break;
                }
            }
        }
        return bytes;
    }

    static boolean hasErasable(List<LedgerBlock> blocks) {
        return blocks.stream().anyMatch(LedgerBlock::hasSaltedValues);
    }

    private List<End> endsAfter(Step step) throws BackupRefusedException {
        requireShards(step.shards().size());
        List<End> after = new ArrayList<>(ends);
        for (int shard = 0; shard < shards.size(); shard++) {
            for (LedgerBlock block : step.shards().get(shard)) {
                if (!after.get(shard).isFollowedBy(block.header())) {
                    throw otherHistory("block " + block.header().height() + " of " + label(shard)
                            + " does not follow its block " + (after.get(shard).blocks() - 1));
                }
                after.set(shard, End.after(block));
            }
        }
        return after;
    }

    private void add(Step step, List<Values> values, List<End> after) throws IOException {
        for (int shard = 0; shard < shards.size(); shard++) {
            erasures.get(shard).add(step.shards().get(shard), values.get(shard));
        }
        ends = after;
        steps++;
    }

    /** Writes nothing if the newest point says the same. */
    private void writePoint() throws IOException {
        Point before = point;
        boolean erased = erasuresLeft() == 0;
        List<Shard> parts = new ArrayList<>();
        for (int shard = 0; shard < shards.size(); shard++) {
            Shard old = before == null
                    ? new Shard(End.NONE, 0, null)
                    : before.shards().get(shard);
            End end = ends.get(shard);
            parts.add(new Shard(
                    end, erased ? end.entries() : old.erasedBelow(), sign(shard, end.blocks(), old.checkpoint())));
        }
        if (before == null || !before.shards().equals(parts)) {
            long erasedSteps = erased ? steps : before == null ? 0 : before.erasedSteps();
            Point next = new Point(before == null ? 0 : before.number() + 1, steps, erasedSteps, parts);
            sure = false;
            objects.put(next);
            point = next;
            sure = true;
        }
        erasedBelow = parts.stream().map(Shard::erasedBelow).toList();
    }

    /** A key that is out of order must not stop the backup. */
    private @Nullable Checkpoint sign(int shard, long blocks, @Nullable Checkpoint older) throws IOException {
        if (older != null && older.treeSize() == blocks) {
            return older;
        }
        BackupSource.Signed signed = shards.get(shard).sign(blocks);
        String note = signed.note();
        try {
            return note != null && signed.notSigned().isEmpty() ? Checkpoint.parse(note) : older;
        } catch (MalformedException e) {
            throw new IOException(label(shard) + " has sent no valid checkpoint: " + e.getMessage(), e);
        }
    }

    /** As {@code ContinuousBackup.erase}. */
    public void erase() throws IOException {
        Point newest = point;
        if (!sure || newest == null || newest.steps() < steps || erasuresLeft() == 0) {
            return;
        }
        for (int shard = 0; shard < shards.size(); shard++) {
            while (!erasures.get(shard).kept().isEmpty()) {
                objects.eraseFirst(shard, erasures.get(shard).kept());
            }
        }
        writePoint();
    }

    /** As {@code ContinuousBackup.erasuresLeft}. */
    public long erasuresLeft() {
        return erasures.stream().mapToLong(shard -> shard.kept().size()).sum();
    }

    /** As {@code ContinuousBackup.erasedBelow}. */
    public List<Long> erasedBelow() {
        return erasedBelow;
    }

    /** As {@code ContinuousBackup.forget}. */
    public void forget() {
        sure = false;
    }

    /** As {@code ContinuousBackup.follow}. */
    public void follow() throws IOException {
        Point newest = objects.newestPoint();
        if (newest != null) {
            requireOurs(newest.ends());
            erasedBelow = newest.shards().stream().map(Shard::erasedBelow).toList();
        }
    }

    /** Learns what this writer or another one has written since the fields were sure. */
    private void readBucket() throws IOException {
        Point known = point;
        Point newest = objects.newestPoint();
        if (known != null && (newest == null || newest.number() < known.number())) {
            throw lost(known);
        }
        if (newest != null && (known == null || newest.number() > known.number())) {
            startAt(newest);
        }
        while (objects.hasStep(steps)) {
            Step step = objects.step(steps, LENGTH_MAX);
            List<End> after = endsAfter(step);
            requireOurs(after);
            List<Values> values = new ArrayList<>();
            for (int shard = 0; shard < shards.size(); shard++) {
                values.add(completeValues(shard, step.shards().get(shard), after.get(shard)));
            }
            add(step, values, after);
        }
        sure = true;
    }

    private void startAt(Point newest) throws IOException {
        requireOurs(newest.ends());
        List<BucketErasures> open = noErasures();
        for (long number = newest.erasedSteps(); number < newest.steps(); number++) {
            Step step = objects.step(number, LENGTH_MAX);
            requireShards(step.shards().size());
            for (int shard = 0; shard < shards.size(); shard++) {
                open.get(shard).add(step.shards().get(shard), null);
            }
        }
        point = newest;
        steps = newest.steps();
        ends = newest.ends();
        erasures = open;
    }

    /** Returns the values of the next step, and writes them if its writer did not get that far. */
    private Values completeValues(int shard, List<LedgerBlock> blocks, End after) throws IOException {
        Values values = new Values(ends.get(shard).entries(), new TreeMap<>());
        if (!hasErasable(blocks)) {
            return values;
        }
        Values stored = objects.values(shard, after.entries(), LENGTH_MAX);
        if (stored != null) {
            return stored;
        }
        read(shard, after.blocks(), Integer.MAX_VALUE, new ArrayList<>(), values);
        objects.put(shard, after.entries(), values);
        return values;
    }

    /** Throws unless the ledgers have the blocks with which the bucket ends. The cut is newer than these blocks. */
    private void requireOurs(List<End> inBucket) throws IOException {
        requireShards(inBucket.size());
        requireReached(inBucket, cuts.take());
        for (int shard = 0; shard < shards.size(); shard++) {
            End end = inBucket.get(shard);
            if (end.blocks() > 0) {
                long height = end.blocks() - 1;
                LedgerBlock own = LedgerBlock.received(
                        label(shard),
                        shards.get(shard).syncedFrames(height, height + 1).get(0));
                if (!own.hash().equals(end.lastHash())) {
                    throw otherHistory("its block " + height + " has the hash " + end.lastHash() + ", and that of "
                            + label(shard) + " has " + own.hash());
                }
            }
        }
    }

    private void requireReached(List<End> inBucket, List<Long> cut) throws BackupRefusedException {
        for (int shard = 0; shard < shards.size(); shard++) {
            if (inBucket.get(shard).blocks() > cut.get(shard) + 1) {
                throw otherHistory("it has " + inBucket.get(shard).blocks() + " blocks, and " + label(shard)
                        + " has only " + (cut.get(shard) + 1));
            }
        }
    }

    private void requireShards(int count) throws BackupRefusedException {
        if (count != shards.size()) {
            throw otherHistory("its number of ledgers is " + count + ", not " + shards.size());
        }
    }

    private String label(int shard) {
        return shards.size() == 1 ? "this ledger" : "shard " + shard;
    }

    private BackupRefusedException otherHistory(String difference) {
        return new BackupRefusedException(objects.url() + " holds another history: " + difference
                + ". It belongs to another database, or this one was restored to an earlier state."
                + " Choose another prefix or directory");
    }

    private BackupRefusedException lost(Point known) {
        return new BackupRefusedException(objects.url() + " has lost restore point " + known.number()
                + ": objects were deleted, or a disk is not mounted. Bring them back, or choose another prefix or"
                + " directory");
    }
}
