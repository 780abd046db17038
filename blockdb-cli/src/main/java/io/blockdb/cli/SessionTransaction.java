package io.blockdb.cli;

import io.blockdb.cli.database.DatabaseSource;
import io.blockdb.cli.database.TransactionSource;
import io.blockdb.cli.frame.Session;
import io.blockdb.service.Task;
import io.blockdb.service.Written;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;

/** The open transaction of a session. While there is one, all commands of the session run in it. */
final class SessionTransaction {
    private SessionTransaction() {}

    static boolean isOpen(Session session) {
        return session.shared() instanceof TransactionSource;
    }

    /** @throws UsageException if the session has an open transaction, or if there is no session */
    static void begin(Session session) throws IOException {
        DatabaseSource source = session.shared();
        if (source == null) {
            throw new UsageException(
                    "begin, commit and rollback work in interactive mode; 'tx run FILE' runs a script as"
                            + " one transaction");
        }
        if (isOpen(session)) {
            throw new UsageException("a transaction is open already: commit or rollback ends it");
        }
        session.share(TransactionSource.begin(source));
    }

    /**
     * Commits. Returns the height of the block with the writes, or -1 if there were none.
     *
     * @throws UsageException if no transaction is open
     */
    static long commit(Session session) throws IOException {
        Written written = Task.await(end(session).transaction().commit(List.of(), Runnable::run));
        return written == null ? -1 : written.commit().height();
    }

    /** @throws UsageException if no transaction is open */
    static void rollback(Session session) throws IOException {
        end(session).transaction().rollback();
    }

    /** Leaves the transaction, whether or not its end succeeds. */
    private static TransactionSource end(Session session) {
        if (session.shared() instanceof TransactionSource open) {
            session.share(open.outside());
            return open;
        }
        throw new UsageException("no transaction is open: begin starts one, in interactive mode");
    }
}
