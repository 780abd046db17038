package io.blockdb.postgres.mirror;

import io.blockdb.postgres.sql.SqlSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which rows of the mirror were marked as erased before a {@code --rebuild}. A restored ledger may have their
 * values again, and these must not reach PostgreSQL.
 *
 * <p>A rebuild commits many times, and may be killed. Each erasure mark is therefore kept in the table {@code _erased}
 * until the transaction that copies its row again. A mark includes the row's key and time, because a restored ledger
 * reuses lost sequences for other entries.
 */
final class ErasedRows {
    private static final int PAGE_ROWS = 1_000;

    private final SqlSession sql;
    private final String marks;

    /**
     * The current page of erasure marks for each table and ledger. A ledger's entries arrive in sequence order, so each
     * page is read only once.
     */
    private final Map<List<String>, Page> pages = new HashMap<>();

    private final Map<MirroredTable, List<Long>> taken = new HashMap<>();

    private record Row(long sequence, long micros, String key) {}

    /**
     * A range of erasure marks read from {@code _erased}: the sequence of each row's erasure.
     *
     * @param last the sequence up to which, inclusive, the page has all marks
     */
    private record Page(Map<Row, Long> erasures, long last) {}

    ErasedRows(SqlSession sql, String schema) {
        this.sql = sql;
        this.marks = SqlSession.identifier(schema) + "._erased";
    }

    /** Saves the erasure marks of a table that the current transaction is about to truncate. */
    void save(MirroredTable table) throws SQLException {
        sql.execute("""
                CREATE TABLE IF NOT EXISTS %s (name text, _sequence bigint, _time timestamptz, _key text COLLATE "C",
                  _erasure bigint NOT NULL, PRIMARY KEY (name, _sequence, _time, _key))""".formatted(marks));
        sql.run("""
                INSERT INTO %s SELECT ?, _sequence, _time, _key, _erasure FROM %s
                WHERE _erasure IS NOT NULL AND _bytes IS NULL AND isfinite(_time) ON CONFLICT DO NOTHING""".formatted(marks, table.entries()), table.name().toString());
    }

    /**
     * Returns the sequence of the erasure with which a row was marked before the rebuild, or null. The caller must copy
     * the row before it calls {@link #deleteTaken}.
     */
    @Nullable
    Long take(MirroredTable table, String ledger, long sequence, long micros, String key) throws SQLException {
        List<String> id = List.of(table.name().toString(), ledger);
        Page page = pages.get(id);
        if (page == null || sequence > page.last()) {
            page = read(table, sequence);
            pages.put(id, page);
        }
        Long erasure = page.erasures().get(new Row(sequence, micros, key));
        if (erasure != null) {
            taken.computeIfAbsent(table, first -> new ArrayList<>()).add(sequence);
        }
        return erasure;
    }

    private Page read(MirroredTable table, long from) throws SQLException {
        if (sql.value("SELECT to_regclass(?)", marks).isEmpty()) {
            return new Page(Map.of(), Long.MAX_VALUE);
        }
        // Different shards use the same sequence numbers, so a page must include all marks of its last sequence.
        List<List<String>> rows =
                sql.run("""
                SELECT _sequence, (extract(epoch FROM _time) * 1000000)::int8, _key, _erasure FROM %1$s
                WHERE (name, _sequence) IN (
                  SELECT name, _sequence FROM %1$s WHERE name = ? AND _sequence >= ? ORDER BY _sequence LIMIT %2$s)
                ORDER BY _sequence""".formatted(marks, PAGE_ROWS), table.name().toString(), from);
        Map<Row, Long> erasures = new HashMap<>();
        long last = from;
        for (List<String> row : rows) {
            last = Long.parseLong(row.get(0));
            erasures.put(new Row(last, Long.parseLong(row.get(1)), row.get(2)), Long.valueOf(row.get(3)));
        }
        return new Page(erasures, rows.size() < PAGE_ROWS ? Long.MAX_VALUE : last);
    }

    /** Deletes from {@code _erased} the marks whose rows have been copied again. */
    void deleteTaken() throws SQLException {
        for (Map.Entry<MirroredTable, List<Long>> table : taken.entrySet()) {
            sql.run(
                    """
                    DELETE FROM %s m USING %s e WHERE m.name = ? AND m._sequence = ANY (?)
                      AND (m._sequence, m._time, m._key) = (e._sequence, e._time, e._key)""".formatted(marks, table.getKey().entries()),
                    table.getKey().name().toString(),
                    table.getValue().stream().mapToLong(Long::longValue).toArray());
        }
        taken.clear();
    }
}
