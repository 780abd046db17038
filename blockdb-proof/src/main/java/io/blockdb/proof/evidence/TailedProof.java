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
 * The proof of a key's newest entry that does not wait for a root (LEDGER.md, section The tail). An instance has the
 * right form, but {@link TailVerifier} checks whether it is valid. Members send these records to each other.
 *
 * @param page the proof under the table's last root
 * @param tail the table's entries since; null if the page alone is new enough
 */
public record TailedProof(StateProof page, @Nullable Tail tail) {
    /** The most entries that a tail has. */
    public static final int ENTRIES_MAX = 256;

    /**
     * The entries of a table after the blocks for which its root is confirmed.
     *
     * @param count the signed note with their {@link EntryCount}
     * @param rootPath proves that the tree of the count continues that of the root's confirmation
     * @param knownPath proves that it continues the tree of the caller's {@link Known} tail; null if that is not used
     * @param receipts under the count, by ascending sequence. They leave out what the caller knows, except the key's
     *     newest entry
     */
    public record Tail(
            String count, List<Hash> rootPath, @Nullable List<Hash> knownPath, List<Receipt> receipts) {
        /** The same tail under a count with more signatures. */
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
     * The blocks of the tail that a caller has checked last.
     *
     * @param start the first block
     * @param end the block after the last one
     */
    public record Known(long start, long end) {
        /** Of a caller that has checked none. */
        public static final Known NOTHING = new Known(0, 0);

        private static final Pattern TEXT = Pattern.compile("([0-9]{1,16})\\.([0-9]{1,16})");

        /** Parses {@link #toString}; null if the text has another form. */
        public static @Nullable Known parse(String text) {
            Matcher numbers = TEXT.matcher(text);
            return numbers.matches()
                    ? new Known(Long.parseLong(numbers.group(1)), Long.parseLong(numbers.group(2)))
                    : null;
        }

        /** Whether the caller has the table's entries in a block. */
        public boolean has(long height) {
            return start <= height && height < end;
        }

        @Override
        public String toString() {
            return start + "." + end;
        }
    }

    /**
     * Parses the JSON form, strictly. Without a tail it is that of a {@link StateProof}.
     *
     * @param json UTF-8
     * @throws MalformedException if the JSON has another form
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

    /** Removes the values. */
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

    /** The JSON form: one object without white space. */
    public String toJson() {
        return JsonWriter.toText(this::write);
    }

    /** Writes the JSON form in UTF-8, without holding it in memory. The stream stays open. */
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
