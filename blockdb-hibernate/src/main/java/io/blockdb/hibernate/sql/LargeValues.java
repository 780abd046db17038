package io.blockdb.hibernate.sql;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.client.rows.JsonText;
import io.blockdb.proof.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.security.MessageDigest;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads columns of unbounded length in bounded memory. A short value is fetched whole. The digest of a longer one is
 * computed in SQL or piece by piece, and equals the digest that {@link ColumnType} would compute from the whole value.
 *
 * <p>Each such column is selected as two expressions: its value or first piece, and a description of a long value.
 */
final class LargeValues {
    /**
     * The longest value that is fetched whole, in bytes. A longer one is certain to be recorded as a digest, because a
     * character has at most four bytes.
     */
    private static final int INLINE_BYTES = 4 * ColumnType.LENGTH_MAX;

    /** The size of a piece that needs its own query. MySQL reads the whole value for each, so it is not small. */
    static final int PIECE_BYTES = 4 << 20;

    /** Begins the description of a value that must be fetched in pieces. */
    private static final String IN_PIECES = "pieces ";

    private static final long OID_MAX = 0xffff_ffffL;

    /** Fetches up to {@link #PIECE_BYTES} bytes of a value. Fewer bytes mean that the value ends there. */
    interface Pieces {
        /** Returns the piece at a zero-based offset, or null if the value does not exist. */
        byte @Nullable [] at(long offset) throws SQLException;
    }

    /** Finds a MySQL value again for fetching its pieces. */
    interface PieceFinder {
        /** Returns the value's pieces, given its hexadecimal SHA-256, which is empty if its row has a key. */
        Pieces of(String sha256) throws SQLException;
    }

    private LargeValues() {}

    /**
     * Returns the two SQL expressions that select a column.
     *
     * @param keyless whether the table's rows have no key, so that only its hash identifies a value
     */
    static String expressions(Column column, boolean keyless) {
        String value = column.expression();
        if (column.type() == ColumnType.LARGE_OBJECT) {
            return "CASE WHEN " + value + " ~ '^[0-9]{1,10}$' THEN (SELECT lo_get(blockdb_oid, 0, " + (INLINE_BYTES + 1)
                    + ") FROM (SELECT oid AS blockdb_oid FROM pg_largeobject_metadata) blockdb_objects"
                    + " WHERE blockdb_oid = CAST(LEAST(CAST(" + value + " AS bigint), " + OID_MAX + ") AS oid)) END, "
                    + value;
        } else if (column.product() == Product.H2) {
            return value + ", NULL";
        }
        String description = column.product() == Product.POSTGRESQL
                ? ofPostgreSql(column.type() == ColumnType.BINARY)
                : ofMySql(column.type() == ColumnType.BINARY, keyless);
        return ("CASE WHEN octet_length(#) <= " + INLINE_BYTES + " THEN # END, CASE WHEN octet_length(#) > "
                        + INLINE_BYTES + " THEN " + description + " END")
                .replace("#", value);
    }

    private static String ofPostgreSql(boolean binary) {
        return binary
                ? "concat(encode(sha256(convert_to(chr(92) || 'x' || encode(#, 'hex'), 'UTF8')), 'hex'), ' ',"
                        + " 2 + 2 * CAST(octet_length(#) AS bigint))"
                : "concat(encode(sha256(convert_to(#, 'UTF8')), 'hex'), ' ', octet_length(convert_to(#, 'UTF8')))";
    }

    /** MySQL's HEX and CONCAT return NULL for a result beyond max_allowed_packet, so longer binaries come in pieces. */
    private static String ofMySql(boolean binary, boolean keyless) {
        return binary
                ? "CASE WHEN 2 + 2 * LENGTH(#) <= LEAST(@@max_allowed_packet, " + 2 * PIECE_BYTES + ")"
                        + " THEN CONCAT(SHA2(CONCAT(x'5c78', LOWER(HEX(#))), 256), ' ', 2 + 2 * LENGTH(#))"
                        + " ELSE CONCAT('" + IN_PIECES + "', " + (keyless ? "SHA2(#, 256)" : "''") + ") END"
                : "CONCAT(SHA2(CONVERT(# USING utf8mb4), 256), ' ', LENGTH(CONVERT(# USING utf8mb4)))";
    }

    /** Returns the JSON of a column whose {@link #expressions} begin at the given index. */
    static String json(Column column, Queries queries, ResultSet row, int index, PieceFinder finder)
            throws SQLException {
        if (column.product() == Product.H2) {
            return ofH2(column.type(), row, index);
        }
        String description = row.getString(index + 1);
        if (column.type() == ColumnType.LARGE_OBJECT) {
            return description == null ? "null" : ofLargeObject(queries, row.getBytes(index), description);
        } else if (description == null) {
            return column.type().json(row, index);
        } else if (description.startsWith(IN_PIECES)) {
            return hexDigest(finder.of(description.substring(IN_PIECES.length())));
        }
        String[] parts = description.split(" ", 2);
        return JsonText.digest(HexFormat.of().parseHex(parts[0]), Long.parseLong(parts[1]));
    }

