package io.blockdb.db.state;

import io.blockdb.access.Account;
import io.blockdb.access.Identity;
import io.blockdb.access.Principal;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.CredentialsTable;
import io.blockdb.db.rules.GroupEntries;
import io.blockdb.db.rules.PrincipalsTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the principals in a {@link ReadView}. A single sign-on principal may be stored under a placeholder name. It is
 * then returned with the real name from its identity entry, unless that entry was erased.
 */
public final class PrincipalReader {
    public static final String SIGN_ON_PREFIX = "sso-";

    private PrincipalReader() {}

    public static List<Principal> list(ReadView view) throws IOException {
        List<Principal> found = new ArrayList<>();
        try (KeyCursor cursor = view.cursor(SystemTables.PRINCIPALS, KeyRange.all())) {
            while (cursor.next()) {
                if (PrincipalsTable.isPrincipal(cursor.key())) {
                    found.add(withRealName(view, PrincipalsTable.principal(cursor.key(), cursor.value())));
                }
            }
        }
        return List.copyOf(found);
    }

    public static @Nullable Principal find(ReadView view, String id) throws IOException {
        if (!Principal.isId(id)) {
            return null;
        }
        byte[] key = PrincipalsTable.principalKey(id);
        byte[] value = view.get(SystemTables.PRINCIPALS, key);
        return value == null ? null : withRealName(view, PrincipalsTable.principal(key, value));
    }

    private static Principal withRealName(ReadView view, Principal stored) throws IOException {
        Identity identity = stored.name().startsWith(SIGN_ON_PREFIX) ? identity(view, stored.id()) : null;
        return identity == null
                ? stored
                : new Principal(stored.id(), identity.name(), stored.active(), stored.grants());
    }

    public static @Nullable Identity identity(ReadView view, String id) throws IOException {
        Revision found = view.credential(CredentialsTable.identityKey(id));
        byte[] value = found == null ? null : found.value();
        return value == null ? null : CredentialsTable.identity(value);
    }

    public static List<Account> accounts(ReadView view) throws IOException {
        List<Account> found = new ArrayList<>();
        for (Principal principal : list(view)) {
            byte[] group = view.get(SystemTables.PRINCIPALS, GroupEntries.key(principal.id()));
            found.add(new Account(
                    principal, identity(view, principal.id()), group == null ? null : GroupEntries.group(group)));
        }
        return found;
    }

    public static @Nullable Principal byIdentity(List<Account> accounts, String issuer, String subject) {
        for (Account account : accounts) {
            Identity identity = account.identity();
            if (identity != null
                    && identity.issuer().equals(issuer)
                    && identity.subject().equals(subject)) {
                return account.principal();
            }
        }
        return null;
    }

    /**
     * Returns the active principal that has the given name and no single sign-on identity, or null if there is none.
     * Only such principals have exclusive use of their name.
     */
    public static @Nullable Principal ownerOf(List<Account> accounts, String name) {
        return accounts.stream()
                .filter(account -> account.identity() == null)
                .map(Account::principal)
                .filter(principal -> principal.active() && principal.name().equals(name))
                .findFirst()
                .orElse(null);
    }
}
