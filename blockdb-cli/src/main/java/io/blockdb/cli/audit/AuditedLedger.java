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
 * One ledger as {@code audit} reads it, in a directory or on a server.
 *
 * <p>Threading: one thread at a time.
 */
interface AuditedLedger {
    /** The number of blocks. */
    long blocks() throws IOException;

    /** Moves to the present. Returns the checkpoint to which the proofs so far have led, or null without proofs. */
    @Nullable
    Checkpoint refresh() throws IOException;

    /** Whether the first blocks have the root of a checkpoint. The ledger must have that many. */
    default boolean continues(Checkpoint checkpoint) throws IOException {
        return continues(checkpoint.treeSize(), checkpoint.root());
    }

    /** Whether the first blocks have a root. The ledger must have that many. */
    boolean continues(long size, Hash root) throws IOException;

    /** The time of a block that the ledger has. */
    BlockTime timeOf(long height) throws IOException;

    /** The newest checkpoint that the ledger has signed; null if it has none, or it cannot be read. */
    @Nullable
    Checkpoint signed();

    /** As {@link AnchorFiles#newest}. */
    List<AnchoredCheckpoint> newest() throws IOException;

    /** A page of {@link AnchorFiles#stamps}. */
    List<AnchoredCheckpoint> stamps(long after) throws IOException;

    /**
     * The time in the header of a block.
     *
     * @param under the checkpoint whose tree was proved to have that header; null if it was read from the ledger itself
     */
    record BlockTime(Instant time, @Nullable Checkpoint under) {
        BlockTime(long micros, @Nullable Checkpoint under) {
            this(Instant.EPOCH.plus(micros, ChronoUnit.MICROS), under);
        }
    }

    /** A ledger that cannot be read. Its anchors may still contradict one another. */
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

    /** A ledger that is open for reading. */
    record Local(BlockDb db, AnchorFiles files) implements AuditedLedger {
        private static final int PAGE = 500;

        /** A damaged ledger opens with the blocks before the damage. It is not a shorter one. */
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

    /** A server, which must prove that its newest checkpoint continues each older one. */
    final class Remote implements AuditedLedger {
        /** After this many proofs in a row have failed, no other is asked for. Each failure can take a while. */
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

        /** The ledgers of a server, each with a checkpoint that covers all its writes. */
        static List<Checkpoint> heads(RemoteDatabase server) throws IOException {
            return send(server, AnchorCalls.heads());
        }

        /** Such a checkpoint of one ledger. A server gives it also while another shard is down. */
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

        /** Some refusals arrive as the engine's unchecked exceptions. None of them may end an audit. */
        private static <T> T send(Request<T> request) throws IOException {
            try {
                return request.send();
            } catch (RuntimeException e) {
                throw new IOException("the server has refused: " + e.getMessage(), e);
            }
        }

        private <T> T limited(Request<T> request) throws IOException {
            if (failure != null && failures >= FAILURES_MAX) {
                throw failure;
            }
            try {
                T answer = request.send();
                failures = 0;
                return answer;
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
            Checkpoint now = limited(() -> head(server, ledger));
            if (now.treeSize() > head.treeSize()) {
                head = now;
            }
            return before;
        }

        @Override
        public boolean continues(long from, Hash root) throws IOException {
            long to = head.treeSize();
            // The sizes in the answer are the server's word.
            List<Hash> path = from == to || from == 0
                    ? List.of()
                    : limited(() -> send(server, proofs.consistency(from, to)))
                            .proof()
                            .path();
            return new ConsistencyProof(from, to, path).proves(root, head.root());
        }

        /** A receipt has the header and its path. The list of blocks only says which receipt to ask for. */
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
