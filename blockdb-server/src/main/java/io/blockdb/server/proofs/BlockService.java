package io.blockdb.server.proofs;

import io.blockdb.db.BlockDb;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.Caller;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves a ledger's blocks and block headers to auditors.
 *
 * <p>Threading: thread-safe.
 */
public final class BlockService {
    private final Node node;

    /**
     * One page of block headers.
     *
     * @param page the headers, in ascending order of height
     * @param next the height at which the next page begins; null if this is the last page
     */
    public record Headers(List<BlockHeader> page, @Nullable Long next) {}

    /** A block's header, with all of its entries in order. */
    public record Block(BlockHeader header, List<Leaf> entries) {}

    /**
     * One entry of a block.
     *
     * @param bytes the entry's encoded Merkle leaf
     * @param parsed the decoded form of {@code bytes}
     * @param erased whether the value would have been returned, but is erased
     * @param value the entry's value; null unless values were requested, the caller may read the table, and the entry
     *     is a put that is not erased
     * @param salt the value's salt; empty if there is no value or no salt
     */
    public record Leaf(byte[] bytes, EntryLeaf parsed, boolean erased, byte @Nullable [] value, byte[] salt) {}

    public BlockService(Node node) {
        this.node = node;
    }

    /** Returns the height of the newest block in this member's replica of a ledger; 0 if it has no blocks. */
    public long height(LedgerTarget target) throws IOException {
        return Math.max(0, node.ledger(target.shard()).database().engine().publishedBlocks() - 1);
    }

    /** Returns up to {@code limit} block headers, starting at the height {@code from}. */
    public Headers headers(LedgerTarget target, long from, long limit) throws IOException {
        BlockDb db = node.ledger(target.shard()).database();
        long blocks = db.snapshot().height() + 1;
        target.guard().now().requireAudit();
        if (from >= blocks) {
            db.engine().requireWhole();
        }
        long to = from >= blocks ? from : Math.min(blocks, from + limit);
        List<BlockHeader> page = new ArrayList<>();
        if (to > from) {
            try (LedgerCursor cursor = db.engine().blocksFrom(from)) {
                for (long height = from; height < to; height++) {
                    page.add(next(cursor, height).header());
                }
            }
        }
        // If the ledger is corrupt, always report a next page, so that the client requests that page and gets the
        // corruption error.
        return new Headers(page, to < blocks || !db.engine().isWhole() ? Long.valueOf(to) : null);
    }

    public static LedgerBlock next(LedgerCursor cursor, long height) throws IOException {
        LedgerBlock block = cursor.next();
        if (block == null) {
            throw new IllegalStateException("block " + height + " was published, but cannot be found");
        }
        return block;
    }

    /** Returns the block at a height. If {@code values} is true, it includes the values that the caller may read. */
    public Block block(LedgerTarget target, long height, boolean values) throws IOException {
        BlockDb db = node.ledger(target.shard()).database();
        long newest = db.snapshot().height();
        Caller caller = ProofService.reader(target);
        caller.requireAudit();
        if (height > newest) {
            db.engine().requireWhole();
            throw new StoreException(
                    ErrorCode.NOT_FOUND, "there is no block " + height + ": the newest has height " + newest);
        }
        try (LedgerCursor cursor = db.engine().blocksFrom(height)) {
            LedgerBlock block = next(cursor, height);
            List<Leaf> entries = new ArrayList<>();
            for (int i = 0; i < block.entryCount(); i++) {
                EntryLeaf leaf = block.leaf(i);
                StoredValue stored = values && leaf.kind() == EntryLeaf.KIND_PUT && caller.mayRead(leaf.table())
                        ? block.value(i)
                        : null;
                if (stored != null) {
                    target.guard().logRead("block", leaf.table(), leaf.key());
                }
                entries.add(
                        stored == null || stored.isErased()
                                ? new Leaf(block.leafBytes(i), leaf, stored != null, null, new byte[0])
                                : new Leaf(block.leafBytes(i), leaf, false, stored.value(), stored.salt()));
            }
            return new Block(block.header(), entries);
        }
    }
}
