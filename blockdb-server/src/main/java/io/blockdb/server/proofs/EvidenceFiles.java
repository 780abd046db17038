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
 * Creates evidence files: HTML reports of histories or query results, with their proofs. Each shard contributes one
 * <i>part</i>, which a member that stores the shard writes and signs. This class collects the parts, and embeds them in
 * the HTML page.
 *
 * <p>Threading: thread-safe. Calls block.
 */
public final class EvidenceFiles {
    private static final Duration CALL_TIMEOUT = Duration.ofMinutes(2);
    private static final long PERMIT_WAIT_SECONDS = 20;

    private final Node node;
    private final AnchorScheduler anchors;
    private final NodeShards.@Nullable ServiceLocator<PartWriter> partWriters;

    /**
     * Limits this member to writing one shard's part of an evidence file at a time, even if other members request parts
     * too. Writing a part holds several copies of it in memory.
     */
    private final Semaphore writePermit = new Semaphore(1, true);

    /**
     * The remote interface through which a member writes the evidence file part of each shard that it stores. The
     * calling member checks the permissions.
     */
    public interface PartWriter {
        /**
         * Writes the shard's part of an evidence file with the histories of the selected records, covering every write
         * that the ledger has acknowledged. For a table with state proofs, the part includes the proof of completeness.
         * See {@link EvidenceWriter#write}.
         */
        byte[] part(EvidenceSelection selection, EvidenceRights rights, String page, long made, int bytesMax)
                throws IOException;

        /**
         * Writes the shard's part of an evidence file like {@link #part}, but without the proof of completeness. A
         * member of release 0.1.0 rejects this call.
         */
        byte[] partWithoutCompleteness(
                EvidenceSelection selection, EvidenceRights rights, String page, long made, int bytesMax)
                throws IOException;

        /**
         * Writes the shard's part of an evidence file with the result of a query; see {@link AnswerWriter#write}. A
         * member of release 0.3.0 rejects this call.
         */
        byte[] answer(AnswerRequest request, int bytesMax) throws IOException;

        /**
         * Writes the shard's record histories like {@link #part}, but in format version 4, which adds recording gaps. A
         * member of release 0.4.0 rejects this call.
         */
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

        /**
         * Writes the shard's query result like {@link #answer}, but in format version 4, which adds recording gaps. A
         * member of release 0.4.0 rejects this call.
         */
        byte[] answerWithBreaks(AnswerRequest request, Recording recording, boolean admin, int bytesMax)
                throws IOException;

        /**
         * Writes the shard's query result like {@link #answerWithBreaks}, and discloses no record outside that result.
         * A member of release 0.5.0 might add such records. This is a separate method so that such a member rejects the
         * call.
         */
        byte[] answerWithoutOtherRecords(AnswerRequest request, Recording recording, boolean admin, int bytesMax)
                throws IOException;
    }

    EvidenceFiles(Node node, AnchorScheduler anchors) {
        NodeShards shards = node.shards();
        this.node = node;
        this.anchors = anchors;
        this.partWriters = shards == null ? null : shards.offer(PartWriter.class, CALL_TIMEOUT, LocalPartWriter::new);
    }

    /**
     * Creates an evidence file with the histories of the selected records, limited to what the caller may see.
     *
     * @param complete whether to include the proof of completeness if the table has state proofs
     * @param withBreaks whether the caller requests format version 4, which includes recording gaps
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
                bytesLeft -> holder -> complete
                        ? holder.part(selection, rights, hash, made, bytesLeft)
                        : holder.partWithoutCompleteness(selection, rights, hash, made, bytesLeft));
        Task<byte[]> newest = () -> {
            Recording recording = node.store().recording(selection.table(), null, ReadPoint.NOW);
            boolean admin = guard.now().isAdmin();
            return collect(
                    guard,
                    selection,
                    rights,
                    only,
                    bytesLeft -> holder -> holder.partWithBreaks(
                            selection, rights, Hash.parse(hash), made, complete, recording, admin, bytesLeft));
        };
        return withBreaks ? newestServed(newest, older) : older.run();
    }

    /**
     * Runs {@code newest}, and falls back to {@code older} if no member serves that call, as when all members of a
     * shard run an older release. The file's verdict then reports what is missing.
     */
    private static byte[] newestServed(Task<byte[]> newest, Task<byte[]> older) throws IOException {
        try {
            return newest.run();
        } catch (NotServedException e) {
            return older.run();
        }
    }

