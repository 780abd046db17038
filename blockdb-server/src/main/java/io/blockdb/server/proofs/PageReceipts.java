package io.blockdb.server.proofs;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.BlockInfo;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Creates the receipts for one page of a scan. Receipts from the same local ledger share a checkpoint. The members
 * therefore cosign only once, and the client needs only one consistency proof even during concurrent writes.
 *
 * <p>Threading: not thread-safe.
 */
public final class PageReceipts {
    private final ProofService proofs;
    private final TableName table;
    private final boolean cosigned;
    private final Map<Integer, Shared> byShard = new HashMap<>();

    /**
     * The checkpoint that is reused for one ledger's receipts.
     *
     * @param entries the number of entries that the checkpoint covers
     */
    private record Shared(Checkpoint checkpoint, long entries) {}

    PageReceipts(ProofService proofs, TableName table, boolean cosigned) {
        this.proofs = proofs;
        this.table = table;
        this.cosigned = cosigned;
    }

    /**
     * Returns the receipt of an entry that the scan has listed, reusing the page's checkpoint if that covers the entry.
     * Otherwise calls {@link ProofService#receipt(LedgerTarget, TableName, byte[], long, boolean)}.
     */
    public @Nullable Receipt of(LedgerTarget target, byte[] key, long sequence) throws IOException {
        Shared shared = byShard.get(target.shard());
        if (shared != null && sequence < shared.entries && proofs.isHere(target)) {
            Receipt receipt = proofs.database(target).engine().receipt(table, key, sequence, shared.checkpoint);
            return ProofService.shown(target, target.guard().now(), receipt);
        }
        boolean here = proofs.isHere(target);
        Receipt receipt = proofs.receipt(target, table, key, sequence, cosigned);
        if (receipt != null && here) {
            Checkpoint checkpoint = LedgerProver.own(receipt.checkpoint());
            BlockDb db = proofs.database(target);
            BlockInfo last =
                    db.block(Math.min(checkpoint.treeSize() - 1, db.snapshot().height()));
            byShard.put(target.shard(), new Shared(checkpoint, last.firstSequence() + last.entryCount()));
        }
        return receipt;
    }
}
