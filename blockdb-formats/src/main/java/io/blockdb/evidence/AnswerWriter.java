package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Revision;
import io.blockdb.db.Snapshot;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.evidence.EntryCount;
import io.blockdb.service.Cut;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Replica;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes one ledger's part of the answer to a question. docs/evidence-questions.md has the format.
 *
 * <p>Threading: one thread. An instance writes one part.
 */
public final class AnswerWriter {
    static final int VERSION = 3;

    /** A root is written soon after its blocks. So those next to a bound are among this many entries of {@code _state}. */
    private static final int ROOTS_NEARBY = 16;

    private final BlockDb db;
    private final EvidenceWriter.Cosigners cosigners;
    private final AnswerRequest request;
    private final EvidenceQuestion question;
    private final TableName table;
    private final @Nullable ShardLayout layout;
    private final int bytesMax;
    private final EvidenceWriter part;

    private record RootEntry(long sequence, long blocks, long entries) {
        /** What needs no receipt: block 0 has no entry of a client. */
        static final RootEntry EMPTY = new RootEntry(-1, 1, 0);
    }

    /** @param bytesMax what is left of {@link EvidenceWriter#BYTES_MAX} */
    public AnswerWriter(Replica replica, EvidenceWriter.Cosigners cosigners, AnswerRequest request, int bytesMax)
            throws IOException {
        request.question().requireAnswerable();
        this.db = replica.database();
        this.cosigners = cosigners;
        this.request = request;
        this.question = request.question();
        this.table = question.table();
        this.layout = db.shard().layout();
        this.bytesMax = bytesMax;
        this.part = new EvidenceWriter(replica, cosigners, question.wholeTable(), request.rights(), bytesMax);
    }

    /**
     * Returns the part.
     *
     * @param checkpoints signs the ledger as it is
     * @param anchors what the anchors have accepted so far
     * @throws StoreException if the part is too large, or an anchor contradicts the ledger
     * @throws io.blockdb.db.CheckpointPendingException if the count or the root is not ready yet
     */
    public byte[] write(Task<Checkpoint> checkpoints, List<AnchoredCheckpoint> anchors) throws IOException {
        boolean proved = request.complete() && db.provedTables().isProved(table);
        if (proved) {
            confirm(db.snapshot().height() + 1); // The checkpoint must cover the root of the last write.
        }
        Checkpoint head = checkpoints.run();
        long start = question.from() == null ? 1 : bound(question.from(), head);
        long end = bound(question.to(), head);
        if (start > end) {
            throw new IllegalArgumentException("the period ends before it begins: 'from' must be the earlier moment");
        }
        // The count may be pending, so it comes before all work that each request would repeat.
        Checkpoint count =
                request.complete() && question.kind() != EvidenceQuestion.Kind.FIND ? count(start, end, head) : null;
        AnswerSelector selected = new AnswerSelector(db, request, start, end, bytesMax);
        try {
            selected.select();
            part.beginning(VERSION, head, request.page(), request.made(), question::write);
            bounds(start, end, head);
            records(selected, head);
            if (count != null) {
                part.line(json -> json.writeStringField("count", count.note()));
                // If a filter hides writes, roots would prove nothing, and show the size of the table.
                if (proved
                        && Objects.requireNonNull(EntryCount.in(count)).entries()
                                == selected.writes().size()) {
                    roots(start, end, selected.writes(), head);
                }
            }
            if (proved) {
                states(selected.keys, question.provedAt(start, end), head);
            }
            return part.end(head, anchors);
        } catch (StoreException e) {
            throw e.code() == ErrorCode.TOO_LARGE
                    ? tooLarge(selected, proved ? question.provedAt(end, end).size() : 0)
                    : e;
        }
    }

    /** Has the table's root written and confirmed for some blocks. Any proof does that, and each shard proves a prefix. */
    private void confirm(long blocks) throws IOException {
        StateProof unused =
                db.provedTables().prove(StateQuestion.prefix(table, new byte[1]).at(blocks), 1);
    }

