package io.blockdb.cli.audit;

import io.blockdb.anchors.AnchorFiles;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.cli.backend.NotAllowedException;
import io.blockdb.cli.backend.remote.AnchorCalls;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.db.BlockDb;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.InclusionProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The read access that the {@code audit} command needs to one ledger, in a directory or on a server.
 *
 * <p>Threading: implementations need not be thread-safe.
 */
interface AuditedLedger {
    /** Returns the ledger's block count. */
    long blocks() throws IOException;

    /**
     * Advances to the ledger's current state. Returns the server's previous checkpoint, to which all consistency proofs
     * so far have led, or null if the ledger is read directly.
     */
    @Nullable
    Checkpoint refresh() throws IOException;

    /**
     * Returns whether the ledger extends a checkpoint. The ledger must have at least as many blocks as the checkpoint.
     */
    default boolean continues(Checkpoint checkpoint) throws IOException {
        return continues(checkpoint.treeSize(), checkpoint.root());
    }

    /**
     * Returns whether the ledger's first {@code size} blocks have the given Merkle root. The ledger must have at least
     * that many blocks.
     */
    boolean continues(long size, Hash root) throws IOException;

    /** Returns the timestamp of the block at a height, which must exist. */
    BlockTime timeOf(long height) throws IOException;

    /** Returns the ledger's newest signed checkpoint, or null if there is none or it cannot be read. */
    @Nullable
    Checkpoint signed();

    /**
     * Returns the newest checkpoint that each anchor has accepted, largest first, according to the database's own
     * files.
     */
    List<AnchoredCheckpoint> newest() throws IOException;

    /**
     * Returns a page of the stored hourly time stamps whose checkpoints have more than {@code after} blocks, smallest
     * first. An empty page marks the end.
     */
    List<AnchoredCheckpoint> stamps(long after) throws IOException;

    /**
     * The timestamp in a block's header.
     *
     * @param under the checkpoint whose tree provably includes that header; null if the header was read directly from
     *     the ledger
     */
    record BlockTime(Instant time, @Nullable Checkpoint under) {
        BlockTime(long micros, @Nullable Checkpoint under) {
            this(Instant.EPOCH.plus(micros, ChronoUnit.MICROS), under);
        }
    }

    /**
     * Stands in for a ledger that cannot be read, so that the audit can still find anchored checkpoints that contradict
     * each other.
     */
    record Unreadable(IOException reason) implements AuditedLedger {
        @Override
        public long blocks() throws IOException {
            throw reason;
        }

        @Override
        public Checkpoint refresh() throws IOException {
            throw reason;
        }

        @Override
        public boolean continues(long size, Hash root) throws IOException {
            throw reason;
        }

        @Override
        public BlockTime timeOf(long height) throws IOException {
            throw reason;
        }

        @Override
        public @Nullable Checkpoint signed() {
            return null;
        }

        @Override
        public List<AnchoredCheckpoint> newest() throws IOException {
            throw reason;
        }

        @Override
        public List<AnchoredCheckpoint> stamps(long after) throws IOException {
            throw reason;
        }
    }

    /** A ledger that is read directly from a data directory. */
    record Local(BlockDb db, AnchorFiles files) implements AuditedLedger {
        private static final int PAGE = 500;

        /**
         * Returns the block count, or throws if the ledger is corrupt. A corrupt ledger opens with only the blocks
         * before the corruption, and must not be mistaken for an intact but shorter ledger.
         */
        @Override
        public long blocks() throws IOException {
            db.engine().requireWhole();
            return db.snapshot().height() + 1;
        }

        @Override
        public @Nullable Checkpoint refresh() throws IOException {
            db.refresh();
            return null;
        }

        @Override
        public boolean continues(long size, Hash root) throws IOException {
            return db.engine().rootAt(size).equals(root);
        }

        @Override
        public BlockTime timeOf(long height) throws IOException {
            return new BlockTime(db.engine().pointAt(height + 1).timestamp(), null);
        }

