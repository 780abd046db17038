package io.blockdb.postgres.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.postgres.authors.Claim;
import io.blockdb.postgres.source.AuthorTrigger;
import io.blockdb.postgres.sql.SqlSession;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A message of PostgreSQL's logical decoding plugin pgoutput, in version 1 of its protocol. */
public sealed interface LogMessage {

    int CONTEXT_BYTES_MAX = 64 << 10;

    /** PostgreSQL's epoch, 2000-01-01, in microseconds since the Unix epoch. */
    long EPOCH_MICROS = 946_684_800_000_000L;

    /**
     * The start of a transaction.
     *
     * @param lsn the LSN at which the transaction's commit record begins. It identifies the transaction, which the LSN
     *     of a row change does not
     * @param micros the commit time, in microseconds since the Unix epoch
     */
    record Begin(long lsn, long micros, long xid) implements LogMessage {}

    record Commit(long endLsn) implements LogMessage {}

    /** Reports, between transactions, that all commits before an LSN have been sent. */
    record Keepalive(long lsn) implements LogMessage {}

    /**
     * The description of a table. pgoutput sends it before the table's first change, and again after the table's
     * definition has changed.
     *
     * @param fullIdentity whether the table has {@code REPLICA IDENTITY FULL}
     * @param identity the columns of the replica identity, which the WAL has for an old row
     */
    record Relation(long oid, boolean fullIdentity, List<RowFormat.Column> columns, Set<String> identity)
            implements LogMessage {}

    /**
     * The description of a user-defined type that the next Relation message uses.
     *
     * @param builtIn the type's name, or for a domain its base type's name, if that is a built-in type; otherwise empty
     */
    record Type(long oid, String builtIn) implements LogMessage {}

    /**
     * An insert, update or delete in the table with the OID {@code relation}.
     *
     * @param before the old row, of which only the key columns are guaranteed; empty for an insert
     * @param after the new row; empty for a delete
     */
    record Change(long relation, List<Cell> before, List<Cell> after) implements LogMessage {}

    record Truncate(List<Long> relations) implements LogMessage {}

    /**
     * A transactional logical decoding message, with which the application or the {@link AuthorTrigger} names a user or
     * a reason.
     */
    record Context(String text, boolean fromTrigger) implements LogMessage {

        public Claim claim() {
            return fromTrigger ? Claim.ofTrigger(text) : Claim.ofApplication(text);
        }
    }

    /**
     * A logical decoding message for BlockDB that the application emitted as non-transactional. It is ignored, because
     * the WAL does not link it to a transaction.
     */
    record NonTransactional() implements LogMessage {}

    /** Returns the approximate bytes that the message takes in the heap. */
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

    /**
     * Serialises a message from inside a transaction, for {@link #readFrom}. The format is only for temporary files,
     * which do not outlive the process.
     */
    default void writeTo(DataOutput out) throws IOException {
        if (this instanceof Change change) {
            out.writeByte('U');
            out.writeLong(change.relation());
            writeRow(out, change.before());
            writeRow(out, change.after());
        } else if (this instanceof Context context) {
            out.writeByte('M');
            writeText(out, context.text());
            out.writeBoolean(context.fromTrigger());
        } else if (this instanceof Relation relation) {
            out.writeByte('R');
            out.writeInt(relation.columns().size());
            for (RowFormat.Column column : relation.columns()) {
                writeText(out, column.name());
                out.writeLong(column.type());
                out.writeBoolean(relation.identity().contains(column.name()));
            }
            out.writeLong(relation.oid());
            out.writeBoolean(relation.fullIdentity());
        } else if (this instanceof Type type) {
            out.writeByte('Y');
            out.writeLong(type.oid());
            writeText(out, type.builtIn());
        } else if (this instanceof Truncate truncate) {
            out.writeByte('T');
            out.writeInt(truncate.relations().size());
            for (long relation : truncate.relations()) {
                out.writeLong(relation);
            }
        } else {
            out.writeByte('C');
            out.writeLong(((Commit) this).endLsn());
        }
    }

