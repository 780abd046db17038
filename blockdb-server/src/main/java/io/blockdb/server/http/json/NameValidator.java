package io.blockdb.server.http.json;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Validates and parses the keys, key ranges, table names and end users in requests. Invalid input raises an
 * {@link HttpProblem}.
 */
public final class NameValidator {
    /** The maximum length of a key in bytes (LEDGER.md, section Entry). */
    public static final int KEY_LENGTH_MAX = 64_000;

    private NameValidator() {}

    /**
     * Returns a key after checking that it has 1 to {@link #KEY_LENGTH_MAX} bytes.
     *
     * @param what the name of the key in error messages
     */
    public static byte[] checkedKey(byte[] key, String what) {
        return checkedKey(key, what, KEY_LENGTH_MAX);
    }

    /**
     * Returns a key after checking that it has 1 to {@code lengthMax} bytes.
     *
     * @param what the name of the key in error messages
     */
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

    /** Parses a table name. Null stands for the table {@code default}. */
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

    /** Parses a table name, and rejects system tables. Null stands for the table {@code default}. */
    public static TableName clientTable(@Nullable String text) {
        TableName name = table(text);
        if (name.isSystem()) {
            throw HttpProblem.invalid("table '" + name + "' is reserved: names that begin with _ belong to BlockDB");
        }
        return name;
    }

    /**
     * Returns the key range given by the parameter {@code prefix}, or by {@code from} and {@code to}.
     *
     * @param parameters looks up a request parameter by name, and returns null if it is absent
     */
    public static KeyRange range(Function<String, @Nullable String> parameters, JsonByteEncoding encoding) {
        return range(
                bytes(parameters, "prefix", encoding),
                bytes(parameters, "from", encoding),
                bytes(parameters, "to", encoding),
                "from or to");
    }

    /**
     * Returns the key range given by the parameter {@code prefix}, or by {@code from_key} and {@code to_key}. Used by
     * routes whose {@code from} and {@code to} are points in time.
     */
    public static KeyRange keyRange(Function<String, @Nullable String> parameters, JsonByteEncoding encoding) {
        return range(
                bytes(parameters, "prefix", encoding),
                bytes(parameters, "from_key", encoding),
                bytes(parameters, "to_key", encoding),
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
            Function<String, @Nullable String> parameters, String name, JsonByteEncoding encoding) {
        String text = parameters.apply(name);
        return text == null ? null : encoding.decode(name, text);
    }

    /**
     * Validates a write's {@code on_behalf_of} and {@code reference}, either of which may be null, and combines them
     * into an author.
     */
    public static Author onBehalfOf(@Nullable String endUser, @Nullable String reference) {
        try {
            return Author.requested(endUser, reference);
        } catch (IllegalArgumentException e) {
            throw HttpProblem.invalid(
                    (reference == null ? "on_behalf_of: " : "on_behalf_of, reference: ") + e.getMessage());
        }
    }
}
