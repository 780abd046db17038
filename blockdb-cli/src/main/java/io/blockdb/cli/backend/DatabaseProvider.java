package io.blockdb.cli.backend;

import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Provides the database to a command: opened for this command alone, or shared by the session. */
public interface DatabaseProvider {
    /** A command's operation on an open database. */
    interface Work<T> {
        /** Runs the operation. It must not close the database, which belongs to the provider. */
        T with(Database db) throws IOException;
    }

    /** Returns the data directory, or null if the database is on a server. */
    @Nullable
    Path directory();

    /** Runs work that only reads. The database must exist, and none of its files is modified. */
    <T> T reading(Work<T> work) throws IOException;

    /** Runs work that writes. If there is no database, one is created. */
    <T> T writing(Work<T> work) throws IOException;

    /** Runs work that changes an existing database, such as signing or erasing. */
    <T> T signing(Work<T> work) throws IOException;

    /**
     * Runs a bulk load. If the provider opens the database for this work alone, individual writes may return before
     * they are synced, but all writes are durable when this method returns or throws.
     */
    <T> T loading(Work<T> work) throws IOException;

    /** Returns the database's statistics. If there is no database, one is created first. */
    DatabaseStatistics stats() throws IOException;

    /** Verifies the database's files on disk. */
    VerifyReport verify(VerifyScope scope, VerifyProgress progress) throws IOException;
}