        @Override
        public @Nullable Checkpoint signed() {
            try {
                return db.newestCheckpoint();
            } catch (IOException ofAnotherHistory) {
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

    /** A ledger on a server, which must supply a consistency proof from each older checkpoint to its newest one. */
    final class Remote implements AuditedLedger {
        /**
         * The number of consecutive failed requests after which no more proofs are requested, because each failure can
         * be slow.
         */
        private static final int FAILURES_MAX = 3;

        private final RemoteDatabase server;
        private final LedgerId ledger;
        private final ProofCalls proofs;
        private Checkpoint head;
        private int failures;
        private @Nullable IOException failure;

        Remote(RemoteDatabase server, Checkpoint head) {
            this.server = server;
            this.ledger = head.origin().ledgerId();
            this.proofs = new ProofCalls(ledger, false);
            this.head = head;
        }

        /** Fetches one checkpoint for each of the server's ledgers, covering all writes so far. */
        static List<Checkpoint> heads(RemoteDatabase server) throws IOException {
            return send(server, AnchorCalls.heads());
        }

        /**
         * Fetches a checkpoint that covers all writes of one ledger. Unlike {@link #heads}, this works while another
         * shard is down.
         */
        static Checkpoint head(RemoteDatabase server, LedgerId ledger) throws IOException {
            Checkpoint head = send(server.ledger(ledger, false)::checkpoint);
            if (!head.origin().ledgerId().equals(ledger)) {
                throw new IOException("the server has sent a checkpoint of " + head.origin());
            }
            return head;
        }

        private static <T> T send(RemoteDatabase server, ApiCall<T> call) throws IOException {
            return send(() -> server.execute(call));
        }

        /**
         * Sends a request, and converts unchecked exceptions to {@link IOException}. Some of the server's rejections
         * arrive as unchecked engine exceptions, which must not abort the audit.
         */
        private static <T> T send(Request<T> request) throws IOException {
            try {
                return request.send();
            } catch (RuntimeException e) {
                throw new IOException("the server has refused: " + e.getMessage(), e);
            }
        }

        private <T> T sendWithFailureLimit(Request<T> request) throws IOException {
            if (failure != null && failures >= FAILURES_MAX) {
                throw failure;
            }
            try {
                T response = request.send();
                failures = 0;
                return response;
            } catch (IOException e) {
                failures++;
                failure = e;
                throw e;
            }
        }

        private interface Request<T> {
            T send() throws IOException;
        }

        @Override
        public long blocks() {
            return head.treeSize();
        }

        @Override
        public Checkpoint refresh() throws IOException {
            Checkpoint before = head;
            Checkpoint now = sendWithFailureLimit(() -> head(server, ledger));
            if (now.treeSize() > head.treeSize()) {
                head = now;
            }
            return before;
        }

        @Override
        public boolean continues(long from, Hash root) throws IOException {
            long to = head.treeSize();
            // Use only the hashes of the response. The tree sizes that the server states are not trusted.
            List<Hash> path = from == to || from == 0
                    ? List.of()
                    : sendWithFailureLimit(() -> send(server, proofs.consistency(from, to)))
                            .proof()
                            .path();
            return new ConsistencyProof(from, to, path).proves(root, head.root());
        }

        /**
         * Reads a block's timestamp from a receipt, which proves the block's header. The server's unverified block
         * listing is used only to choose the receipt.
         */
        @Override
        public BlockTime timeOf(long height) throws IOException {
            try {
                Receipt receipt = send(server, proofs.receipt(send(server, AnchorCalls.firstSequence(ledger, height))));
                BlockHeader header = BlockHeader.parse(receipt.header(), 0, receipt.header().length);
                Checkpoint under = Checkpoint.parse(receipt.checkpoint());
                if (!new InclusionProof(height, under.treeSize(), receipt.blockPath())
                        .proves(header.hash(), under.root())) {
                    throw new IOException("the server has not proved the header of block " + height);
                }
                return new BlockTime(header.timestamp(), under);
            } catch (MalformedException e) {
                throw new IOException("the receipt of block " + height + " is malformed: " + e.getMessage(), e);
            } catch (NotAllowedException e) {
                throw new IOException("reading them needs the role auditor: " + e.getMessage(), e);
            }
        }

        @Override
        public Checkpoint signed() {
            return head;
        }

        @Override
        public List<AnchoredCheckpoint> newest() throws IOException {
            return send(server, AnchorCalls.newest(ledger));
        }

        @Override
        public List<AnchoredCheckpoint> stamps(long after) throws IOException {
            return send(server, AnchorCalls.stamps(ledger, after));
        }
    }
}