    static LogMessage readFrom(DataInput in) throws IOException {
        char type = (char) in.readByte();
        return switch (type) {
            case 'U' -> new Change(in.readLong(), readRow(in), readRow(in));
            case 'M' -> new Context(readText(in), in.readBoolean());
            case 'R' -> readRelation(in);
            case 'Y' -> new Type(in.readLong(), readText(in));
            case 'T' -> readTruncate(in);
            case 'C' -> new Commit(in.readLong());
            default -> throw new IOException("expected a message in the temporary file, found the type " + (int) type);
        };
    }

    private static Relation readRelation(DataInput in) throws IOException {
        List<RowFormat.Column> columns = new ArrayList<>();
        Set<String> identity = new HashSet<>();
        for (int left = in.readInt(); left > 0; left--) {
            String name = readText(in);
            columns.add(new RowFormat.Column(name, in.readLong()));
            if (in.readBoolean()) {
                identity.add(name);
            }
        }
        return new Relation(in.readLong(), in.readBoolean(), columns, identity);
    }

    private static Truncate readTruncate(DataInput in) throws IOException {
        List<Long> relations = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            relations.add(in.readLong());
        }
        return new Truncate(relations);
    }

    @SuppressWarnings("EnumOrdinal") // Only this process reads the ordinal back.
    private static void writeRow(DataOutput out, List<Cell> row) throws IOException {
        out.writeShort(row.size());
        for (Cell cell : row) {
            out.writeByte(cell.kind().ordinal());
            writeText(out, cell.text());
        }
    }

    private static List<Cell> readRow(DataInput in) throws IOException {
        Cell.Kind[] kinds = Cell.Kind.values();
        List<Cell> row = new ArrayList<>();
        for (int left = in.readShort(); left > 0; left--) {
            row.add(new Cell(kinds[in.readByte()], readText(in)));
        }
        return row;
    }

    private static void writeText(DataOutput out, String text) throws IOException {
        byte[] utf8 = text.getBytes(UTF_8);
        out.writeInt(utf8.length);
        out.write(utf8);
    }

    private static String readText(DataInput in) throws IOException {
        byte[] utf8 = new byte[in.readInt()];
        in.readFully(utf8);
        return new String(utf8, UTF_8);
    }

    /**
     * Decodes a pgoutput message. Returns null for one that the connector ignores: an Origin message, or a logical
     * decoding message with another prefix.
     */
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
        string(in); // skip the table's schema
        string(in); // skip the table's name
        boolean full = in.get() == 'f';
        List<RowFormat.Column> columns = new ArrayList<>();
        Set<String> identity = new HashSet<>();
        for (int left = in.getShort(); left > 0; left--) {
            boolean identifies = (in.get() & 1) != 0;
            RowFormat.Column column = new RowFormat.Column(string(in), id(in));
            in.getInt(); // skip the type modifier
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
            // Take an unchanged TOAST value from the old row, unless the old row has NULL there. That NULL only means
            // that the column is outside the replica identity.
            if (after.get(i).kind() == Cell.Kind.UNCHANGED && first.get(i).kind() != Cell.Kind.NULL) {
                after.set(i, first.get(i));
            }
        }
        return new Change(relation, first, after);
    }

    private static List<Cell> tuple(ByteBuffer in) {
        in.get(); // skip the tuple's kind: new row, old row or old key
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
        in.get(); // skip the CASCADE and RESTART IDENTITY flags
        return new Truncate(Stream.generate(() -> id(in)).limit(count).toList());
    }

    private static @Nullable LogMessage context(ByteBuffer in) {
        boolean transactional = (in.get() & 1) != 0;
        in.getLong(); // skip the message's LSN
        String prefix = string(in);
        boolean fromTrigger = transactional && prefix.equals(AuthorTrigger.PREFIX);
        if (!fromTrigger && !prefix.equals("blockdb")) {
            return null;
        } else if (!transactional) {
            return new NonTransactional();
        }
        int length = Math.min(in.getInt(), CONTEXT_BYTES_MAX);
        return new Context(new String(in.array(), in.arrayOffset() + in.position(), length, UTF_8), fromTrigger);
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
