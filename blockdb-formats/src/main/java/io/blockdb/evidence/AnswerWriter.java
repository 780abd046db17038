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
 * Writes one ledger's part of the answer to a question. docs/internals/evidence-questions.md has the format.
 *
 * <p>Threading: one thread. An instance writes one part.
 */
public final class AnswerWriter {
    /** The first version of the format that has questions. */
    static final int FIRST_VERSION = 3;

    /** How often a part is begun again because a block that was on its way has moved a bound. */
    private static final int ATTEMPTS = 3;

    /**
     * A root is written soon after its blocks. So those next to a bound are among this many entries of {@code _state}.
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

    /** Whether the part gets proofs of state. */
    private boolean proved;

    private EvidenceWriter part;

    /** The blocks from {@code start} to before {@code end}. */
    private record Blocks(long start, long end) {}

    private record RootEntry(long sequence, long blocks, long entries) {
        /** Block 0 has no entry of a client, so this needs no receipt. */
        static final RootEntry EMPTY = new RootEntry(-1, 1, 0);
    }

    /** @param bytesMax what is left of {@link EvidenceWriter#BYTES_MAX} */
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
     * Returns the part in version 3.
     *
     * @param checkpoints signs the ledger as it is
     * @param anchors what the anchors have accepted so far
     * @throws StoreException if the part is too large, or an anchor contradicts the ledger
     * @throws io.blockdb.db.CheckpointPendingException if the count or the root is not ready yet
     */
    public byte[] write(Task<Checkpoint> checkpoints, List<AnchoredCheckpoint> anchors) throws IOException {
        writeRoot(); // The checkpoint must cover the root of the last write.
        Checkpoint head = checkpoints.run();
        Blocks period = period(head.treeSize(), head.treeSize());
        // The count may be pending, so it comes before all work that each request would repeat.
        Checkpoint count = count(period, head);
        try {
            confirmRoot(head.treeSize()); // An older confirmation could not be proved to continue the checkpoint.
            AnswerSelector selected = select(period);
            part.beginning(FIRST_VERSION, head, request.page(), request.made(), question::write);
            part.bounds(period.start, period.end, head);
            records(selected, count, head);
            roots(period, count, selected.writes(), head);
            return part.end(head, anchors);
        } catch (StoreException e) {
            throw withAdvice(e, period);
        }
    }

    /**
     * Returns the part in version 4. That may add totals to the ledger.
     *
     * @param recording that of the table and the period, in all shards
     * @param admin whether the caller may raise the level for totals
     */
    public byte[] write(
            Task<Checkpoint> checkpoints, List<AnchoredCheckpoint> anchors, Recording recording, boolean admin)
            throws IOException {
        writeRoot();
        long time = timeToReach(recording);
        for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
            long present = attempt < ATTEMPTS ? present(time, admin) : size();
            Blocks period = period(size(), present);
            confirmRoot(period.end);
            // While the clock is behind the question's time, the totals themselves move its bound.
            boolean totals = attempt < ATTEMPTS && recordTotals(period, time, admin);
            if (isCounted()) {
                long unused =
                        db.engine().count(table, period.start, period.end); // It may be pending, so it comes early.
            }
            try {
                AnswerSelector selected = select(period);
                // It is signed last. Whoever compares it with their own checkpoint thereby compares every root.
                Checkpoint head = checkpoints.run();
                if (period.equals(period(head.treeSize(), period.end))) {
                    lines(period, recording, selected, totals, head);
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

    private void lines(Blocks period, Recording recording, AnswerSelector selected, boolean totals, Checkpoint head)
            throws IOException {
        Checkpoint count = count(period, head);
        part.beginning(EvidenceWriter.VERSION, head, request.page(), request.made(), question::write);
        part.bounds(period.start, period.end, head);
        part.line(json -> RecordingLine.write(recording, json));
        records(selected, count, head);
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
     * The time that this ledger must be shown to have reached. With shards, the file has the date of its oldest part.
     */
    private long timeToReach(Recording recording) {
        long start = question.from() == null
                ? Math.min(request.toTime(), recording.loaded())
                : Objects.requireNonNullElse(
                        EvidenceQuestion.point(question.from()).micros(), 0L);
        return Math.max(layout == null ? start : request.toTime(), Objects.requireNonNullElse(question.lastTime(), 0L));
    }

    /**
     * The end of a question that names none. Recent totals serve again, unless they are too old and new ones can be
     * written.
     */
    private long present(long time, boolean admin) throws IOException {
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

    /** Returns whether the part gets totals. */
    private boolean recordTotals(Blocks period, long time, boolean admin) throws IOException {
        if (isProvable() && period.end > 1) {
            return db.engine().totals().record(table, period.start, period.end, admin);
        }
        if (period.end == size() && !part.reaches(period.end, time)) {
            // An idle ledger looks like an old copy. The block of these totals shows that it has reached the time.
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

    /** Without a root for these blocks, the part is only signed. */
    private void confirmRoot(long blocks) throws IOException {
        proved = proved && part.confirmRoot(blocks) != null;
    }

    /**
     * The question's blocks in a ledger of some size.
     *
     * @param present the end of a question that names none
     */
    private Blocks period(long size, long present) throws IOException {
        long start = question.from() == null ? 1 : bound(question.from(), size);
        long end = question.to() != null ? bound(question.to(), size) : start <= present ? present : size;
        if (start > end) {
            throw new IllegalArgumentException(
                    "the period ends before it begins: 'from' must be the earlier point in time");
        }
        return new Blocks(start, end);
    }

    /** The number of this ledger's blocks at a moment. */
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
     * Selects the records of the answer, and makes their proofs of state. No other record is added for the sake of a
     * proof: if the totals count writes that the answer lacks, its completeness is only signed.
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

    private void records(AnswerSelector selected, @Nullable Checkpoint count, Checkpoint head) throws IOException {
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

    /** Adds the nearest roots around the writes. */
    private void roots(Blocks period, @Nullable Checkpoint count, NavigableSet<Long> writes, Checkpoint head)
            throws IOException {
        // If a filter hides writes, roots would prove nothing, and show the size of the table.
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
        // After the proofs were switched off and on, a later root can have the same entries. It proves more blocks.
        RootEntry second = rootsNear(period.end, head).stream()
                .filter(root -> root.blocks >= needed)
                .reduce((older, newer) -> newer.entries == older.entries ? newer : older)
                .orElse(null);
        if (second != null) {
            part.receipts("roots", first.sequence, second.sequence, head);
        }
    }

    /** The last root that was written before a bound, and the next ones. */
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
                // This entry switches the proofs on or off.
            }
        }
        return roots;
    }

    /** Tells somebody whose answer is too large how to narrow the question. */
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
