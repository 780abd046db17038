package io.blockdb.cli.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.cli.postgres.SqlSession;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A message of PostgreSQL's plugin pgoutput, in version 1 of its protocol. */
sealed interface LogMessage {

    int CONTEXT_BYTES_MAX = 64 << 10;

    /** PostgreSQL counts time from the year 2000. */
    long EPOCH_MICROS = 946_684_800_000_000L;

    /** @param lsn where the transaction's commit begins. It identifies the transaction, as no LSN of a row does */
    record Begin(long lsn, long micros, long xid) implements LogMessage {}

    record Commit(long endLsn) implements LogMessage {}

    /** Between transactions: all commits before an LSN have been sent. */
    record Keepalive(long lsn) implements LogMessage {}

    /** @param identity the columns that the log has of an old row */
    record Relation(long oid, boolean fullIdentity, List<RowFormat.Column> columns, Set<String> identity)
            implements LogMessage {}

    /**
     * A user's type that the next relation has.
     *
     * @param builtIn the name of the type, or for a domain of its base type, if that is PostgreSQL's own; otherwise empty
     */
    record Type(long oid, String builtIn) implements LogMessage {}

    /**
     * An insert, update or delete.
     *
     * @param before at least the old key; empty for an insert
     * @param after empty for a delete
     */
    record Change(long relation, List<Cell> before, List<Cell> after) implements LogMessage {}

    record Truncate(List<Long> relations) implements LogMessage {}

    /** What the application says about its transaction. */
    record Context(String text) implements LogMessage {}

    /** About what it takes in the heap. */
    default long weight() {
        long weight = this instanceof Context context ? context.text().length() : 0;
        if (this instanceof Change change) {
            for (List<Cell> row : List.of(change.before(), change.after())) {
                for (Cell cell : row) {
                    weight += 16 + cell.text().length();
                }
            }
        }
        return weight;
    }

    /** Returns null for a message that means nothing to a follower. */
    static @Nullable LogMessage decode(ByteBuffer in) throws SQLException {
        char type = (char) in.get();
        return switch (type) {
            case 'B' -> new Begin(in.getLong(), in.getLong() + EPOCH_MICROS, id(in));
            case 'C' -> new Commit(in.getLong(in.position() + 1 + Long.BYTES));
            case 'R' -> relation(in);
            case 'I', 'U', 'D' -> change(type, in);
            case 'T' -> truncate(in);
            case 'M' -> context(in);
            case 'Y' -> type(in);
            case 'O' -> null;
            default -> throw new SQLException("expected a message of pgoutput, found the type " + (int) type);
        };
    }

    private static Relation relation(ByteBuffer in) {
        long oid = id(in);
        string(in); // its schema
        string(in); // its name
        boolean full = in.get() == 'f';
        List<RowFormat.Column> columns = new ArrayList<>();
        Set<String> identity = new HashSet<>();
        for (int left = in.getShort(); left > 0; left--) {
            boolean identifies = (in.get() & 1) != 0;
            RowFormat.Column column = new RowFormat.Column(string(in), id(in));
            in.getInt(); // the type's modifier
            columns.add(column);
            if (identifies) {
                identity.add(column.name());
            }
        }
        return new Relation(oid, full, columns, identity);
    }

    private static Type type(ByteBuffer in) {
        long oid = id(in);
        boolean builtIn = string(in).isEmpty();
        return new Type(oid, builtIn ? string(in) : "");
    }

    private static Change change(char type, ByteBuffer in) {
        long relation = id(in);
        List<Cell> first = tuple(in);
        if (!in.hasRemaining()) {
            return new Change(relation, type == 'I' ? List.of() : first, type == 'D' ? List.of() : first);
        }
        List<Cell> after = tuple(in);
        for (int i = 0; i < after.size(); i++) {
            // In an old row, NULL also stands for a column outside the identity.
            if (after.get(i).kind() == Cell.Kind.UNCHANGED && first.get(i).kind() != Cell.Kind.NULL) {
                after.set(i, first.get(i));
            }
        }
        return new Change(relation, first, after);
    }

    private static List<Cell> tuple(ByteBuffer in) {
        in.get(); // whether it is new, old or a key
        List<Cell> cells = new ArrayList<>();
        for (int left = in.getShort(); left > 0; left--) {
            byte kind = in.get();
            if (kind == 't') {
                int length = in.getInt();
                cells.add(Cell.of(in.array(), in.arrayOffset() + in.position(), length));
                in.position(in.position() + length);
            } else {
                cells.add(kind == 'u' ? Cell.UNCHANGED : Cell.NULL);
            }
        }
        return cells;
    }

    private static Truncate truncate(ByteBuffer in) {
        int count = in.getInt();
        in.get(); // its options
        return new Truncate(Stream.generate(() -> id(in)).limit(count).toList());
    }

    private static @Nullable Context context(ByteBuffer in) {
        boolean transactional = (in.get() & 1) != 0;
        in.getLong(); // its LSN
        if (!transactional || !string(in).equals("blockdb")) {
            return null;
        }
        int length = Math.min(in.getInt(), CONTEXT_BYTES_MAX);
        return new Context(new String(in.array(), in.arrayOffset() + in.position(), length, UTF_8));
    }

    private static long id(ByteBuffer in) {
        return Integer.toUnsignedLong(in.getInt());
    }

    private static String string(ByteBuffer in) {
        int from = in.position();
        int length = 0;
        while (in.get() != 0) {
            length++;
        }
        return new String(in.array(), in.arrayOffset() + from, Math.min(length, SqlSession.NAME_BYTES_MAX), UTF_8);
    }
}
