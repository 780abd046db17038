package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.JsonWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An inclusion proof for one entry, with which anybody can check offline that the ledger contains the entry (LEDGER.md,
 * section Receipt). An instance is only well-formed; use {@link ReceiptVerifier} to check that it is valid.
 *
 * <p>The arrays are not copied and must not be changed.
 *
 * @param table the table
 * @param key the key, 1 to 64,000 bytes
 * @param value the value; null if it is withheld or erased, and for a delete
 * @param salt the value's salt, empty if it has none; null if and only if the value is null
 * @param sequence the entry's sequence number in the ledger
 * @param height the height of the entry's block
 * @param entry the entry's leaf data
 * @param entryIndex index of the entry in its block
 * @param entryPath the Merkle path from the entry to the entries root in the block header
 * @param header the encoded block header, 112 bytes
 * @param blockPath the Merkle path from the block to the checkpoint's root
 * @param checkpoint the checkpoint, as a complete signed note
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
    /** The version of the receipt's JSON format. */
    public static final int VERSION = 1;

    private static final int FIELDS = 13;

    /** Creates a receipt with immutable copies of the two Merkle paths. */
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
     * Parses a receipt strictly: the JSON must have exactly the fields of LEDGER.md, in any order.
     *
     * @param json the JSON text in UTF-8
     * @throws MalformedException if the JSON is not a well-formed receipt
     */
    public static Receipt parse(byte[] json) throws MalformedException {
        return readWhole(JsonReader.of(json));
    }

    /**
     * Parses a receipt strictly: the JSON must have exactly the fields of LEDGER.md, in any order.
     *
     * @throws MalformedException if the JSON is not a well-formed receipt
     */
    public static Receipt parse(String json) throws MalformedException {
        return readWhole(new JsonReader(json));
    }

    private static Receipt readWhole(JsonReader reader) throws MalformedException {
        Receipt receipt = read(reader);
        reader.end();
        return receipt;
    }

    /** Reads a receipt object at the reader's position, which may be nested in a larger JSON document. */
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

    /** Collects a receipt's fields during parsing, in any order. */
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
                case "key" -> key = reader.bytes(name);
                case "value" -> value = reader.bytesOrNull(name);
                case "salt" -> salt = reader.bytesOrNull(name);
                case "sequence" -> sequence = reader.number();
                case "height" -> height = reader.number();
                case "entry" -> entry = reader.bytes(name);
                case "entry_index" -> entryIndex = reader.number();
                case "entry_path" -> entryPath = reader.hashes(name);
                case "header" -> header = reader.bytes(name);
                case "block_path" -> blockPath = reader.hashes(name);
                case "checkpoint" -> checkpoint = reader.string();
                default -> throw new MalformedException("receipt has the unknown field '" + name + "'");
            }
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

    /**
     * Returns a copy of this receipt with the given value and salt, for a receipt that withholds them. Does not check
     * them against the entry's digest.
     */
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
     * Parses and returns the block header. Use it only on a receipt that is known to be valid.
     *
     * @throws IllegalStateException if the header is malformed
     */
    public BlockHeader blockHeader() {
        try {
            return BlockHeader.parse(header, 0, header.length);
        } catch (MalformedException e) {
            throw new IllegalStateException("the receipt has an invalid header: " + e.getMessage(), e);
        }
    }

    /**
     * Returns a copy of this receipt without the value and salt. The copy still proves the entry, but not its value.
     */
    public Receipt withheld() {
        return new Receipt(
                table, key, null, null, sequence, height, entry, entryIndex, entryPath, header, blockPath, checkpoint);
    }

    /** Returns the receipt as one JSON object without white space, with the fields in the order of LEDGER.md. */
    public String toJson() {
        return JsonWriter.toText(this::write);
    }

    /** Returns the text of {@link #toJson} in UTF-8. */
    public byte[] toJsonBytes() {
        return JsonWriter.toBytes(this::write);
    }

    /** Streams the receipt as JSON in UTF-8, without holding the whole text in memory. Does not close the stream. */
    public void writeJson(OutputStream out) throws IOException {
        JsonWriter.write(out, this::write);
    }

    /**
     * Writes the receipt as an object nested in a larger JSON document.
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

    /** Returns the entry's sequence, height and table, without the key, the value or the proof. */
    @Override
    public String toString() {
        return "Receipt[sequence " + sequence + ", height " + height + ", table " + table + "]";
    }
}
