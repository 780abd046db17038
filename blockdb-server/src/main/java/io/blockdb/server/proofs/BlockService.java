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
 * Reads the blocks of a ledger for auditors.
 *
 * <p>Threading: any thread.
 */
public final class BlockService {
    private final Node node;

    /**
     * Some headers.
     *
     * @param page in the order of their heights
     * @param next the height to go on with, or null at the end
     */
    public record Headers(List<BlockHeader> page, @Nullable Long next) {}

    /**
     * A block.
     *
     * @param header its header
     * @param entries all its entries
     */
    public record Block(BlockHeader header, List<Leaf> entries) {}

    /**
     * An entry of a block.
     *
     * @param bytes its leaf data
     * @param parsed what these say
     * @param erased whether its value was asked for, but is erased
     * @param value null unless it was asked for, and the caller may read its table
     * @param salt the salt of that value
     */
    public record Leaf(byte[] bytes, EntryLeaf parsed, boolean erased, byte @Nullable [] value, byte[] salt) {}

    public BlockService(Node node) {
        this.node = node;
    }

    /** The height of the newest block that this member has of a ledger; 0 if it has none. */
    public long height(LedgerTarget target) throws IOException {
        return Math.max(0, node.ledger(target.shard()).database().engine().publishedBlocks() - 1);
    }

    /** The headers from a height on. */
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
        // A damaged ledger always has a next page, and asking for that page reports the damage.
        return new Headers(page, to < blocks || !db.engine().isWhole() ? Long.valueOf(to) : null);
    }

    public static LedgerBlock next(LedgerCursor cursor, long height) throws IOException {
        LedgerBlock block = cursor.next();
        if (block == null) {
            throw new IllegalStateException("block " + height + " was published, but cannot be found");
        }
        return block;
    }

    /** The block of a height, on request with the values that the caller may read. */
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
