package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import io.blockdb.base.JsonWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Evidence that all of a transaction has happened (LEDGER.md, section Bundle). It has no values of clients. An instance
 * has the right form, but {@link BundleVerifier} checks whether it is valid.
 *
 * @param parts the home, and then the other ledgers in the order of the decision
 */
public record Bundle(List<Part> parts) {

    /** Version of the JSON form. */
    public static final int VERSION = 1;

    /**
     * What a transaction has written in one ledger. The arrays are not copied and must not be changed.
     *
     * @param outcome the receipt of its entry in {@code _tx}
     * @param previous leaf data of the entry before its batch, if only that shows where the batch begins; otherwise
     *     null
     * @param entries leaf data of its writes, in order
     * @param path proves that the block contains all these, one after the other
     */
    public record Part(Receipt outcome, byte @Nullable [] previous, List<byte[]> entries, List<Hash> path) {

        /** Copies the lists. */
        public Part {
            entries = List.copyOf(entries);
            path = List.copyOf(path);
        }

        /** The same part with the receipt of its outcome under another checkpoint. */
        public Part withOutcome(Receipt other) {
            return new Part(other, previous, entries, path);
        }

        /** The sequence at which its writes begin. */
        public long firstSequence() {
            return outcome.sequence() - entries.size();
        }

        /**
         * The same part, which also shows the entry before its writes.
         *
         * @param before a valid receipt of that entry
         */
        public Part withPrevious(Receipt before) {
            long size = outcome.blockHeader().entryCount();
            // Each set bit of an index stands for one subtree to the left of it.
            List<Hash> wider = new InclusionProof(before.entryIndex(), size, before.entryPath()).leftSiblings();
            wider.addAll(path.subList(Long.bitCount(before.entryIndex() + 1), path.size()));
            return new Part(outcome, before.entry(), entries, wider);
        }

        /**
         * Builds a part.
         *
         * @param outcome a valid receipt of an entry in {@code _tx}
         * @param block leaf data of all entries of its block
         */
        public static Part of(Receipt outcome, List<byte[]> block) throws MalformedException {
            return of(outcome, block, BundleVerifier.isPlainCommit(outcome));
        }

        /**
         * Builds a part that shows a batch and nothing of the one before it.
         *
         * @param last a valid receipt of the entry that follows its writes
         * @param block leaf data of all entries of its block
         */
        public static Part ofBatch(Receipt last, List<byte[]> block) throws MalformedException {
            return of(last, block, false);
        }

        private static Part of(Receipt outcome, List<byte[]> block, boolean withPrevious) throws MalformedException {
            int end = (int) outcome.entryIndex();
            int first = end;
            while (first > 0 && leaf(block.get(first - 1)).joined()) {
                first--;
            }
            int from = first > 0 && withPrevious ? first - 1 : first;
            RangeProof proof = RangeProof.build(i -> MerkleTree.leafHash(block.get(i)), from, end + 1, block.size());
            return new Part(outcome, from < first ? block.get(from) : null, block.subList(first, end), proof.path());
        }

        static Part read(JsonReader reader) throws MalformedException {
            Receipt outcome = Receipt.read(reader.field('{', "outcome"));
            String previous = reader.field(',', "previous").stringOrNull();
            List<byte[]> entries = new ArrayList<>();
            for (String entry : reader.field(',', "entries").strings()) {
                entries.add(CanonicalBase64.decode(entry, "entries"));
            }
            List<Hash> path = Receipt.hashes(reader.field(',', "path").strings(), "path");
            reader.expect('}');
            return new Part(
                    outcome, previous == null ? null : CanonicalBase64.decode(previous, "previous"), entries, path);
        }

        /** The JSON form: one object without white space. */
        public String toJson() {
            return JsonWriter.toText(this::write);
        }

        /** Writes the JSON form in UTF-8, without holding it in memory. The stream stays open. */
        public void writeJson(OutputStream out) throws IOException {
            JsonWriter.write(out, this::write);
        }

        private void write(JsonWriter json) throws IOException {
            outcome.write(json.raw("{\"outcome\":"));
            json.bytes("previous", previous);
            json.list("entries", entries);
            json.hashes("path", path);
            json.raw("}");
        }
    }

    /** @throws IllegalArgumentException if there is no part */
    public Bundle {
        parts = List.copyOf(parts);
        if (parts.isEmpty()) {
            throw new IllegalArgumentException("a bundle needs at least one part");
        }
    }

    static EntryLeaf leaf(byte[] data) throws MalformedException {
        return EntryLeaf.parse(data, 0, data.length);
    }

    /** Whether JSON begins as a bundle does. No receipt begins so. */
    public static boolean isBundle(byte[] json) {
        try {
            new JsonReader(new String(json, UTF_8)).field('{', "bundle");
            return true;
        } catch (MalformedException e) {
            return false;
        }
    }

    /**
     * Parses the JSON form, strictly: exactly the fields of LEDGER.md, in their order.
     *
     * @param json UTF-8
     * @throws MalformedException if the JSON has another form
     */
    public static Bundle parse(byte[] json) throws MalformedException {
        JsonReader reader = new JsonReader(JsonReader.decode(json));
        Receipt.checkVersion("bundle version", reader.field('{', "bundle").number(), VERSION);
        reader.field(',', "parts").expect('[');
        List<Part> parts = new ArrayList<>();
        do {
            parts.add(Part.read(reader));
        } while (parts.size() < ShardLayout.SHARDS_MAX && reader.accept(','));
        reader.expect(']');
        reader.expect('}');
        reader.end();
        return new Bundle(parts);
    }

    /** The JSON form: one object without white space. */
    public String toJson() {
        return JsonWriter.toText(this::write);
    }

    /** Writes the JSON form in UTF-8, without holding it in memory. The stream stays open. */
    public void writeJson(OutputStream out) throws IOException {
        JsonWriter.write(out, this::write);
    }

    private void write(JsonWriter json) throws IOException {
        json.raw("{\"bundle\":" + VERSION + ",\"parts\":[");
        for (int i = 0; i < parts.size(); i++) {
            parts.get(i).write(json.raw(i == 0 ? "" : ","));
        }
        json.raw("]}");
    }
}
