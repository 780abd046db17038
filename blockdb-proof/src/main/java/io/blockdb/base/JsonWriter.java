package io.blockdb.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A minimal streaming writer for the JSON of proofs, in UTF-8 and without white space. Its memory use does not grow
 * with the size of the values. Each method that takes a field name writes a leading comma, so an object's first field
 * must be written with {@link #raw}.
 *
 * @hidden
 */
@Internal
public final class JsonWriter {
    /**
     * The number of bytes that are base64-encoded at a time. It is a multiple of three, so that only the last chunk has
     * padding.
     */
    private static final int BASE64_CHUNK_BYTES = 3 << 10;

    /**
     * The buffer size in bytes that triggers a write to the stream. A typical proof is smaller, and needs only one
     * write.
     */
    private static final int FLUSH_THRESHOLD_BYTES = 32 << 10;

    /** The initial size holds a typical state proof without growing. */
    private final ByteWriter buffer = new ByteWriter(8 << 10);

    private final OutputStream out;

    /** A JSON document, such as a proof, that can write itself to a {@link JsonWriter}. */
    public interface Document {
        /** Writes the whole document. */
        void write(JsonWriter json) throws IOException;
    }

    private JsonWriter(OutputStream out) {
        this.out = out;
    }

    /** Writes a document to a stream, which stays open. */
    public static void write(OutputStream out, Document document) throws IOException {
        JsonWriter json = new JsonWriter(out);
        document.write(json);
        json.drain();
    }

    /** Returns a document as UTF-8 bytes. */
    public static byte[] toBytes(Document document) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try {
            write(out, document);
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return out.toByteArray();
    }

    /** Returns a document as a string. */
    public static String toText(Document document) {
        return new String(toBytes(document), UTF_8);
    }

    /** Writes JSON text verbatim, without escaping. */
    public JsonWriter raw(String json) {
        // Most texts are a few ASCII characters, which are copied without a temporary array.
        int start = buffer.grow(json.length());
        byte[] array = buffer.array();
        int allBits = 0;
        for (int i = 0; i < json.length(); i++) {
            allBits |= json.charAt(i);
            array[start + i] = (byte) json.charAt(i);
        }
        if (allBits >= 0x80) {
            buffer.truncate(start);
            buffer.bytes(json.getBytes(UTF_8));
        }
        return this;
    }

    /** Writes a comma, and a field with a numeric value. */
    public void number(String name, long number) {
        name(name).raw(Long.toString(number));
    }

    /** Writes a comma, and a field with an escaped string value. */
    public void string(String name, String text) {
        name(name).raw("\"");
        for (byte next : text.getBytes(UTF_8)) {
            if (next == '"' || next == '\\') {
                buffer.u8('\\').u8(next);
            } else if (next == '\n') {
                raw("\\n");
            } else if (next >= 0 && next < 0x20) {
                raw("\\u%04x".formatted(next));
            } else {
                buffer.u8(next & 0xff);
            }
        }
        raw("\"");
    }

    /** Writes a comma, and a field whose value is the bytes as a base64 string, or JSON null if they are null. */
    public void bytes(String name, byte @Nullable [] bytes) throws IOException {
        if (bytes == null) {
            name(name).raw("null");
        } else {
            name(name).base64(bytes);
        }
    }

    /** Writes a comma, and a field whose value is an array of base64 strings. */
    public void list(String name, List<byte[]> items) throws IOException {
        name(name).raw("[");
        for (int i = 0; i < items.size(); i++) {
            raw(i == 0 ? "" : ",").base64(items.get(i));
        }
        raw("]");
    }

    /** Writes a comma, and a field whose value is an array of base64-encoded hashes. */
    public void hashes(String name, List<Hash> hashes) throws IOException {
        name(name).raw("[");
        for (int i = 0; i < hashes.size(); i++) {
            raw(i == 0 ? "" : ",").base64(hashes.get(i).toBytes());
        }
        raw("]");
    }

    /** Writes bytes as a quoted base64 string. */
    public void base64(byte[] bytes) throws IOException {
        buffer.u8('"');
        for (int at = 0; at < bytes.length; at += BASE64_CHUNK_BYTES) {
            byte[] chunk = bytes.length <= BASE64_CHUNK_BYTES
                    ? bytes
                    : Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + BASE64_CHUNK_BYTES));
            buffer.bytes(Base64.getEncoder().encode(chunk));
            if (buffer.size() >= FLUSH_THRESHOLD_BYTES) {
                drain();
            }
        }
        buffer.u8('"');
    }

    private JsonWriter name(String name) {
        return raw(",\"").raw(name).raw("\":");
    }

    private void drain() throws IOException {
        out.write(buffer.array(), 0, buffer.size());
        buffer.clear();
    }
}
