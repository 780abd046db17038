package io.blockdb.cli.options;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.DatabaseStatistics;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Provides commands with a database on a server. Reads, writes and bulk loads all run in the same way, because the
 * database always exists, and the server's settings decide when writes are synced.
 *
 * <p>Threading: not thread-safe.
 */
public final class RemoteDatabaseProvider implements DatabaseProvider {
    private final RemoteDatabase database;

    public RemoteDatabaseProvider(RemoteDatabase database) {
        this.database = database;
    }

    /**
     * Returns the server that the user named, for commands that cannot work on a directory.
     *
     * @param what the command or option that needs the server, for the error message
     * @throws UsageException if the command's database is not a server, or a transaction is open
     */
    public static RemoteDatabase required(RootCommand root, String what) throws IOException {
        if (root.database() instanceof RemoteDatabaseProvider source) {
            return source.database;
        }
        throw new UsageException(
                root.remote()
                        ? what + " does not work while a transaction is open: commit or rollback first"
                        : what + " needs a server: name one with --url");
    }

    @Override
    public @Nullable Path directory() {
        return null;
    }

    @Override
    public <T> T reading(Work<T> work) throws IOException {
        return work.with(database);
    }

    @Override
    public <T> T writing(Work<T> work) throws IOException {
        return work.with(database);
    }

    @Override
    public <T> T signing(Work<T> work) throws IOException {
        return work.with(database);
    }

    @Override
    public <T> T loading(Work<T> work) throws IOException {
        return work.with(database);
    }

    @Override
    public DatabaseStatistics stats() throws IOException {
        return database.statistics();
    }

    @Override
    public VerifyReport verify(VerifyScope scope, VerifyProgress progress) throws IOException {
        return database.verify(scope).total();
    }
}
