package io.blockdb.proof;

import io.blockdb.base.Internal;
import io.blockdb.base.JsonWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A proof that one page of a query result is complete, and has the newest revisions as of a confirmed block count
 * (LEDGER.md, section State proofs). An instance is only well-formed; use {@link StateVerifier} to check that it is
 * valid.
 *
 * <p>The arrays are not copied and must not be changed.
 *
 * @param receipt the receipt of the table's root in {@code _state}; its checkpoint has the {@link StateConfirmation}
 * @param next the cursor at which the next page begins; null on the last page
 * @param runs for each run (a Merkle search tree over consecutive entries of the table), the transcript of the search
 *     in it; newest run first
 * @param entries the entries that the search finds, by ascending position
 */
public record StateProof(Receipt receipt, byte @Nullable [] next, List<byte[]> runs, List<Entry> entries) {

    /** The version of the state proof's JSON format. */
    public static final int VERSION = 1;

    /**
     * One entry of the query result, with its value.
     *
     * @param leaf the entry's leaf data
     * @param value the value; null if it is withheld or erased, and for a delete
     * @param salt the value's salt, empty if it has none; null if and only if the value is null
     */
    public record Entry(byte[] leaf, byte @Nullable [] value, byte @Nullable [] salt) {}

    /** Creates a state proof with immutable copies of the lists. */
    public StateProof(Receipt receipt, byte @Nullable [] next, List<byte[]> runs, List<Entry> entries) {
        this.receipt = receipt;
        this.next = next;
        this.runs = List.copyOf(runs);
        this.entries = List.copyOf(entries);
    }

    /**
     * Returns whether the JSON begins with the field {@code state}, which distinguishes a state proof from a receipt or
     * bundle. The rest of the JSON is not checked.
     */
    public static boolean isStateProof(byte[] json) {
        return JsonReader.beginsWithField(json, "state");
    }

    /**
     * Parses a state proof strictly: the JSON must have exactly the fields of LEDGER.md, in that order.
     *
     * @param json the JSON text in UTF-8
     * @throws MalformedException if the JSON is not a well-formed state proof
     */
    public static StateProof parse(byte[] json) throws MalformedException {
        JsonReader reader = JsonReader.of(json);
        StateProof page = readOpen(reader);
        reader.expect('}');
        reader.end();
        return page;
    }

    /** Reads a state proof except for its closing brace, so that the caller can read further fields. */
    static StateProof readOpen(JsonReader reader) throws MalformedException {
        Receipt.checkVersion("state version", reader.field('{', "state").number(), VERSION);
        Receipt receipt = Receipt.read(reader.field(',', "receipt"));
        byte[] next = bytes(reader, ',', "next");
        List<byte[]> runs = reader.field(',', "runs").list(each -> each.bytes("runs"));
        List<Entry> entries = new ArrayList<>();
        reader.field(',', "entries").expect('[');
        if (!reader.accept(']')) {
            do {
                byte[] leaf = reader.field('{', "entry").bytes("entry");
                entries.add(new Entry(leaf, bytes(reader, ',', "value"), bytes(reader, ',', "salt")));
                reader.expect('}');
            } while (reader.accept(','));
            reader.expect(']');
        }
        return new StateProof(receipt, next, runs, entries);
    }

    private static byte @Nullable [] bytes(JsonReader reader, char before, String name) throws MalformedException {
        return reader.field(before, name).bytesOrNull(name);
    }

    /**
     * Returns a copy of this proof without values and salts. The copy still proves which entries exist, but not their
     * values.
     */
    public StateProof withheld() {
        return new StateProof(
                receipt,
                next,
                runs,
                entries.stream()
                        .map(entry -> new Entry(entry.leaf(), null, null))
                        .toList());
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
        writeOpen(json);
        json.raw("}");
    }

    /**
     * Writes the proof's JSON object except for its closing brace, so that the caller can append further fields.
     *
     * @hidden
     */
    @Internal
    public void writeOpen(JsonWriter json) throws IOException {
        receipt.write(json.raw("{\"state\":" + VERSION + ",\"receipt\":"));
        json.bytes("next", next);
        json.list("runs", runs);
        json.raw(",\"entries\":[");
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            json.raw(i == 0 ? "" : ",").raw("{\"entry\":").base64(entry.leaf());
            json.bytes("value", entry.value());
            json.bytes("salt", entry.salt());
            json.raw("}");
        }
        json.raw("]");
    }

    /** Returns the sequence of the table's root and the number of entries, without keys, values or hashes. */
    @Override
    public String toString() {
        return "StateProof[root at sequence " + receipt.sequence() + ", " + entries.size() + " entries]";
    }
}
