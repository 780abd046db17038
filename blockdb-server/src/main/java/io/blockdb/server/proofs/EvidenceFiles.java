package io.blockdb.server.proofs;

import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.base.Hash;
import io.blockdb.db.KeyRange;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.EvidenceRights;
import io.blockdb.evidence.EvidenceSelection;
import io.blockdb.evidence.EvidenceWriter;
import io.blockdb.raft.ShardService;
import io.blockdb.server.anchors.AnchorScheduler;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.ForbiddenException;
import io.blockdb.service.Consistency;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes evidence files. A member that holds a ledger writes and seals its part.
 *
 * <p>Threading: any thread. Calls block.
 */
public final class EvidenceFiles {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final long TURN_SECONDS = 20;

    private final Node node;
    private final AnchorScheduler anchors;
    private final NodeShards.@Nullable ServiceLocator<PartWriter> holders;

    /** A part is in memory several times while it is written, also for another member. So one is written at a time. */
    private final Semaphore turn = new Semaphore(1, true);

    /** What a member offers for each ledger that it holds. The member that asks checks the rights. */
    public interface PartWriter {
        /** As {@link EvidenceWriter#write}, with every write that the ledger has acknowledged. */
        byte[] part(EvidenceSelection selection, EvidenceRights rights, String page, long made, int bytesMax)
                throws IOException;

        /** The same without the proof that nothing is missing. A member of release 0.1.0 refuses the call. */
        byte[] partWithoutCompleteness(
                EvidenceSelection selection, EvidenceRights rights, String page, long made, int bytesMax)
                throws IOException;
    }

    EvidenceFiles(Node node, AnchorScheduler anchors) {
        NodeShards shards = node.shards();
        this.node = node;
        this.anchors = anchors;
        this.holders = shards == null ? null : shards.offer(PartWriter.class, PATIENCE, LocalPartWriter::new);
    }

    /**
     * The file with as much as the caller may see.
     *
     * @param complete whether a proved table gets the proof that nothing is missing
     */
    public byte[] make(AccessGuard guard, EvidenceSelection selection, boolean complete) throws IOException {
        EvidenceRights rights = visibility(guard.now(), selection);
        if (selection.oneKey()) {
            guard.logRead("evidence", selection.table(), selection.key());
        } else {
            guard.logRead("evidence", selection.table(), KeyRange.prefix(selection.key()));
        }
        EvidencePage page = EvidencePage.current();
        String hash = page.hash().toString();
        long made = node.database().snapshot().timeMicros();
        int only = selection.oneKey() ? guard.store().shardOf(selection.table(), selection.key()) : -1;
        List<byte[]> parts = new ArrayList<>();
        for (int shard = 0; shard < guard.store().ledgers().size(); shard++) {
            if (only < 0 || only == shard) {
                int left = EvidenceWriter.BYTES_MAX
                        - parts.stream().mapToInt(part -> part.length).sum();
                ShardService.Call<PartWriter, byte[]> write = holder -> complete
                        ? holder.part(selection, rights, hash, made, left)
                        : holder.partWithoutCompleteness(selection, rights, hash, made, left);
                parts.add(
                        holders == null
                                ? write.on(new LocalPartWriter(0))
                                : holders.service().call(shard, write));
            }
        }
        if (!rights.equals(visibility(Task.await(guard.current(Consistency.LINEARIZABLE, 0)), selection))) {
            throw new ForbiddenException("your rights have changed while the file was made: ask again");
        }
        return page.around(parts);
    }

    /** An auditor who may not read the table gets the file without values. */
    public static EvidenceRights visibility(Caller caller, EvidenceSelection selection) {
        if (!caller.mayAudit()) {
            caller.requireRead(selection.table());
        }
        return new EvidenceRights(caller.mayRead(selection.table()), caller.mayAudit(), caller.id());
    }

    private final class LocalPartWriter implements PartWriter {
        private final int shard;

        LocalPartWriter(int shard) {
            this.shard = shard;
        }

        @Override
        public byte[] part(EvidenceSelection selection, EvidenceRights rights, String page, long made, int bytesMax)
                throws IOException {
            return write(selection, rights, page, made, bytesMax, true);
        }

        @Override
        public byte[] partWithoutCompleteness(
                EvidenceSelection selection, EvidenceRights rights, String page, long made, int bytesMax)
                throws IOException {
            return write(selection, rights, page, made, bytesMax, false);
        }

        private byte[] write(
                EvidenceSelection selection,
                EvidenceRights rights,
                String page,
                long made,
                int bytesMax,
                boolean complete)
                throws IOException {
            awaitTurn();
            try {
                Node ledger = node.ledger(shard);
                List<AnchoredCheckpoint> anchored = anchors.newest(shard);
                new LedgerProver(ledger, node.shards(), true).awaitEntries(selection.table());
                return new EvidenceWriter(ledger, ledger::cosigned, selection, rights, bytesMax)
                        .write(ledger.cosignedCheckpoint(), anchored, Hash.parse(page), made, complete);
            } finally {
                turn.release();
            }
        }
    }

    private void awaitTurn() throws InterruptedIOException {
        try {
            if (!turn.tryAcquire(TURN_SECONDS, TimeUnit.SECONDS)) {
                throw new StoreException(
                        ErrorCode.BUSY, "other evidence files are being made: repeat the request later");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the server is stopping");
        }
    }
}
