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

/** How keys and values, which are bytes, are written in JSON: as text if they are valid UTF-8, else in base64. */
public enum JsonByteEncoding {
    /** The bytes as UTF-8 text. */
    TEXT,
    /** Standard base64 with padding. */
    BASE64;

    /**
     * The encoding with that name.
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

    /** The encoding's name. */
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

    /** The encoding that can represent these bytes: this one, or base64 if they are not valid UTF-8. */
    public JsonByteEncoding orBase64(byte @Nullable [] first, byte @Nullable [] second) {
        return this == TEXT && isUtf8(first) && isUtf8(second) ? TEXT : BASE64;
    }

    /** Writes bytes as a string. The encoding must {@linkplain #orBase64 fit them}. */
    public void write(JsonGenerator json, byte[] bytes) throws IOException {
        if (this == TEXT) {
            json.writeUTF8String(bytes, 0, bytes.length);
        } else {
            json.writeBinary(bytes);
        }
    }

    /** The bytes as a string. */
    public String show(byte[] bytes) {
        return this == TEXT
                ? new String(bytes, StandardCharsets.UTF_8)
                : Base64.getEncoder().encodeToString(bytes);
    }

    private static boolean isUtf8(byte @Nullable [] bytes) {
        return bytes == null || Utf8.isValid(bytes, 0, bytes.length);
    }
}
