package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.anchors.EndorsedNotes;
import io.blockdb.base.Hash;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.ProvedTables;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.Snapshot;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateRoot;
import io.blockdb.service.Entry;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.Recording;
import io.blockdb.service.Replica;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Writes what one ledger contributes to an evidence file: its <i>part</i>. docs/internals/proof-files.md has the
 * format.
 *
 * <p>Threading: one thread. An instance writes one part.
 */
public final class EvidenceWriter {
    /** The most bytes of all parts of a file. A browser checks that much within seconds, and a small heap holds it. */
    public static final int BYTES_MAX = 16 << 20;

    /** The newest version of the format. It tells of breaks, and only it can get a tick. */
    public static final int VERSION = 4;

    /** Version 2 adds erasures without their reasons. Older checkers refuse it, so a part has it only if it must. */
    private static final int VERSION_WITHOUT_REASONS = 2;

    /** No line of a revision is shorter. */
    static final int REVISION_BYTES_MIN = 600;

    /** A longer value stays in base64, because escapes could make it six times as long. */
    private static final int TEXT_BYTES_MAX = 64 << 10;

    private final Replica replica;
    private final BlockDb db;
    private final Cosigners cosigners;
    private final EvidenceSelection selection;
    private final EvidenceRights rights;
    private final int bytesMax;
    private final EvidenceLineBuffer lines;
    private final Set<String> authors = new TreeSet<>();

    /** Many proofs of state have the same confirmation, so the other members sign each only once. */
    private final Map<Checkpoint, Checkpoint> confirmations = new HashMap<>();

    private final Queue<StatePage> states = new ArrayDeque<>();
    private long stateBytes;

    private record StatePage(String json, long treeSize) {}

    /** The other members of a cluster. */
    @FunctionalInterface
    public interface Cosigners {
        /** Those of a database that is alone. */
        Cosigners NONE = own -> own;

        /** Adds their signatures to a checkpoint. */
        Checkpoint cosigned(Checkpoint own) throws IOException;
    }

    /** @param bytesMax what is left of {@link #BYTES_MAX} */
    public EvidenceWriter(
            Replica replica, Cosigners cosigners, EvidenceSelection selection, EvidenceRights rights, int bytesMax)
            throws IOException {
        this.replica = replica;
        this.db = replica.database();
        this.cosigners = cosigners;
        this.selection = selection;
        this.rights = rights;
        this.bytesMax = bytesMax;
        this.lines = new EvidenceLineBuffer(bytesMax);
    }

    /**
     * Returns the part in version 1 or 2.
     *
     * @param head the part shows the state after the blocks of this checkpoint
     * @param anchors what the anchors had accepted before that was signed
     * @param page the {@link EvidencePage#hash} of the page that will contain the part
     * @param made when the file was begun, in microseconds. It tells its parts from those of other files
     * @param complete whether a proved table gets the proof that nothing is missing, which shows keys of other records
     * @throws StoreException if the part is too large, or an anchor contradicts the ledger
     */
    public byte[] write(Checkpoint head, List<AnchoredCheckpoint> anchors, Hash page, long made, boolean complete)
            throws IOException {
        Snapshot state = db.snapshotAt(head.treeSize() - 1);
        SortedMap<Long, byte[]> selected = keysBySequence(state);
        boolean hidesReasons = false;
        for (long sequence : rights.audits() ? List.<Long>of() : selected.keySet()) {
            hidesReasons |= state.newestSequence(SystemTables.ERASURES, erasureKey(sequence)) >= 0;
        }
        beginning(hidesReasons ? VERSION_WITHOUT_REASONS : 1, head, page, made, this::writeSelection);
        revisions(selected, head);
        names();
        if (complete && state.isProved(selection.table()) && confirmRoot(head.treeSize()) != null) {
            proveState(selection.question(head.treeSize()));
        }
        return end(head, anchors);
    }

