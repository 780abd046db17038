package io.blockdb.db;

import io.blockdb.access.Account;
import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.PasswordHash;
import io.blockdb.access.Principal;
import io.blockdb.access.TokenText;
import io.blockdb.db.commit.WritePath;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.rules.CredentialsTable;
import io.blockdb.db.rules.GroupEntries;
import io.blockdb.db.rules.PrincipalsTable;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.PrincipalReader;
import io.blockdb.db.state.ReadView;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The principals that may use the database over a network, and their credentials. Principals, their grants and their
 * tokens are in the table {@code _principals}, and stay in the ledger for good. Hashes of passwords and tokens are in
 * {@code _credentials}. They are erased when they are replaced or revoked. This class compares them, and nothing ever
 * returns them to a caller.
 *
 * <p>A principal of single sign-on has the name {@code sso-ID} in {@code _principals}. Its real name and its account
 * are a credential, so its removal erases them. Until then, all methods give the real name.
 *
 * <p>A method that changes something returns when the change is durable and the replaced or revoked credentials are
 * overwritten on the disk. The last argument {@code author} is the id of the principal who makes the change, or an
 * empty string. These methods throw like {@link BlockDb#write}.
 *
 * <p>Threading: any thread. Passwords are hashed in the caller's thread.
 */
public final class Principals {
    /** How often a change is tried if concurrent changes interfere. */
    private static final int ATTEMPTS_MAX = 20;

    private static final int ID_BYTES = 8;

    private final Supplier<ReadView> views;
    private final LedgerState state;
    private final WritePath writePath;
    private final Environment environment;

    Principals(Supplier<ReadView> views, LedgerState state, WritePath writePath, Environment environment) {
        this.views = views;
        this.state = state;
        this.writePath = writePath;
        this.environment = environment;
    }

    /** A new token. Only the receiver of {@link TokenText#reveal} knows its secret; the database keeps a hash. */
    public record Issued(ApiToken token, TokenText text, Commit commit) {}

    /**
     * A principal whose credential was checked.
     *
     * @param credential sequence of the credential's entry. It changes when the credential is replaced
     */
    public record Proven(Principal principal, long credential) {}

    /** The operations of one batch, of which the first {@code erasures} are erasures. */
    private record Change(List<Operation> operations, int erasures) {}

    private interface Changing {
        Change from(ReadView view) throws IOException;
    }

    // ---- Who there is

    /** All principals, including removed ones, sorted by id. */
    public List<Principal> list() throws IOException {
        return PrincipalReader.list(views.get());
    }

    /** The principal with an id, even if it was removed; null if there never was one. */
    public @Nullable Principal find(String id) throws IOException {
        return PrincipalReader.find(views.get(), id);
    }

    /** As {@link #list}, with what each principal stands for at a provider of single sign-on. */
    public List<Account> accounts() throws IOException {
        return PrincipalReader.accounts(views.get());
    }

    /** The active principals that are groups. Reads no others. */
    public List<Account> groups() throws IOException {
        List<Account> found = new ArrayList<>();
        ReadView view = views.get();
        try (KeyCursor cursor = view.cursor(SystemTables.PRINCIPALS, KeyRange.prefix(GroupEntries.key("")))) {
            while (cursor.next()) {
                Principal principal = PrincipalReader.find(view, String.valueOf(GroupEntries.idIn(cursor.key())));
                if (principal != null && principal.active()) {
                    found.add(new Account(principal, null, GroupEntries.group(cursor.value())));
                }
            }
        }
        return found;
    }

    /** The active principal of an account of single sign-on, or null. Searches all principals. */
    public @Nullable Principal byIdentity(String issuer, String subject) throws IOException {
        return PrincipalReader.byIdentity(accounts(), issuer, subject);
    }

    /** The first active principal with a name, or null. Searches all principals. */
    public @Nullable Principal named(String name) throws IOException {
        for (Principal principal : list()) {
            if (principal.active() && principal.name().equals(name)) {
                return principal;
            }
        }
        return null;
    }

    /**
     * The one active principal of a list that has a name, or null.
     *
     * @throws RefusedException if several have it
     */
    public static @Nullable Principal only(List<Principal> principals, String name) {
        List<Principal> named = principals.stream()
                .filter(each -> each.active() && each.name().equals(name))
                .toList();
        if (named.size() > 1) {
            throw new RefusedException(
                    RefusedException.Reason.PRINCIPAL_CONFLICT,
                    List.of(),
                    named.size() + " principals have the name '" + name + "': use one of the ids "
                            + named.stream().map(Principal::id).toList() + ". 'auth list' shows their subjects");
        }
        return named.isEmpty() ? null : named.get(0);
    }

    /** The tokens of all principals, including revoked ones, sorted by the principal's id, then by their own. */
    public List<ApiToken> tokens() throws IOException {
        List<ApiToken> found = new ArrayList<>();
        try (KeyCursor cursor = views.get().cursor(SystemTables.PRINCIPALS, KeyRange.all())) {
            while (cursor.next()) {
                if (PrincipalsTable.tokenOf(cursor.key()) != null) {
                    found.add(PrincipalsTable.token(cursor.key(), cursor.value()));
                }
            }
        }
        return List.copyOf(found);
    }

    /** The token with an id, even if it was revoked, or null. */
    public @Nullable ApiToken token(String principal, String id) throws IOException {
        if (!Principal.isId(principal) || !Principal.isId(id)) {
            return null;
        }
        byte[] key = PrincipalsTable.tokenKey(principal, id);
        byte[] value = views.get().get(SystemTables.PRINCIPALS, key);
        return value == null ? null : PrincipalsTable.token(key, value);
    }

    /**
     * The newest entries that the rights of a principal rest on. A batch with these conditions is not written after a
     * removal, a change of grants, or the end of the credential.
     *
     * @param token the id of the API token that the principal has shown; empty for its password; null for neither
     */
    public List<Condition.Unchanged> basis(String id, @Nullable String token) throws IOException {
        ReadView view = views.get();
        Condition.Unchanged principal = unchanged(view, PrincipalsTable.principalKey(id));
        if (token == null) {
            return List.of(principal);
        }
        if (!token.isEmpty()) {
            return List.of(principal, unchanged(view, PrincipalsTable.tokenKey(id, token)));
        }
        byte[] key = CredentialsTable.passwordKey(id);
        Revision password = view.credential(key);
        return List.of(
                principal,
                new Condition.Unchanged(SystemTables.CREDENTIALS, key, password == null ? -1 : password.sequence()));
    }

    private static Condition.Unchanged unchanged(ReadView view, byte[] key) throws IOException {
        return new Condition.Unchanged(SystemTables.PRINCIPALS, key, view.newestSequence(SystemTables.PRINCIPALS, key));
    }

    // ---- Changing

    /**
     * Adds a principal without credentials.
     *
     * @throws IllegalArgumentException if the name is invalid
     * @throws RefusedException if an active principal has the name
     */
    public Principal add(String name, Collection<Grant> grants, String author) throws IOException {
        Principal principal = Principal.of(drawId(), name, grants);
        requireNoSignOnNamed(name);
        change(view -> new Change(List.of(new Operation.AddPrincipal(principal)), 0), author);
        return principal;
    }

    /**
     * Adds a principal with a password.
     *
     * @param rounds number of hash iterations, usually {@link PasswordHash#ROUNDS}
     * @throws IllegalArgumentException if the name is invalid, or the password is too short or too long
     * @throws RefusedException if an active principal has the name
     */
    public Principal add(String name, Collection<Grant> grants, char[] password, int rounds, String author)
            throws IOException {
        Principal principal = Principal.of(drawId(), name, grants);
        PasswordHash hash = PasswordHash.of(password, random(PasswordHash.SALT_LENGTH), rounds);
        List<Operation> operations =
                List.of(new Operation.AddPrincipal(principal), new Operation.SetPassword(principal.id(), hash));
        requireNoSignOnNamed(name);
        change(view -> new Change(operations, 0), author);
        return principal;
    }

    /**
     * Adds a principal that logs in by single sign-on. Several of them may have the same name.
     *
     * @throws RefusedException if an active principal has the account, or one of another kind has the name
     */
    public synchronized Principal addSignOn(Identity identity, Collection<Grant> grants, String author)
            throws IOException {
        String id = drawId();
        Changing adding = view -> {
            List<Account> accounts = PrincipalReader.accounts(view);
            refuseIfTaken(PrincipalReader.ownerOf(accounts, identity.name()), "name");
            refuseIfTaken(PrincipalReader.byIdentity(accounts, identity.issuer(), identity.subject()), "subject");
            return signOn(view, id, identity, grants);
        };
        if (state.level() < GroupEntries.LEVEL) {
            writePath.define(adding.from(views.get()).operations(), author);
        } else {
            change(adding, author);
        }
        return Principal.of(id, identity.name(), grants);
    }

    private Change signOn(ReadView view, String id, Identity identity, Collection<Grant> grants) {
        Operation.AddPrincipal add =
                new Operation.AddPrincipal(Principal.of(id, PrincipalReader.SIGN_ON_PREFIX + id, grants));
        Operation first = state.level() < GroupEntries.LEVEL ? add : new Operation.AddIfUnchanged(add, view.entries());
        return new Change(List.of(first, new Operation.SetIdentity(id, identity)), 0);
    }

    /**
     * The principal of a member of a {@linkplain #addGroup group}. At the first login this adds it, without grants.
     *
     * <p>A removal erases whose account it was. So a token that is older than any removal of such a principal adds
     * none.
     *
     * @param names the first one is taken that is valid and cannot be mistaken for a principal of another kind
     * @param issuedAt when the provider has issued the token, in microseconds since the Unix epoch
     * @return null if the token is too old
     * @throws IllegalArgumentException if the issuer or the subject is not valid
     */
    public synchronized @Nullable Principal logIn(String issuer, String subject, List<String> names, long issuedAt)
            throws IOException {
        for (int attempt = 1; ; attempt++) {
            ReadView view = views.get();
            List<Account> accounts = PrincipalReader.accounts(view);
            Principal known = PrincipalReader.byIdentity(accounts, issuer, subject);
            if (known != null || issuedAt <= lastRemoval(view, accounts, view.entries())) {
                return known;
            }
            String id = drawId();
            String name = names.stream()
                    .filter(each -> Principal.isName(each)
                            && !Principal.isId(each)
                            && PrincipalReader.ownerOf(accounts, each) == null)
                    .findFirst()
                    .orElse(PrincipalReader.SIGN_ON_PREFIX + id);
            try {
                writePath.define(
                        signOn(view, id, new Identity(issuer, subject, name), List.of())
                                .operations(),
                        id);
                return Principal.of(id, name, List.of());
            } catch (RefusedException e) {
                if (e.reason() != RefusedException.Reason.CREDENTIAL_CHANGED || attempt == ATTEMPTS_MAX) {
                    throw e;
                }
            }
        }
    }

    /**
     * Whether a token may be that of a person who was removed, and has since come back as this principal.
     *
     * @param issuedAt as in {@link #logIn}
     */
    public boolean predatesRemoval(String id, long issuedAt) throws IOException {
        ReadView view = views.get();
        Revision identity = view.credential(CredentialsTable.identityKey(id));
        return identity == null || issuedAt <= lastRemoval(view, PrincipalReader.accounts(view), identity.sequence());
    }

    /** When a principal of single sign-on was last removed before a sequence. */
    private long lastRemoval(ReadView view, List<Account> accounts, long before) throws IOException {
        long last = -1;
        for (Account account : accounts) {
            Principal principal = account.principal();
            if (!principal.active() && principal.name().equals(PrincipalReader.SIGN_ON_PREFIX + principal.id())) {
                long removal =
                        view.newestSequence(SystemTables.PRINCIPALS, PrincipalsTable.principalKey(principal.id()));
                last = removal < before ? Math.max(last, removal) : last;
            }
        }
        return last < 0
                ? Long.MIN_VALUE
                : new LastBlockCache(state.ledger()).of(last).header().timestamp();
    }

    /**
     * Adds a principal that stands for a group. Nobody logs in as it, but the members of the group have its grants.
     *
     * @throws RefusedException if an active principal has the name, or is this group
     */
    public Principal addGroup(String name, Group group, Collection<Grant> grants, String author) throws IOException {
        Principal principal = Principal.of(drawId(), name, grants);
        requireNoSignOnNamed(name);
        writePath.define(
                List.of(new Operation.AddPrincipal(principal), new Operation.SetGroup(principal.id(), group)), author);
        return principal;
    }

    /**
     * The rules of the ledger compare only the names in {@code _principals}, because no rule may depend on an erasable
     * value.
     */
    private void requireNoSignOnNamed(String name) throws IOException {
        Principal other = named(name);
        if (other != null && PrincipalReader.identity(views.get(), other.id()) != null) {
            refuseIfTaken(other, "name");
        }
    }

    private static void refuseIfTaken(@Nullable Principal other, String what) throws RefusedException {
        if (other != null) {
            throw new RefusedException(
                    RefusedException.Reason.PRINCIPAL_CONFLICT,
                    List.of(),
                    "principal '" + other.name() + "' (id " + other.id() + ") has this " + what + " already");
        }
    }

    /**
     * Changes the grants of a principal. Concurrent changes all take effect.
     *
     * @throws RefusedException if there is no such principal
     */
    public Commit changeGrants(String id, List<Grant> granted, List<Grant> revoked, String author) throws IOException {
        return change(view -> new Change(List.of(new Operation.ChangeGrants(id, granted, revoked)), 0), author);
    }

    /**
     * Removes a principal for good and erases its credentials, but not from older backup copies. Its name can be used
     * again.
     *
     * @throws RefusedException if there is no such principal
     */
    public Commit remove(String id, String author) throws IOException {
        String reason = "principal removed";
        return change(
                view -> {
                    List<Operation> operations = new ArrayList<>();
                    if (Principal.isId(id)) {
                        for (byte[] key :
                                view.credentials(CredentialsTable.prefix(id)).keySet()) {
                            operations.addAll(erasure(view, key, reason));
                        }
                    }
                    int erasures = operations.size();
                    operations.add(new Operation.RemovePrincipal(id));
                    return new Change(operations, erasures);
                },
                author);
    }

    /**
     * Sets the password of a principal and erases the hash of the previous one. The array is neither kept nor changed.
     *
     * @param rounds number of hash iterations, usually {@link PasswordHash#ROUNDS}
     * @throws IllegalArgumentException if the password is too short or too long
     * @throws RefusedException if there is no such principal
     */
    public Commit setPassword(String id, char[] password, int rounds, String author) throws IOException {
        Principal.checkId(id);
        PasswordHash hash = PasswordHash.of(password, random(PasswordHash.SALT_LENGTH), rounds);
        return replace(
                CredentialsTable.passwordKey(id), new Operation.SetPassword(id, hash), "password replaced", author);
    }

    /**
     * Creates an API token for a principal.
     *
     * @param label what the token is for
     * @param expiresAt when the token expires, in microseconds since the Unix epoch; 0 if never
     * @throws IllegalArgumentException if the label is invalid
     * @throws RefusedException if there is no such principal
     */
    public Issued createToken(String id, String label, long expiresAt, String author) throws IOException {
        ApiToken token = new ApiToken(id, drawId(), label, expiresAt, true);
        TokenText text = TokenText.of(id, token.id(), random(TokenText.SECRET_LENGTH));
        List<Operation> operations =
                List.of(new Operation.AddToken(token), new Operation.SetToken(id, token.id(), text.digest()));
        return new Issued(token, text, change(view -> new Change(operations, 0), author));
    }

    /**
     * Revokes an API token for good and erases its credential.
     *
     * @throws RefusedException if there is no such token
     */
    public Commit revokeToken(String principal, String token, String author) throws IOException {
        Principal.checkId(principal);
        Principal.checkId(token);
        return replace(
                PrincipalsTable.tokenKey(principal, token),
                new Operation.RevokeToken(principal, token),
                "token revoked",
                author);
    }

    private Commit replace(byte[] credential, Operation operation, String reason, String author) throws IOException {
        return change(
                view -> {
                    List<Operation> operations = new ArrayList<>(erasure(view, credential, reason));
                    int erasures = operations.size();
                    operations.add(operation);
                    return new Change(operations, erasures);
                },
                author);
    }

    /**
     * The operation that erases the value of a key in {@code _credentials}; empty if there is no value or it is erased
     * already.
     */
    private static List<Operation> erasure(ReadView view, byte[] key, String reason) throws IOException {
        Revision current = view.credential(key);
        return current == null || current.state() != Revision.State.PRESENT
                ? List.of()
                : List.of(new Operation.Erase(current.sequence(), reason));
    }

    private Commit change(Changing changing, String author) throws IOException {
        for (int attempt = 1; ; attempt++) {
            Change change = changing.from(views.get());
            try {
                Commit commit = writePath.system(change.operations(), author);
                for (int i = 0; i < change.erasures(); i++) {
                    state.index().erasures().await(commit.sequence() + i);
                }
                return commit;
            } catch (RefusedException e) {
                boolean metAnother = e.reason() == RefusedException.Reason.CREDENTIAL_CHANGED
                        || e.reason() == RefusedException.Reason.PARTLY_STORED;
                if (!metAnother || attempt == ATTEMPTS_MAX) {
                    throw e;
                }
            }
        }
    }

    private String drawId() {
        return HexFormat.of().formatHex(random(ID_BYTES));
    }

    private byte[] random(int length) {
        byte[] drawn = new byte[length];
        environment.randomness().fill(drawn);
        return drawn;
    }

    // ---- Comparing

    /**
     * The principal whose name and password match, or null. Takes the same time whether the principal exists or not:
     * with {@link PasswordHash#ROUNDS} about 0.2 seconds of one core.
     *
     * @param rounds number of hash iterations if the principal does not exist
     */
    public @Nullable Proven byPassword(String name, char[] password, int rounds) throws IOException {
        ReadView view = views.get();
        boolean hashed = false;
        for (Principal principal : PrincipalReader.list(view)) {
            Revision found = principal.name().equals(name)
                    ? view.credential(CredentialsTable.passwordKey(principal.id()))
                    : null;
            byte[] value = found == null ? null : found.value();
            if (found != null
                    && value != null
                    && CredentialsTable.password(value).matches(password)) {
                return new Proven(principal, found.sequence());
            }
            hashed |= value != null;
        }
        if (!hashed) {
            PasswordHash.matchesNothing(password, rounds);
        }
        return null;
    }

    /** Sequence of the entry with the password of a principal, or -1 if it has none. */
    public long passwordSequence(String id) throws IOException {
        return Principal.isId(id) ? present(views.get().credential(CredentialsTable.passwordKey(id))) : -1;
    }

    /** The sequences of a principal's credentials that are not erased, by their keys. */
    Map<String, Long> credentials(String id) throws IOException {
        ReadView view = views.get();
        Map<String, Long> found = new TreeMap<>();
        for (byte[] key : view.credentials(CredentialsTable.prefix(id)).keySet()) {
            long sequence = present(view.credential(key));
            if (sequence >= 0) {
                found.put(new String(key, StandardCharsets.US_ASCII), sequence);
            }
        }
        return found;
    }

    private static long present(@Nullable Revision revision) {
        return revision == null || revision.state() != Revision.State.PRESENT ? -1 : revision.sequence();
    }

    /**
     * The principal that an API token belongs to. Null if the token is invalid, revoked or expired, or if its principal
     * was removed. Takes microseconds.
     *
     * @param timeMicros the current time, in microseconds since the Unix epoch
     */
    public @Nullable Proven byToken(TokenText shown, long timeMicros) throws IOException {
        ReadView view = views.get();
        Revision found = view.credential(PrincipalsTable.tokenKey(shown.principal(), shown.id()));
        byte[] value = found == null ? null : found.value();
        if (found == null || value == null || !shown.matches(CredentialsTable.tokenDigest(value))) {
            return null;
        }
        ApiToken token = token(shown.principal(), shown.id());
        Principal principal = PrincipalReader.find(view, shown.principal());
        return token != null
                        && token.active()
                        && !token.isExpired(timeMicros)
                        && principal != null
                        && principal.active()
                ? new Proven(principal, found.sequence())
                : null;
    }
}
