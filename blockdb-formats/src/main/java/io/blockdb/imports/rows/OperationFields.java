package io.blockdb.imports.rows;

import io.blockdb.base.TableName;
import io.blockdb.db.TablePolicy;
import io.blockdb.text.Encoding;
import io.blockdb.text.TableNames;
import io.blockdb.text.TimeToLive;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the fields of one JSON object or CSV row in export format, and builds an operation or a table definition
 * from them. An instance is reused for each line.
 *
 * <p>Not thread-safe.
 */
final class OperationFields {
    /**
     * The fields in which {@code scan} and {@code get} print an entry's location in the ledger. An import ignores them,
     * so that the output of those commands can be imported.
     */
    private static final Set<String> LOCATION_FIELDS = Set.of("sequence_number", "height", "block_hash", "timestamp");

    /** The latest expiry time that an entry can have, in microseconds since the epoch. */
    private static final long EXPIRES_AT_MAX = (1L << 53) - 1;

    /** The fields that a line in export format can have. */
    enum Name {
        TYPE,
        KEY,
        VALUE,
        TABLE,
        ENCODING,
        TTL_SECONDS,
        EXPIRES_AT,
        POLICY,
        ERASABLE,
        STATE;

        private static final Map<String, Name> BY_TEXT =
                Stream.of(values()).collect(Collectors.toUnmodifiableMap(Name::toString, Function.identity()));

        /** Returns the field with the given lower-case name, or null if there is none. */
        static @Nullable Name of(String text) {
            return BY_TEXT.get(text);
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final TableName defaultTable;
    private boolean defaultTableUsed;
    private final InstantSource clock;

    private String type = "put";
    private byte @Nullable [] key;
    private byte @Nullable [] value;
    /**
     * Whether the value came from an empty CSV field, which can mean either an empty value or, in a delete, no value.
     */
    private boolean emptyCsvValue;

    private @Nullable TableName table;
    private Encoding encoding = Encoding.TEXT;
    private long ttlSeconds;
    private long expiresAt;
    private @Nullable String policy;
    private boolean erasable;
    private String state = "present";

    /**
     * Creates an empty collector.
     *
     * @param defaultTable the table for operations that do not name one
     */
    OperationFields(TableName defaultTable, InstantSource clock) {
        this.defaultTable = defaultTable;
        this.clock = clock;
    }

    /**
     * Returns whether the named field only gives an entry's location in the ledger, such as its block height. An import
     * ignores such fields.
     */
    static boolean isPlace(String name) {
        return LOCATION_FIELDS.contains(name);
    }

    /** Resets all fields to their defaults, ready for the next line. */
    void begin() {
        type = "put";
        key = null;
        value = null;
        emptyCsvValue = false;
        table = null;
        encoding = Encoding.TEXT;
        ttlSeconds = 0;
        expiresAt = 0;
        policy = null;
        erasable = false;
        state = "present";
    }

    /**
     * Sets the key, without copying the array.
     *
     * @param written the UTF-8 bytes of the key as it appears in the file, before any base64 decoding
     */
    void key(byte[] written) {
        key = written;
    }

    /**
     * Sets the value from a CSV field, without copying the array. A delete may have an empty value.
     *
     * @param written the UTF-8 bytes of the value as it appears in the file, before any base64 decoding
     */
    void value(byte[] written) {
        value = written;
        emptyCsvValue = written.length == 0;
    }

    void table(TableName named) {
        table = named;
    }

    /** Parses the string, and assigns the result to the named field. */
    void set(Name name, String text) {
        switch (name) {
            case TYPE -> type = text;
            case KEY -> key = Encoding.TEXT.decode("key", text);
            case VALUE -> value = Encoding.TEXT.decode("value", text);
            case TABLE -> table = TableNames.parseWritable(text);
            case ENCODING -> {
                encoding = switch (text) {
                    case "text" -> Encoding.TEXT;
                    case "base64" -> Encoding.BASE64;
                    default -> throw new UsageException("encoding must be text or base64, is '" + text + "'");
                };
            }
            case TTL_SECONDS -> ttlSeconds = TimeToLive.checked(parseInteger(name, text));
            case EXPIRES_AT -> {
                expiresAt = parseInteger(name, text);
                if (expiresAt < 1 || expiresAt > EXPIRES_AT_MAX) {
                    throw new UsageException(
                            "expires_at must be microseconds since 1970, at most 2^53 - 1, is " + text);
                }
            }
            case POLICY -> policy = text;
            case ERASABLE -> {
                if (!text.equals("true") && !text.equals("false")) {
                    throw new UsageException("erasable must be true or false, is '" + text + "'");
                }
                erasable = text.equals("true");
            }
            case STATE -> state = text;
        }
    }

    private static long parseInteger(Name name, String text) {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new UsageException(name + " must be a whole number");
        }
    }

