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
 * Writes one <i>part</i> of an evidence file: the JSON lines that one ledger contributes, ending with a seal. The
 * {@code write} methods produce whole histories, and {@link AnswerWriter} uses the other methods for query results.
 * docs/internals/proof-files.md specifies the format.
 *
 * <p>Threading: not thread-safe. An instance writes one part.
 */
public final class EvidenceWriter {
    /**
     * The maximum combined size of all parts of a file, in bytes. A browser checks that much within seconds, and it
     * fits into a small heap.
     */
    public static final int BYTES_MAX = 16 << 20;

    /**
     * The newest version of the evidence file format. It reports recording gaps, so only this version can get a check
     * mark in the verdict.
     */
    public static final int VERSION = 4;

    /**
     * Format version 2, which allows erasure receipts that withhold the reason. Older checkers reject this version, so
     * it is used instead of version 1 only if a reason has to be withheld.
     */
    private static final int VERSION_WITHOUT_REASONS = 2;

    /**
     * A lower bound on the size in bytes of one revision's line, used to reject an oversized selection before any
     * receipt is built.
     */
    static final int REVISION_BYTES_MIN = 600;

    /**
     * The maximum length in bytes of a value that is written as readable text. A longer value stays in base64, because
     * JSON escapes could make it six times as long.
     */
    private static final int TEXT_BYTES_MAX = 64 << 10;

    private final Replica replica;
    private final BlockDb db;
    private final Cosigners cosigners;
    private final EvidenceSelection selection;
    private final EvidenceRights rights;
    private final int bytesMax;
    private final EvidenceLineBuffer lines;
    private final Set<String> authors = new TreeSet<>();

    /**
     * Maps each checkpoint in which this member confirms a table root to the same checkpoint with the other members'
     * signatures. Many state proofs share such a checkpoint, so the other members sign each only once.
     */
    private final Map<Checkpoint, Checkpoint> confirmations = new HashMap<>();

    private final Queue<StatePage> states = new ArrayDeque<>();
    private long stateBytes;

    private record StatePage(String json, long treeSize) {}

    /** Obtains the signatures of the other members of a cluster. */
    @FunctionalInterface
    public interface Cosigners {
        /** Adds no signatures, for a standalone database. */
        Cosigners NONE = own -> own;

        /** Returns this member's checkpoint with the other members' signatures added. */
        Checkpoint cosigned(Checkpoint own) throws IOException;
    }

    /**
     * Prepares to write the part of one ledger.
     *
     * @param bytesMax the part's size limit in bytes: what earlier parts have left of {@link #BYTES_MAX}
     */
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
     * Writes and returns a part with whole histories, in format version 1 or 2.
     *
     * @param head the part's checkpoint; the part shows the state after its blocks
     * @param anchors the checkpoints that the anchors had accepted before {@code head} was signed
     * @param page the {@link EvidencePage#hash()} of the page that will contain the part
     * @param made when the creation of the file began, in microseconds since the Unix epoch. It also distinguishes this
     *     file's parts from those of other files
     * @param complete whether to add the proof of completeness if the table has state proofs. That proof discloses keys
     *     of other records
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
     * Writes and returns a part with whole histories, in format version 4. This may append totals to the ledger.
     *
     * @param checkpoints returns a signed checkpoint of the ledger's current state. It is called after the state proofs
     *     are made, so that the checkpoint covers their roots
     * @param recording the source and recording gaps of the table since its beginning, across all shards
     * @param admin whether the caller is an administrator, who may raise the feature version for totals and has no rate
     *     limit on them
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
        // The table has no entries after its root. If this part ends at the root, the block headers in its bounds line
        // give the time of the last proved block.
        long known = root == null ? end : Math.min(end, root.blocks());
        // The file is only as recent as the ledger that ends earliest. So with several ledgers, even an idle shard must
        // prove that it has reached the present.
        long time = !selection.oneKey() && db.shard().layout() != null ? made : Math.min(made, recording.loaded());
        boolean totals = !reaches(known, time) && db.engine().totals().record(selection.table(), end, end, admin);
        if (!totals && known < end) {
            // The ledger has grown since the table's root. Record totals for the later blocks, or the file would look
            // as if it came from an old copy of the database.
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

    /**
     * Returns whether a part that covers the blocks before height {@code end} would have a {@link Coverage#reach} of at
     * least {@code time}, in microseconds since the Unix epoch.
     */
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
     * Ensures that the table has a written and confirmed root for the given block count, and returns that root.
     * Requesting any state proof has that effect, so this method requests a small prefix proof, which every shard can
     * serve.
     *
     * @return null if the root is missing and the ledger is not writable, as in a snapshot backup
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

    /**
     * Adds a line with the receipts of two table roots or two {@code _totals} entries, given by their sequences.
     * {@link ReceiptPair} reads that line. A negative sequence is written as null.
     */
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

    /** Appends the queued state proofs, the anchored checkpoints and the seal, and returns the finished part. */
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
        Hash contents = lines.hash();
        Checkpoint seal = db.seal(head, contents);
        assert seal.isSealOf(head, contents) : "the seal does not cover the part's lines and checkpoint";
        lines.add(json -> json.writeStringField("seal", seal.note()));
        return lines.bytes();
    }

    /**
     * Adds the part's first line.
     *
     * @param selectionFields writes the fields that describe the selection or query, between the table and the shard
     */
    void beginning(int version, Checkpoint head, Hash page, long made, EvidenceLineBuffer.Fields selectionFields)
            throws IOException {
        ShardLayout layout = db.shard().layout();
        lines.add(json -> {
            json.writeNumberField("evidence", version);
            json.writeStringField("table", selection.table().toString());
            selectionFields.write(json);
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
     * Adds the line of one revision, with its receipt and any erasure. A key or value in valid UTF-8 is written as
     * text, so that the file can be read and searched without a special program.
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

    /** Decodes UTF-8, or returns null if the bytes are not valid UTF-8. */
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

    /**
     * Creates and queues all pages of a state proof, without values. {@link #end} appends the pages, each with a
     * consistency proof between the page's checkpoint and the checkpoint of this part of the file.
     */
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
