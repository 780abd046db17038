package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks a proof export line by line. A proof export is a whole ledger in one file: every header, entry and value, and
 * the checkpoint that commits to them (docs/internals/proof-export.md). The check needs only the verifier keys. Its
 * memory use grows only with the number of missing values.
 *
 * <p>The checker recomputes every leaf hash, entries root and block hash, and the root of the ledger tree. If all
 * checks pass, the signers vouch for exactly these entries in this order, with none left out.
 *
 * <p>Threading: not thread-safe.
 */
public final class ProofExportChecker {
    /** The format name that the first line of a proof export contains. */
    public static final String FORMAT = "blockdb-proof-export";

    /** The version of the proof export format that this class reads. */
    public static final int VERSION = 1;

    private static final String KEYS = "_keys";
    private static final String ERASURES = "_erasures";

    private enum State {
        BEGIN,
        BLOCK_OR_KEYS,
        ENTRIES,
        CHECKPOINT,
        END
    }

    private static final int PAGE = 4096;
    private static final int SEQUENCES_SHOWN = 10;

    /**
     * The keys of several ledgers. The export's first line names its ledger, and thereby selects {@link #trusted} from
     * these keys. Null if the caller supplied the verifier of a single ledger.
     */
    private final @Nullable Keyring keyring;

    private CheckpointVerifier trusted;
    private final MerkleTree tree = new MerkleTree();
    private final Set<String> keysOfLedger = new HashSet<>();

    /**
     * The sequences of the entries whose value is missing and for which no erasure has been read yet. A sparse bitmap,
     * keyed by sequence divided by {@link #PAGE}.
     */
    private final NavigableMap<Long, BitSet> withoutValue = new TreeMap<>();

    private State state = State.BEGIN;
    private long line;
    private @Nullable Origin origin;
    private long blocksStated;
    private long entriesStated;
    private @Nullable BlockHeader header;
    private Hash previousHash = Hash.ZERO;
    private byte[] leafHashes = {};
    private int entriesSeen;
    private long entries;
    private long values;
    private long erased;
    private long deletes;
    private @Nullable Checkpoint checkpoint;

    /**
     * Creates a checker for the export of one ledger.
     *
     * @param trusted verifies the signatures of the export's checkpoint
     */
    public ProofExportChecker(CheckpointVerifier trusted) {
        this.keyring = null;
        this.trusted = trusted;
    }

    /**
     * Creates a checker that selects the keys by the ledger that the export's first line names.
     *
     * @param keyring the signers of the export's ledger, and optionally of other shards
     */
    public ProofExportChecker(Keyring keyring) {
        this.keyring = keyring;
        this.trusted = keyring.first();
    }

    /**
     * What a complete and valid proof export proves.
     *
     * @param checkpoint the verified checkpoint
     * @param blocks number of blocks in the file, which are all blocks that the checkpoint covers
     * @param entries number of entries
     * @param values number of entries whose values are in the file and verified
     * @param deletes number of deletes
     * @param erased number of entries whose values are missing and recorded in {@code _erasures}
     */
    public record Result(Checkpoint checkpoint, long blocks, long entries, long values, long deletes, long erased) {
        /**
         * Returns the number of entries whose values are never exported: those of {@code _credentials} and
         * {@code _parts}.
         */
        public long withheld() {
            return entries - values - deletes - erased;
        }
    }

    /**
     * Checks the next line of the export.
     *
     * @param json the line in UTF-8, without its line feed
     * @throws ProofException if the line is not valid; the reason begins with the line number. Its cause is a
     *     {@link MalformedException} if the line cannot be parsed
     */
    public void line(byte[] json) throws ProofException {
        line++;
        try {
            JsonReader in = JsonReader.of(json);
            switch (state) {
                case BEGIN -> begin(in);
                case BLOCK_OR_KEYS -> blockOrKeys(in);
                case ENTRIES -> entry(in);
                case CHECKPOINT -> checkpoint(in);
                case END -> throw rejection(ProofException.Step.FORM, "unexpected line after the checkpoint");
            }
        } catch (MalformedException e) {
            ProofException unreadable = rejection(ProofException.Step.FORM, e.getMessage());
            unreadable.initCause(e);
            throw unreadable;
        }
    }

