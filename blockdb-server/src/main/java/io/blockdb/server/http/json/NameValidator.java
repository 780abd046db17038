package io.blockdb.server.http.json;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Checks the keys and the names of tables that clients send. */
public final class NameValidator {
    /** Maximum length of a key (LEDGER.md, section Entry). */
    public static final int KEY_LENGTH_MAX = 64_000;

    private NameValidator() {}

    /** Checks that the ledger can store a key. */
    public static byte[] checkedKey(byte[] key, String what) {
        return checkedKey(key, what, KEY_LENGTH_MAX);
    }

    /** Checks the length of a key. */
    public static byte[] checkedKey(byte[] key, String what, int lengthMax) {
        if (key.length == 0) {
            throw HttpProblem.invalid(what + " is empty: a key has 1 to " + lengthMax + " bytes");
        }
        if (key.length > lengthMax) {
            throw new HttpProblem(
                    HttpProblem.Kind.TOO_LARGE,
                    what + " has " + key.length + " bytes: a key has 1 to " + lengthMax + " bytes");
        }
        return key;
    }

    /** The table with that name; null: {@code default}. */
    public static TableName table(@Nullable String name) {
        if (name == null) {
            return TableName.DEFAULT;
        }
        try {
            return TableName.of(name);
        } catch (IllegalArgumentException e) {
            throw HttpProblem.invalid(String.valueOf(e.getMessage()));
        }
    }

    /** The table of that name, which must not be one of BlockDB's own. */
    public static TableName clientTable(@Nullable String text) {
        TableName name = table(text);
        if (name.isSystem()) {
            throw HttpProblem.invalid("table '" + name + "' is reserved: names that begin with _ belong to BlockDB");
        }
        return name;
    }

    /**
     * The range of {@code prefix}, or of {@code from} and {@code to}.
     *
     * @param texts gives each of these by its name, or null
     */
    public static KeyRange range(Function<String, @Nullable String> texts, JsonByteEncoding encoding) {
        return range(
                bytes(texts, "prefix", encoding),
                bytes(texts, "from", encoding),
                bytes(texts, "to", encoding),
                "from or to");
    }

    /** The same with {@code from_key} and {@code to_key}, for a route whose {@code from} and {@code to} are moments. */
    public static KeyRange keyRange(Function<String, @Nullable String> texts, JsonByteEncoding encoding) {
        return range(
                bytes(texts, "prefix", encoding),
                bytes(texts, "from_key", encoding),
                bytes(texts, "to_key", encoding),
                "from_key or to_key");
    }

    private static KeyRange range(
            byte @Nullable [] prefix, byte @Nullable [] from, byte @Nullable [] to, String bounds) {
        if (prefix != null && (from != null || to != null)) {
            throw HttpProblem.invalid("prefix cannot be combined with " + bounds);
        }
        return prefix == null ? KeyRange.between(from, to) : KeyRange.prefix(prefix);
    }

    private static byte @Nullable [] bytes(
            Function<String, @Nullable String> texts, String name, JsonByteEncoding encoding) {
        String text = texts.apply(name);
        return text == null ? null : encoding.decode(name, text);
    }

    /** The end user and the reference of a write, from the fields or parameters of these names. */
    public static Author onBehalfOf(@Nullable String endUser, @Nullable String reference) {
        try {
            return Author.requested(endUser, reference);
        } catch (IllegalArgumentException e) {
            throw HttpProblem.invalid(
                    (reference == null ? "on_behalf_of: " : "on_behalf_of, reference: ") + e.getMessage());
        }
    }
}
