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
 * Manages the principals (users and service accounts) that may access the database through a server, and their
 * credentials. Principals, their grants and the metadata of their tokens are stored permanently in the system table
 * {@code _principals}. Password and token hashes are stored in {@code _credentials}, and are erased when they are
 * replaced or revoked. This class compares the hashes, but no method returns them.
 *
 * <p>A single sign-on principal has the name {@code sso-ID} in {@code _principals}. Its real name and its account are
 * stored as a credential, so removing the principal erases them. Until then, all methods return the real name.
 *
 * <p>A method that modifies something returns once the change is durable, and any replaced or revoked credentials are
 * overwritten on disk. Its last argument, {@code author}, is the id of the principal who makes the change, or an empty
 * string. It can throw the same exceptions as {@link BlockDb#write}.
 *
 * <p>Threading: thread-safe. Passwords are hashed in the caller's thread.
 */
public final class Principals {
    /** The maximum number of attempts at a change that conflicts with concurrent changes. */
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

    /**
     * A newly created API token. The database stores only a hash of the token's secret, so {@link TokenText#reveal} on
     * this result is the only way to obtain the secret.
     *
     * @param token the token's metadata
     * @param text the token as clients send it, including the secret
     * @param commit the location in the ledger of the batch that created the token
     */
    public record Issued(ApiToken token, TokenText text, Commit commit) {}

    /**
     * The result of a successful authentication.
     *
     * @param principal the authenticated principal
     * @param credential the sequence of the entry that stores the credential. It changes when the credential is
     *     replaced
     */
    public record Proven(Principal principal, long credential) {}

    /** The operations of one batch. The first {@code erasures} of them erase credentials. */
    private record Change(List<Operation> operations, int erasures) {}

    private interface Changing {
        Change from(ReadView view) throws IOException;
    }

    // ---- Lookups

    /** Returns all principals, including removed ones, sorted by id. */
    public List<Principal> list() throws IOException {
        return PrincipalReader.list(views.get());
    }

    /** Returns the principal with the given id, even if it was removed, or null if there never was one. */
    public @Nullable Principal find(String id) throws IOException {
        return PrincipalReader.find(views.get(), id);
    }

    /** Returns all principals like {@link #list}, each with its single sign-on identity or group, if it has one. */
    public List<Account> accounts() throws IOException {
        return PrincipalReader.accounts(views.get());
    }

    /** Returns the active principals that represent single sign-on groups. This does not scan the other principals. */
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

    /**
     * Returns the active principal that is linked to a single sign-on account, or null if there is none. This scans all
     * principals.
     */
    public @Nullable Principal byIdentity(String issuer, String subject) throws IOException {
        return PrincipalReader.byIdentity(accounts(), issuer, subject);
    }

    /** Returns the first active principal with the given name, or null if there is none. This scans all principals. */
    public @Nullable Principal named(String name) throws IOException {
        for (Principal principal : list()) {
            if (principal.active() && principal.name().equals(name)) {
                return principal;
            }
        }
        return null;
    }

    /**
     * Returns the only active principal in a list that has the given name, or null if there is none.
     *
     * @throws RefusedException if several have that name, which is possible with single sign-on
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

    /**
     * Returns the API tokens of all principals, including revoked ones, sorted by principal id and then by token id.
     */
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

    /** Returns a principal's API token with the given id, even if it was revoked, or null if there is none. */
    public @Nullable ApiToken token(String principal, String id) throws IOException {
        if (!Principal.isId(principal) || !Principal.isId(id)) {
            return null;
        }
        byte[] key = PrincipalsTable.tokenKey(principal, id);
        byte[] value = views.get().get(SystemTables.PRINCIPALS, key);
        return value == null ? null : PrincipalsTable.token(key, value);
    }

    /**
     * Returns conditions that pin the current state of a principal's permissions. A batch with these conditions is
     * rejected if, in the meantime, the principal was removed, its grants were changed, or its credential was replaced
     * or revoked.
     *
     * @param token the id of the API token with which the principal authenticated; empty if it used its password; null
     *     to omit the condition on the credential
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

    // ---- Changes

    /**
     * Adds a principal without credentials, and returns it with its generated id.
     *
     * @throws IllegalArgumentException if the name is invalid
     * @throws RefusedException if an active principal already has the name
     */
    public Principal add(String name, Collection<Grant> grants, String author) throws IOException {
        Principal principal = Principal.of(generateId(), name, grants);
        requireNoSignOnNamed(name);
        change(view -> new Change(List.of(new Operation.AddPrincipal(principal)), 0), author);
        return principal;
    }

    /**
     * Adds a principal with a password, and returns it with its generated id.
     *
     * @param rounds the number of PBKDF2 iterations, usually {@link PasswordHash#ROUNDS}
     * @throws IllegalArgumentException if the name is invalid, or the password is too short or too long
     * @throws RefusedException if an active principal already has the name
     */
    public Principal add(String name, Collection<Grant> grants, char[] password, int rounds, String author)
            throws IOException {
        Principal principal = Principal.of(generateId(), name, grants);
        PasswordHash hash = PasswordHash.of(password, random(PasswordHash.SALT_LENGTH), rounds);
        List<Operation> operations =
                List.of(new Operation.AddPrincipal(principal), new Operation.SetPassword(principal.id(), hash));
        requireNoSignOnNamed(name);
        change(view -> new Change(operations, 0), author);
        return principal;
    }

    /**
     * Adds a principal that logs in through single sign-on. Several such principals may share a name.
     *
     * @throws RefusedException if an active principal is already linked to the account, or one that does not use single
     *     sign-on has the name
     */
    public synchronized Principal addSignOn(Identity identity, Collection<Grant> grants, String author)
            throws IOException {
        String id = generateId();
        Changing planner = view -> {
            List<Account> accounts = PrincipalReader.accounts(view);
            rejectIfTaken(PrincipalReader.ownerOf(accounts, identity.name()), "name");
            rejectIfTaken(PrincipalReader.byIdentity(accounts, identity.issuer(), identity.subject()), "subject");
            return signOn(view, id, identity, grants);
        };
        if (state.level() < GroupEntries.LEVEL) {
            writePath.define(planner.from(views.get()).operations(), author);
        } else {
            change(planner, author);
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
     * Returns the principal for a person who logs in through single sign-on as a member of a
     * {@linkplain #addGroup group}. The first login creates the principal, without grants.
     *
     * <p>Removing a principal erases its identity, so a removed person cannot be recognised, and could return with an
     * old token. A token therefore creates no principal if any single sign-on principal was removed after the token was
     * issued.
     *
     * @param names candidate names for a new principal. The first is used that is valid, does not look like an id, and
     *     is not taken by a principal without single sign-on
     * @param issuedAt when the provider issued the token, in microseconds since the Unix epoch
     * @return the principal; null if none exists and the token is too old to create one
     * @throws IllegalArgumentException if the issuer or the subject is invalid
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
            String id = generateId();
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
     * Returns whether a single sign-on token may belong to an earlier, removed principal of the same person, rather
     * than to the principal with the given id. That is the case if any single sign-on principal was removed after the
     * token was issued, and before the given principal was created. Also returns true if the given principal has no
     * single sign-on identity.
     *
     * @param issuedAt when the provider issued the token, in microseconds since the Unix epoch
     */
    public boolean predatesRemoval(String id, long issuedAt) throws IOException {
        ReadView view = views.get();
        Revision identity = view.credential(CredentialsTable.identityKey(id));
        return identity == null || issuedAt <= lastRemoval(view, PrincipalReader.accounts(view), identity.sequence());
    }

    /**
     * Returns the block timestamp of the last removal of a single sign-on principal with a sequence below
     * {@code before}, or {@code Long.MIN_VALUE} if there is none.
     */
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
     * Adds a principal that represents a single sign-on group. Nobody logs in as this principal, but the group's
     * members receive its grants.
     *
     * @throws RefusedException if an active principal already has the name, or represents the same group
     */
    public Principal addGroup(String name, Group group, Collection<Grant> grants, String author) throws IOException {
        Principal principal = Principal.of(generateId(), name, grants);
        requireNoSignOnNamed(name);
        writePath.define(
                List.of(new Operation.AddPrincipal(principal), new Operation.SetGroup(principal.id(), group)), author);
        return principal;
    }

    /**
     * Throws if an active single sign-on principal has this name. The ledger's own validation cannot check that: it
     * compares only the names in {@code _principals}, and single sign-on names are stored as erasable credentials
     * instead.
     */
    private void requireNoSignOnNamed(String name) throws IOException {
        Principal other = named(name);
        if (other != null && PrincipalReader.identity(views.get(), other.id()) != null) {
            rejectIfTaken(other, "name");
        }
    }

    private static void rejectIfTaken(@Nullable Principal other, String what) throws RefusedException {
        if (other != null) {
            throw new RefusedException(
                    RefusedException.Reason.PRINCIPAL_CONFLICT,
                    List.of(),
                    "principal '" + other.name() + "' (id " + other.id() + ") has this " + what + " already");
        }
    }

    /**
     * Adds the grants in {@code granted} to a principal, and then removes those in {@code revoked}. The change applies
     * to the grants at commit time, so concurrent changes all take effect.
     *
     * @throws RefusedException if there is no such principal
     */
    public Commit changeGrants(String id, List<Grant> granted, List<Grant> revoked, String author) throws IOException {
        return change(view -> new Change(List.of(new Operation.ChangeGrants(id, granted, revoked)), 0), author);
    }

    /**
     * Removes a principal permanently, and erases its credentials. Existing snapshot backups still contain them. The
     * name can be reused afterwards.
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
     * Sets a principal's password, and erases the hash of the previous one. The array is neither retained nor modified.
     *
     * @param rounds the number of PBKDF2 iterations, usually {@link PasswordHash#ROUNDS}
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
     * Creates an API token for the principal with the given id.
     *
     * @param label a description of the token's purpose, at most 128 bytes of UTF-8 without control characters
     * @param expiresAt the token's expiry time, in microseconds since the Unix epoch; 0 if it never expires
     * @throws IllegalArgumentException if the label is invalid
     * @throws RefusedException if there is no such principal
     */
    public Issued createToken(String id, String label, long expiresAt, String author) throws IOException {
        ApiToken token = new ApiToken(id, generateId(), label, expiresAt, true);
        TokenText text = TokenText.of(id, token.id(), random(TokenText.SECRET_LENGTH));
        List<Operation> operations =
                List.of(new Operation.AddToken(token), new Operation.SetToken(id, token.id(), text.digest()));
        return new Issued(token, text, change(view -> new Change(operations, 0), author));
    }

    /**
     * Revokes an API token permanently, and erases the hash of its secret. {@code principal} and {@code token} are ids.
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
     * Returns the operation that erases a key's value in {@code _credentials}, or an empty list if there is no value or
     * it is already erased.
     */
    private static List<Operation> erasure(ReadView view, byte[] key, String reason) throws IOException {
        Revision current = view.credential(key);
        return current == null || current.state() != Revision.State.PRESENT
                ? List.of()
                : List.of(new Operation.Erase(current.sequence(), reason));
    }

    private Commit change(Changing planner, String author) throws IOException {
        for (int attempt = 1; ; attempt++) {
            Change change = planner.from(views.get());
            try {
                Commit commit = writePath.system(change.operations(), author);
                for (int i = 0; i < change.erasures(); i++) {
                    state.index().erasures().await(commit.sequence() + i);
                }
                return commit;
            } catch (RefusedException e) {
                boolean concurrentChange = e.reason() == RefusedException.Reason.CREDENTIAL_CHANGED
                        || e.reason() == RefusedException.Reason.PARTLY_STORED;
                if (!concurrentChange || attempt == ATTEMPTS_MAX) {
                    throw e;
                }
            }
        }
    }

    private String generateId() {
        return HexFormat.of().formatHex(random(ID_BYTES));
    }

    private byte[] random(int length) {
        byte[] bytes = new byte[length];
        environment.randomness().fill(bytes);
        return bytes;
    }

    // ---- Authentication

    /**
     * Authenticates by name and password, and returns null if they match no principal. This takes the same time whether
     * or not the principal exists: about 0.2 seconds of one core with {@link PasswordHash#ROUNDS}.
     *
     * @param rounds the number of PBKDF2 iterations for the dummy hash that is computed if the name has no password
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

    /** Returns the sequence of the entry that stores a principal's password hash, or -1 if it has no password. */
    public long passwordSequence(String id) throws IOException {
        return Principal.isId(id) ? sequenceIfPresent(views.get().credential(CredentialsTable.passwordKey(id))) : -1;
    }

    /**
     * Returns a principal's unerased credentials, as a map from the key in {@code _credentials} to the entry's
     * sequence.
     */
    Map<String, Long> credentials(String id) throws IOException {
        ReadView view = views.get();
        Map<String, Long> found = new TreeMap<>();
        for (byte[] key : view.credentials(CredentialsTable.prefix(id)).keySet()) {
            long sequence = sequenceIfPresent(view.credential(key));
            if (sequence >= 0) {
                found.put(new String(key, StandardCharsets.US_ASCII), sequence);
            }
        }
        return found;
    }

    private static long sequenceIfPresent(@Nullable Revision revision) {
        return revision == null || revision.state() != Revision.State.PRESENT ? -1 : revision.sequence();
    }

    /**
     * Authenticates an API token. Returns null if the token is unknown, wrong, revoked or expired, or if its principal
     * was removed. This takes only microseconds.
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
