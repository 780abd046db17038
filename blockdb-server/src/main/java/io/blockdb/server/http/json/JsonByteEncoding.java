package io.blockdb.server.http.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.Utf8;
import io.blockdb.server.net.InputSanitizer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** The encoding of keys and values, which are byte strings, as JSON strings: UTF-8 text or base64. */
public enum JsonByteEncoding {
    /** The bytes as UTF-8 text. */
    TEXT,
    /** Standard base64 with padding. */
    BASE64;

    /**
     * Returns the encoding that a request names.
     *
     * @param name {@code text}, {@code base64}, or null for text
     * @throws HttpProblem if there is no such encoding
     */
    public static JsonByteEncoding named(@Nullable String name) {
        if (name == null || name.equals("text")) {
            return TEXT;
        }
        if (name.equals("base64")) {
            return BASE64;
        }
        throw HttpProblem.invalid("encoding must be text or base64, is '" + InputSanitizer.text(name) + "'");
    }

    /** Returns the name of this encoding in the API: {@code text} or {@code base64}. */
    String label() {
        return this == TEXT ? "text" : "base64";
    }

    /**
     * Decodes text to bytes.
     *
     * @param what the name of the value in error messages, such as {@code key}
     * @throws HttpProblem if the text is not valid in this encoding
     */
    public byte[] decode(String what, String text) {
        if (this == TEXT) {
            try {
                ByteBuffer bytes = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
                byte[] exact = new byte[bytes.remaining()];
                bytes.get(exact);
                return exact;
            } catch (CharacterCodingException e) {
                throw HttpProblem.invalid(what + " is not valid Unicode: it has a lone surrogate");
            }
        }
        byte[] bytes;
        try {
            bytes = Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            throw HttpProblem.invalid(what + " is not base64: " + e.getMessage());
        }
        if (!Base64.getEncoder().encodeToString(bytes).equals(text)) {
            throw HttpProblem.invalid(
                    what + " is not canonical base64: it needs padding, and unused bits must be zero");
        }
        return bytes;
    }

    /**
     * Returns an encoding that can represent both byte strings: this encoding, or base64 if either is not valid UTF-8.
     * Null arguments are ignored.
     */
    public JsonByteEncoding orBase64(byte @Nullable [] first, byte @Nullable [] second) {
        return this == TEXT && isUtf8(first) && isUtf8(second) ? TEXT : BASE64;
    }

    /** Writes bytes as a JSON string. For {@link #TEXT}, they must be valid UTF-8; see {@link #orBase64}. */
    public void write(JsonGenerator json, byte[] bytes) throws IOException {
        if (this == TEXT) {
            json.writeUTF8String(bytes, 0, bytes.length);
        } else {
            json.writeBinary(bytes);
        }
    }

    /** Encodes bytes as a string in this encoding. */
    public String show(byte[] bytes) {
        return this == TEXT
                ? new String(bytes, StandardCharsets.UTF_8)
                : Base64.getEncoder().encodeToString(bytes);
    }

    private static boolean isUtf8(byte @Nullable [] bytes) {
        return bytes == null || Utf8.isValid(bytes, 0, bytes.length);
    }
}
