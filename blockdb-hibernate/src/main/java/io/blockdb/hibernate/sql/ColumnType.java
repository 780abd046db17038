package io.blockdb.hibernate.sql;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.io.NumberOutput;
import io.blockdb.base.Utf8;
import io.blockdb.client.rows.JsonText;
import io.blockdb.proof.Sha256;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How a column's values become text and JSON. Both are those of PostgreSQL in UTC, as in the connector. They depend on
 * neither the driver, the time zone nor the JDK, or else another instance of the application would see a change.
 */
enum ColumnType {
    TEXT("(?s).*"),
    NUMBER("-?\\d{1,1000}(\\.\\d{1,1000})?"),
    REAL(""),
    DOUBLE(""),
    /** MySQL's can hold other small numbers too. */
    BOOLEAN("[tf]|-?\\d{1,3}"),
    /** A date, or a time of day. */
    TIME("[\\d:.+-]+"),
    TIMESTAMP("\\d{4}-\\d\\d-\\d\\d [\\d:.]+"),
    /** A timestamp that the query has converted to UTC. */
    INSTANT("\\d{4}-\\d\\d-\\d\\d [\\d:.]+\\+00"),
    UUID_TEXT("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"),
    /** Hibernate stores a UUID as {@code BINARY(16)} in MySQL. */
    UUID_BYTES("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"),
    BINARY("\\\\x(\\p{XDigit}{2})*"),
    /** PostgreSQL does not say whether a large object is text. */
    LARGE_OBJECT(""),
    JSON("");

    /** A longer value is recorded as its digest. */
    private static final int LENGTH_MAX = 32 << 10;

    private static final Pattern TRAILING_ZEROS = Pattern.compile("\\.0+$|(\\.\\d*[1-9])0+$");
    private static final Pattern FINITE = Pattern.compile("-?\\d+(\\.\\d+)?([eE][+-]?\\d{1,3})?");

    /** Empty if a text does not select its row reliably. */
    private final Pattern keyText;

    ColumnType(String keyText) {
        this.keyText = Pattern.compile(keyText);
    }

    boolean canBeKey() {
        return !keyText.pattern().isEmpty();
    }

    /** Whether a column of this type can have this text. The database would refuse a query for another one. */
    boolean accepts(String text) {
        return canBeKey() && keyText.matcher(text).matches();
    }

    /** Null for SQL's NULL. */
    @Nullable
    String text(ResultSet row, int index) throws SQLException {
        if (this == BINARY || this == UUID_BYTES || this == LARGE_OBJECT) {
            byte[] bytes = row.getBytes(index);
            return bytes == null ? null : text(bytes);
        }
        if (this == REAL || this == DOUBLE) {
            double value = row.getDouble(index);
            // The JDK's own digits have changed with release 19.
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
        // Otherwise a text that looks like hexadecimal digits would equal those bytes.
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
        if (this == BINARY || this == LARGE_OBJECT) {
            byte[] bytes = row.getBytes(index);
            return bytes == null ? "null" : json(bytes);
        }
        String text = text(row, index);
        return text == null ? "null" : json(text);
    }

    /** The hexadecimal text of a large value would take four times its memory, so it is hashed in pieces. */
    private String json(byte[] bytes) {
        if (bytes.length <= LENGTH_MAX || (this == LARGE_OBJECT && Utf8.decode(bytes) != null)) {
            return json(text(bytes));
        }
        MessageDigest sha256 = Sha256.create();
        sha256.update("\\x".getBytes(US_ASCII));
        for (int from = 0; from < bytes.length; from += LENGTH_MAX) {
            int to = Math.min(bytes.length, from + LENGTH_MAX);
            sha256.update(HexFormat.of().formatHex(bytes, from, to).getBytes(US_ASCII));
        }
        return JsonText.digest(sha256.digest(), 2 + 2L * bytes.length);
    }

    private String json(String text) {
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

    /** The JSON that stands for a long text. */
    static String digest(String text) {
        byte[] utf8 = text.getBytes(UTF_8);
        return JsonText.digest(Sha256.create().digest(utf8), utf8.length);
    }
}
