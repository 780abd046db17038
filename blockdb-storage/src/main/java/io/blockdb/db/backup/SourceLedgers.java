package io.blockdb.db.backup;

import io.blockdb.base.Hash;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupShard;
import io.blockdb.db.BackupSource;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The database's ledgers, from which the steps and pack files of a continuous backup are written.
 *
 * <p>Thread-safe.
 *
 * @param cuts takes consistent cross-shard snapshots
 * @param url the backup's URL, for messages
 */
public record SourceLedgers(List<BackupShard> shards, BackupSource.Cuts cuts, String url) {
    /**
     * Consecutive blocks of each shard.
     *
     * @param blocks the blocks by shard, without their erasable values
     * @param values those values, by shard
     * @param ends where each ledger ends after the blocks
     * @param bytes the total size of the blocks and values
     */
    record Slice(List<List<LedgerBlock>> blocks, List<Values> values, List<End> ends, int bytes) {}

    int count() {
        return shards.size();
    }

    /** Takes a consistent cross-shard snapshot, and returns each shard's block count in it. */
    List<Long> cut() throws IOException {
        return cuts.take().stream().map(height -> height + 1).toList();
    }

    static List<Long> sizes(List<End> ends) {
        return ends.stream().map(End::blocks).toList();
    }

    static boolean reaches(List<End> ends, List<Long> sizes) {
        return IntStream.range(0, sizes.size())
                .allMatch(shard -> ends.get(shard).blocks() >= sizes.get(shard));
    }

    /**
     * Reads and verifies the blocks after {@code from}, until each shard reaches its block count in {@code sizes}, or
     * the total reaches {@code maxBytes}. The last block may exceed that limit.
     */
    Slice read(List<End> from, List<Long> sizes, int maxBytes) throws IOException {
        List<List<LedgerBlock>> blocks = new ArrayList<>();
        List<Values> values = new ArrayList<>();
        List<End> ends = new ArrayList<>();
        int bytes = 0;
        for (int shard = 0; shard < count(); shard++) {
            End end = from.get(shard);
            blocks.add(new ArrayList<>());
            values.add(new Values(end.entries()));
            Iterator<byte[]> frames = Collections.emptyIterator();
            while (end.blocks() < sizes.get(shard) && bytes < maxBytes) {
                if (!frames.hasNext()) {
                    frames = shards.get(shard)
                            .syncedFrames(end.blocks(), sizes.get(shard))
                            .iterator();
                }
                LedgerBlock block = LedgerBlock.received(label(shard), frames.next());
                if (!end.isFollowedBy(block.header())) {
                    throw otherHistory("block " + block.header().height() + " of " + label(shard)
                            + " does not follow its block " + (end.blocks() - 1));
                }
                bytes += moveValues(block, values.get(shard));
                blocks.get(shard).add(block);
                end = End.after(block);
            }
            ends.add(end);
        }
        return new Slice(blocks, values, ends, bytes);
    }

    /**
     * Moves a block's erasable values into {@code values}, and returns the size of the block and those values in bytes.
     */
    private static int moveValues(LedgerBlock block, Values values) throws IOException {
        // Verify first, because a corrupt block in a pack file would replace an intact one in the bucket.
        block.checkEntriesRoot();
        block.checkValues();
        int bytes = block.frameLength();
        for (int i = 0; i < block.entryCount(); i++) {
            StoredValue value = block.saltLength(i) > 0 ? block.value(i) : StoredValue.ERASED;
            if (!value.isErased()) {
                values.present().put(block.header().firstSequence() + i, value);
                bytes += value.value().length;
            }
        }
        block.hideSaltedValues();
        return bytes;
    }

    /**
     * Throws unless each ledger contains the block that {@code inBucket} names for it. The ledgers and the backup then
     * have the same history up to those blocks.
     */
    void requireOurs(List<End> inBucket) throws IOException {
        if (inBucket.size() != count()) {
            throw otherHistory("its number of ledgers is " + inBucket.size() + ", not " + count());
        }
        requireReached(inBucket, cut());
        for (int shard = 0; shard < count(); shard++) {
            End end = inBucket.get(shard);
            Hash own = endAt(shard, end.blocks()).lastHash();
            if (!own.equals(end.lastHash())) {
                throw otherHistory("its block " + (end.blocks() - 1) + " has the hash " + end.lastHash()
                        + ", and that of " + label(shard) + " has " + own);
            }
        }
    }

    void requireReached(List<End> inBucket, List<Long> sizes) throws BackupRefusedException {
        for (int shard = 0; shard < count(); shard++) {
            if (inBucket.get(shard).blocks() > sizes.get(shard)) {
                throw otherHistory("it has " + inBucket.get(shard).blocks() + " blocks, and " + label(shard)
                        + " has only " + sizes.get(shard));
            }
        }
    }

    private End endAt(int shard, long blocks) throws IOException {
        return blocks == 0
                ? End.NONE
                : End.after(LedgerBlock.received(
                        label(shard),
                        shards.get(shard).syncedFrames(blocks - 1, blocks).get(0)));
    }

    /**
     * Returns the end of a shard's longest prefix that has at most {@code entries} entries and does not go beyond
     * {@code limit}. Uses a binary search.
     */
    End endBefore(int shard, long entries, End limit) throws IOException {
        End low = limit.entries() <= entries ? limit : End.NONE;
        for (long high = limit.blocks(); high - low.blocks() > 1; ) {
            End middle = endAt(shard, (low.blocks() + high) / 2);
            if (middle.entries() <= entries) {
                low = middle;
            } else {
                high = middle.blocks();
            }
        }
        return low;
    }

    String label(int shard) {
        return count() == 1 ? "this ledger" : "shard " + shard;
    }

    private BackupRefusedException otherHistory(String difference) {
        return new BackupRefusedException(url + " holds another history: " + difference
                + ". It belongs to another database, or this one was restored to an earlier state."
                + " If this one has lost its data, restore the backup. Otherwise choose another prefix or directory");
    }
}
