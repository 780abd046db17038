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
 * Writes the JSON of a proof to a stream, in UTF-8 and without white space. Its memory does not grow with the values. A
 * method that takes a name writes a comma and then that field.
 *
 * @hidden
 */
@Internal
public final class JsonWriter {
    /** Bytes that are encoded at once. A multiple of three, so that only the last slice has padding. */
    private static final int SLICE = 3 << 10;

    /** The buffer goes to the stream once it has this size. A usual proof is smaller, and takes one write. */
    private static final int BUFFERED = 32 << 10;

    private final ByteWriter buffer = new ByteWriter(2 << 10);
    private final OutputStream out;

    /** Writes one proof. */
    public interface Document {
        /** Writes all of it. */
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

    /** A document in UTF-8. */
    public static byte[] toBytes(Document document) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try {
            write(out, document);
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return out.toByteArray();
    }

    /** A document as text. */
    public static String toText(Document document) {
        return new String(toBytes(document), UTF_8);
    }

    /** Writes text that is JSON already. */
    public JsonWriter raw(String json) {
        buffer.bytes(json.getBytes(UTF_8));
        return this;
    }

    /** Writes a field with a number. */
    public void number(String name, long number) {
        name(name).raw(Long.toString(number));
    }

    /** Writes a field with a text. */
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

    /** Writes a field with bytes in base64, or with null. */
    public void bytes(String name, byte @Nullable [] bytes) throws IOException {
        if (bytes == null) {
            name(name).raw("null");
        } else {
            name(name).base64(bytes);
        }
    }

    /** Writes a field with an array of strings in base64. */
    public void list(String name, List<byte[]> items) throws IOException {
        name(name).raw("[");
        for (int i = 0; i < items.size(); i++) {
            raw(i == 0 ? "" : ",").base64(items.get(i));
        }
        raw("]");
    }

    /** As {@link #list}, for hashes. */
    public void hashes(String name, List<Hash> hashes) throws IOException {
        list(name, hashes.stream().map(Hash::toBytes).toList());
    }

    /** Writes bytes as a string. */
    public void base64(byte[] bytes) throws IOException {
        buffer.u8('"');
        for (int at = 0; at < bytes.length; at += SLICE) {
            buffer.bytes(Base64.getEncoder().encode(Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + SLICE))));
            if (buffer.size() >= BUFFERED) {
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
