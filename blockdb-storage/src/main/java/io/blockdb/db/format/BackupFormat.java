package io.blockdb.db.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The format of {@code BACKUP}, the file that describes a snapshot backup. It is written last, and atomically by
 * renaming a temporary file. If it exists, every file that it lists is therefore on disk and was checked. Until the
 * first backup is complete, there is a file {@code BACKUP.part} with the same format, which lists no files.
 *
 * <p>The file has three lines of UTF-8, each ended by a line feed:
 * <pre>
 *   BlockDB backup 1
 *   {"ledger_id":"…","head":"…","time":1700000000000000,"checkpoint":true,"keys":false,
 *    "files":[{"name":"ledger/0000000001.seg","size":4711},…]}                      (one line)
 *   crc32c 0a1b2c3d
 * </pre>
 *
 * <p>{@code head} is the end of the newest block in hex, as {@link LedgerPoint} encodes it. {@code time} is in
 * microseconds since the Unix epoch. {@code checkpoint} says whether there is a file {@code CHECKPOINT}, and
 * {@code keys} whether the backup contains private keys. The checksum covers the first two lines.
 *
 * <p>A backup of all shards is a cross-shard snapshot, and has the file {@code CUT} instead. Its second line has one
 * item per shard: {@code [{"ledger":{…},"note":"…"},…]}. There, {@code ledger} is the object above, and {@code note}
 * the signed checkpoint or null.
 *
 * <p>This is version 1 of the format, which all releases from BlockDB 0.1 write.
 */
public final class BackupFormat {
    public static final String FILE_NAME = "BACKUP";
    public static final String PART_NAME = "BACKUP.part";
    public static final String TEMPORARY_NAME = "BACKUP.tmp";

    /** The name of the file that contains a backup's signed checkpoint. */
    public static final String CHECKPOINT_NAME = "CHECKPOINT";

    /** The name of the file that describes a backup of all shards. */
    public static final String CUT_NAME = "CUT";

    private static final String HEADER_PREFIX = "BlockDB backup ";
    private static final int VERSION = 1;
    private static final int LENGTH_MAX = 64 << 20;
    private static final JsonFactory JSON = new JsonFactory();

    private BackupFormat() {}

    /**
     * One file of a backup.
     *
     * @param name the file's path, relative to the backup directory
     * @param size the file's length in bytes
     */
    public record File(String name, long size) {}

    /**
     * The description of a backup, as stored in the file {@code BACKUP}.
     *
     * @param ledgerId the id of the ledger
     * @param head the end of the newest block
     * @param timeMicros when the backup was made, in microseconds since the Unix epoch
     * @param checkpoint whether the backup contains a signed checkpoint
     * @param keys whether the backup contains private keys
     * @param files the files of the backup, except {@code BACKUP} itself
     */
    public record Content(
            LedgerId ledgerId, LedgerPoint head, long timeMicros, boolean checkpoint, boolean keys, List<File> files) {}

    /**
     * One shard in a backup of all shards.
     *
     * @param ledger the description of the shard's backup. Its files may contain blocks after the recorded head
     * @param checkpoint the signed checkpoint of the shard's ledger, or null if there is none
     */
    public record Shard(Content ledger, @Nullable Checkpoint checkpoint) {}

    private interface Encoder {
        void write(JsonGenerator out) throws IOException;
    }

    private interface Decoder<T> {
        T read(JsonParser in) throws IOException, MalformedException;
    }

    /** Atomically and durably writes or replaces the file {@code CUT}, which describes a backup of all shards. */
    public static void writeCut(FileSystem fileSystem, Path directory, List<Shard> shards) throws IOException {
        replace(fileSystem, directory, CUT_NAME, encode(out -> {
            out.writeStartArray();
            for (Shard shard : shards) {
                out.writeStartObject();
                out.writeFieldName("ledger");
                describe(out, shard.ledger);
                out.writeStringField("note", shard.checkpoint == null ? null : shard.checkpoint.note());
                out.writeEndObject();
            }
            out.writeEndArray();
        }));
    }

    /**
     * Reads the file {@code CUT}, which describes a backup of all shards and must exist.
     *
     * @throws CorruptionException if the file is corrupt
     * @throws UnsupportedFormatException if a newer release wrote it
     */
    public static List<Shard> readCut(FileSystem fileSystem, Path directory) throws IOException {
        return decode(fileSystem, directory, CUT_NAME, in -> {
            List<Shard> shards = new ArrayList<>();
            in.nextToken();
            while (in.nextToken() == JsonToken.START_OBJECT) {
                expectField(in, "ledger");
                Content ledger = parse(CUT_NAME, in);
                expectField(in, "note");
                String note = in.nextTextValue();
                shards.add(new Shard(ledger, note == null ? null : Checkpoint.parse(note)));
                in.nextToken();
            }
            if (shards.isEmpty()) {
                throw new MalformedException("it names no shard");
            }
            return shards;
        });
    }

    private static void expectField(JsonParser in, String field) throws IOException, MalformedException {
        if (!field.equals(in.nextFieldName())) {
            throw new MalformedException("expected the field '" + field + "', found '" + in.getText() + "'");
        }
    }

    /** Atomically and durably writes or replaces a backup's description, under the given file name. */
    public static void write(FileSystem fileSystem, Path directory, String name, Content content) throws IOException {
        replace(fileSystem, directory, name, encode(out -> describe(out, content)));
    }

