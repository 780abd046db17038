package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.TimeText;
import io.blockdb.db.BucketReport;
import io.blockdb.db.RestoreResult;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.format.SystemTables;
import io.blockdb.io.FileSystem;
import io.blockdb.io.WritableFile;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.EntryLeaf;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the file {@link RestoreResult#LOST}, which lists what a restore could not recover, as JSON Lines.
 * docs/reference/backup-reference.md describes the fields. The file is not created if nothing is lost.
 *
 * <p>Not thread-safe.
 */
public final class LossReport implements Closeable {
    private final FileSystem fileSystem;
    private final Path path;
    private @Nullable WritableFile file;
    private long size;
    private long objects;
    private long entries;
    private long values;

    public LossReport(FileSystem fileSystem, Path directory) {
        this.fileSystem = fileSystem;
        this.path = directory.resolve(RestoreResult.LOST);
    }

    public void object(CorruptionException corruption) throws IOException {
        objects++;
        line("object", out -> {
            out.writeStringField("name", corruption.file());
            out.writeStringField("reason", corruption.reason());
        });
    }

    /**
     * Reports the blocks that are missing between {@code after} and the block at {@code height}, whose first entry has
     * {@code sequence}. Does nothing if there is no gap.
     */
    public void blocks(int shard, End after, long height, long sequence) throws IOException {
        if (height > after.blocks()) {
            entries += sequence - after.entries();
            line("blocks", out -> {
                out.writeNumberField("shard", shard);
                out.writeNumberField("first_height", after.blocks());
                out.writeNumberField("last_height", height - 1);
                out.writeNumberField("first_sequence", after.entries());
                out.writeNumberField("last_sequence", sequence - 1);
                out.writeStringField("after", TimeText.of(after.time()));
            });
        }
    }

    /**
     * Reports an entry that was readable, but is not restored because it could not be verified. An erasable value is
     * omitted, because no erasure would reach this file.
     */
    public void entry(int shard, LedgerBlock block, int index) throws IOException {
        EntryLeaf leaf = block.leaf(index);
        StoredValue value = leaf.kind() == EntryLeaf.KIND_PUT
                        && leaf.saltLength() == 0
                        && !leaf.table().isSystem()
                ? block.value(index)
                : StoredValue.ERASED;
        entries++;
        line("entry", out -> {
            describe(out, shard, block.header().firstSequence() + index, leaf);
            out.writeStringField("operation", leaf.kind() == EntryLeaf.KIND_PUT ? "put" : "delete");
            out.writeStringField("time", TimeText.of(block.header().timestamp()));
            out.writeStringField("author", leaf.author());
            if (!value.isErased()) {
                bytes(out, "value", value.value());
            }
        });
    }

    /** Reports a restored entry whose value is lost. */
    public void value(int shard, long sequence, EntryLeaf leaf) throws IOException {
        values++;
        line("value", out -> describe(out, shard, sequence, leaf));
    }

    private static void describe(JsonGenerator out, int shard, long sequence, EntryLeaf leaf) throws IOException {
        out.writeNumberField("shard", shard);
        out.writeNumberField("sequence", sequence);
        out.writeStringField("table", leaf.table().toString());
        bytes(out, "key", leaf.key());
    }

    private static void bytes(JsonGenerator out, String field, byte[] bytes) throws IOException {
        String text = new String(bytes, UTF_8);
        if (Arrays.equals(text.getBytes(UTF_8), bytes)) {
            out.writeStringField(field, text);
        } else {
            out.writeBinaryField(field + "_base64", bytes);
        }
    }

    private void line(String kind, SystemTables.Fields fields) throws IOException {
        byte[] json = SystemTables.json(out -> {
            out.writeStringField("lost", kind);
            fields.write(out);
        });
        byte[] line = Arrays.copyOf(json, json.length + 1);
        line[json.length] = '\n';
        if (file == null) {
            size = fileSystem.exists(path) ? fileSystem.size(path) : -1;
            file = size < 0 ? fileSystem.createPrivate(path) : fileSystem.openForWriting(path);
            size = Math.max(0, size);
        }
        file.write(size, line, 0, line.length);
        size += line.length;
    }

    public long damagedObjects() {
        return objects;
    }

    public long lostValues() {
        return values;
    }

    public RestoreResult result(BucketReport report, List<String> missingKeys) {
        return new RestoreResult(report, entries, values, objects, missingKeys);
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            try (WritableFile written = file) {
                written.sync();
            }
        }
    }
}
