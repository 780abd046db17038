package io.blockdb.server.proofs;

import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.evidence.AnswerRequest;
import io.blockdb.evidence.AnswerWriter;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.EvidenceQuestion;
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
import io.blockdb.service.NotServedException;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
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

        /** As {@link AnswerWriter#write}. A member of release 0.3.0 refuses the call. */
        byte[] answer(AnswerRequest request, int bytesMax) throws IOException;

        /** As {@link #part}, in version 4. A member of release 0.4.0 refuses the call. */
        byte[] partWithBreaks(
                EvidenceSelection selection,
                EvidenceRights rights,
                Hash page,
                long made,
                boolean complete,
                Recording recording,
                boolean admin,
                int bytesMax)
                throws IOException;

        /** As {@link #answer}, in version 4. A member of release 0.4.0 refuses the call. */
        byte[] answerWithBreaks(AnswerRequest request, Recording recording, boolean admin, int bytesMax)
                throws IOException;

        /**
         * As {@link #answerWithBreaks}. A member of release 0.5.0 refuses the call, so the caller knows that the part
         * has no record outside the answer.
         */
        byte[] answerWithoutOtherRecords(AnswerRequest request, Recording recording, boolean admin, int bytesMax)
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
     * @param withBreaks whether the caller asks for version 4
     */
    public byte[] make(AccessGuard guard, EvidenceSelection selection, boolean complete, boolean withBreaks)
            throws IOException {
        EvidenceRights rights = visibility(guard.now(), selection);
        if (selection.oneKey()) {
            guard.logRead("evidence", selection.table(), selection.key());
        } else {
            guard.logRead("evidence", selection.table(), KeyRange.prefix(selection.key()));
        }
        String hash = EvidencePage.current().hash().toString();
        long made = node.database().snapshot().timeMicros();
        int only = selection.oneKey() ? guard.store().shardOf(selection.table(), selection.key()) : -1;
        Task<byte[]> older = () -> collect(
                guard,
                selection,
                rights,
                only,
                left -> holder -> complete
                        ? holder.part(selection, rights, hash, made, left)
                        : holder.partWithoutCompleteness(selection, rights, hash, made, left));
        Task<byte[]> newest = () -> {
            Recording recording = node.store().recording(selection.table(), null, ReadPoint.NOW);
            boolean admin = guard.now().isAdmin();
            return collect(
                    guard,
                    selection,
                    rights,
                    only,
                    left -> holder -> holder.partWithBreaks(
                            selection, rights, Hash.parse(hash), made, complete, recording, admin, left));
        };
        return withBreaks ? newestServed(newest, older) : older.run();
    }

    /**
     * A shard whose members all run an older release serves only the older call. The file's verdict then says what it
     * lacks.
     */
    private static byte[] newestServed(Task<byte[]> newest, Task<byte[]> older) throws IOException {
        try {
            return newest.run();
        } catch (NotServedException e) {
            return older.run();
        }
    }

    /**
     * The file that answers a question, with as much as the caller may see.
     *
     * @param complete whether it gets the count, the roots and the proofs of state
     * @param withBreaks whether the caller asks for version 4
     */
    public byte[] answer(AccessGuard guard, EvidenceQuestion question, boolean complete, boolean withBreaks)
            throws IOException {
        Caller caller = guard.now();
        EvidenceRights rights = visibility(caller, question.wholeTable());
        if (question.readsValues()) {
            caller.requireRead(question.table());
        }
        guard.logRead("evidence", question.table(), question.range());
        long made = node.database().snapshot().timeMicros();
        AnswerRequest request = AnswerRequest.of(node.store(), question, rights, made, complete);
        Task<byte[]> older =
                () -> collect(guard, question.wholeTable(), rights, -1, left -> holder -> holder.answer(request, left));
        Task<byte[]> newest = () -> answerWithBreaks(guard, request, caller.isAdmin());
        try {
            return withBreaks ? newestServed(newest, older) : older.run();
        } catch (NotServedException e) {
            throw new NotServedException(
                    e.getMessage()
                            + ". If its members still run release 0.3.0, upgrade one of them, or use 'blockdb-cli evidence --format 2'");
        }
    }

    /**
     * The file in version 4. It goes without the proof of completeness if an older member would add other records for
     * that.
     */
    private byte[] answerWithBreaks(AccessGuard guard, AnswerRequest request, boolean admin) throws IOException {
        Recording recording = request.question().recording(node.store());
        EvidenceSelection table = request.question().wholeTable();
        AnswerRequest forOlder = request.forOlderMember();
        Task<byte[]> fromAnyMember = () -> collect(
                guard,
                table,
                request.rights(),
                -1,
                left -> holder -> holder.answerWithBreaks(forOlder, recording, admin, left));
        Task<byte[]> fromUpgradedMembers = () -> collect(
                guard,
                table,
                request.rights(),
                -1,
                left -> holder -> holder.answerWithoutOtherRecords(request, recording, admin, left));
        // The search for an upgraded member takes seconds to fail, so it is made only if it can give a better file.
        return forOlder.equals(request) ? fromAnyMember.run() : newestServed(fromUpgradedMembers, fromAnyMember);
    }

    /**
     * Asks each shard for its part, and puts the page around the parts.
     *
     * @param only the shard of the only part, or -1 for all
     * @param calls takes the size limit of a part in bytes, and returns the call that writes the part
     */
    private byte[] collect(
            AccessGuard guard,
            EvidenceSelection selection,
            EvidenceRights rights,
            int only,
            IntFunction<ShardService.Call<PartWriter, byte[]>> calls)
            throws IOException {
        List<byte[]> parts = new ArrayList<>();
        for (int shard = 0; shard < guard.store().ledgers().size(); shard++) {
            if (only < 0 || only == shard) {
                int left = EvidenceWriter.BYTES_MAX
                        - parts.stream().mapToInt(part -> part.length).sum();
                ShardService.Call<PartWriter, byte[]> write = calls.apply(left);
                parts.add(
                        holders == null
                                ? write.on(new LocalPartWriter(0))
                                : holders.service().call(shard, write));
            }
        }
        if (!rights.equals(visibility(Task.await(guard.current(Consistency.LINEARIZABLE, 0)), selection))) {
            throw new ForbiddenException(
                    "your permissions changed while the file was being created: repeat the request");
        }
        return EvidencePage.current().around(parts);
    }

    /** An auditor who may not read the table gets the file without values. */
    public static EvidenceRights visibility(Caller caller, EvidenceSelection selection) {
        if (!caller.mayAudit()) {
            caller.requireRead(selection.table());
        }
        return new EvidenceRights(caller.mayRead(selection.table()), caller.mayAudit(), caller.id());
    }

    /** Writes the part of a replica that has every acknowledged write. */
    private interface Writing {
        byte[] part(Node ledger, List<AnchoredCheckpoint> anchored) throws IOException;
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

        @Override
        public byte[] answer(AnswerRequest request, int bytesMax) throws IOException {
            return inTurn(
                    request.question().table(),
                    (ledger, anchored) -> new AnswerWriter(ledger, ledger::cosigned, request, bytesMax)
                            .write(ledger::cosignedCheckpoint, anchored));
        }

        @Override
        public byte[] partWithBreaks(
                EvidenceSelection selection,
                EvidenceRights rights,
                Hash page,
                long made,
                boolean complete,
                Recording recording,
                boolean admin,
                int bytesMax)
                throws IOException {
            return inTurn(
                    selection.table(),
                    (ledger, anchored) -> new EvidenceWriter(ledger, ledger::cosigned, selection, rights, bytesMax)
                            .write(ledger::cosignedCheckpoint, anchored, page, made, complete, recording, admin));
        }

        @Override
        public byte[] answerWithBreaks(AnswerRequest request, Recording recording, boolean admin, int bytesMax)
                throws IOException {
            return inTurn(
                    request.question().table(),
                    (ledger, anchored) -> new AnswerWriter(ledger, ledger::cosigned, request, bytesMax)
                            .write(ledger::cosignedCheckpoint, anchored, recording, admin));
        }

        @Override
        public byte[] answerWithoutOtherRecords(AnswerRequest request, Recording recording, boolean admin, int bytesMax)
                throws IOException {
            return answerWithBreaks(request, recording, admin, bytesMax);
        }

        private byte[] write(
                EvidenceSelection selection,
                EvidenceRights rights,
                String page,
                long made,
                int bytesMax,
                boolean complete)
                throws IOException {
            return inTurn(
                    selection.table(),
                    (ledger, anchored) -> new EvidenceWriter(ledger, ledger::cosigned, selection, rights, bytesMax)
                            .write(ledger.cosignedCheckpoint(), anchored, Hash.parse(page), made, complete));
        }

        private byte[] inTurn(TableName table, Writing writing) throws IOException {
            awaitTurn();
            try {
                Node ledger = node.ledger(shard);
                List<AnchoredCheckpoint> anchored = anchors.newest(shard);
                new LedgerProver(ledger, node.shards(), true).awaitEntries(table);
                return writing.part(ledger, anchored);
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
