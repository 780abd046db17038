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
 * The database of interactive mode, opened once for all of its commands. If there is none, the first command that
 * writes creates it.
 *
 * <p>Threading: one thread at a time.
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
     * Opens the database if there is one.
     *
     * @param watched whether to print a note if there is no database
     */
    static SharedDatabaseProvider open(Path directory, Options options, ErrorOutput messages, boolean watched)
            throws IOException {
        SharedDatabaseProvider source = new SharedDatabaseProvider(directory, options, messages);
        try {
            source.database(false);
        } catch (NoDatabaseException e) {
            if (watched) {
                messages.note(e.getMessage() + " yet: the first write creates it");
            }
        }
        return source;
    }

    /** The commands of a session. */
    interface Commands {
        int run(DatabaseProvider source) throws IOException;
    }

    /**
     * Opens the database that the user has named, and shares it with all commands of a session. A transaction that is
     * open at the end is rolled back.
     *
     * @param watched whether to print a note if there is no database
     */
    static int share(RootCommand root, CliSession session, boolean watched, Commands commands) throws IOException {
        String url = root.url();
        try {
            if (url != null) {
                DatabaseProvider source = root.server(url);
                source.reading(Database::height); // fails now if the server cannot be reached, not at the first command
                return run(session, source, commands);
            }
            try (SharedDatabaseProvider source = open(root.directory(), root.options(), session.messages(), watched)) {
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
