package io.blockdb.server.proofs;

import io.blockdb.base.Hash;
import io.blockdb.db.BlockDb;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.Checkpoint;
import io.blockdb.server.node.Node;
import io.blockdb.service.Consistency;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Serves the ledger's Merkle tree in the C2SP tlog-tiles format. A tile must never change, so tiles cover only blocks
 * that are already signed.
 *
 * <p>Threading: thread-safe. Calls block.
 */
public final class TileService {
    private static final int HEIGHT = 8;
    private static final int FULL = 1 << HEIGHT;

    /** Matches a valid tile level. A tree has fewer than 2^53 leaves, so it has no level above 6. */
    private static final Pattern LEVEL = Pattern.compile("[0-6]");

    private static final Pattern INDEX =
            Pattern.compile("(?!x000)((?:x[0-9]{3}/){0,4}[0-9]{3})(?:\\.p/([1-9][0-9]{0,2}))?");

    private final Node node;
    private final BlockService blocks;

    /**
     * The hashes that make up a tile: the roots of {@code count} consecutive subtrees of the given height, starting
     * with subtree number {@code first}.
     */
    private record Span(int height, long first, int count) {
        static Span of(String level, String index) {
            Matcher parts = INDEX.matcher(index);
            if (LEVEL.matcher(level).matches() && parts.matches()) {
                int height = HEIGHT * Integer.parseInt(level);
                long first = FULL * Long.parseLong(parts.group(1).replaceAll("[x/]", ""));
                int count = parts.group(2) == null ? FULL : Integer.parseInt(parts.group(2));
                if ((parts.group(2) == null || count < FULL) && first + count <= Long.MAX_VALUE >> height) {
                    return new Span(height, first, count);
                }
            }
            throw new StoreException(
                    ErrorCode.NOT_FOUND,
                    "no tile has this path: expected one such as tile/0/x001/067 or tile/entries/000.p/12");
        }

        /** Returns the number of blocks in the smallest tree that contains this tile. */
        long size() {
            return (first + count) << height;
        }
    }

    public TileService(Node node, BlockService blocks) {
        this.node = node;
        this.blocks = blocks;
    }

    /** Returns a signed checkpoint that covers all blocks of this member's replica. */
    public Checkpoint checkpoint(LedgerTarget target) throws IOException {
        return node.ledger(target.shard()).database().checkpoint();
    }

    /** Returns the tile {@code tile/LEVEL/INDEX}: its hashes, concatenated. */
    public byte[] hashes(LedgerTarget target, String level, String index) throws IOException {
        List<Hash> hashes = signed(target, Span.of(level, index));
        ByteBuffer tile = ByteBuffer.allocate(hashes.size() * Hash.LENGTH);
        hashes.forEach(hash -> tile.put(hash.toBytes()));
        return tile.array();
    }

    /** Returns the entry bundle {@code tile/entries/INDEX}: block headers, each prefixed with its 16-bit length. */
    public byte[] entries(LedgerTarget target, String index) throws IOException {
        Span span = Span.of("0", index);
        List<Hash> hashes = signed(target, span);
        List<BlockHeader> headers =
                blocks.headers(target, span.first, span.count).page();
        if (!headers.stream().map(BlockHeader::hash).toList().equals(hashes)) {
            throw new StoreException(
                    ErrorCode.DAMAGED,
                    "the blocks from " + span.first + " on do not match the ledger tree: run verify");
        }
        ByteBuffer bundle = ByteBuffer.allocate(span.count * (Short.BYTES + BlockHeader.LENGTH));
        headers.forEach(header -> bundle.putShort((short) BlockHeader.LENGTH).put(header.encode()));
        return bundle.array();
    }

    private List<Hash> signed(LedgerTarget target, Span span) throws IOException {
        Node ledger = node.ledger(target.shard());
        if (ledger.database().engine().publishedBlocks() < span.size()) {
            // Catch up first, because the client may have got its checkpoint from a member that is ahead of this one.
            Task.await(ledger.awaitCurrent(Consistency.LINEARIZABLE, 0));
        }
        BlockDb db = ledger.database();
        Checkpoint newest = db.newestCheckpoint();
        boolean covered = newest != null && newest.treeSize() >= span.size();
        long size = db.engine().publishedBlocks();
        if (!covered && (size < span.size() || db.checkpoint().treeSize() < span.size())) {
            throw new StoreException(
                    ErrorCode.NOT_FOUND,
                    "the tile needs " + span.size() + " signed blocks, and the ledger has " + size);
        }
        return db.engine().subtrees(span.height, span.first, span.count);
    }
}