    /**
     * Returns the part in version 4. That may add totals to the ledger.
     *
     * @param checkpoints signs the ledger as it is. It is called after the proofs of state, so that it covers their
     *     roots
     * @param recording that of the table from its beginning, in all shards
     * @param admin whether the caller may raise the level for totals
     */
    public byte[] write(
            Task<Checkpoint> checkpoints,
            List<AnchoredCheckpoint> anchors,
            Hash page,
            long made,
            boolean complete,
            Recording recording,
            boolean admin)
            throws IOException {
        Snapshot state = db.snapshot();
        SortedMap<Long, byte[]> selected = keysBySequence(state);
        long end = state.height() + 1;
        StateRoot root = complete && state.isProved(selection.table()) ? confirmRoot(end) : null;
        // The table has no entry after its root. If the part ends there, its bounds date the last proved block.
        long known = root == null ? end : Math.min(end, root.blocks());
        // The file has the date of its oldest part. So an idle shard must show that it has reached the present.
        long time = !selection.oneKey() && db.shard().layout() != null ? made : Math.min(made, recording.loaded());
        boolean totals = !reaches(known, time) && db.engine().totals().record(selection.table(), end, end, admin);
        if (!totals && known < end) {
            // The ledger has gone on since the root. Without later totals, the file would look like one from an old
            // copy.
            end = db.engine().totals().recordIdle(selection.table(), known, end, admin);
            totals = end > known;
        }
        if (root != null) {
            proveState(selection.question(end));
        }
        Checkpoint head = checkpoints.run();
        beginning(VERSION, head, page, made, this::writeSelection);
        bounds(1, end, head);
        line(json -> RecordingLine.write(recording, json));
        revisions(selected, head);
        names();
        if (totals && root != null) {
            receipts("totals", -1, db.engine().totals().sequence(selection.table(), end), head);
        }
        return end(head, anchors);
    }

    /** Whether a part that ends before a block has a {@link Coverage#reach} of at least some time. */
    boolean reaches(long end, long time) throws IOException {
        return db.block(end - 1).timestamp() >= time
                || (end <= db.snapshot().height() && db.block(end).timestamp() > time);
    }

    private SortedMap<Long, byte[]> keysBySequence(Snapshot state) throws IOException {
        SortedMap<Long, byte[]> keys = new TreeMap<>();
        AtomicLong bytes = new AtomicLong();
        state.forEachRevision(selection.table(), selection.range(), (key, sequence) -> {
            keys.put(sequence, key);
            return bytes.addAndGet((long) REVISION_BYTES_MIN + key.length) <= bytesMax;
        });
        if (bytes.get() > bytesMax) {
            throw EvidenceLineBuffer.tooLarge();
        }
        return keys;
    }

    private void writeSelection(JsonGenerator json) throws IOException {
        json.writeStringField("kind", selection.oneKey() ? "key" : "prefix");
        json.writeStringField("key", base64(selection.key()));
    }

    /**
     * Makes sure that the table's root for some blocks is written and confirmed.
     * Any proof does that, and each shard proves a prefix.
     *
     * @return null if the root is missing, and the ledger takes none, as in a backup copy
     */
    @Nullable
    StateRoot confirmRoot(long blocks) throws IOException {
        try {
            StateProof any = db.provedTables()
                    .prove(StateQuestion.prefix(selection.table(), new byte[1]).at(blocks), 1);
            return StateRoot.parse(Objects.requireNonNull(any.receipt().value()));
        } catch (ReadOnlyException e) {
            return null;
        } catch (MalformedException e) {
            throw new IllegalStateException("a root that was just confirmed cannot be parsed", e);
        }
    }

