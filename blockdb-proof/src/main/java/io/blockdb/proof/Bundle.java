package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.JsonWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A proof that a transaction was committed and wrote exactly the listed entries (LEDGER.md, section Bundle). It
 * contains the digests of the written values, but not the values. An instance is only well-formed; use
 * {@link BundleVerifier} to check that it is valid.
 *
 * @param parts one part for each ledger of the transaction: first the home ledger, which stores the commit record, and
 *     then the others in the order in which that record lists them
 */
public record Bundle(List<Part> parts) {

    /** The version of the bundle's JSON format. */
    public static final int VERSION = 1;

    /**
     * The entries that a transaction wrote in one ledger, with their inclusion proof. The arrays are not copied and
     * must not be changed.
     *
     * @param outcome the receipt of the transaction's entry in {@code _tx}, which directly follows the writes
     * @param previous leaf data of the entry before the writes, if it is needed to prove where their batch begins;
     *     otherwise null
     * @param entries leaf data of the writes, in ledger order
     * @param path the Merkle range proof that {@code previous}, the entries and the outcome are adjacent in their block
     */
    public record Part(Receipt outcome, byte @Nullable [] previous, List<byte[]> entries, List<Hash> path) {

        /** Creates a part with immutable copies of the lists. */
        public Part {
            entries = List.copyOf(entries);
            path = List.copyOf(path);
        }

        /**
         * Returns a copy of this part with another receipt of the same outcome, such as one under a newer checkpoint.
         */
        public Part withOutcome(Receipt other) {
            return new Part(other, previous, entries, path);
        }

        /** Returns the sequence of the part's first write, or of the outcome if there are no writes. */
        public long firstSequence() {
            return outcome.sequence() - entries.size();
        }

        /**
         * Returns a copy of this part that also proves the entry directly before the transaction's writes. That entry
         * shows where the batch of those writes begins.
         *
         * @param before a valid receipt of that preceding entry, which must be in the same block
         */
        public Part withPrevious(Receipt before) {
            long size = outcome.blockHeader().entryCount();
            // Replace the hashes to the left of the range. There is one such hash for each set bit of the range's first
            // index.
            List<Hash> wider = new InclusionProof(before.entryIndex(), size, before.entryPath()).leftSiblings();
            wider.addAll(path.subList(Long.bitCount(before.entryIndex() + 1), path.size()));
            return new Part(outcome, before.entry(), entries, wider);
        }

        /**
         * Builds the part for a transaction's outcome from the block that contains the outcome. For a plain commit (see
         * {@link BundleVerifier#isPlainCommit}), the part also includes the block's entry before the writes, if there
         * is one.
         *
         * @param outcome a valid receipt of an entry in {@code _tx}
         * @param block leaf data of all entries of the outcome's block
         */
        public static Part of(Receipt outcome, List<byte[]> block) throws MalformedException {
            return of(outcome, block, BundleVerifier.isPlainCommit(outcome));
        }

        /**
         * Builds the part for one batch, without disclosing any entry of the preceding batch.
         *
         * @param last a valid receipt of the batch's last entry, which follows the writes
         * @param block leaf data of all entries of that entry's block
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
            byte[] previous = reader.field(',', "previous").bytesOrNull("previous");
            List<byte[]> entries = reader.field(',', "entries").list(each -> each.bytes("entries"));
            List<Hash> path = reader.field(',', "path").hashes("path");
            reader.expect('}');
            return new Part(outcome, previous, entries, path);
        }

        /** Returns the part as one JSON object without white space. */
        public String toJson() {
            return JsonWriter.toText(this::write);
        }

        /** Streams the part as JSON in UTF-8, without holding the whole text in memory. Does not close the stream. */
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

    /**
     * Creates a bundle with an immutable copy of the list.
     *
     * @throws IllegalArgumentException if there is no part
     */
    public Bundle {
        parts = List.copyOf(parts);
        if (parts.isEmpty()) {
            throw new IllegalArgumentException("a bundle needs at least one part");
        }
    }

    static EntryLeaf leaf(byte[] data) throws MalformedException {
        return EntryLeaf.parse(data, 0, data.length);
    }

    /**
     * Returns whether the JSON begins with the field {@code bundle}, which distinguishes a bundle from a receipt. The
     * rest of the JSON is not checked.
     */
    public static boolean isBundle(byte[] json) {
        return JsonReader.beginsWithField(json, "bundle");
    }

    /**
     * Parses a bundle strictly: the JSON must have exactly the fields of LEDGER.md, in that order.
     *
     * @param json the JSON text in UTF-8
     * @throws MalformedException if the JSON is not a well-formed bundle
     */
    public static Bundle parse(byte[] json) throws MalformedException {
        JsonReader reader = JsonReader.of(json);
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

    /** Returns the bundle as one JSON object without white space. */
    public String toJson() {
        return JsonWriter.toText(this::write);
    }

    /** Streams the bundle as JSON in UTF-8, without holding the whole text in memory. Does not close the stream. */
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
