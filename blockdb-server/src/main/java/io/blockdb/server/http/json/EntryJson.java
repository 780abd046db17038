package io.blockdb.server.http.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Commit;
import io.blockdb.db.ErasedException;
import io.blockdb.db.Revision;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.service.BlockRef;
import io.blockdb.service.Entry;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Writes entries and their places as a stream. */
public final class EntryJson {
    private EntryJson() {}

    /** The answer for a key that is absent. */
    public static HttpProblem notFound(byte[] key) {
        return new HttpProblem(HttpProblem.Kind.NOT_FOUND, "Key '" + InputSanitizer.key(key) + "' not found");
    }

    /**
     * The value of the entry of a key.
     *
     * @throws HttpProblem if there is no entry
     * @throws ErasedException if its value was erased
     */
    public static byte[] value(byte[] key, @Nullable Entry entry) {
        if (entry == null) {
            throw notFound(key);
        }
        byte[] value = entry.revision().value();
        if (value == null) {
            throw new ErasedException(entry.revision().erasureSequence());
        }
        return value;
    }

    /** Writes the fields {@code key} and {@code encoding}. */
    public static void key(JsonGenerator json, byte[] key, JsonByteEncoding wanted) throws IOException {
        JsonByteEncoding shown = wanted.orBase64(key, null);
        bytes(json, "key", key, shown);
        json.writeStringField("encoding", shown.label());
    }

    /** Writes a field of bytes, which may be null. */
    public static void bytes(JsonGenerator json, String name, byte @Nullable [] bytes, JsonByteEncoding shown)
            throws IOException {
        json.writeFieldName(name);
        bytes(json, bytes, shown);
    }

    /** Writes bytes, which may be null. */
    public static void bytes(JsonGenerator json, byte @Nullable [] bytes, JsonByteEncoding shown) throws IOException {
        if (bytes == null) {
            json.writeNull();
        } else {
            shown.write(json, bytes);
        }
    }

    /** Writes the fields that answer a get. */
    public static void got(JsonGenerator json, Entry entry, JsonByteEncoding wanted) throws IOException {
        Revision revision = entry.revision();
        JsonByteEncoding shown = wanted.orBase64(revision.key(), revision.value());
        bytes(json, "key", revision.key(), shown);
        bytes(json, "value", revision.value(), shown);
        bytes(json, "data", revision.value(), shown);
        json.writeStringField("encoding", shown.label());
        json.writeStringField("table", revision.table().toString());
        json.writeStringField("ledger_id", entry.ledger());
        origin(json, entry);
        rest(json, entry);
    }

    /** Writes an entry of a listing. Returns the length of its key and value. */
    public static long listed(JsonGenerator json, Entry entry, JsonByteEncoding wanted) throws IOException {
        json.writeStartObject();
        long length = content(json, entry, wanted);
        json.writeEndObject();
        return length;
    }

    /** Writes the fields of a listed entry. Returns the length of its key and value. */
    static long content(JsonGenerator json, Entry entry, JsonByteEncoding wanted) throws IOException {
        byte[] key = entry.revision().key();
        byte[] value = entry.revision().value();
        JsonByteEncoding shown = wanted.orBase64(key, value);
        bytes(json, "key", key, shown);
        bytes(json, "value", value, shown);
        json.writeStringField("encoding", shown.label());
        origin(json, entry);
        rest(json, entry);
        return key.length + (value == null ? 0L : value.length);
    }

    /** Writes a key of a listing without its value. Returns its length. */
    public static long listed(JsonGenerator json, byte[] key, long sequence, JsonByteEncoding wanted)
            throws IOException {
        json.writeStartObject();
        key(json, key, wanted);
        json.writeNumberField("sequence_number", sequence);
        json.writeEndObject();
        return key.length;
    }

    /** Writes an entry of a history. */
    public static void past(JsonGenerator json, Entry entry, JsonByteEncoding wanted) throws IOException {
        Revision revision = entry.revision();
        JsonByteEncoding shown = wanted.orBase64(revision.value(), null);
        json.writeStartObject();
        origin(json, entry);
        json.writeStringField("kind", revision.state() == Revision.State.DELETED ? "delete" : "put");
        bytes(json, "value", revision.value(), shown);
        json.writeStringField("encoding", shown.label());
        rest(json, entry);
        json.writeEndObject();
    }

    private static void origin(JsonGenerator json, Entry entry) throws IOException {
        if (entry.revision().sequence() >= 0) {
            json.writeNumberField("sequence_number", entry.revision().sequence());
        }
        if (entry.place() != null) {
            place(json, entry.place());
        }
    }

    private static void rest(JsonGenerator json, Entry entry) throws IOException {
        Revision revision = entry.revision();
        if (revision.expiresAt() != 0) {
            json.writeNumberField("expires_at", revision.expiresAt());
        }
        if (revision.state() == Revision.State.ERASED) {
            json.writeNumberField("erasure_sequence", revision.erasureSequence());
        }
        Entry.Author author = entry.author();
        if (author != null) {
            json.writeStringField("author", author.id());
            if (author.name() != null) {
                json.writeStringField("author_name", author.name());
            }
        }
    }

    /** Writes the position of a block. */
    public static void place(JsonGenerator json, BlockRef place) throws IOException {
        json.writeNumberField("height", place.height());
        json.writeStringField("block_hash", place.blockHash().toString());
        json.writeNumberField("timestamp", place.timestamp());
    }

    /** Writes the block of a batch, and whether the batch was there before. */
    public static void place(JsonGenerator json, Commit commit) throws IOException {
        place(json, BlockRef.of(commit));
        if (commit.existing()) {
            json.writeBooleanField("existing", true);
        }
    }

    /** As {@link #place(JsonGenerator, Commit)}, with the sequence of its first entry. */
    public static void commit(JsonGenerator json, Commit commit) throws IOException {
        json.writeNumberField("sequence_number", commit.sequence());
        place(json, commit);
    }
}
