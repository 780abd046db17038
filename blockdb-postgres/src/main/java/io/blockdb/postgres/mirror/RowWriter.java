package io.blockdb.postgres.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.base.Utf8;
import io.blockdb.client.wire.EntryCalls.WatchedEntry;
import io.blockdb.db.Revision;
import io.blockdb.postgres.sql.SqlSession;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes ledger entries to the mirror's tables with binary {@code COPY}, and applies erasures, in the session's open
 * transaction. It buffers about a megabyte, however large a batch is.
 */
final class RowWriter {

    private static final int BUFFER_BYTES = 1 << 20;
    private static final int ERASURE_BYTES = 100;

    /**
     * The maximum length of a key in the mirror. A B-tree index entry in PostgreSQL is limited to about 2,700 bytes.
     */
    private static final int KEY_BYTES_MAX = 2000;

    /** The header of COPY's binary format: the signature, no flags and an empty extension area. */
    private static final byte[] HEADER = "PGCOPY\n\377\r\n\0\0\0\0\0\0\0\0\0".getBytes(StandardCharsets.ISO_8859_1);

    private static final byte[] TRAILER = {-1, -1};
    private static final String JSONB_VERSION = "\1";

    /** PostgreSQL's epoch, 2000-01-01, in microseconds since the Unix epoch. */
    private static final long EPOCH_MICROS = 946_684_800_000_000L;

    private record PendingErasure(String ledger, long erased, long sequence) {}

    private final SqlSession sql;
    private final Consumer<String> warnings;
    private final Map<TableName, MirroredTable> tables = new HashMap<>();
    private final Map<MirroredTable, ByteArrayOutputStream> buffers = new HashMap<>();
    private final List<PendingErasure> erasures = new ArrayList<>();
    private final @Nullable ErasedRows erasedRows;
    private final Set<MirroredTable> warned = new HashSet<>();
    private final Set<MirroredTable> emptied = new HashSet<>();
    private int buffered;

    /**
     * Creates a writer for some mirrored tables.
     *
     * @param erasedRows the rows that must stay erased after a rebuild; null to write exactly what the ledger has
     */
    RowWriter(SqlSession sql, List<MirroredTable> tables, @Nullable ErasedRows erasedRows, Consumer<String> warnings) {
        this.sql = sql;
        this.erasedRows = erasedRows;
        this.warnings = warnings;
        tables.forEach(table -> this.tables.put(table.name(), table));
    }

    /**
     * Buffers an entry of a mirrored table or of {@code _erasures}, and flushes if the buffer is full. Returns the
     * field columns of the entry's value.
     */
    List<FieldColumn> add(String ledger, WatchedEntry watched) throws SQLException {
        Revision entry = watched.entry().revision();
        List<FieldColumn> fields = List.of();
        if (entry.table().equals(MirrorFeed.ERASURES)) {
            erasures.add(new PendingErasure(ledger, ByteBuffer.wrap(entry.key()).getLong(), entry.sequence()));
            buffered += ERASURE_BYTES;
        } else {
            MirroredTable table = Objects.requireNonNull(tables.get(entry.table()));
            String key = key(entry.key());
            Long erasure = erasureOf(table, ledger, watched, key);
            byte[] value = erasure == null ? entry.value() : null;
            JsonbValue json = value == null ? null : JsonbValue.of(value);
            fields = json == null ? fields : json.fields();
            fields.forEach(field -> table.add(field, warnings));
            append(
                    table,
                    key.getBytes(UTF_8),
                    bigint(entry.sequence()),
                    ledger.getBytes(UTF_8),
                    bigint(watched.timestamp() - EPOCH_MICROS),
                    watched.author().isEmpty() ? null : watched.author().getBytes(UTF_8),
                    entry.expiresAt() == 0 ? null : bigint(entry.expiresAt() - EPOCH_MICROS),
                    new byte[] {(byte) (entry.state() == Revision.State.DELETED ? 1 : 0)},
                    erasure == null ? null : bigint(erasure),
                    json == null ? null : (JSONB_VERSION + json.json()).getBytes(UTF_8),
                    value);
        }
        if (buffered >= BUFFER_BYTES) {
            flush();
        }
        return fields;
    }