    /** Returns the number of blocks checked so far, for progress reports. */
    public long blocks() {
        return tree.size();
    }

    /** Returns the number of blocks that the export's first line announces, or 0 before that line is read. */
    public long blocksStated() {
        return blocksStated;
    }

    /**
     * Completes the check after the last line, and returns what the export proves.
     *
     * @throws ProofException if the export is incomplete
     */
    public Result finish() throws ProofException {
        Checkpoint verified = checkpoint;
        if (state != State.END || verified == null) {
            throw rejection(ProofException.Step.FORM, "the file ends here, so it is incomplete");
        }
        return new Result(verified, tree.size(), entries, values, deletes, erased);
    }

    private ProofException rejection(ProofException.Step step, @Nullable String reason) {
        return new ProofException(step, "line " + line + ": " + reason);
    }

    private void field(JsonReader in, boolean first, String name) throws MalformedException, ProofException {
        in.expect(first ? '{' : ',');
        String found = in.string();
        if (!found.equals(name)) {
            String problem = "expected field '" + name + "', found '" + found + "'";
            if (first && state != State.BEGIN) {
                throw rejection(ProofException.Step.FORM, problem); // a line was dropped, added or moved
            }
            throw new MalformedException(problem);
        }
        in.expect(':');
    }

    private static void end(JsonReader in) throws MalformedException {
        in.expect('}');
        in.end();
    }

    private void begin(JsonReader in) throws MalformedException, ProofException {
        field(in, true, "format");
        String format = in.string();
        if (!format.equals(FORMAT)) {
            throw new MalformedException("the format is '" + format + "', not " + FORMAT);
        }
        field(in, false, "version");
        long version = in.number();
        if (version != VERSION) {
            throw new MalformedException("version " + version
                    + " of the format is unknown to this verifier, which reads " + VERSION + "; use a newer one");
        }
        field(in, false, "origin");
        Origin stated = Origin.parse(in.string());
        field(in, false, "blocks");
        blocksStated = in.number();
        field(in, false, "entries");
        entriesStated = in.number();
        end(in);
        if (keyring != null && keyring.ledgers().contains(stated.ledgerId())) {
            trusted = keyring.of(stated.ledgerId());
        }
        if (!stated.equals(trusted.origin())) {
            throw rejection(
                    ProofException.Step.CHECKPOINT,
                    "the export belongs to ledger '" + stated + "', the verifier keys to '" + trusted.origin() + "'");
        }
        origin = stated;
        state = State.BLOCK_OR_KEYS;
    }

    private void blockOrKeys(JsonReader in) throws MalformedException, ProofException {
        if (tree.size() == blocksStated) {
            keys(in);
            return;
        }
        field(in, true, "header");
        byte[] bytes = in.bytes("header");
        end(in);
        BlockHeader next;
        try {
            next = BlockHeader.parse(bytes, 0, bytes.length);
        } catch (MalformedException e) {
            throw rejection(ProofException.Step.HEADER, e.getMessage());
        }
        checkFollows(next);
        header = next;
        previousHash = MerkleTree.leafHash(bytes);
        leafHashes = new byte[0];
        entriesSeen = 0;
        state = State.ENTRIES;
    }