    /** The number of this ledger's blocks at a moment. */
    private long bound(@Nullable String moment, Checkpoint head) throws IOException {
        ReadPoint point = EvidenceQuestion.point(moment);
        Cut cut = point.cut();
        Long time = point.micros();
        if (cut != null) {
            return cut.height(layout == null ? 0 : layout.shardOf(head.origin().ledgerId())) + 1;
        }
        if (time == null || time >= db.block(head.treeSize() - 1).timestamp()) {
            return head.treeSize();
        }
        return time < db.block(0).timestamp() ? 1 : db.snapshotAtTime(time).height() + 1;
    }

    private Checkpoint count(long start, long end, Checkpoint head) throws IOException {
        EntryCount count =
                new EntryCount(EntryCount.hashOf(table), start, end, db.engine().count(table, start, end));
        return cosigners.cosigned(db.engine().signCount(head, count));
    }

    /** The blocks on both sides of both bounds. */
    static List<Long> headerHeights(long start, long end, Checkpoint head) {
        return Stream.of(start - 1, start, end - 1, end)
                .distinct()
                .filter(height -> height < head.treeSize())
                .toList();
    }

    private void bounds(long start, long end, Checkpoint head) throws IOException {
        part.line(json -> {
            json.writeNumberField("start", start);
            json.writeNumberField("end", end);
            json.writeArrayFieldStart("headers");
            for (long height : headerHeights(start, end, head)) {
                Receipt any = db.receipt(db.block(height).firstSequence(), head);
                json.writeStartObject();
                json.writeStringField("header", EvidenceWriter.base64(any.header()));
                EvidenceWriter.hashes(json, "block_path", any.blockPath());
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeFieldName("layout");
            json.writeRawValue(receiptOrNull(
                    db.snapshot().newestSequence(ShardLayout.TABLE, ShardLayout.KEY.getBytes(UTF_8)), head));
        });
    }

    private String receiptOrNull(long sequence, Checkpoint head) throws IOException {
        return sequence < 0 ? "null" : db.receipt(sequence, head).toJson();
    }

    private void records(AnswerSelector selected, Checkpoint head) throws IOException {
        Snapshot state = db.snapshotAt(head.treeSize() - 1);
        for (long sequence : selected.sequences) {
            part.revision(db.receipt(sequence, head), state, head);
        }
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
    }

    /** Adds the nearest roots around the writes. If they do not fit, they show a period that would. */
    private void roots(long start, long end, NavigableSet<Long> writes, Checkpoint head) throws IOException {
        RootEntry first = rootsNear(start, head).stream()
                .filter(root -> root.blocks <= start)
                .reduce(RootEntry.EMPTY, (older, newer) -> newer);
        long needed =
                writes.isEmpty() ? first.blocks : db.blockOf(writes.last()).height() + 1;
        // After the proofs were switched off and on, a later root can have the same entries. It proves more blocks.
        RootEntry second = rootsNear(end, head).stream()
                .filter(root -> root.blocks >= needed)
                .reduce((older, newer) -> newer.entries == older.entries ? newer : older)
                .orElse(null);
        if (second != null) {
            String both = "[" + receiptOrNull(first.sequence, head) + "," + receiptOrNull(second.sequence, head) + "]";
            part.line(json -> {
                json.writeFieldName("roots");
                json.writeRawValue(both);
            });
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

    private void states(Set<byte[]> keys, List<Long> moments, Checkpoint head) throws IOException {
        confirm(head.treeSize()); // An older confirmation could not be proved to continue the checkpoint.
        for (byte[] key : keys) {
            for (long blocks : moments) {
                part.state(StateQuestion.key(table, key).at(blocks), head);
            }
        }
    }

    private StoreException tooLarge(AnswerSelector selected, int states) throws IOException {
        String advice = "narrow the conditions";
        if (question.kind() != EvidenceQuestion.Kind.FIND) {
            Long later =
                    selected.laterStart(layout == null ? bytesMax : EvidenceWriter.BYTES_MAX / layout.count(), states);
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