    void bounds(long start, long end, Checkpoint head) throws IOException {
        line(json -> {
            json.writeNumberField("start", start);
            json.writeNumberField("end", end);
            json.writeArrayFieldStart("headers");
            for (long height : Bounds.headerHeights(start, end, head)) {
                Receipt any = db.receipt(db.block(height).firstSequence(), head);
                json.writeStartObject();
                json.writeStringField("header", base64(any.header()));
                hashes(json, "block_path", any.blockPath());
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeFieldName("layout");
            json.writeRawValue(receiptOrNull(
                    db.snapshot().newestSequence(ShardLayout.TABLE, ShardLayout.KEY.getBytes(UTF_8)), head));
        });
    }

    /** Adds the line that {@link ReceiptPair} reads. */
    void receipts(String field, long older, long newer, Checkpoint head) throws IOException {
        line(json -> {
            json.writeFieldName(field);
            json.writeRawValue("[" + receiptOrNull(older, head) + "," + receiptOrNull(newer, head) + "]");
        });
    }

    private String receiptOrNull(long sequence, Checkpoint head) throws IOException {
        return sequence < 0 ? "null" : db.receipt(sequence, head).toJson();
    }

    void revisions(SortedMap<Long, byte[]> keysBySequence, Checkpoint head) throws IOException {
        Snapshot state = db.snapshotAt(head.treeSize() - 1);
        for (Map.Entry<Long, byte[]> entry : keysBySequence.entrySet()) {
            revision(db.engine().receipt(selection.table(), entry.getValue(), entry.getKey(), head), state, head);
        }
    }

    void line(EvidenceLineBuffer.Fields fields) throws IOException {
        lines.add(fields);
    }

    /** Adds the proofs of state, the anchors and the seal, and returns the part. */
    byte[] end(Checkpoint head, List<AnchoredCheckpoint> anchors) throws IOException {
        for (StatePage page; (page = states.poll()) != null; ) {
            lines.add(page.json);
            long older = Math.min(head.treeSize(), page.treeSize);
            long newer = Math.max(head.treeSize(), page.treeSize);
            lines.add(new GrowthProof(db.consistency(older, newer), null).toJson());
        }
        for (AnchoredCheckpoint anchored : anchors) {
            anchor(anchored, head);
        }
        String seal = db.seal(head, lines.hash()).note();
        lines.add(json -> json.writeStringField("seal", seal));
        return lines.bytes();
    }

    /** @param asked writes the fields between the table and the shard */
    void beginning(int version, Checkpoint head, Hash page, long made, EvidenceLineBuffer.Fields asked)
            throws IOException {
        ShardLayout layout = db.shard().layout();
        lines.add(json -> {
            json.writeNumberField("evidence", version);
            json.writeStringField("table", selection.table().toString());
            asked.write(json);
            json.writeNumberField(
                    "shard", layout == null ? 0 : layout.shardOf(head.origin().ledgerId()));
            json.writeNumberField("shards", layout == null ? 1 : layout.count());
            json.writeStringField("values", rights.values() ? "shown" : "withheld");
            json.writeNumberField("made", made);
            json.writeStringField("page", page.toString());
            json.writeArrayFieldStart("keys");
            for (LedgerKey key : db.keys()) {
                json.writeString(key.key().toString());
            }
            json.writeEndArray();
            json.writeStringField("checkpoint", head.note());
        });
    }

    /**
     * Key and value are written as text where they are text, so that the file can be read and searched without a
     * program.
     */
    private void revision(Receipt whole, Snapshot state, Checkpoint head) throws IOException {
        Receipt receipt = rights.values() ? whole : whole.withheld();
        byte[] value = receipt.value();
        byte[] salt = receipt.salt();
        String text = value == null || value.length > TEXT_BYTES_MAX ? null : textOf(value);
        long erasedBy = whole.value() == null
                ? state.newestSequence(SystemTables.ERASURES, erasureKey(receipt.sequence()))
                : -1;
        Receipt erasure = erasedBy < 0 ? null : db.receipt(erasedBy, head);
        authors.add(authorOf(receipt));
        if (erasure != null) {
            authors.add(authorOf(erasure));
        }
        lines.add(json -> {
            json.writeStringField("record", textOf(receipt.key()));
            json.writeStringField("text", text);
            json.writeStringField("salt", text == null || salt == null ? null : base64(salt));
            json.writeFieldName("receipt");
            json.writeRawValue((text == null ? receipt : receipt.withheld()).toJson());
            json.writeFieldName("erasure");
            json.writeRawValue(erasure == null ? "null" : (rights.audits() ? erasure : erasure.withheld()).toJson());
        });
    }

    static byte[] erasureKey(long sequence) {
        return ByteBuffer.allocate(Long.BYTES).putLong(sequence).array();
    }

    private static String authorOf(Receipt receipt) throws IOException {
        try {
            return EntryLeaf.parse(receipt.entry(), 0, receipt.entry().length).author();
        } catch (MalformedException e) {
            throw new IOException("entry " + receipt.sequence() + " is invalid: " + e.getMessage(), e);
        }
    }

    /** The text of UTF-8, or null if the bytes are none. */
    private static @Nullable String textOf(byte[] bytes) {
        String text = new String(bytes, UTF_8);
        return Arrays.equals(text.getBytes(UTF_8), bytes) ? text : null;
    }

    void names() throws IOException {
        for (String id : authors) {
            String name = rights.mayName(id) ? Entry.Author.of(id, replica).name() : null;
            if (name != null) {
                lines.add(json -> {
                    json.writeStringField("author", id);
                    json.writeStringField("name", name);
                });
            }
        }
    }

    /** Makes the pages of a proof of state. {@link #end} adds them, each with the proof that links it to the head. */
    void proveState(StateQuestion first) throws IOException {
        for (StateQuestion question = first; question != null; ) {
            StateProof page = db.provedTables().prove(question, ProvedTables.LIMIT_MAX);
            Checkpoint own = checkpointOf(page.receipt());
            Checkpoint confirmed = confirmations.get(own);
            if (confirmed == null) {
                confirmed = cosigners.cosigned(own);
                confirmations.put(own, confirmed);
            }
            byte[] next = page.next();
            String json = new StateProof(
                            db.receipt(page.receipt().sequence(), confirmed), next, page.runs(), page.entries())
                    .withheld()
                    .toJson();
            stateBytes += json.length();
            if (stateBytes > bytesMax) {
                throw EvidenceLineBuffer.tooLarge();
            }
            states.add(new StatePage(json, confirmed.treeSize()));
            question = next == null ? null : question.from(next);
        }
    }

    private static Checkpoint checkpointOf(Receipt receipt) {
        try {
            return Checkpoint.parse(receipt.checkpoint());
        } catch (MalformedException e) {
            throw new IllegalStateException("a checkpoint that was just signed cannot be parsed", e);
        }
    }

    private void anchor(AnchoredCheckpoint anchored, Checkpoint head) throws IOException {
        if (anchored.size() > head.treeSize()
                || !db.engine()
                        .rootAt(anchored.size())
                        .equals(anchored.checkpoint().root())) {
            throw new StoreException(
                    ErrorCode.CONFLICT,
                    "the anchors have a checkpoint of " + anchored.size()
                            + " blocks that this ledger does not continue: run 'blockdb-cli audit'");
        }
        String note = EndorsedNotes.whole(anchored).note();
        List<Hash> path = db.consistency(anchored.size(), head.treeSize()).path();
        lines.add(json -> {
            json.writeStringField("anchor", note);
            hashes(json, "proof", path);
            acceptances(json, anchored);
        });
    }

    private static void hashes(JsonGenerator json, String field, List<Hash> path) throws IOException {
        json.writeArrayFieldStart(field);
        for (Hash hash : path) {
            json.writeString(base64(hash.toBytes()));
        }
        json.writeEndArray();
    }

    private static void acceptances(JsonGenerator json, AnchoredCheckpoint anchored) throws IOException {
        json.writeArrayFieldStart("accepted");
        for (AnchorAcceptance each : anchored.acceptances()) {
            json.writeStartObject();
            json.writeStringField("name", each.anchor());
            json.writeNumberField("time", each.time());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }
}