    private static void replace(FileSystem fileSystem, Path directory, String name, byte[] bytes) throws IOException {
        AtomicFileWriter.write(fileSystem, directory, name, TEMPORARY_NAME, bytes, bytes.length);
    }

    private static byte[] encode(Encoder json) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes((HEADER_PREFIX + VERSION + "\n").getBytes(StandardCharsets.UTF_8));
        try (JsonGenerator out = JSON.createGenerator(bytes)) {
            out.disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET);
            json.write(out);
        }
        bytes.write('\n');
        bytes.writeBytes((checksum(bytes.toByteArray(), bytes.size()) + "\n").getBytes(StandardCharsets.UTF_8));
        return bytes.toByteArray();
    }

    private static void describe(JsonGenerator out, Content content) throws IOException {
        ByteWriter head = new ByteWriter(LedgerPoint.ENCODED_LENGTH);
        content.head().encode(head);
        out.writeStartObject();
        out.writeStringField("ledger_id", content.ledgerId().toString());
        out.writeStringField("head", HexFormat.of().formatHex(head.toBytes()));
        out.writeNumberField("time", content.timeMicros());
        out.writeBooleanField("checkpoint", content.checkpoint());
        out.writeBooleanField("keys", content.keys());
        out.writeArrayFieldStart("files");
        for (File file : content.files()) {
            out.writeStartObject();
            out.writeStringField("name", file.name());
            out.writeNumberField("size", file.size());
            out.writeEndObject();
        }
        out.writeEndArray();
        out.writeEndObject();
    }

    private static String checksum(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return String.format(Locale.ROOT, "crc32c %08x", crc.getValue());
    }

    /**
     * Reads a backup's description from the file with the given name, which must exist.
     *
     * @throws CorruptionException if the file is corrupt
     * @throws UnsupportedFormatException if a newer release wrote it
     */
    public static Content read(FileSystem fileSystem, Path directory, String name) throws IOException {
        return decode(fileSystem, directory, name, in -> parse(name, in));
    }

    private static <T> T decode(FileSystem fileSystem, Path directory, String name, Decoder<T> json)
            throws IOException {
        Path path = directory.resolve(name);
        byte[] bytes;
        int length;
        try (ReadableFile file = fileSystem.openForReading(path)) {
            bytes = new byte[(int) Math.min(LENGTH_MAX, file.size())];
            length = file.read(0, bytes, 0, bytes.length);
        }
        String[] lines = new String(bytes, 0, length, StandardCharsets.UTF_8).split("\n", -1);
        if (lines.length != 4 || !lines[0].startsWith(HEADER_PREFIX) || !lines[3].isEmpty()) {
            throw new CorruptionException(
                    name, 0, length, "expected three lines, the first beginning '" + HEADER_PREFIX + "'");
        }
        int covered = length - lines[2].getBytes(StandardCharsets.UTF_8).length - 1;
        String expected = checksum(bytes, covered);
        if (!lines[2].equals(expected)) {
            throw new CorruptionException(
                    name, 0, length, "checksum mismatch: expected " + lines[2] + ", found " + expected);
        }
        if (!lines[0].equals(HEADER_PREFIX + VERSION)) {
            throw new UnsupportedFormatException(
                    name + ": '" + lines[0] + "' was written by a newer version; this one reads version " + VERSION);
        }
        try (JsonParser in = JSON.createParser(lines[1])) {
            return json.read(in);
        } catch (IllegalArgumentException | MalformedException e) {
            throw new CorruptionException(name, 0, length, "does not parse: " + e.getMessage(), e);
        }
    }

    private static Content parse(String name, JsonParser in) throws IOException {
        LedgerId id = null;
        LedgerPoint head = null;
        long time = 0;
        boolean checkpoint = false;
        boolean keys = false;
        List<File> files = new ArrayList<>();
        in.nextToken();
        while (in.nextToken() == JsonToken.FIELD_NAME) {
            String field = in.currentName();
            in.nextToken();
            switch (field) {
                case "ledger_id" -> id = LedgerId.parse(in.getText());
                case "head" -> head = point(name, in.getText());
                case "time" -> time = in.getLongValue();
                case "checkpoint" -> checkpoint = in.getBooleanValue();
                case "keys" -> keys = in.getBooleanValue();
                case "files" -> files(in, files);
                default -> throw new CorruptionException(name, 0, 0, "unknown field '" + field + "'");
            }
        }
        if (id == null || head == null) {
            throw new CorruptionException(name, 0, 0, "a field is missing");
        }
        return new Content(id, head, time, checkpoint, keys, List.copyOf(files));
    }

    private static LedgerPoint point(String name, String hex) throws CorruptionException {
        byte[] bytes = HexFormat.of().parseHex(hex);
        ByteReader in = new ByteReader(name, 0, bytes, 0, bytes.length);
        LedgerPoint point = LedgerPoint.decode(in);
        in.expectEnd("head");
        return point;
    }

    private static void files(JsonParser in, List<File> files) throws IOException {
        while (in.nextToken() == JsonToken.START_OBJECT) {
            String name = "";
            long size = -1;
            while (in.nextToken() == JsonToken.FIELD_NAME) {
                String field = in.currentName();
                in.nextToken();
                if (field.equals("name")) {
                    name = in.getText();
                } else if (field.equals("size")) {
                    size = in.getLongValue();
                }
            }
            files.add(new File(name, size));
        }
    }
}
