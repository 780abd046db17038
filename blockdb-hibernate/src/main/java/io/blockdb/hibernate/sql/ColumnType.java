package io.blockdb.hibernate.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.io.NumberOutput;
import io.blockdb.base.Utf8;
import io.blockdb.client.rows.JsonText;
import io.blockdb.proof.Sha256;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts a column's values to strings for record keys, and to JSON for record values. Both follow PostgreSQL's output
 * in UTC, as in the PostgreSQL connector. They must not depend on the JDBC driver, the time zone or the JDK, or else
 * another instance of the application would see an unchanged row as changed.
 */
enum ColumnType {
    TEXT("(?s).*"),
    NUMBER("-?\\d{1,1000}(\\.\\d{1,1000})?"),
    REAL(""),
    DOUBLE(""),
    /**
     * A boolean. In MySQL it is a {@code TINYINT(1)} or {@code BIT(1)}, and the former can also hold other small
     * numbers.
     */
    BOOLEAN("[tf]|-?\\d{1,3}"),
    /** A date without a time, or a time of day without a date. */
    TIME("[\\d:.+-]+"),
    TIMESTAMP("\\d{4}-\\d\\d-\\d\\d [\\d:.]+"),
    /** A timestamp with a time zone, which the query converts to UTC. */
    INSTANT("\\d{4}-\\d\\d-\\d\\d [\\d:.]+\\+00"),
    UUID_TEXT("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"),
    /** A UUID stored as 16 bytes. Hibernate maps a UUID to {@code BINARY(16)} in MySQL. */
    UUID_BYTES("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"),
    BINARY("\\\\x(\\p{XDigit}{2})*"),
    /**
     * A PostgreSQL large object. The database does not say whether it holds text, so it counts as text if it is valid
     * UTF-8.
     */
    LARGE_OBJECT(""),
    JSON("");

    /**
     * The maximum length of a value that is recorded in full, in characters. A longer value is recorded as its SHA-256
     * digest and length.
     */
    static final int LENGTH_MAX = 32 << 10;

    private static final Pattern TRAILING_ZEROS = Pattern.compile("\\.0+$|(\\.\\d*[1-9])0+$");
    private static final Pattern FINITE = Pattern.compile("-?\\d+(\\.\\d+)?([eE][+-]?\\d{1,3})?");

    /**
     * Matches the valid string forms of this type in a record key. The pattern is empty if the type cannot be a key,
     * because its string form does not reliably select the row.
     */
    private final Pattern keyText;

    ColumnType(String keyText) {
        this.keyText = Pattern.compile(keyText);
    }

    boolean canBeKey() {
        return !keyText.pattern().isEmpty();
    }

    /**
     * Returns whether a string from a record key is a plausible value of this type. The database would reject a query
     * with a malformed value.
     */
    boolean accepts(String text) {
        return canBeKey() && keyText.matcher(text).matches();
    }

    /** Reads a column of the current row in its canonical string form. Returns null for SQL NULL. */
    @Nullable
    String text(ResultSet row, int index) throws SQLException {
        if (this == BINARY || this == UUID_BYTES) {
            byte[] bytes = row.getBytes(index);
            return bytes == null ? null : text(bytes);
        }
        if (this == REAL || this == DOUBLE) {
            double value = row.getDouble(index);
            // Format with Jackson, because the output of Double.toString changed in JDK 19.
            String digits =
                    this == REAL ? NumberOutput.toString((float) value, true) : NumberOutput.toString(value, true);
            return row.wasNull() ? null : Double.isFinite(value) ? plain(new BigDecimal(digits)) : digits;
        }
        String text = row.getString(index);
        return text == null ? null : normalized(text);
    }

    private static String plain(BigDecimal number) {
        return number.stripTrailingZeros().toPlainString();
    }

    private String text(byte[] bytes) {
        if (this == UUID_BYTES) {
            ByteBuffer halves = ByteBuffer.wrap(bytes);
            return new UUID(halves.getLong(), halves.getLong()).toString();
        }
        String text = this == LARGE_OBJECT ? Utf8.decode(bytes) : null;
        // Hex-encode text that starts with \x too, or it could not be told from the encoding of binary data.
        return text != null && !text.startsWith("\\x")
                ? text
                : "\\x" + HexFormat.of().formatHex(bytes);
    }

    private String normalized(String text) {
        return switch (this) {
            case NUMBER -> FINITE.matcher(text).matches() ? new BigDecimal(text).toPlainString() : text;
            case BOOLEAN ->
                switch (text) {
                    case "1", "true", "TRUE" -> "t";
                    case "0", "false", "FALSE" -> "f";
                    default -> text;
                };
            case TIME, TIMESTAMP -> TRAILING_ZEROS.matcher(text).replaceFirst("$1");
            case INSTANT -> TIMESTAMP.normalized(text.replace("+00", "")) + "+00";
            default -> text;
        };
    }

    String json(ResultSet row, int index) throws SQLException {
        if (this == BINARY) {
            byte[] bytes = row.getBytes(index);
            return bytes == null ? "null" : json(bytes);
        }
        String text = text(row, index);
        return text == null ? "null" : json(text);
    }

    /** Returns the JSON for a binary value, or for the content of a large object, that is already in memory. */
    String json(byte[] bytes) {
        return json(text(bytes));
    }

    String json(String text) {
        if (text.length() > LENGTH_MAX) {
            return digest(text);
        }
        return switch (this) {
            case NUMBER, REAL, DOUBLE -> FINITE.matcher(text).matches() ? text : JsonText.quote(text);
            case BOOLEAN -> text.equals("t") ? "true" : text.equals("f") ? "false" : text;
            case TIMESTAMP -> JsonText.quote(text.replaceFirst(" ", "T"));
            case INSTANT -> JsonText.quote(text.replaceFirst(" ", "T") + ":00");
            case JSON -> JsonText.normalize(text);
            default -> JsonText.quote(text);
        };
    }

    /**
     * Returns the JSON object that replaces a long string in a record: its SHA-256 digest, and its length in UTF-8
     * bytes.
     */
    static String digest(String text) {
        byte[] utf8 = text.getBytes(UTF_8);
        return JsonText.digest(Sha256.create().digest(utf8), utf8.length);
    }
}
