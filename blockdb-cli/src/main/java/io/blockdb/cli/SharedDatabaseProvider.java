package io.blockdb.cli;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.DatabaseStatistics;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.backend.OneShotDatabaseProvider;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.RootCommand;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.prove.SigningSource;
import io.blockdb.db.BlockDb;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.db.Options;
import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a data directory open for all commands of an interactive session or a {@code tx run} script. If the directory
 * has no database, the first command that writes creates one.
 *
 * <p>Threading: not thread-safe.
 */
final class SharedDatabaseProvider implements DatabaseProvider, AutoCloseable {
    private final Path directory;
    private final Options options;
    private final ErrorOutput messages;
    private @Nullable BlockDb db;

    private SharedDatabaseProvider(Path directory, Options options, ErrorOutput messages) {
        this.directory = directory;
        this.options = options;
        this.messages = messages;
    }

    /**
     * Creates a provider, and opens the database if it exists.
     *
     * @param noteIfMissing whether to print a note if there is no database
     */
    static SharedDatabaseProvider open(Path directory, Options options, ErrorOutput messages, boolean noteIfMissing)
            throws IOException {
        SharedDatabaseProvider source = new SharedDatabaseProvider(directory, options, messages);
        try {
            source.database(false);
        } catch (NoDatabaseException e) {
            if (noteIfMissing) {
                messages.note(e.getMessage() + " yet: the first write creates it");
            }
        }
        return source;
    }

    /** The body of a session, which runs its commands on the shared database and returns an exit code. */
    interface Commands {
        int run(DatabaseProvider source) throws IOException;
    }

    /**
     * Opens the directory or server that the user has named, runs a session's commands on it, and returns the session's
     * exit code. A transaction that is still open at the end is rolled back.
     *
     * @param noteIfMissing whether to print a note if there is no database
     */
    static int share(RootCommand root, CliSession session, boolean noteIfMissing, Commands commands)
            throws IOException {
        String url = root.url();
        try {
            if (url != null) {
                DatabaseProvider source = root.server(url);
                source.reading(Database::height); // Fail now if the server is unreachable, not at the first command.
                return run(session, source, commands);
            }
            try (SharedDatabaseProvider source =
                    open(root.directory(), root.options(), session.messages(), noteIfMissing)) {
                return run(session, source, commands);
            }
        } finally {
            session.share(null);
            session.use(TableName.DEFAULT);
        }
    }

    private static int run(CliSession session, DatabaseProvider source, Commands commands) throws IOException {
        session.share(source);
        try {
            return commands.run(source);
        } finally {
            if (SessionTransaction.isOpen(session)) {
                SessionTransaction.rollback(session);
            }
        }
    }

    @Override
    public Path directory() {
        return directory;
    }

    private BlockDb database(boolean create) throws IOException {
        BlockDb open = db;
        if (open == null) {
            open = openOrReadOnly(create);
            db = open;
            OneShotDatabaseProvider.report(open, directory, messages);
            OneShotDatabaseProvider.warnOfKeyInTrial(directory, options, messages);
        }
        return open;
    }

    private BlockDb openOrReadOnly(boolean create) throws IOException {
        try {
            return BlockDb.open(directory, options.withCreateIfMissing(create));
        } catch (FileSystemException e) {
            if (!SigningSource.unwritable(e)) {
                throw e;
            }
            BlockDb open = BlockDb.open(directory, options.withReadOnly(true).withCreateIfMissing(false));
            messages.note(directory + " cannot be written to: this session only reads");
            return open;
        }
    }

    private <T> T with(BlockDb open, Work<T> work) throws IOException {
        try {
            return work.with(new EmbeddedDatabase(open));
        } finally {
            OneShotDatabaseProvider.warnOfNoDowngrade(open, messages);
        }
    }

    @Override
    public <T> T reading(Work<T> work) throws IOException {
        return with(database(false), work);
    }

    @Override
    public <T> T writing(Work<T> work) throws IOException {
        return with(database(true), work);
    }

    @Override
    public <T> T signing(Work<T> work) throws IOException {
        return with(database(false), work);
    }

    @Override
    public <T> T loading(Work<T> work) throws IOException {
        return writing(work);
    }

    @Override
    public DatabaseStatistics stats() throws IOException {
        return new EmbeddedDatabase(database(true)).statistics();
    }

    @Override
    public VerifyReport verify(VerifyScope scope, VerifyProgress progress) throws IOException {
        return database(false).verify(scope, progress);
    }

    @Override
    public void close() throws IOException {
        if (db != null) {
            db.close();
        }
    }
}
