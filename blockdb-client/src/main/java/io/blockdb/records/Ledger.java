package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Table;
import io.blockdb.db.BlockDb;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A database whose tables hold objects. It behaves the same in a directory and on a server.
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
 * <p>A call that fails throws a {@link LedgerException}. An invalid argument, such as an empty key, gives an {@link
 * IllegalArgumentException}, and a closed ledger an {@link IllegalStateException}.
 *
 * <p>Threading: any thread.
 */
public final class Ledger implements AutoCloseable {
    private final Backend backend;
    private final Supplier<? extends @Nullable String> user;

    private Ledger(Backend backend, Supplier<? extends @Nullable String> user) {
        this.backend = backend;
        this.user = user;
    }

    /** Opens the database in a directory, and creates it if there is none. Only one process at a time can do that. */
    public static Ledger open(Path directory) {
        return new Ledger(EmbeddedBackend.open(directory), () -> "");
    }

    /** Uses an embedded database. {@link #close} closes it. */
    public static Ledger of(BlockDb db) {
        return new Ledger(new EmbeddedBackend(Objects.requireNonNull(db, "db")), () -> "");
    }

    /**
     * Uses a server. {@link #close} closes the client. If the client has verifier keys, all reads and writes of records
     * are {@linkplain BlockDbClient#verified verified}. That proves each version, but not that the server has shown
     * all.
     */
    public static Ledger of(BlockDbClient client) {
        return new Ledger(new RemoteBackend(client), () -> "");
    }

    /**
     * Returns a ledger on the same database that records a user with each write. This one does not change.
     *
     * @param user is asked at each write, in the caller's thread. Null or an empty text names nobody. Any login name
     *     works, as in {@link Author#endUserOf}. It can never be erased, so prefer an id
     */
    public Ledger withUser(Supplier<? extends @Nullable String> user) {
        return new Ledger(backend, Objects.requireNonNull(user, "user"));
    }

    /**
     * Creates a table that is versioned and erasable. On a server, only an admin may do that. If such a table exists,
     * the call does nothing and needs no admin. It is refused if the table exists with other properties.
     */
    public void createTable(String name) {
        backend.createIfMissing(new Table(name, Table.Policy.VERSIONED, true));
    }

    /**
     * Returns the records of a table. This neither creates the table nor asks the database.
     *
     * @param encoder turns an object into its value. Only JSON objects have fields that a history can compare
     * @param decoder does the reverse. It must also read the values that older versions of your program wrote
     */
    public <T> Records<T> records(String table, Converter<T, byte[]> encoder, Converter<byte[], T> decoder) {
        return new Records<>(this, TableName.of(table).toString(), encoder, decoder);
    }

    /**
     * Carries out all of the writes or none, under the user of this ledger. Without any write it does nothing.
     *
     * @throws IllegalArgumentException if a write is to the records of another database
     */
    public void write(Writes writes) {
        List<Write> all = writes.to(backend);
        if (!all.isEmpty()) {
            commit(all);
        }
    }

    /** Returns the sequence of the first write. */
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

    /** Closes the database or the client, also for the ledgers that share it through {@link #withUser}. */
    @Override
    public void close() {
        backend.close();
    }
}
