package io.blockdb.server.admin;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.server.node.Node;
import io.blockdb.server.proofs.BlockService;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.server.security.Caller;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists client writes to a ledger, without their values: either the most recent ones, or those in the same batch as a
 * given entry. A caller sees only the entries whose receipts it is permitted to get.
 *
 * <p>Threading: thread-safe. Calls block.
 */
public final class ActivityService {
    /**
     * The maximum number of blocks that are searched for recent writes. Without a limit, a caller who may see few
     * entries could cause a scan of the whole ledger.
     */
    private static final int BLOCKS_MAX = 256;

    private static final long BYTES_MAX = 16 << 20;
    private static final TableName TRANSACTIONS = TableName.of("_tx");

    private final Node node;
    private final ProofService proofs;

    /**
     * An entry in a client table, as opposed to a system table.
     *
     * @param sequence the entry's sequence number
     * @param block the header of the entry's block
     * @param leaf the entry's Merkle leaf data
     */
    public record Write(long sequence, BlockHeader block, EntryLeaf leaf) {}

    /**
     * The writes that were committed atomically in one ledger.
     *
     * @param transaction the transaction's id; null for a plain batch
     * @param writes one page of the writes that the caller may see
     * @param count the total number of writes that the caller may see
     * @param withheld whether the batch also has writes that the caller may not see
     */
    public record Batch(@Nullable String transaction, List<Write> writes, int count, boolean withheld) {}

    ActivityService(Node node, ProofService proofs) {
        this.node = node;
        this.proofs = proofs;
    }

    /**
     * Returns up to {@code limit} of the most recent writes, newest first. Only a bounded number of blocks is searched,
     * so older writes may be omitted.
     */
    public List<Write> recent(LedgerTarget target, int limit) throws IOException {
        BlockDb db = current(target);
        long newest = db.snapshot().height();
        Caller caller = ProofService.reader(target);
        List<Write> writes = new ArrayList<>();
        long bytes = 0;
        for (long height = newest;
                height > Math.max(0, newest - BLOCKS_MAX) && bytes < BYTES_MAX && writes.size() < limit;
                height--) {
            LedgerBlock block = read(db, height);
            bytes += block.frameLength();
            for (int i = block.entryCount() - 1; i >= 0 && writes.size() < limit; i--) {
                TableName table = block.leaf(i).table();
                if (!table.isSystem() && maySee(caller, table)) {
                    writes.add(write(block, i));
                }
            }
        }
        return writes;
    }

    /**
     * Returns a page of the batch that contains the entry with the given sequence number.
     *
     * @param skip the number of visible writes to skip before the page
     */
    public Batch batch(LedgerTarget target, long sequence, int skip, int limit) throws IOException {
        BlockDb db = current(target);
        long entries = db.snapshot().sequence();
        if (sequence >= entries) {
            db.engine().requireWhole();
            throw new StoreException(
                    ErrorCode.NOT_FOUND, "there is no entry " + sequence + ": the ledger has " + entries + " entries");
        }
        LedgerBlock block = read(db, db.blockOf(sequence).height());
        Caller caller = ProofService.reader(target);
        int first = (int) (sequence - block.header().firstSequence());
        if (!maySee(caller, block.leaf(first).table())) {
            caller.requireAudit();
        }
        while (first > 0 && block.leaf(first - 1).joined()) {
            first--;
        }
        return batch(block, first, caller, skip, limit);
    }

    private static Batch batch(LedgerBlock block, int first, Caller caller, int skip, int limit) throws IOException {
        String transaction = null;
        List<Write> writes = new ArrayList<>();
        int count = 0;
        boolean withheld = false;
        boolean joined = true;
        for (int i = first; joined; i++) {
            EntryLeaf leaf = block.leaf(i);
            joined = leaf.joined();
            if (leaf.table().equals(TRANSACTIONS)) {
                transaction = new String(leaf.key(), StandardCharsets.UTF_8);
            } else if (!leaf.table().isSystem()) {
                if (!maySee(caller, leaf.table())) {
                    withheld = true;
                } else if (count++ >= skip && writes.size() < limit) {
                    writes.add(write(block, i));
                }
            }
        }
        return new Batch(transaction, writes, count, withheld);
    }

    private BlockDb current(LedgerTarget target) throws IOException {
        proofs.awaitCurrent(target);
        return node.ledger(target.shard()).database();
    }

    private static LedgerBlock read(BlockDb db, long height) throws IOException {
        try (LedgerCursor cursor = db.engine().blocksFrom(height)) {
            return BlockService.next(cursor.fewBlocks(), height);
        }
    }

    private static boolean maySee(Caller caller, TableName table) {
        return caller.mayAudit() || caller.mayRead(table);
    }

    private static Write write(LedgerBlock block, int index) throws IOException {
        return new Write(block.header().firstSequence() + index, block.header(), block.leaf(index));
    }
}
