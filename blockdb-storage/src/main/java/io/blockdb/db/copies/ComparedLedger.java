package io.blockdb.db.copies;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.ledger.LedgerBlock;
import java.io.IOException;

/**
 * One ledger of a database, as it is compared with a continuous backup.
 *
 * @param blocks how many it has: at least one, counted after the end of the backup was read
 */
public record ComparedLedger(int shard, long blocks, BackupEnd.Frames frames) {
    /** Whether its first {@code count} blocks end with a hash. */
    public boolean has(long count, Hash lastHash) throws IOException {
        return count == 0 || (count <= blocks && block(count - 1).hash().equals(lastHash));
    }

    public LedgerId id() throws IOException {
        return block(blocks - 1).header().ledgerId();
    }

    /** Decodes one of its {@link #frames}. */
    public LedgerBlock parse(byte[] frame) throws IOException {
        return LedgerBlock.received("shard " + shard, frame);
    }

    private LedgerBlock block(long height) throws IOException {
        return parse(frames.read(height, height + 1).get(0));
    }
}
