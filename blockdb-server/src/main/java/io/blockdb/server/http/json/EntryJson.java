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

/**
 * Writes entries, keys, commits and block references to a JSON generator. A key or value that is not valid UTF-8 is
 * written in base64, even if text was requested.
 */
public final class EntryJson {
    private EntryJson() {}

    /** Returns the 404 error for a key that does not exist. */
    public static HttpProblem notFound(byte[] key) {
        return new HttpProblem(HttpProblem.Kind.NOT_FOUND, "Key '" + InputSanitizer.key(key) + "' not found");
    }

    /**
     * Returns the value of the entry that a get has found.
     *
     * @throws HttpProblem with status 404 if {@code entry} is null
     * @throws ErasedException if the value was erased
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
    public static void key(JsonGenerator json, byte[] key, JsonByteEncoding requestedEncoding) throws IOException {
        JsonByteEncoding encoding = requestedEncoding.orBase64(key, null);
        bytes(json, "key", key, encoding);
        json.writeStringField("encoding", encoding.label());
    }

    /** Writes a field whose value is a byte string in the given encoding, or null. */
    public static void bytes(JsonGenerator json, String name, byte @Nullable [] bytes, JsonByteEncoding encoding)
            throws IOException {
        json.writeFieldName(name);
        bytes(json, bytes, encoding);
    }

    /** Writes a byte string in the given encoding, or null. */
    public static void bytes(JsonGenerator json, byte @Nullable [] bytes, JsonByteEncoding encoding)
            throws IOException {
        if (bytes == null) {
            json.writeNull();
        } else {
            encoding.write(json, bytes);
        }
    }

    /** Writes the fields of the response to a get. */
    public static void got(JsonGenerator json, Entry entry, JsonByteEncoding requestedEncoding) throws IOException {
        Revision revision = entry.revision();
        JsonByteEncoding encoding = requestedEncoding.orBase64(revision.key(), revision.value());
        bytes(json, "key", revision.key(), encoding);
        bytes(json, "value", revision.value(), encoding);
        bytes(json, "data", revision.value(), encoding);
        json.writeStringField("encoding", encoding.label());
        json.writeStringField("table", revision.table().toString());
        json.writeStringField("ledger_id", entry.ledger());
        origin(json, entry);
        expiryErasureAndAuthor(json, entry);
    }

    /**
     * Writes an entry as an element of a scan or search result. Returns the total length in bytes of its key and value.
     */
    public static long listed(JsonGenerator json, Entry entry, JsonByteEncoding requestedEncoding) throws IOException {
        json.writeStartObject();
        long length = content(json, entry, requestedEncoding);
        json.writeEndObject();
        return length;
    }

    /** Writes an entry's fields into the open JSON object. Returns the total length in bytes of its key and value. */
    static long content(JsonGenerator json, Entry entry, JsonByteEncoding requestedEncoding) throws IOException {
        byte[] key = entry.revision().key();
        byte[] value = entry.revision().value();
        JsonByteEncoding encoding = requestedEncoding.orBase64(key, value);
        bytes(json, "key", key, encoding);
        bytes(json, "value", value, encoding);
        json.writeStringField("encoding", encoding.label());
        origin(json, entry);
        expiryErasureAndAuthor(json, entry);
        return key.length + (value == null ? 0L : value.length);
    }

    /** Writes a key and its sequence number as an element of a keys-only result. Returns the key's length in bytes. */
    public static long listed(JsonGenerator json, byte[] key, long sequence, JsonByteEncoding requestedEncoding)
            throws IOException {
        json.writeStartObject();
        key(json, key, requestedEncoding);
        json.writeNumberField("sequence_number", sequence);
        json.writeEndObject();
        return key.length;
    }

    /** Writes one revision of a key's history as a JSON object. */
    public static void past(JsonGenerator json, Entry entry, JsonByteEncoding requestedEncoding) throws IOException {
        Revision revision = entry.revision();
        JsonByteEncoding encoding = requestedEncoding.orBase64(revision.value(), null);
        json.writeStartObject();
        origin(json, entry);
        json.writeStringField("kind", revision.state() == Revision.State.DELETED ? "delete" : "put");
        bytes(json, "value", revision.value(), encoding);
        json.writeStringField("encoding", encoding.label());
        expiryErasureAndAuthor(json, entry);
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

    private static void expiryErasureAndAuthor(JsonGenerator json, Entry entry) throws IOException {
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

    /** Writes a block's height, hash and timestamp. */
    public static void place(JsonGenerator json, BlockRef place) throws IOException {
        json.writeNumberField("height", place.height());
        json.writeStringField("block_hash", place.blockHash().toString());
        json.writeNumberField("timestamp", place.timestamp());
    }

    /**
     * Writes the height, hash and timestamp of a commit's block. Adds {@code "existing":true} if the batch had already
     * been written earlier.
     */
    public static void place(JsonGenerator json, Commit commit) throws IOException {
        place(json, BlockRef.of(commit));
        if (commit.existing()) {
            json.writeBooleanField("existing", true);
        }
    }

    /** Writes the sequence number of a commit's first entry, followed by the fields that describe its block. */
    public static void commit(JsonGenerator json, Commit commit) throws IOException {
        json.writeNumberField("sequence_number", commit.sequence());
        place(json, commit);
    }
}
