package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Revision;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.evidence.EntryCount;
import io.blockdb.service.Cut;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import io.blockdb.service.Replica;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes one ledger's part of an evidence file for a query: the receipts of the result, and the evidence that it is
 * complete. docs/internals/evidence-questions.md specifies the format.
 *
 * <p>Threading: not thread-safe. An instance writes one part.
 */
public final class AnswerWriter {
    /** The first version of the evidence file format that supports queries. */
    static final int FIRST_VERSION = 3;

    /**
     * The maximum number of attempts to write a ledger's section of the file. An attempt is discarded if a concurrently
     * committed block moves a bound of the period.
     */
    private static final int ATTEMPTS = 3;

    /**
     * How many of the table's entries in {@code _state} are searched for the table roots next to a bound of the period.
     * Few suffice, because a root is written soon after the blocks that it covers.
     */
    private static final int ROOTS_NEARBY = 16;

    private final Replica replica;
    private final BlockDb db;
    private final EvidenceWriter.Cosigners cosigners;
    private final AnswerRequest request;
    private final EvidenceQuestion question;
    private final TableName table;
    private final @Nullable ShardLayout layout;
    private final int bytesMax;

    /**
     * Whether this ledger's section of the file includes state proofs. Cleared if the table root that those proofs need
     * cannot be written.
     */
    private boolean proved;

    private EvidenceWriter part;

    /** The range of blocks from height {@code start} (inclusive) to {@code end} (exclusive). */
    private record Blocks(long start, long end) {}

    private record RootEntry(long sequence, long blocks, long entries) {
        /** The implicit root after block 0, which has no client entries. It needs no receipt. */
        static final RootEntry EMPTY = new RootEntry(-1, 1, 0);
    }

    /**
     * Prepares to write one ledger's section (part) of the file.
     *
     * @param bytesMax the part's size limit in bytes: what earlier parts have left of {@link EvidenceWriter#BYTES_MAX}
     */
    public AnswerWriter(Replica replica, EvidenceWriter.Cosigners cosigners, AnswerRequest request, int bytesMax)
            throws IOException {
        request.question().requireAnswerable();
        this.replica = replica;
        this.db = replica.database();
        this.cosigners = cosigners;
        this.request = request;
        this.question = request.question();
        this.table = question.table();
        this.layout = db.shard().layout();
        this.bytesMax = bytesMax;
        this.proved = request.complete() && db.provedTables().isProved(table);
        this.part = emptyPart();
    }

    private EvidenceWriter emptyPart() throws IOException {
        return new EvidenceWriter(replica, cosigners, question.wholeTable(), request.rights(), bytesMax);
    }

    /**
     * Writes and returns the part in format version 3.
     *
     * @param checkpoints returns a signed checkpoint of the ledger's current state
     * @param anchors the checkpoints that the anchors have accepted so far
     * @throws StoreException if the part is too large, or an anchor contradicts the ledger
     * @throws io.blockdb.db.CheckpointPendingException if the count or the root is not ready yet
     */
    public byte[] write(Task<Checkpoint> checkpoints, List<AnchoredCheckpoint> anchors) throws IOException {
        writeRoot(); // The checkpoint must cover the last write's root.
        Checkpoint head = checkpoints.run();
        Blocks period = period(head.treeSize(), head.treeSize());
        // Count the writes first. If counting takes too long, the caller has to retry, and each retry would repeat all
        // work done before the count.
        Checkpoint count = count(period, head);
        try {
            // Confirm the root again: in version 3, the checkpoint of a state proof must extend the part's checkpoint.
            confirmRoot(head.treeSize());
            AnswerSelector selected = select(period);
            part.beginning(FIRST_VERSION, head, request.page(), request.made(), question::write);
            part.bounds(period.start, period.end, head);
            writeRecords(selected, count, head);
            roots(period, count, selected.writes(), head);
            return part.end(head, anchors);
        } catch (StoreException e) {
            throw withAdvice(e, period);
        }
    }

