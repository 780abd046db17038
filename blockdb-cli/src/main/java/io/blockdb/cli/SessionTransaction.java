package io.blockdb.cli;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.TransactionDatabaseProvider;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.ImplicitTables;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.trust.VerifiedWrite;
import io.blockdb.service.Task;
import io.blockdb.service.WriteResult;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;

/**
 * Begins and ends the transaction of an interactive session or script. While a transaction is open, the session's
 * provider is a {@link TransactionDatabaseProvider}, so all commands run in the transaction.
 */
final class SessionTransaction {
    private SessionTransaction() {}

    static boolean isOpen(CliSession session) {
        return session.shared() instanceof TransactionDatabaseProvider;
    }

    /**
     * Begins a transaction, in which the session's subsequent commands run.
     *
     * @throws UsageException if a transaction is already open, or outside interactive mode and {@code tx run}
     */
    static void begin(CliSession session, VerifiedWrite verified) throws IOException {
        DatabaseProvider source = session.shared();
        if (source == null) {
            throw new UsageException(
                    "begin, commit and rollback work in interactive mode; 'tx run FILE' runs a script as"
                            + " one transaction");
        }
        if (isOpen(session)) {
            throw new UsageException("a transaction is open already: commit or rollback ends it");
        }
        session.share(TransactionDatabaseProvider.begin(source, db -> verified.begin(session, db)));
    }

    /**
     * Commits the open transaction, and prints the height of the block that contains its writes, if there were any.
     *
     * @throws UsageException if no transaction is open, or if a script's statement has failed in the transaction. A
     *     failed transaction is rolled back
     */
    static void commit(CliSession session, OutputFormat format) throws IOException {
        TransactionDatabaseProvider open = end(session);
        List<ImplicitTables.NewTable> newTables = session.implicitTables().endTransaction();
        if (open.failedAt() != null) {
            open.transaction().rollback();
            throw new UsageException("the transaction was rolled back, because " + open.failedAt() + " has failed");
        }
        WriteResult written = Task.await(open.transaction().commit(List.of(), Runnable::run));
        session.implicitTables().created(newTables);
        Long height = written == null ? null : written.commit().height();
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(session.out(), List.of(Column.number("height", "")), false)) {
                rows.add(height);
            }
        } else {
            String where = height == null ? "; it wrote nothing" : " in block " + CountFormat.format(height);
            session.out().line("Transaction committed" + where);
        }
    }

    /**
     * Rolls back the open transaction.
     *
     * @throws UsageException if no transaction is open
     */
    static void rollback(CliSession session) throws IOException {
        session.implicitTables().endTransaction();
        end(session).transaction().rollback();
    }

    /**
     * Detaches the open transaction from the session, and returns its provider. The session thus leaves the transaction
     * even if the subsequent commit or rollback fails.
     */
    private static TransactionDatabaseProvider end(CliSession session) {
        if (session.shared() instanceof TransactionDatabaseProvider open) {
            session.share(open.outside());
            return open;
        }
        throw new UsageException("no transaction is open: begin starts one, in interactive mode");
    }
}