    /**
     * Returns the JSON of the PostgreSQL large object to which a column refers. If the column holds anything else, such
     * as text that a migration has inserted, returns that text.
     *
     * @param start the object's first bytes, or null if the row's query has not found it. A query that has waited for a
     *     row lock does not see the objects that the lock's holder created
     */
    private static String ofLargeObject(Queries queries, byte @Nullable [] start, String reference)
            throws SQLException {
        if (start != null && start.length <= INLINE_BYTES) {
            return ColumnType.LARGE_OBJECT.json(start);
        } else if (!reference.matches("[0-9]{1,10}") || Long.parseLong(reference) > OID_MAX) {
            return ColumnType.TEXT.json(reference);
        }
        Pieces pieces = offset -> queries.bytes(
                "SELECT lo_get(oid, ?, " + PIECE_BYTES + ") FROM pg_largeobject_metadata WHERE oid = CAST(? AS oid)",
                List.of(
                        (statement, at) -> statement.setLong(at, offset),
                        (statement, at) -> statement.setLong(at, Long.parseLong(reference))));
        byte[] first = pieces.at(0);
        if (first == null) {
            return ColumnType.TEXT.json(reference);
        } else if (first.length <= INLINE_BYTES) {
            return ColumnType.LARGE_OBJECT.json(first);
        }
        Pieces all = offset -> offset == 0 ? first : pieces.at(offset);
        String ofText = first[0] == '\\' && first[1] == 'x' ? null : textDigest(all);
        return ofText != null ? ofText : hexDigest(all);
    }

    /** Returns the digest of a value as text, or null if it is not valid UTF-8. */
    private static @Nullable String textDigest(Pieces pieces) throws SQLException {
        MessageDigest sha256 = Sha256.create();
        CharsetDecoder decoder = UTF_8.newDecoder();
        CharBuffer ignored = CharBuffer.allocate(ColumnType.LENGTH_MAX);
        // The bytes of a character that the previous piece has left incomplete.
        ByteBuffer rest = ByteBuffer.allocate(0);
        long length = 0;
        for (byte[] piece; (piece = pieces.at(length)) != null; ) {
            sha256.update(piece);
            length += piece.length;
            rest = ByteBuffer.allocate(rest.remaining() + piece.length)
                    .put(rest)
                    .put(piece)
                    .flip();
            CoderResult result;
            do {
                result = decoder.decode(rest, ignored.clear(), false);
            } while (result.isOverflow());
            if (result.isError()) {
                return null;
            } else if (piece.length < PIECE_BYTES) {
                break;
            }
        }
        return rest.hasRemaining() ? null : JsonText.digest(sha256.digest(), length);
    }

    /** Returns the digest of a binary value's text, which is \x followed by its bytes in hexadecimal. */
    private static String hexDigest(Pieces pieces) throws SQLException {
        MessageDigest sha256 = Sha256.create();
        sha256.update("\\x".getBytes(US_ASCII));
        long length = 0;
        for (byte[] piece; (piece = pieces.at(length)) != null; ) {
            for (int from = 0; from < piece.length; from += ColumnType.LENGTH_MAX) {
                int to = Math.min(piece.length, from + ColumnType.LENGTH_MAX);
                sha256.update(HexFormat.of().formatHex(piece, from, to).getBytes(US_ASCII));
            }
            length += piece.length;
            if (piece.length < PIECE_BYTES) {
                break;
            }
        }
        return JsonText.digest(sha256.digest(), 2 + 2 * length);
    }

    /** H2's driver streams a large object from its store. */
    private static String ofH2(ColumnType type, ResultSet row, int index) throws SQLException {
        try {
            return type == ColumnType.BINARY ? ofStream(row, index) : ofReader(row, index);
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    private static String ofStream(ResultSet row, int index) throws SQLException, IOException {
        try (InputStream bytes = row.getBinaryStream(index)) {
            if (bytes == null) {
                return "null";
            }
            byte[] first = bytes.readNBytes(PIECE_BYTES);
            return first.length <= INLINE_BYTES
                    ? ColumnType.BINARY.json(first)
                    : hexDigest(offset -> offset == 0 ? first : nextPiece(bytes));
        }
    }

    private static byte[] nextPiece(InputStream bytes) throws SQLException {
        try {
            return bytes.readNBytes(PIECE_BYTES);
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    private static String ofReader(ResultSet row, int index) throws SQLException, IOException {
        try (Reader text = row.getCharacterStream(index)) {
            if (text == null) {
                return "null";
            }
            MessageDigest sha256 = Sha256.create();
            long length = 0;
            StringBuilder unhashed = new StringBuilder();
            char[] buffer = new char[4096];
            for (int read; (read = text.read(buffer)) >= 0; ) {
                unhashed.append(buffer, 0, read);
                // A surrogate pair must be encoded in one piece.
                if (unhashed.length() > ColumnType.LENGTH_MAX
                        && !Character.isHighSurrogate(unhashed.charAt(unhashed.length() - 1))) {
                    length += drain(unhashed, sha256);
                }
            }
            if (length == 0) {
                return ColumnType.TEXT.json(unhashed.toString());
            }
            length += drain(unhashed, sha256);
            return JsonText.digest(sha256.digest(), length);
        }
    }

    /** Moves text into a digest, and returns its length in UTF-8. */
    private static int drain(StringBuilder text, MessageDigest sha256) {
        byte[] utf8 = text.toString().getBytes(UTF_8);
        sha256.update(utf8);
        text.setLength(0);
        return utf8.length;
    }

    private static SQLException unreadable(IOException cause) {
        return new SQLException("cannot read a large object: " + cause.getMessage(), cause);
    }
}