    /**
     * Returns the operation or table definition that the collected fields describe.
     *
     * @param number the 1-based line number in the input
     * @throws UsageException if a field is missing, fields contradict each other, or a limit is exceeded
     */
    InputLine line(long number) {
        if (type.equals("table")) {
            return table(number);
        }
        boolean delete = type.equals("delete");
        if (!delete && !type.equals("put")) {
            throw new UsageException("type must be put or delete, is '" + type + "'");
        }
        byte[] writtenKey = key;
        byte[] writtenValue = value;
        if (writtenKey == null) {
            throw new UsageException("key is missing");
        }
        if (delete && (writtenValue != null && !emptyCsvValue || ttlSeconds != 0 || expiresAt != 0)) {
            throw new UsageException("a delete has neither value nor ttl_seconds");
        }
        if (!state.equals("present")) {
            throw new UsageException("value is missing: its state is '" + state + "'");
        }
        if (!delete && writtenValue == null) {
            throw new UsageException("value is missing");
        }
        if (ttlSeconds != 0 && expiresAt != 0) {
            throw new UsageException("ttl_seconds and expires_at contradict each other");
        }
        defaultTableUsed |= table == null;
        return new OperationLine(
                number,
                delete,
                table == null ? defaultTable : table,
                WriteLimits.key(decode("key", writtenKey)),
                writtenValue == null ? new byte[0] : WriteLimits.value(decode("value", writtenValue)),
                ttlSeconds == 0 ? expiresAt : TimeToLive.expiry(clock, ttlSeconds));
    }

    /**
     * Returns the put that the collected fields describe, for a record line of {@code export --definitions}. The line's
     * type must be {@link DefinitionsInput#RECORD}.
     */
    OperationLine exportedRecord(long number) {
        if (!type.equals(DefinitionsInput.RECORD)) {
            throw new UsageException("type must be " + DefinitionsInput.RECORD + ", is '" + type + "'");
        }
        type = "put";
        return (OperationLine) line(number);
    }

    /** Returns whether any operation so far has named no table. */
    boolean defaultTableUsed() {
        return defaultTableUsed;
    }

    private byte[] decode(String what, byte[] written) {
        return encoding == Encoding.TEXT ? written : encoding.decode(what, new String(written, StandardCharsets.UTF_8));
    }

    /**
     * Returns the table definition that the collected fields describe. In CSV, the value column holds the table's
     * policy, such as {@code versioned erasable}.
     */
    private TableLine table(long number) {
        TableName named = table;
        if (named == null) {
            throw new UsageException("table is missing");
        }
        String written = policy;
        boolean canErase = erasable;
        byte[] words = value;
        if (written == null && words != null) {
            written = new String(words, StandardCharsets.UTF_8);
            canErase = written.endsWith(TableLine.ERASABLE);
            written = canErase ? written.substring(0, written.length() - TableLine.ERASABLE.length()) : written;
        }
        try {
            return new TableLine(number, named, TablePolicy.parse(written == null ? "" : written), canErase);
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }
}