    /**
     * Creates an evidence file with the result of a query, limited to what the caller may see.
     *
     * @param complete whether to include the evidence of completeness: the entry count, the table roots and the state
     *     proofs
     * @param withBreaks whether the caller requests format version 4, which includes recording gaps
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
        Task<byte[]> older = () -> collect(
                guard, question.wholeTable(), rights, -1, bytesLeft -> holder -> holder.answer(request, bytesLeft));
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
     * Creates a query's evidence file in format version 4. A member of an older release may disclose records outside
     * the result in order to prove completeness. Where it would, and no upgraded member is available, the file omits
     * that proof.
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
                bytesLeft -> holder -> holder.answerWithBreaks(forOlder, recording, admin, bytesLeft));
        Task<byte[]> fromUpgradedMembers = () -> collect(
                guard,
                table,
                request.rights(),
                -1,
                bytesLeft -> holder -> holder.answerWithoutOtherRecords(request, recording, admin, bytesLeft));
        // Looking for an upgraded member takes seconds to fail, so do it only if that can produce a better file.
        return forOlder.equals(request) ? fromAnyMember.run() : newestServed(fromUpgradedMembers, fromAnyMember);
    }

    /**
     * Requests each shard's part, checks that the caller's permissions are unchanged, and embeds the parts in the HTML
     * page.
     *
     * @param only the one shard to include, or -1 for all shards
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
                int bytesLeft = EvidenceWriter.BYTES_MAX
                        - parts.stream().mapToInt(part -> part.length).sum();
                ShardService.Call<PartWriter, byte[]> write = calls.apply(bytesLeft);
                parts.add(
                        partWriters == null
                                ? write.on(new LocalPartWriter(0))
                                : partWriters.service().call(shard, write));
            }
        }
        if (!rights.equals(visibility(Task.await(guard.current(Consistency.LINEARIZABLE, 0)), selection))) {
            throw new ForbiddenException(
                    "your permissions changed while the file was being created: repeat the request");
        }
        return EvidencePage.current().around(parts);
    }

    /**
     * Returns what a caller may see in an evidence file, and throws if that is nothing. An auditor without read
     * permission for the table gets the file without values.
     */
    public static EvidenceRights visibility(Caller caller, EvidenceSelection selection) {
        if (!caller.mayAudit()) {
            caller.requireRead(selection.table());
        }
        return new EvidenceRights(caller.mayRead(selection.table()), caller.mayAudit(), caller.id());
    }

    /** Writes a shard's part of an evidence file, from a replica that has applied every acknowledged write. */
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
            return withWritePermit(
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
            return withWritePermit(
                    selection.table(),
                    (ledger, anchored) -> new EvidenceWriter(ledger, ledger::cosigned, selection, rights, bytesMax)
                            .write(ledger::cosignedCheckpoint, anchored, page, made, complete, recording, admin));
        }

        @Override
        public byte[] answerWithBreaks(AnswerRequest request, Recording recording, boolean admin, int bytesMax)
                throws IOException {
            return withWritePermit(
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
            return withWritePermit(
                    selection.table(),
                    (ledger, anchored) -> new EvidenceWriter(ledger, ledger::cosigned, selection, rights, bytesMax)
                            .write(ledger.cosignedCheckpoint(), anchored, Hash.parse(page), made, complete));
        }

        private byte[] withWritePermit(TableName table, Writing writing) throws IOException {
            acquireWritePermit();
            try {
                Node ledger = node.ledger(shard);
                List<AnchoredCheckpoint> anchored = anchors.newest(shard);
                new LedgerProver(ledger, node.shards(), true).awaitEntries(table);
                return writing.part(ledger, anchored);
            } finally {
                writePermit.release();
            }
        }
    }

    private void acquireWritePermit() throws InterruptedIOException {
        try {
            if (!writePermit.tryAcquire(PERMIT_WAIT_SECONDS, TimeUnit.SECONDS)) {
                throw new StoreException(
                        ErrorCode.BUSY, "other evidence files are being made: repeat the request later");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the server is stopping");
        }
    }
}