    private void checkFollows(BlockHeader next) throws ProofException {
        BlockHeader before = header;
        Origin stated = origin;
        String problem = null;
        if (stated == null || !next.ledgerId().equals(stated.ledgerId())) {
            problem = "the block belongs to ledger " + next.ledgerId();
        } else if (next.height() != tree.size()) {
            problem = "expected the block of height " + tree.size() + ", found " + next.height();
        } else if (next.firstSequence() != entries) {
            problem = "expected first sequence " + entries + ", found " + next.firstSequence();
        } else if (!next.previousHash().equals(previousHash)) {
            problem = "block " + next.height() + " does not follow the previous one: expected previous hash "
                    + previousHash + ", found " + next.previousHash();
        } else if (before != null && next.timestamp() < before.timestamp()) {
            problem = "timestamp " + next.timestamp() + " is before the previous block's " + before.timestamp();
        } else if (next.entryCount() > Integer.MAX_VALUE / Hash.LENGTH) {
            problem = next.entryCount() + " entries are more than a block can have";
        }
        if (problem != null) {
            throw rejection(ProofException.Step.HEADER, problem);
        }
    }

    private void entry(JsonReader in) throws MalformedException, ProofException {
        BlockHeader block = header;
        if (block == null) {
            throw new IllegalStateException("an entry without a block");
        }
        field(in, true, "entry");
        byte[] bytes = in.bytes("entry");
        field(in, false, "value");
        byte[] value = in.bytesOrNull("value");
        field(in, false, "salt");
        byte[] salt = in.bytesOrNull("salt");
        end(in);
        EntryLeaf leaf;
        try {
            leaf = EntryLeaf.parse(bytes, 0, bytes.length);
        } catch (MalformedException e) {
            throw rejection(ProofException.Step.ENTRY, e.getMessage());
        }
        boolean last = entriesSeen + 1 == block.entryCount();
        if (last && leaf.joined()) {
            throw rejection(ProofException.Step.ENTRY, "the last entry of a block is joined to a following entry");
        }
        if (block.height() == 0 && !leaf.table().isSystem()) {
            throw rejection(ProofException.Step.ENTRY, "block 0 holds an entry of table '" + leaf.table() + "'");
        }
        checkValue(leaf, value, salt);
        recordSystemEntry(leaf, value);
        if (leafHashes.length < (entriesSeen + 1) * Hash.LENGTH) {
            leafHashes = Arrays.copyOf(leafHashes, Math.max(32 * Hash.LENGTH, 2 * leafHashes.length));
        }
        MerkleTree.leafHash(bytes, 0, bytes.length, leafHashes, entriesSeen * Hash.LENGTH);
        entriesSeen++;
        entries++;
        if (last) {
            endBlock(block);
        }
    }

    private void checkValue(EntryLeaf leaf, byte @Nullable [] value, byte @Nullable [] salt) throws ProofException {
        String problem = null;
        if ((value == null) != (salt == null)) {
            problem = "value and salt must both be present or both be absent";
        } else if (leaf.kind() == EntryLeaf.KIND_DELETE) {
            problem = value == null ? null : "a delete has no value";
            deletes++;
        } else if (value == null || salt == null) {
            if (leaf.saltLength() == 0 && !leaf.table().isWithheld()) {
                problem = "the value is missing, and without a salt it cannot have been erased";
            }
            if (!leaf.table().isWithheld()) {
                withoutValue
                        .computeIfAbsent(entries / PAGE, page -> new BitSet())
                        .set((int) (entries % PAGE));
            }
        } else if (salt.length != leaf.saltLength() || value.length != leaf.valueLength()) {
            problem = "value and salt have " + value.length + " and " + salt.length + " bytes, the entry says "
                    + leaf.valueLength() + " and " + leaf.saltLength();
        } else if (!leaf.digestMatches(salt, value)) {
            problem = "the value of sequence " + entries + " does not match the digest in the entry";
        } else {
            values++;
        }
        if (problem != null) {
            throw rejection(ProofException.Step.VALUE, problem);
        }
    }