    /**
     * Writes and returns the part in format version 4. This may append totals to the ledger.
     *
     * @param recording the source and recording gaps of the table in the period, across all shards
     * @param admin whether the caller is an administrator, who may raise the feature version for totals and has no rate
     *     limit on them
     */
    public byte[] write(
            Task<Checkpoint> checkpoints, List<AnchoredCheckpoint> anchors, Recording recording, boolean admin)
            throws IOException {
        writeRoot();
        long time = timeToReach(recording);
        for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
            long openEnd = attempt < ATTEMPTS ? openEnd(time, admin) : size();
            Blocks period = period(size(), openEnd);
            confirmRoot(period.end);
            // Record no totals in the last attempt. If the query's end time is still ahead of the clock, the block with
            // the totals falls into the period, and moves its end again.
            boolean totals = attempt < ATTEMPTS && recordTotals(period, time, admin);
            if (isCounted()) {
                // Count the writes early, because a count that takes too long forces the caller to retry.
                long unused = db.engine().count(table, period.start, period.end);
            }
            try {
                AnswerSelector selected = select(period);
                // Sign this part's checkpoint last, so that it covers all table roots and totals. A reader compares
                // only this checkpoint with a checkpoint that the reader has kept.
                Checkpoint head = checkpoints.run();
                if (period.equals(period(head.treeSize(), period.end))) {
                    writeLines(period, recording, selected, totals, head);
                    return part.end(head, anchors);
                }
            } catch (StoreException e) {
                throw withAdvice(e, period);
            }
            part = emptyPart();
        }
        throw new StoreException(
                ErrorCode.BUSY,
                "the ledger still gets blocks from before the question's time: repeat the request later");
    }

    private void writeLines(
            Blocks period, Recording recording, AnswerSelector selected, boolean totals, Checkpoint head)
            throws IOException {
        Checkpoint count = count(period, head);
        part.beginning(EvidenceWriter.VERSION, head, request.page(), request.made(), question::write);
        part.bounds(period.start, period.end, head);
        part.line(json -> RecordingLine.write(recording, json));
        writeRecords(selected, count, head);
        if (totals) {
            var recorded = db.engine().totals();
            part.receipts("totals", recorded.sequence(table, period.start), recorded.sequence(table, period.end), head);
        } else if (isProvable()) {
            roots(period, count, selected.writes(), head);
        }
    }

    private boolean isCounted() {
        return request.complete() && question.kind() != EvidenceQuestion.Kind.FIND;
    }

    private boolean isProvable() {
        return proved && isCounted() && question.isAnsweredByWrites();
    }

    /**
     * Returns the time that this ledger must be proved to have reached, in microseconds since the Unix epoch. With
     * shards, it is at least the end of the period, because the file is only as recent as the ledger that ends
     * earliest.
     */
    private long timeToReach(Recording recording) {
        long start = question.from() == null
                ? Math.min(request.toTime(), recording.loaded())
                : Objects.requireNonNullElse(
                        EvidenceQuestion.point(question.from()).micros(), 0L);
        return Math.max(layout == null ? start : request.toTime(), Objects.requireNonNullElse(question.lastTime(), 0L));
    }

    /**
     * Returns the block count at which a query without an end bound ends, which is normally the end of the ledger. If
     * only totals have been recorded since the table's recent {@code _totals} entry, the query ends where that entry
     * does, so that the entry can be reused. It is not reused if it ends before {@code time} and new totals can be
     * written.
     */
    private long openEnd(long time, boolean admin) throws IOException {
        if (question.to() != null || !isProvable()) {
            return size();
        }
        long recent = db.engine().totals().present(table);
        long size = size();
        return recent < size
                        && !part.reaches(recent, time)
                        && db.engine().totals().record(table, size, size, admin)
                ? size
                : recent;
    }

    /**
     * Records the table's cumulative counts in {@code _totals} at both bounds of the period, if the query's result can
     * be proved complete. Returns whether the file can include those totals. For any other query it returns false, and
     * records totals only if a new block is needed to prove that the ledger has reached {@code time}.
     */
    private boolean recordTotals(Blocks period, long time, boolean admin) throws IOException {
        if (isProvable() && period.end > 1) {
            return db.engine().totals().record(table, period.start, period.end, admin);
        }
        if (period.end == size() && !part.reaches(period.end, time)) {
            // An idle ledger is indistinguishable from an old copy. The new block with these totals proves that the
            // ledger has reached the required time.
            boolean unused = db.engine().totals().record(table, period.end, period.end, admin);
        }
        return false;
    }

    private long size() throws IOException {
        return db.snapshot().height() + 1;
    }

    private void writeRoot() throws IOException {
        if (proved) {
            StateRoot unused = part.confirmRoot(size());
        }
    }

    /**
     * Obtains a confirmed table root for the given block count. If there is no such root, the file omits this ledger's
     * state proofs, and the result's completeness is only signed.
     */
    private void confirmRoot(long blocks) throws IOException {
        proved = proved && part.confirmRoot(blocks) != null;
    }

    /**
     * Resolves the query's period to a range of blocks in a ledger of {@code size} blocks.
     *
     * @param openEnd the block count at which the period ends if the query is open-ended
     */
    private Blocks period(long size, long openEnd) throws IOException {
        long start = question.from() == null ? 1 : bound(question.from(), size);
        long end = question.to() != null ? bound(question.to(), size) : start <= openEnd ? openEnd : size;
        if (start > end) {
            throw new IllegalArgumentException(
                    "the period ends before it begins: 'from' must be the earlier point in time");
        }
        return new Blocks(start, end);
    }

    /** Returns this ledger's block count at a point in time, at least 1. */
    private long bound(String moment, long size) throws IOException {
        ReadPoint point = EvidenceQuestion.point(moment);
        Cut cut = point.cut();
        if (cut != null) {
            return cut.height(
                            layout == null
                                    ? 0
                                    : layout.shardOf(
                                            Objects.requireNonNull(db.engine().ledgerId())))
                    + 1;
        }
        long time = Objects.requireNonNull(point.micros());
        if (time >= db.block(size - 1).timestamp()) {
            return size;
        }
        return time < db.block(0).timestamp() ? 1 : db.snapshotAtTime(time).height() + 1;
    }

    private @Nullable Checkpoint count(Blocks period, Checkpoint head) throws IOException {
        if (!isCounted()) {
            return null;
        }
        EntryCount count = new EntryCount(
                EntryCount.hashOf(table), period.start, period.end, db.engine().count(table, period.start, period.end));
        return cosigners.cosigned(db.engine().signCount(head, count));
    }

    /**
     * Selects the records of the result, and creates their state proofs. No other record is disclosed for the sake of a
     * proof. So if the table's totals count writes that the result lacks, the result's completeness is only signed.
     */
    private AnswerSelector select(Blocks period) throws IOException {
        AnswerSelector selected = new AnswerSelector(db, request, period.start, period.end, bytesMax);
        selected.select();
        if (proved) {
            for (byte[] key : selected.keys) {
                for (long blocks : question.provedAt(period.start, period.end)) {
                    part.proveState(StateQuestion.key(table, key).at(blocks));
                }
            }
        }
        return selected;
    }

    private void writeRecords(AnswerSelector selected, @Nullable Checkpoint count, Checkpoint head) throws IOException {
        assert selected.keys.containsAll(selected.keysBySequence.values())
                : "the part would disclose an entry of a record outside the result";
        part.revisions(selected.keysBySequence, head);
        if (question.listsEntries()) {
            part.line(json -> {
                json.writeArrayFieldStart("listed");
                for (long sequence : selected.listed) {
                    json.writeNumber(sequence);
                }
                json.writeEndArray();
            });
        }
        part.names();
        if (count != null) {
            part.line(json -> json.writeStringField("count", count.note()));
        }
    }

    /**
     * Adds the receipts of the two nearest table roots that enclose the period's writes, if they can prove the result
     * complete.
     */
    private void roots(Blocks period, @Nullable Checkpoint count, NavigableSet<Long> writes, Checkpoint head)
            throws IOException {
        // If a filter hides some writes, the roots would prove nothing, but would still disclose the table's size.
        if (!proved
                || count == null
                || Objects.requireNonNull(EntryCount.in(count)).entries() != writes.size()) {
            return;
        }
        RootEntry first = rootsNear(period.start, head).stream()
                .filter(root -> root.blocks <= period.start)
                .reduce(RootEntry.EMPTY, (older, newer) -> newer);
        long needed =
                writes.isEmpty() ? first.blocks : db.blockOf(writes.last()).height() + 1;
        // If state proofs were disabled and re-enabled, a later root can have the same entry count. Prefer it, since it
        // covers more blocks.
        RootEntry second = rootsNear(period.end, head).stream()
                .filter(root -> root.blocks >= needed)
                .reduce((older, newer) -> newer.entries == older.entries ? newer : older)
                .orElse(null);
        if (second != null) {
            part.receipts("roots", first.sequence, second.sequence, head);
        }
    }

    /**
     * Returns the last table root that was written before the block at height {@code bound}, and the next few roots
     * that the checkpoint {@code head} covers.
     */
    private List<RootEntry> rootsNear(long bound, Checkpoint head) throws IOException {
        byte[] key = table.toString().getBytes(UTF_8);
        long last = Math.max(0, db.snapshotAt(bound - 1).newestSequence(StateRoot.TABLE, key));
        List<RootEntry> roots = new ArrayList<>();
        for (Revision entry : db.snapshotAt(head.treeSize() - 1)
                .history(StateRoot.TABLE, key, last, ROOTS_NEARBY, Long.MAX_VALUE)
                .revisions()) {
            try {
                StateRoot root = StateRoot.parse(Objects.requireNonNull(entry.value()));
                roots.add(new RootEntry(entry.sequence(), root.blocks(), root.entries()));
            } catch (MalformedException noRoot) {
                // Not a root: this entry enables or disables state proofs.
            }
        }
        return roots;
    }

    /**
     * If the failure reports an oversized file, returns a new one with advice on how to narrow the query. Returns any
     * other failure unchanged.
     */
    private StoreException withAdvice(StoreException failure, Blocks period) throws IOException {
        if (failure.code() != ErrorCode.TOO_LARGE) {
            return failure;
        }
        String advice = "narrow the conditions";
        if (question.kind() != EvidenceQuestion.Kind.FIND) {
            int states = proved ? question.provedAt(period.end, period.end).size() : 0;
            Long later = new AnswerSelector(db, request, period.start, period.end, bytesMax)
                    .laterStart(layout == null ? bytesMax : EvidenceWriter.BYTES_MAX / layout.count(), states);
            advice = later == null
                    ? "shorten the period, or add a filter on the keys"
                    : "split the period. The part from " + TimeText.of(later) + " on should fit";
        }
        return new StoreException(
                ErrorCode.TOO_LARGE,
                "the answer and its proofs need more than " + (EvidenceWriter.BYTES_MAX >> 20)
                        + " MiB, the limit of an evidence file: " + advice);
    }
}
