package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.Hash;
import io.blockdb.proof.Sha256;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import java.io.IOException;
import java.io.StringWriter;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Buffers and hashes the JSON lines of one part of an evidence file, up to a size limit. It escapes {@code <} and all
 * non-ASCII characters, so that no stored text can close the HTML page's data block.
 *
 * <p>Threading: not thread-safe.
 */
final class EvidenceLineBuffer {
    private static final JsonFactory JSON = new JsonFactory();

    private final List<byte[]> lines = new ArrayList<>();
    private final MessageDigest digest = sha256();
    private final int bytesMax;
    private int length;

    /** Writes the fields of one JSON object, without its braces. */
    interface Fields {
        void write(JsonGenerator json) throws IOException;
    }

    EvidenceLineBuffer(int bytesMax) {
        this.bytesMax = bytesMax;
    }

    static MessageDigest sha256() {
        return Sha256.create();
    }

    static StoreException tooLarge() {
        return new StoreException(
                ErrorCode.TOO_LARGE,
                "the records and their proofs need more than " + (EvidenceWriter.BYTES_MAX >> 20)
                        + " MiB, the limit of an evidence file: make several files with longer prefixes, or use"
                        + " 'blockdb-cli export --proofs'");
    }

    void add(Fields fields) throws IOException {
        add(object(fields));
    }

    static String object(Fields fields) throws IOException {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(text)) {
            json.writeStartObject();
            fields.write(json);
            json.writeEndObject();
        }
        return text.toString();
    }

    /** Appends a JSON object as one line. The object must have no white space outside its strings. */
    void add(String json) {
        StringBuilder escaped = new StringBuilder(json.length() + 1);
        for (int i = 0; i < json.length(); i++) {
            char c = json.charAt(i);
            if (c == '<' || c > '~') {
                escaped.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                escaped.append(c);
            }
        }
        byte[] line = escaped.append('\n').toString().getBytes(US_ASCII);
        if (line.length > bytesMax - length) {
            throw tooLarge();
        }
        length += line.length;
        lines.add(line);
        digest.update(line);
    }

    /**
     * Returns the SHA-256 of the lines so far, which the seal signs. Call it only once, because it resets the digest.
     */
    Hash hash() {
        return Hash.of(digest.digest());
    }

    byte[] bytes() {
        byte[] all = new byte[length];
        int at = 0;
        for (byte[] line : lines) {
            System.arraycopy(line, 0, all, at, line.length);
            at += line.length;
        }
        return all;
    }
}
