package io.blockdb.db.copies;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.ledger.LedgerBlock;
import java.io.IOException;

/**
 * One ledger of a database, as input to a comparison with a continuous backup.
 *
 * @param blocks the ledger's block count, at least 1. It must be read after the end of the backup was read, or a
 *     concurrent upload would make the backup seem ahead
 * @param frames reads the ledger's encoded blocks
 */
public record ComparedLedger(int shard, long blocks, BackupEnd.Frames frames) {
    /** Returns whether the ledger has at least {@code count} blocks, and the last of those has the given hash. */
    public boolean has(long count, Hash lastHash) throws IOException {
        return count == 0 || (count <= blocks && block(count - 1).hash().equals(lastHash));
    }

    public LedgerId id() throws IOException {
        return block(blocks - 1).header().ledgerId();
    }

    /** Decodes a block that {@link #frames} has returned. */
    public LedgerBlock parse(byte[] frame) throws IOException {
        return LedgerBlock.received("shard " + shard, frame);
    }

    private LedgerBlock block(long height) throws IOException {
        return parse(frames.read(height, height + 1).get(0));
    }
}
