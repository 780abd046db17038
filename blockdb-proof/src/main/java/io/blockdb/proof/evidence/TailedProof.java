package io.blockdb.proof.evidence;

import io.blockdb.base.Hash;
import io.blockdb.base.JsonWriter;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A proof of a key's newest entry that need not wait for a new table root: a state proof under the latest root, plus
 * the table's entries written since, called the <i>tail</i> (LEDGER.md, section The tail). An instance is only
 * well-formed; use {@link TailVerifier} to check that it is valid. Cluster members also send these records to each
 * other.
 *
 * @param page the state proof under the table's latest root
 * @param tail the table's entries since that root; null if the page alone is recent enough
 */
public record TailedProof(StateProof page, @Nullable Tail tail) {
    /** The maximum number of entries in a tail. */
    public static final int ENTRIES_MAX = 256;

    /**
     * The entries of a table that follow the blocks for which its root is confirmed, with a signed count that shows
     * that none is missing.
     *
     * @param count the signed note whose extension line has the {@link EntryCount} of these entries
     * @param rootPath the consistency proof from the checkpoint of the state proof to {@code count}
     * @param knownPath the consistency proof from the caller's {@link Known} tail to {@code count}; null if the known
     *     tail is not used
     * @param receipts the entries' receipts under {@code count}, by ascending sequence. Entries in the caller's known
     *     tail may be omitted, except the queried key's newest entry
     */
    public record Tail(
            String count, List<Hash> rootPath, @Nullable List<Hash> knownPath, List<Receipt> receipts) {
        /**
         * Returns a copy of this tail in which the count and all receipts use {@code note}, which must be the same
         * count with more signatures.
         */
        public Tail signedAs(String note) {
            return new Tail(
                    note,
                    rootPath,
                    knownPath,
                    receipts.stream().map(receipt -> under(note, receipt)).toList());
        }

        private static Receipt under(String note, Receipt receipt) {
            return new Receipt(
                    receipt.table(),
                    receipt.key(),
                    receipt.value(),
                    receipt.salt(),
                    receipt.sequence(),
                    receipt.height(),
                    receipt.entry(),
                    receipt.entryIndex(),
                    receipt.entryPath(),
                    receipt.header(),
                    receipt.blockPath(),
                    note);
        }

        private void write(JsonWriter json) throws IOException {
            json.raw(",\"tail\":{\"version\":1");
            json.string("count", count);
            json.hashes("root_path", rootPath);
            if (knownPath == null) {
                json.raw(",\"known_path\":null");
            } else {
                json.hashes("known_path", knownPath);
            }
            json.raw(",\"receipts\":[");
            for (int i = 0; i < receipts.size(); i++) {
                receipts.get(i).write(json.raw(i == 0 ? "" : ","));
            }
            json.raw("]}");
        }

        private static Tail read(JsonReader reader) throws MalformedException {
            reader.field('{', "version").version("tail version", 1);
            Tail tail = new Tail(
                    reader.field(',', "count").string(),
                    reader.field(',', "root_path").hashes(),
                    reader.field(',', "known_path").acceptNull() ? null : reader.hashes(),
                    reader.field(',', "receipts").list(JsonReader::receipt));
            reader.expect('}');
            return tail;
        }
    }

    /**
     * The range of blocks of the tail that a client has last verified and cached, so that the server can omit those
     * receipts.
     *
     * @param start the height of the first block
     * @param end the height after the last block
     */
    public record Known(long start, long end) {
        /** The empty range, for a client that has no cached tail. */
        public static final Known NOTHING = new Known(0, 0);

        private static final Pattern TEXT = Pattern.compile("([0-9]{1,16})\\.([0-9]{1,16})");

        /** Parses {@code START.END}, as {@link #toString} returns it. Returns null if the text has another form. */
        public static @Nullable Known parse(String text) {
            Matcher numbers = TEXT.matcher(text);
            return numbers.matches()
                    ? new Known(Long.parseLong(numbers.group(1)), Long.parseLong(numbers.group(2)))
                    : null;
        }

        /** Returns whether the range contains the block at the given height. */
        public boolean has(long height) {
            return start <= height && height < end;
        }

        @Override
        public String toString() {
            return start + "." + end;
        }
    }

    /**
     * Parses a proof strictly. Without a tail, the JSON is that of a {@link StateProof}.
     *
     * @param json the JSON text in UTF-8
     * @throws MalformedException if the JSON is not a well-formed proof
     */
    public static TailedProof parse(byte[] json) throws MalformedException {
        JsonReader reader = JsonReader.of(json);
        StateProof page = reader.openPage();
        Tail tail = null;
        if (!reader.accept('}')) {
            tail = Tail.read(reader.field(',', "tail"));
            reader.expect('}');
        }
        reader.end();
        return new TailedProof(page, tail);
    }

    /** Returns a copy of this proof without values and salts, in both the page and the tail. */
    public TailedProof withheld() {
        return new TailedProof(
                page.withheld(),
                tail == null
                        ? null
                        : new Tail(
                                tail.count,
                                tail.rootPath,
                                tail.knownPath,
                                tail.receipts.stream().map(Receipt::withheld).toList()));
    }

    /** Returns the proof as one JSON object without white space. */
    public String toJson() {
        return JsonWriter.toText(this::write);
    }

    /** Streams the proof as JSON in UTF-8, without holding the whole text in memory. Does not close the stream. */
    public void writeJson(OutputStream out) throws IOException {
        JsonWriter.write(out, this::write);
    }

    private void write(JsonWriter json) throws IOException {
        page.writeOpen(json);
        if (tail != null) {
            tail.write(json);
        }
        json.raw("}");
    }
}
