package io.blockdb.cli.demo;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Accounts;
import io.blockdb.cli.backend.Database;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.WriteBatch;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;

/**
 * The principals that write the demo's sample data.
 *
 * @param app an application that writes on behalf of end users
 * @param password the password of the auditor and the bookkeeper; empty if the server has no authentication
 */
record DemoUsers(Author admin, Author bookkeeper, Author clerk, Author bank, Author app, String password) {
    static final String AUDITOR = "auditor";
    static final String BOOKKEEPER = "maria";
    private static final String CLERK = "jonas";
    private static final String BANK = "bank-feed";
    private static final String APP = "office-app";

    private static final long TOKEN_SECONDS = 600;

    /** The alphabet of generated passwords. It omits characters that are easily confused, such as l and 1. */
    private static final String PASSWORD_LETTERS = "abcdefghjkmnpqrstuvwxyz23456789";

    /**
     * A database connection that writes as one principal. A data directory records {@code id} as the author. A server
     * ignores it, and takes the author from the connection's token.
     */
    record Author(Database db, String id) {
        Commit write(WriteBatch batch) throws IOException {
            return db.write(batch.author(id));
        }

        void define(List<Operation> definitions) throws IOException {
            db.writable().define(definitions, id);
        }
    }

    /** Opens a database connection that writes as a given principal. */
    interface Connector {
        Author as(Principal principal) throws IOException;
    }

    /** Returns users that all share one connection, for a server without authentication, which records no authors. */
    static DemoUsers anonymous(Author nobody) {
        return new DemoUsers(nobody, nobody, nobody, nobody, nobody, "");
    }

    /**
     * Adds the demo's principals to the database, and connects as those that write. Throws if one of their names is
     * already in use.
     */
    static DemoUsers create(Author admin, Connector connector) throws IOException {
        Accounts accounts = admin.db().accounts();
        for (Principal known : accounts.principals()) {
            if (known.active() && List.of(AUDITOR, BOOKKEEPER, CLERK, BANK, APP).contains(known.name())) {
                throw new UsageException(
                        "the server has a principal " + known.name() + " already: use an empty server for the demo");
            }
        }
        List<Grant> office = new ArrayList<>();
        for (TableName table : DemoDataWriter.TABLES) {
            office.add(Grant.of(Role.READER, table));
            office.add(Grant.of(Role.WRITER, table));
        }
        Principal auditor = accounts.add(AUDITOR, List.of(Grant.of(Role.AUDITOR), Grant.of(Role.READER)));
        Principal bookkeeper = accounts.add(BOOKKEEPER, office);
        Principal clerk = accounts.add(CLERK, office);
        Principal bank = accounts.add(BANK, List.of(Grant.of(Role.WRITER, DemoDataWriter.PAYMENTS)));
        Principal app = accounts.add(APP, office);
        String password = newPassword();
        accounts.setPassword(auditor.id(), password.toCharArray());
        accounts.setPassword(bookkeeper.id(), password.toCharArray());
        return new DemoUsers(
                admin, connector.as(bookkeeper), connector.as(clerk), connector.as(bank), connector.as(app), password);
    }

    /**
     * Creates a ten-minute API token with which a principal writes the sample data. Its secret is not stored anywhere.
     */
    static String token(Database db, Principal principal) throws IOException {
        return db.accounts().createToken(principal.id(), "demo", TOKEN_SECONDS).secret();
    }

    private static String newPassword() {
        SecureRandom random = new SecureRandom();
        StringBuilder password = new StringBuilder();
        for (int i = 1; i < 15; i++) {
            password.append(i % 5 == 0 ? '-' : PASSWORD_LETTERS.charAt(random.nextInt(PASSWORD_LETTERS.length())));
        }
        return password.toString();
    }

    /** Returns a fixed string, so that the password is never printed. */
    @Override
    public String toString() {
        return "Staff";
    }
}