    /** Records the entry if it is a signing key or an erasure, for the checks at the end of the export. */
    private void recordSystemEntry(EntryLeaf leaf, byte @Nullable [] value) {
        TableName table = leaf.table();
        if (!table.isSystem() || leaf.kind() != EntryLeaf.KIND_PUT) {
            return;
        }
        if (table.toString().equals(ERASURES) && leaf.key().length == Long.BYTES) {
            if (markErased(ByteBuffer.wrap(leaf.key()).getLong())) {
                erased++;
            }
        } else if (table.toString().equals(KEYS) && value != null) {
            keysOfLedger.add(new String(leaf.key(), StandardCharsets.UTF_8));
        }
    }

    /**
     * Marks the missing value at a sequence as explained by an erasure. Returns false if that value was not missing.
     */
    private boolean markErased(long sequence) {
        BitSet page = sequence < 0 ? null : withoutValue.get(sequence / PAGE);
        if (page == null || !page.get((int) (sequence % PAGE))) {
            return false;
        }
        page.clear((int) (sequence % PAGE));
        if (page.isEmpty()) {
            withoutValue.remove(sequence / PAGE);
        }
        return true;
    }

    private void endBlock(BlockHeader block) throws ProofException {
        Hash root = MerkleTree.root(leafHashes, entriesSeen);
        if (!root.equals(block.entriesRoot())) {
            throw rejection(
                    ProofException.Step.ENTRY_PATH,
                    "the root over the entries of block " + block.height() + " is " + root + ", its header says "
                            + block.entriesRoot());
        }
        tree.append(previousHash);
        state = State.BLOCK_OR_KEYS;
    }

    /**
     * Checks the export's line of public keys, which is meant for human readers and must match the keys in the ledger.
     * Also checks the total entry count, and that every missing value was erased.
     */
    private void keys(JsonReader in) throws MalformedException, ProofException {
        field(in, true, "keys");
        List<String> listed = in.strings();
        end(in);
        Set<String> ids = new HashSet<>();
        for (String text : listed) {
            VerifierKey key = VerifierKey.parse(text);
            if (!key.origin().equals(origin) || !ids.add(key.keyId())) {
                throw rejection(
                        ProofException.Step.FORM,
                        "key " + key.keyId() + " belongs to another ledger, or is listed twice");
            }
        }
        if (!ids.equals(keysOfLedger)) {
            throw rejection(
                    ProofException.Step.FORM,
                    "the listed keys are " + new TreeSet<>(ids) + ", those of the ledger are "
                            + new TreeSet<>(keysOfLedger));
        }
        if (entries != entriesStated) {
            throw rejection(
                    ProofException.Step.FORM,
                    "the file holds " + entries + " entries, its first line says " + entriesStated);
        }
        if (!withoutValue.isEmpty()) {
            List<Long> some = withoutValue.entrySet().stream()
                    .flatMap(page -> page.getValue().stream().mapToObj(bit -> page.getKey() * PAGE + bit))
                    .limit(SEQUENCES_SHOWN + 1)
                    .toList();
            throw rejection(
                    ProofException.Step.VALUE,
                    "values are missing, but no entry erases them: sequences "
                            + (some.size() > SEQUENCES_SHOWN ? some.subList(0, SEQUENCES_SHOWN) + " and more" : some));
        }
        state = State.CHECKPOINT;
    }

    private void checkpoint(JsonReader in) throws MalformedException, ProofException {
        field(in, true, "checkpoint");
        Checkpoint parsed = Checkpoint.parse(in.string());
        end(in);
        try {
            trusted.verify(parsed);
        } catch (ProofException e) {
            throw rejection(e.step(), e.reason());
        }
        if (parsed.treeSize() != tree.size() || !parsed.root().equals(tree.root())) {
            throw rejection(
                    ProofException.Step.BLOCK_PATH,
                    "according to the checkpoint the root of " + parsed.treeSize() + " blocks is " + parsed.root()
                            + ", but the root of the " + tree.size() + " blocks in the file is " + tree.root());
        }
        checkpoint = parsed;
        state = State.END;
    }
}
