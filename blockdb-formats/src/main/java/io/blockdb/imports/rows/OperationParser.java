package io.blockdb.imports.rows;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.base.TableName;
import io.blockdb.imports.json.InputException;
import io.blockdb.imports.json.ObjectParser;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.time.InstantSource;

/**
 * Parses JSON objects in export format into operations and table definitions. An operation has the fields {@code type}
 * (put or delete), {@code key}, {@code value}, {@code table}, {@code encoding} (text or base64), and
 * {@code ttl_seconds} or {@code expires_at}. A table definition has the type {@code table}, and the fields
 * {@code policy} and {@code erasable}. The fields in which {@code scan} prints an entry's location in the ledger are
 * ignored. Unknown fields are rejected, because they may be misspellings.
 *
 * <p>Not thread-safe.
 */
public final class OperationParser {
    /**
     * The advice that an import appends to an "unknown field" error, whose usual cause is a forgotten {@code --key}
     * option.
     */
    public static final String KEY_ADVICE =
            "; unless the file is in export format, specify its key field with --key or --key-template";

    private final String unknownFieldAdvice;
    private final OperationFields fields;
    private final ObjectParser objects;

    /**
     * Creates a parser for files that the command line reads.
     *
     * @param defaultTable the table for lines that do not name one
     */
    public OperationParser(TableName defaultTable, InstantSource clock) {
        this(defaultTable, clock, ObjectParser.OF_FILES, "");
    }

    OperationParser(TableName defaultTable, InstantSource clock, ObjectParser objects, String unknownFieldAdvice) {
        this.unknownFieldAdvice = unknownFieldAdvice;
        this.fields = new OperationFields(defaultTable, clock);
        this.objects = objects;
    }

    /** Returns whether any operation so far has named no table, and has therefore got the default table. */
    public boolean defaultTableUsed() {
        return fields.defaultTableUsed();
    }

    /**
     * Parses a JSON object that describes a put or a delete.
     *
     * @throws UsageException if the line is not such an object, or exceeds a limit
     */
    public OperationLine parse(long number, String line) throws IOException {
        if (parseAny(number, line) instanceof OperationLine operation) {
            return operation;
        }
        throw new UsageException("type must be put or delete, is 'table'");
    }

    /**
     * Parses a JSON object that describes a put, a delete or a table.
     *
     * @throws UsageException if the line is not such an object, or exceeds a limit
     */
    InputLine parseAny(long number, String line) throws IOException {
        readFields(line);
        return fields.line(number);
    }

    /**
     * Parses a record line of a file written by {@code export --definitions}.
     *
     * @throws UsageException if the line is not a record, or exceeds a limit
     */
    OperationLine parseRecord(long number, String line) throws IOException {
        readFields(line);
        return fields.exportedRecord(number);
    }

    private void readFields(String line) throws IOException {
        fields.begin();
        try {
            objects.parse(line, parser -> {
                while (parser.nextToken() != JsonToken.END_OBJECT) {
                    field(parser.currentName(), parser);
                }
            });
        } catch (InputException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    private void field(String name, JsonParser parser) throws IOException {
        JsonToken token = parser.nextToken();
        OperationFields.Name field = OperationFields.Name.of(name);
        if (field == null || field == OperationFields.Name.STATE) {
            if (field == null && !OperationFields.isPlace(name)) {
                throw new UsageException("unknown field '" + name + "'" + unknownFieldAdvice);
            }
            parser.skipChildren();
            return;
        }
        switch (field) {
            case TTL_SECONDS, EXPIRES_AT -> {
                if (token == JsonToken.VALUE_NULL && field == OperationFields.Name.EXPIRES_AT) {
                    return;
                }
                if (token != JsonToken.VALUE_NUMBER_INT) {
                    throw new UsageException(name + " must be a whole number");
                }
                fields.set(field, parser.getText());
            }
            case ERASABLE -> {
                if (!token.isBoolean()) {
                    throw new UsageException(name + " must be true or false");
                }
                fields.set(field, parser.getText());
            }
            case VALUE -> {
                if (token != JsonToken.VALUE_NULL) {
                    fields.set(field, string(name, parser, token));
                }
            }
            default -> fields.set(field, string(name, parser, token));
        }
    }

    private static String string(String name, JsonParser parser, JsonToken token) throws IOException {
        if (token != JsonToken.VALUE_STRING) {
            throw new UsageException(name + " must be a string");
        }
        return parser.getText();
    }
}
