package io.blockdb.cli.backend;

import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Provides the database to a command: opened for this command alone, or shared by the session. */
public interface DatabaseProvider {
    /** The work of a command on an open database. */
    interface Work<T> {
        /** Does the work. It must not close the database; the source does. */
        T with(Database db) throws IOException;
    }

    /** The directory of the database, or null if the database is on a server. */
    @Nullable
    Path directory();

    /** Runs work that only reads. The directory must hold a database, and no byte of it changes. */
    <T> T reading(Work<T> work) throws IOException;

    /** Runs work that writes. If there is no database, one is created. */
    <T> T writing(Work<T> work) throws IOException;

    /** Runs work that changes an existing database, such as signing or erasing. */
    <T> T signing(Work<T> work) throws IOException;

    /**
     * Runs work that writes very much. If the source opens the database for this work alone, a single write may not be
     * on disk when it returns, but all writes are on disk when this method returns or throws.
     */
    <T> T loading(Work<T> work) throws IOException;

    /** The statistics of the database. If there is no database, one is created first. */
    DatabaseStatistics stats() throws IOException;

    /** Verifies the database as it is on the disk. */
    VerifyReport verify(VerifyScope scope, VerifyProgress progress) throws IOException;
}