    /**
     * Returns the sequence of the erasure that applies to an entry, from the ledger or else from the mirror's saved
     * erasure marks. Returns null if the entry is not erased.
     */
    private @Nullable Long erasureOf(MirroredTable table, String ledger, WatchedEntry watched, String key)
            throws SQLException {
        Revision entry = watched.entry().revision();
        Long mark =
                erasedRows == null ? null : erasedRows.take(table, ledger, entry.sequence(), watched.timestamp(), key);
        if (entry.state() == Revision.State.ERASED) {
            return entry.erasureSequence();
        } else if (entry.value() == null) {
            return null;
        }
        if (mark != null && warned.add(table)) {
            warnings.accept("table '" + table.name() + "': the ledger has values that the copy had marked as erased."
                    + " They stay out of the copy. --check lists them, so that you can erase them again");
        }
        return mark;
    }

    /**
     * Encodes a key as a unique string for the column {@code _key}. A key that cannot be stored verbatim becomes
     * {@code \x} and hexadecimal digits, shortened with a hash if necessary. No verbatim key has that prefix.
     */
    private static String key(byte[] key) {
        String text = Utf8.decode(key);
        if (text != null && key.length <= KEY_BYTES_MAX && text.indexOf(0) < 0 && !text.startsWith("\\x")) {
            return text;
        }
        String hex = "\\x" + HexFormat.of().formatHex(key);
        return hex.length() <= KEY_BYTES_MAX ? hex : SqlSession.shorten(hex, KEY_BYTES_MAX, 64);
    }

    private static byte[] bigint(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    private void append(MirroredTable table, byte[] @Nullable ... cells) {
        int length = Short.BYTES;
        for (byte[] cell : cells) {
            length += Integer.BYTES + (cell == null ? 0 : cell.length);
        }
        ByteBuffer row = ByteBuffer.allocate(length).putShort((short) cells.length);
        for (byte[] cell : cells) {
            if (cell == null) {
                row.putInt(-1);
            } else {
                row.putInt(cell.length).put(cell);
            }
        }
        ByteArrayOutputStream buffer = buffers.computeIfAbsent(table, first -> new ByteArrayOutputStream());
        if (buffer.size() == 0) {
            buffer.writeBytes(HEADER);
        }
        buffer.writeBytes(row.array());
        buffered += length;
    }

    /** Sends the buffered rows to PostgreSQL, and then applies the buffered erasures, which may concern these rows. */
    void flush() throws SQLException {
        for (Map.Entry<MirroredTable, ByteArrayOutputStream> buffer : buffers.entrySet()) {
            buffer.getValue().writeBytes(TRAILER);
            sql.copy(buffer.getKey().entries(), buffer.getValue().toByteArray());
        }
        if (!erasures.isEmpty()) {
            for (MirroredTable table : tables.values()) {
                List<List<String>> changed = sql.run(
                        """
                        UPDATE %s SET _value = NULL, _bytes = NULL, _erasure = erasure
                        FROM unnest(?::text[], ?, ?) e (ledger, erased, erasure)
                        WHERE _sequence = erased AND _ledger = ledger AND _erasure IS DISTINCT FROM erasure
                        RETURNING 1""".formatted(table.entries()),
                        erasures.stream().map(PendingErasure::ledger).toArray(String[]::new),
                        erasures.stream().mapToLong(PendingErasure::erased).toArray(),
                        erasures.stream().mapToLong(PendingErasure::sequence).toArray());
                if (erasedRows != null && !changed.isEmpty() && emptied.add(table)) {
                    warnings.accept("table '" + table.name()
                            + "': an erased value is emptied in the copy, but PostgreSQL"
                            + " may keep its bytes. 'VACUUM FULL " + table.entries() + "' rewrites the table's files."
                            + " The log and the backups of PostgreSQL keep the value until they expire");
                }
            }
        }
        if (erasedRows != null) {
            erasedRows.deleteTaken();
        }
        buffers.clear();
        erasures.clear();
        buffered = 0;
    }
}
