package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Table;
import io.blockdb.client.rows.RowSelection;
import io.blockdb.db.BlockDb;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for storing Java objects and their history in BlockDB. It behaves the same with an embedded database
 * and with a server.
 *
 * <pre>{@code
 * try (Ledger ledger = Ledger.open(Path.of("data")).withUser(() -> "ann")) {
 *     ledger.createTable("invoices");
 *     Records<Invoice> invoices =
 *             ledger.records("invoices", json::writeValueAsBytes, bytes -> json.readValue(bytes, Invoice.class));
 *     invoices.put("17", new Invoice("Acme", 120));
 * }
 * }</pre>
 *
 * <p>A failed call throws a {@link LedgerException}. An invalid argument, such as an empty key, causes an
 * {@link IllegalArgumentException}, and using a closed ledger an {@link IllegalStateException}.
 *
 * <p>Thread-safe.
 */
public final class Ledger implements AutoCloseable {
    private final Backend backend;
    private final Supplier<? extends @Nullable String> user;

    private Ledger(Backend backend, Supplier<? extends @Nullable String> user) {
        this.backend = backend;
        this.user = user;
    }

    /**
     * Opens an embedded database in a directory, with default options, and creates it if there is none. Only one
     * process at a time can have a directory open.
     */
    public static Ledger open(Path directory) {
        return new Ledger(EmbeddedBackend.open(directory), () -> "");
    }

    /** Returns a ledger that uses an open embedded database. {@link #close} closes that database. */
    public static Ledger of(BlockDb db) {
        return new Ledger(new EmbeddedBackend(Objects.requireNonNull(db, "db")), () -> "");
    }

    /**
     * Returns a ledger that uses a server through a client. {@link #close} closes that client. If the client has
     * verifier keys, all reads and writes of records are {@linkplain BlockDbClient#verified verified}. That proves each
     * returned version, but not that the server has omitted none.
     */
    public static Ledger of(BlockDbClient client) {
        return new Ledger(new RemoteBackend(client), () -> "");
    }

    /**
     * Returns a ledger on the same database that records an end user with each write. This ledger is unchanged.
     *
     * @param user supplies the current user, and is called on the writing thread for each write. Null or an empty
     *     string means no user. Any login name is accepted, and escaped by {@link Author#endUserOf} if necessary. A
     *     recorded user can never be erased, so prefer an id to a name
     */
    public Ledger withUser(Supplier<? extends @Nullable String> user) {
        return new Ledger(backend, Objects.requireNonNull(user, "user"));
    }

    /**
     * Creates a versioned, erasable table, which on a server requires the admin role. If such a table already exists,
     * does nothing and requires no admin role.
     *
     * @throws LedgerException with {@link LedgerException.Reason#REFUSED} if the table exists with other properties, or
     *     the caller may not create it
     */
    public void createTable(String name) {
        backend.createIfMissing(new Table(name, Table.Policy.VERSIONED, true));
    }

    /**
     * Returns typed access to the records of a table. Neither creates the table nor contacts the database.
     *
     * @param encoder converts an object to the bytes to store. A history can report changed fields only if these are a
     *     JSON object
     * @param decoder converts stored bytes back to an object. It must also read the values that older versions of your
     *     program wrote
     */
    public <T> Records<T> records(String table, Converter<T, byte[]> encoder, Converter<byte[], T> decoder) {
        return new Records<>(this, TableName.of(table).toString(), encoder, decoder);
    }

    /**
     * Commits writes atomically, recording this ledger's current user. Does nothing if {@code writes} is empty.
     *
     * @throws IllegalArgumentException if a write is for the {@link Records} of another database
     */
    public void write(Writes writes) {
        List<Write> all = writes.to(backend);
        if (!all.isEmpty()) {
            commit(all);
        }
    }

    /**
     * Returns one page of the changes of several selections, for use by the Hibernate library.
     *
     * @param records returns this ledger's records of a table
     * @hidden
     */
    @Internal
    public <T> ChangePage<T> changes(List<RowSelection> rows, Function<String, Records<T>> records, ChangeQuery query) {
        return Selection.changes(Selection.of(rows, records), query);
    }

    /**
     * Returns one page of several selections as they were at a time, for use by the Hibernate library.
     *
     * @param records returns this ledger's records of a table
     * @hidden
     */
    @Internal
    public <T> PastState<T> at(
            List<RowSelection> rows, Function<String, Records<T>> records, Instant time, @Nullable String cursor) {
        return Selection.at(Selection.of(rows, records), time, cursor);
    }

    /** Commits writes atomically under the current user, and returns the sequence number of the first. */
    long commit(List<Write> writes) {
        backend.requireTables(writes);
        return backend.write(writes, author());
    }

    Author author() {
        String login = user.get();
        return login == null || login.isEmpty() ? Author.NONE : Author.onBehalfOf(Author.endUserOf(login), null);
    }

    Backend backend() {
        return backend;
    }

    /** Closes the underlying database or client, and with it every ledger that shares it through {@link #withUser}. */
    @Override
    public void close() {
        backend.close();
    }
}
