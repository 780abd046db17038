package io.blockdb.postgres.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.client.rows.JsonText;
import io.blockdb.proof.Sha256;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/**
 * The value of one column in a row, as PostgreSQL sent it.
 *
 * @param text the value in PostgreSQL's text format, or the JSON that stands for a null or hashed value. Empty for an
 *     unchanged TOAST value
 */
public record Cell(Kind kind, String text) {

    static final Cell NULL = new Cell(Kind.NULL, "null");
    public static final Cell UNCHANGED = new Cell(Kind.UNCHANGED, "");

    enum Kind {
        TEXT,
        NULL,
        /** The value is too long for any record, so only its hash was kept. */
        HASHED,
        /** A TOAST value that an update did not change, and that the WAL therefore omits. */
        UNCHANGED
    }

    static Cell of(byte[] utf8, int from, int length) {
        return length > RowFormat.VALUE_BYTES_MAX
                ? new Cell(Kind.HASHED, digest(utf8, from, length))
                : new Cell(Kind.TEXT, new String(utf8, from, length, UTF_8));
    }

    static Cell of(@Nullable String text) {
        if (text == null) {
            return NULL;
        } else if (text.length() <= RowFormat.VALUE_BYTES_MAX / 3) {
            return new Cell(Kind.TEXT, text);
        }
        byte[] utf8 = text.getBytes(UTF_8);
        return of(utf8, 0, utf8.length);
    }

    /**
     * Returns the JSON with the value's SHA-256 and length, which replaces the value in a record that would be too
     * large.
     */
    String digest() {
        byte[] utf8 = text.getBytes(UTF_8);
        return kind == Kind.TEXT ? digest(utf8, 0, utf8.length) : text;
    }

    private static String digest(byte[] utf8, int from, int length) {
        MessageDigest hash = Sha256.create();
        hash.update(utf8, from, length);
        return JsonText.digest(hash.digest(), length);
    }
}
