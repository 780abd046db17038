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
 * The receipts of one page of a scan. Those of a local ledger share a checkpoint, so the members cosign once, and
 * beside a writer the client needs one consistency proof.
 *
 * <p>Threading: one thread.
 */
public final class PageReceipts {
    private final ProofService proofs;
    private final TableName table;
    private final boolean cosigned;
    private final Map<Integer, Shared> byShard = new HashMap<>();

    /** @param entries how many entries the checkpoint covers */
    private record Shared(Checkpoint checkpoint, long entries) {}

    PageReceipts(ProofService proofs, TableName table, boolean cosigned) {
        this.proofs = proofs;
        this.table = table;
        this.cosigned = cosigned;
    }

    /**
     * As {@link ProofService#receipt(LedgerTarget, TableName, byte[], long, boolean)}, for an entry that the scan has
     * listed.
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
