package io.blockdb.db.commit;

import io.blockdb.base.Hash;
import io.blockdb.db.Batch;
import io.blockdb.db.Outcome;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.Replication;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A {@link Replication} that rejects every write. It is used for a member's directory that is opened without its
 * cluster, and for a shard in a snapshot backup. A write there would fork the ledger, because the cluster would put
 * another block at the same height. The database can still be read, signed, backed up and repaired.
 */
public final class OfflineMemberReplication implements Replication {
    private final String rejectionMessage;

    private OfflineMemberReplication(String rejectionMessage) {
        this.rejectionMessage = rejectionMessage;
    }

    public static OfflineMemberReplication ofMember(Path directory) {
        return new OfflineMemberReplication(
                directory + " belongs to a member of a cluster, and a write here would fork its ledger; nothing was"
                        + " written. Start its server, and write with --url. If the cluster is permanently lost,"
                        + " see 'blockdb-cli cluster recover --help'");
    }

    public static OfflineMemberReplication ofShardInBackup(Path directory) {
        return new OfflineMemberReplication(directory
                + " is a shard of a snapshot backup, and a restore would omit any write made here; nothing was written."
                + " Restore the whole copy into another directory, and write there");
    }

    public ReadOnlyException refusal() {
        return new ReadOnlyException(rejectionMessage, null);
    }

    @Override
    public CompletableFuture<List<Outcome>> replicate(List<Batch> batches) {
        return CompletableFuture.failedFuture(refusal());
    }

    @Override
    public boolean leads() {
        return false;
    }

    /** Returns at once, because the cluster has already committed every block of this ledger. */
    @Override
    public void awaitAgreement(long blocks, Hash root) {}

    @Override
    public Set<String> otherNodes() {
        return Set.of();
    }
}
