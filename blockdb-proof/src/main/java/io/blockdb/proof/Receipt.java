package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.JsonWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Evidence for one entry, with which anybody can check later that the ledger contains it (LEDGER.md, section Receipt).
 * An instance has the right form, but {@link ReceiptVerifier} checks whether it is valid.
 *
 * <p>The arrays are not copied and must not be changed.
 *
 * @param table the table
 * @param key the key, 1 to 64,000 bytes
 * @param value the value; null if it is withheld or erased, and for a delete
 * @param salt the value's salt, empty if it has none; null if and only if the value is null
 * @param sequence number of the entry in the ledger
 * @param height number of its block
 * @param entry the entry's leaf data
 * @param entryIndex index of the entry in its block
 * @param entryPath proves that the block contains the entry
 * @param header the block's header in its hashed form
 * @param blockPath proves that the tree of the checkpoint contains the block
 * @param checkpoint the complete signed note
 */
public record Receipt(
        String table,
        byte[] key,
        byte @Nullable [] value,
        byte @Nullable [] salt,
        long sequence,
        long height,
        byte[] entry,
        long entryIndex,
        List<Hash> entryPath,
        byte[] header,
        List<Hash> blockPath,
        String checkpoint) {
    /** Version of the JSON form. */
    public static final int VERSION = 1;

    private static final int FIELDS = 13;

    /** Copies the paths. */
    // Not a compact constructor, because javac 17 would drop @Nullable from its class file.
    public Receipt(
            String table,
            byte[] key,
            byte @Nullable [] value,
            byte @Nullable [] salt,
            long sequence,
            long height,
            byte[] entry,
            long entryIndex,
            List<Hash> entryPath,
            byte[] header,
            List<Hash> blockPath,
            String checkpoint) {
        this.table = table;
        this.key = key;
        this.value = value;
        this.salt = salt;
        this.sequence = sequence;
        this.height = height;
        this.entry = entry;
        this.entryIndex = entryIndex;
        this.entryPath = List.copyOf(entryPath);
        this.header = header;
        this.blockPath = List.copyOf(blockPath);
        this.checkpoint = checkpoint;
    }

    /**
     * Parses the JSON form, strictly: exactly the fields of LEDGER.md, in any order.
     *
     * @param json UTF-8
     * @throws MalformedException if the JSON has another form
     */
    public static Receipt parse(byte[] json) throws MalformedException {
        return parse(JsonReader.decode(json));
    }

    /**
     * Parses the JSON form, strictly: exactly the fields of LEDGER.md, in any order.
     *
     * @throws MalformedException if the JSON has another form
     */
    public static Receipt parse(String json) throws MalformedException {
        JsonReader reader = new JsonReader(json);
        Receipt receipt = read(reader);
        reader.end();
        return receipt;
    }

    /** Reads a receipt, which may be a part of a larger text. */
    static Receipt read(JsonReader reader) throws MalformedException {
        Fields fields = new Fields();
        Set<String> seen = new HashSet<>();
        reader.expect('{');
        if (!reader.accept('}')) {
            do {
                String name = reader.string();
                reader.expect(':');
                if (!seen.add(name)) {
                    throw new MalformedException("receipt has the field '" + name + "' twice");
                }
                fields.read(name, reader);
            } while (reader.accept(','));
            reader.expect('}');
        }
        if (seen.size() != FIELDS) {
            throw new MalformedException("receipt has " + seen.size() + " of its " + FIELDS + " fields");
        }
        return fields.receipt();
    }

    /** The fields as they are read. */
    private static final class Fields {
        private static final byte[] NONE = {};

        private String table = "";
        private byte[] key = NONE;
        private byte @Nullable [] value;
        private byte @Nullable [] salt;
        private long sequence;
        private long height;
        private byte[] entry = NONE;
        private long entryIndex;
        private List<Hash> entryPath = List.of();
        private byte[] header = NONE;
        private List<Hash> blockPath = List.of();
        private String checkpoint = "";

        void read(String name, JsonReader reader) throws MalformedException {
            switch (name) {
                case "version" -> checkVersion("receipt version", reader.number(), VERSION);
                case "table" -> table = reader.string();
                case "key" -> key = CanonicalBase64.decode(reader.string(), name);
                case "value" -> value = bytesOrNull(reader.stringOrNull(), name);
                case "salt" -> salt = bytesOrNull(reader.stringOrNull(), name);
                case "sequence" -> sequence = reader.number();
                case "height" -> height = reader.number();
                case "entry" -> entry = CanonicalBase64.decode(reader.string(), name);
                case "entry_index" -> entryIndex = reader.number();
                case "entry_path" -> entryPath = hashes(reader.strings(), name);
                case "header" -> header = CanonicalBase64.decode(reader.string(), name);
                case "block_path" -> blockPath = hashes(reader.strings(), name);
                case "checkpoint" -> checkpoint = reader.string();
                default -> throw new MalformedException("receipt has the unknown field '" + name + "'");
            }
        }

        private static byte @Nullable [] bytesOrNull(@Nullable String text, String name) throws MalformedException {
            return text == null ? null : CanonicalBase64.decode(text, name);
        }

        Receipt receipt() {
            return new Receipt(
                    table,
                    key,
                    value,
                    salt,
                    sequence,
                    height,
                    entry,
                    entryIndex,
                    entryPath,
                    header,
                    blockPath,
                    checkpoint);
        }
    }

    static void checkVersion(String what, long version, int known) throws MalformedException {
        if (version > known && version <= Integer.MAX_VALUE) {
            throw MalformedException.tooNew(what, (int) version, known);
        }
        if (version != known) {
            throw new MalformedException(what + " is " + version + ", not " + known);
        }
    }

    /** Decodes the hashes of a field. */
    static List<Hash> hashes(List<String> texts, String name) throws MalformedException {
        List<Hash> hashes = new ArrayList<>(texts.size());
        for (String text : texts) {
            byte[] hash = CanonicalBase64.decode(text, name);
            if (hash.length != Hash.LENGTH) {
                throw new MalformedException(name + " has a hash of " + hash.length + " bytes, not " + Hash.LENGTH);
            }
            hashes.add(Hash.of(hash));
        }
        return hashes;
    }

    /** Adds the value to a receipt that withholds it. */
    public Receipt withValue(byte[] given, byte[] givenSalt) {
        return new Receipt(
                table,
                key,
                given,
                givenSalt,
                sequence,
                height,
                entry,
                entryIndex,
                entryPath,
                header,
                blockPath,
                checkpoint);
    }

    /**
     * The header of a receipt that is known to be valid.
     *
     * @throws IllegalStateException if it is none
     */
    public BlockHeader blockHeader() {
        try {
            return BlockHeader.parse(header, 0, header.length);
        } catch (MalformedException e) {
            throw new IllegalStateException("the receipt has an invalid header: " + e.getMessage(), e);
        }
    }

    /** Removes the value. The receipt then proves the entry, but not the value. */
    public Receipt withheld() {
        return new Receipt(
                table, key, null, null, sequence, height, entry, entryIndex, entryPath, header, blockPath, checkpoint);
    }

    /** The JSON form: one object without white space, its fields in the order of LEDGER.md. */
    public String toJson() {
        return JsonWriter.toText(this::write);
    }

    /** Like {@link #toJson}, in UTF-8. */
    public byte[] toJsonBytes() {
        return JsonWriter.toBytes(this::write);
    }

    /** Writes the JSON form in UTF-8, without holding it in memory. The stream stays open. */
    public void writeJson(OutputStream out) throws IOException {
        JsonWriter.write(out, this::write);
    }

    /**
     * Writes the JSON form as a part of a larger text.
     *
     * @hidden
     */
    @Internal
    public void write(JsonWriter json) throws IOException {
        json.raw("{\"version\":" + VERSION);
        json.string("table", table);
        json.bytes("key", key);
        json.bytes("value", value);
        json.bytes("salt", salt);
        json.number("sequence", sequence);
        json.number("height", height);
        json.bytes("entry", entry);
        json.number("entry_index", entryIndex);
        json.hashes("entry_path", entryPath);
        json.bytes("header", header);
        json.hashes("block_path", blockPath);
        json.string("checkpoint", checkpoint);
        json.raw("}");
    }

    /** Names the entry, without the proof. */
    @Override
    public String toString() {
        return "Receipt[sequence " + sequence + ", height " + height + ", table " + table + "]";
    }
}
