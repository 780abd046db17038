package io.blockdb.cli.proofs;

import io.blockdb.anchors.AnchorFiles;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.base.LedgerId;
import io.blockdb.cli.remote.AnchorCalls;
import io.blockdb.cli.remote.RemoteDatabase;
import io.blockdb.db.BlockDb;
import io.blockdb.db.CannotSignException;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One ledger as {@code audit} reads it, in a directory or on a server.
 *
 * <p>Threading: one thread at a time.
 */
interface AuditedLedger {
    /** The number of blocks. */
    long blocks() throws IOException;

    /** Moves to the present. */
    void refresh() throws IOException;

    /** Whether the first blocks have the root of a checkpoint. The ledger must have that many. */
    boolean continues(Checkpoint checkpoint) throws IOException;

    /** The newest checkpoint that the ledger has signed, or null. */
    @Nullable
    Checkpoint signed() throws IOException;

    /** As {@link AnchorFiles#newest}. */
    List<AnchoredCheckpoint> newest() throws IOException;

    /** A page of {@link AnchorFiles#stamps}. */
    List<AnchoredCheckpoint> stamps(long after) throws IOException;

    /** A ledger that is open for reading. */
    record Local(BlockDb db, AnchorFiles files) implements AuditedLedger {
        private static final int PAGE = 500;

        @Override
        public long blocks() {
            return db.snapshot().height() + 1;
        }

        @Override
        public void refresh() throws IOException {
            db.refresh();
        }

        @Override
        public boolean continues(Checkpoint checkpoint) throws IOException {
            return db.engine().rootAt(checkpoint.treeSize()).equals(checkpoint.root());
        }

        @Override
        public @Nullable Checkpoint signed() throws IOException {
            try {
                return db.newestCheckpoint();
            } catch (CannotSignException ofAnotherHistory) {
                return null;
            }
        }

        @Override
        public List<AnchoredCheckpoint> newest() throws IOException {
            return files.newest();
        }

        @Override
        public List<AnchoredCheckpoint> stamps(long after) throws IOException {
            return files.stamps(after, PAGE);
        }
    }

    /** A server, which must prove that its newest checkpoint continues each older one. */
    final class Remote implements AuditedLedger {
        private final RemoteDatabase server;
        private final LedgerId ledger;
        private Checkpoint head;

        Remote(RemoteDatabase cluster, Checkpoint head) {
            this.ledger = head.origin().ledgerId();
            this.server = cluster.ledger(ledger, false);
            this.head = head;
        }

        @Override
        public long blocks() {
            return head.treeSize();
        }

        /** Earlier proofs lead to the checkpoint before, so the new one must continue it. */
        @Override
        public void refresh() throws IOException {
            Checkpoint before = head;
            for (Checkpoint each : server.execute(AnchorCalls.heads())) {
                if (each.origin().equals(before.origin()) && each.treeSize() > head.treeSize()) {
                    head = each;
                }
            }
            if (!continues(before)) {
                throw new IOException("the server has shown two histories during the audit:\n" + before + "\n" + head);
            }
        }

        @Override
        public boolean continues(Checkpoint checkpoint) throws IOException {
            long from = checkpoint.treeSize();
            long to = head.treeSize();
            // The sizes in the answer are the server's word.
            ConsistencyProof proof = new ConsistencyProof(
                    from,
                    to,
                    from == to ? List.of() : server.consistency(from, to).path());
            return proof.proves(checkpoint.root(), head.root());
        }

        @Override
        public Checkpoint signed() {
            return head;
        }

        @Override
        public List<AnchoredCheckpoint> newest() throws IOException {
            return server.execute(AnchorCalls.newest(ledger));
        }

        @Override
        public List<AnchoredCheckpoint> stamps(long after) throws IOException {
            return server.execute(AnchorCalls.stamps(ledger, after));
        }
    }
}
