package io.blockdb.server.security;

import io.blockdb.access.ApiToken;
import io.blockdb.access.Principal;
import io.blockdb.access.TokenText;
import io.blockdb.base.Utf8;
import io.blockdb.db.Principals;
import io.blockdb.db.duty.Duties;
import io.blockdb.server.config.AuthSettings;
import io.blockdb.server.config.OidcSettings;
import io.blockdb.server.node.AccessPolicy;
import io.blockdb.server.node.Node;
import io.blockdb.service.Consistency;
import io.blockdb.service.Task;
import io.blockdb.settings.SettingValues;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates callers by the credentials in the request: an API token, a session token or a {@link SingleSignOn}
 * token ({@code Authorization: Bearer}), or a name and password ({@code Authorization: Basic}). Removing a principal or
 * revoking a token takes effect with the next request.
 *
 * <p>Lockouts slow down password guessing. Failed attempts first lock out the principal at the client's address, then
 * that address for all principals, and finally the principal everywhere. Each lockout is twice as long as the one
 * before. Tokens cannot be guessed, so a valid token is always accepted. Only a few passwords are hashed concurrently,
 * so that hashing cannot occupy all cores.
 *
 * <p>Threading: thread-safe.
 */
public final class CallerAuthenticator {
    /** A client address is locked out for all principals after this multiple of the configured number of failures. */
    private static final int SOURCE_FACTOR = 4;

    /** A principal is locked out at all addresses after this multiple of the configured number of failures. */
    private static final int PRINCIPAL_FACTOR = 20;

    private static final int HASHING_WAIT_SECONDS = 2;

    /**
     * The approximate maximum number of requests that may wait for a password-hashing permit. Each of them blocks a
     * thread.
     */
    private static final int HASHING_QUEUE_MAX = 64;

    /**
     * The maximum length of the {@code Authorization} header, in characters. It fits a single sign-on token that lists
     * many groups.
     */
    private static final int HEADER_LENGTH_MAX = 32 << 10;

    private final AccessPolicy localPolicy;
    private final Node node;
    private final InstantSource clock;
    private final InstantSource calendar;
    private final VerifiedPasswordCache verified = new VerifiedPasswordCache();
    private final Semaphore hashingPermits;
    private final ReadLog reads;
    private final @Nullable SingleSignOn signOn;
    private final SecurityLog trail = new SecurityLog();
    private volatile Rules rules;

    /**
     * The authentication policy in effect, with the sessions and lockout counters that were configured from it.
     *
     * @param majority the cluster majority's policy from which {@code policy} was derived
     * @param policy the stricter of this server's policy and {@code majority}
     * @param logged the tables whose reads go to the read audit log
     * @param pairs counts failures by client address and login name
     * @param sources counts failures by client address
     * @param names counts failures by login name
     */
    private record Rules(
            AccessPolicy majority,
            AccessPolicy policy,
            Set<String> logged,
            LoginSessions sessions,
            Lockout pairs,
            Lockout sources,
            Lockout names) {
        static Rules of(AccessPolicy majority, AccessPolicy policy) {
            int failures = policy.number(AuthSettings.LOCKOUT_FAILURES);
            Duration first = policy.time(AuthSettings.LOCKOUT_TIME);
            Duration longest = policy.time(AuthSettings.LOCKOUT_TIME_MAX);
            Duration decayInterval = longest.dividedBy(failures);
            return new Rules(
                    majority,
                    policy,
                    policy.loggedTables(),
                    new LoginSessions(policy.time(AuthSettings.SESSION_DURATION)),
                    new Lockout(failures, first, longest),
                    new Lockout(SOURCE_FACTOR * failures, first, longest, decayInterval),
                    new Lockout(PRINCIPAL_FACTOR * failures, first, longest, decayInterval));
        }
    }

    /**
     * Creates an authenticator.
     *
     * @param node the node that stores the principals
     * @param clock a monotonic clock for sessions and lockouts; must never jump
     * @param calendar the wall clock, which determines whether tokens have expired
     */
    public CallerAuthenticator(SettingValues config, Node node, InstantSource clock, InstantSource calendar) {
        this.node = node;
        this.clock = clock;
        this.calendar = calendar;
        this.localPolicy = AccessPolicy.of(config);
        this.rules = Rules.of(localPolicy, localPolicy);
        this.hashingPermits = new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
        this.reads = new ReadLog(
                () -> rules().logged(), config.get(AuthSettings.AUDIT_FILE).isPresent());
        this.signOn = config.get(OidcSettings.ISSUER)
                .map(issuer -> new SingleSignOn(issuer, config, clock, calendar))
                .orElse(null);
    }

    /**
     * Returns the rules in effect: this server's settings, or the cluster majority's where those are stricter. A change
     * of the effective policy ends all login sessions.
     */
    private Rules rules() {
        Rules known = rules;
        return known.majority().equals(node.majorityPolicy()) ? known : adoptMajorityPolicy(node.majorityPolicy());
    }

    private synchronized Rules adoptMajorityPolicy(AccessPolicy majority) {
        AccessPolicy policy = localPolicy.atLeast(majority);
        Rules was = rules;
        rules = policy.equals(was.policy())
                ? new Rules(majority, policy, was.logged(), was.sessions(), was.pairs(), was.sources(), was.names())
                : Rules.of(majority, policy);
        return rules;
    }

    private AccessPolicy policy() {
        return rules().policy();
    }

    /**
     * Returns whether the current policy still allows the way in which a caller was admitted, such as anonymously or by
     * password.
     */
    boolean allows(Caller caller) {
        if (caller == Caller.ANYBODY) {
            return !enabled();
        }
        if (caller == Caller.READER) {
            return !enabled() || !policy().isOn(AuthSettings.REQUIRE_AUTH_FOR_READS);
        }
        return !"".equals(caller.proof().token()) || acceptsPasswords();
    }

    /** Starts the background tasks of single sign-on and of the read audit log, if those features are configured. */
    public void start(Duties duties) {
        reads.start(duties);
        if (signOn != null) {
            signOn.start(duties);
        }
    }

    /**
     * Returns the single sign-on provider's metadata; null if no provider is configured, or if it has not responded
     * yet.
     */
    public @Nullable OidcProvider provider() {
        return signOn == null ? null : signOn.provider();
    }

    /**
     * Returns whether a secret has the syntax of an API token or, if single sign-on is configured, of a JSON Web Token.
     */
    public boolean isToken(String secret) {
        return TokenText.parse(secret) != null || (signOn != null && SingleSignOn.isToken(secret));
    }

    /**
     * Returns whether {@link #admit} may block for an {@code Authorization} header: to hash a password, or to create
     * the principal of a first single sign-on login.
     */
    public boolean isSlow(@Nullable String authorization) {
        if (authorization == null || !authorization.startsWith("Bearer ")) {
            return authorization != null;
        }
        String credentialText = authorization.substring(7).strip();
        return signOn != null && SingleSignOn.isToken(credentialText) && !signOn.knows(credentialText);
    }

    /**
     * A successful login.
     *
     * @param token the bearer token for the following requests
     * @param expiresAt when the session ends, in microseconds since the Unix epoch
     */
    public record Login(Principal principal, String token, long expiresAt) {
        /** Returns a description without the token, so that it is safe to log. */
        @Override
        public String toString() {
            return "login of " + principal.id();
        }
    }

    /** Returns whether authentication is enabled. */
    public boolean enabled() {
        return policy().isOn(AuthSettings.ENABLED);
    }

    /** Returns whether callers may authenticate with a password. */
    public boolean acceptsPasswords() {
        return policy().isOn(AuthSettings.PASSWORDS);
    }

    /** Returns the number of PBKDF2 iterations for new passwords. */
    public int passwordRounds() {
        return policy().number(AuthSettings.PASSWORD_ROUNDS);
    }

    public ReadLog reads() {
        return reads;
    }

    /** Returns the security log, which records logins, denied requests and administrative changes. */
    public SecurityLog trail() {
        return trail;
    }

    /**
     * Authenticates the caller of a request.
     *
     * @param reading whether the request only reads, which the settings may allow without authentication
     * @throws UnauthorizedException if the credentials are missing or wrong
     * @throws LockedOutException if a lockout or overload prevented checking the credentials
     * @throws IOException if the principals cannot be read
     */
    public Caller admit(RequestMetadata request, boolean reading) throws IOException {
        if (!enabled()) {
            return Caller.ANYBODY;
        }
        String header = request.authorization();
        if (header == null) {
            if (reading && !policy().isOn(AuthSettings.REQUIRE_AUTH_FOR_READS)) {
                return Caller.READER;
            }
            throw new UnauthorizedException(
                    "authentication is required: send a token (Authorization: Bearer …) or a name and"
                            + " password (Authorization: Basic …); POST /api/v1/auth/login returns a token for a name"
                            + " and password");
        }
        return admit(request, header);
    }

    /**
     * Resolves the caller of a request that another cluster member has authenticated and forwarded. An unknown or
     * removed principal becomes {@link Caller#NOBODY}.
     *
     * @param principal the principal's id; empty if authentication is disabled on the forwarding member
     * @param groups the principal ids of the caller's single sign-on groups
     * @param executor continues the lookup if this member must first catch up, as it may after a first login
     */
    public CompletableFuture<Caller> forwardedCaller(String principal, List<String> groups, Executor executor)
            throws IOException {
        if (principal.isEmpty()) {
            return CompletableFuture.completedFuture(enabled() ? Caller.NOBODY : Caller.ANYBODY);
        }
        CompletableFuture<?> current =
                node.principals().find(principal) == null || find(groups).size() < groups.size()
                        ? node.awaitCurrent(Consistency.LINEARIZABLE, 0)
                        : CompletableFuture.completedFuture(true);
        return Task.after(current, executor, () -> {
            Caller.AuthenticationBasis proof = new Caller.AuthenticationBasis(null, -1, entries());
            Principal known = node.principals().find(principal);
            return CompletableFuture.completedFuture(
                    known == null || !known.active() ? Caller.NOBODY : Caller.of(known, find(groups), proof));
        });
    }

    /**
     * Returns the principals with the given ids, omitting those that this member does not have yet. A removed principal
     * is included, but has no grants.
     */
    private List<Principal> find(List<String> ids) throws IOException {
        List<Principal> found = new ArrayList<>();
        for (String id : ids) {
            Optional.ofNullable(node.principals().find(id)).ifPresent(found::add);
        }
        return found;
    }

    private long entries() throws IOException {
        return node.database().snapshot().sequence();
    }

    /**
     * Creates the guard through which an authenticated caller accesses the database.
     *
     * @param executor continues an operation after it has waited for the cluster
     */
    public AccessGuard guard(RequestMetadata request, Caller caller, Executor executor) {
        return new AccessGuard(this, node, request, caller, executor);
    }

    /**
     * Authenticates the caller of a long-running request again, and returns the caller with its current permissions;
     * null if the request would now be rejected. This does not count as a login attempt. A password in the request is
     * not hashed again: the check is only that the principal's password is unchanged.
     *
     * @throws IOException if the principals cannot be read
     */
    public @Nullable Caller reauthenticate(RequestMetadata request, Caller caller) throws IOException {
        Principal known = caller.principal();
        String header = request.authorization();
        if (!allows(caller)) {
            return null;
        }
        if (known == null) {
            return caller;
        }
        Caller.AuthenticationBasis proof = new Caller.AuthenticationBasis(
                caller.proof().token(), caller.proof().password(), entries());
        Principal now = header == null
                ? node.principals().find(known.id())
                : header.regionMatches(true, 0, "Bearer ", 0, 7)
                        ? byToken(header.substring(7).strip())
                        : principalIfUnchanged(node.principals(), known.id(), proof.password());
        return now != null && now.active() && now.id().equals(known.id())
                ? Caller.of(now, find(caller.groups()), proof)
                : null;
    }

    /**
     * Returns when a caller's API or single sign-on token expires, in milliseconds since the Unix epoch. Returns
     * {@code Long.MAX_VALUE} if it never expires, or the caller used another kind of credential.
     */
    public long tokenEndMillis(Caller caller, String credentialText) throws IOException {
        if (signOn != null && caller.proof().token() == null) {
            return signOn.authenticate(credentialText, node.principals(), null)
                    .expiresAt()
                    .toEpochMilli();
        }
        String id = caller.proof().token();
        ApiToken token = id == null || id.isEmpty() ? null : node.principals().token(caller.id(), id);
        return token == null || token.expiresAt() == 0 ? Long.MAX_VALUE : token.expiresAt() / 1_000;
    }

    private Caller admit(RequestMetadata request, String header) throws IOException {
        int space = header.indexOf(' ');
        String scheme = space < 0 ? "" : header.substring(0, space).toLowerCase(Locale.ROOT);
        String credentialText = header.substring(space + 1).strip();
        if (header.length() > HEADER_LENGTH_MAX || !(scheme.equals("bearer") || scheme.equals("basic"))) {
            throw new UnauthorizedException(
                    "the Authorization header is not valid: expected 'Bearer TOKEN' or 'Basic …'");
        }
        long entries = entries();
        if (scheme.equals("basic")) {
            String[] nameAndPassword = basic(credentialText);
            Principals.Proven proven = byPassword(request, nameAndPassword[0], nameAndPassword[1]);
            return Caller.of(proven.principal(), new Caller.AuthenticationBasis("", proven.credential(), entries));
        }
        if (signOn != null && SingleSignOn.isToken(credentialText)) {
            SingleSignOn.Accepted accepted = signOn.authenticate(
                    credentialText,
                    node.principals(),
                    added -> trail.done(request, added.id(), "logged in for the first time"));
            return Caller.of(
                    accepted.principal(), accepted.groups(), new Caller.AuthenticationBasis(null, -1, entries));
        }
        Principal principal = byToken(credentialText);
        if (principal == null) {
            Instant now = clock.instant();
            checkNotLocked(rules().sources(), ClientAddressGroups.of(request.source()), now);
            // A well-formed token is probably expired rather than guessed, so it does not count as a failure. Otherwise
            // a program that keeps sending an expired token could lock out a user at the same address.
            if (!LoginSessions.isToken(credentialText) && TokenText.parse(credentialText) == null) {
                rules().sources().failed(ClientAddressGroups.of(request.source()), now);
            }
            throw new UnauthorizedException("the token is unknown, expired or revoked");
        }
        TokenText token = LoginSessions.isToken(credentialText) ? null : TokenText.parse(credentialText);
        return Caller.of(principal, new Caller.AuthenticationBasis(token == null ? "" : token.id(), -1, entries));
    }

    private @Nullable Principal byToken(String credentialText) throws IOException {
        Principals principals = node.principals();
        if (LoginSessions.isToken(credentialText)) {
            LoginSessions.Session session = rules().sessions().find(credentialText, clock.instant());
            return session == null ? null : principalIfUnchanged(principals, session.principal(), session.credential());
        }
        if (signOn != null && SingleSignOn.isToken(credentialText)) {
            try {
                return signOn.authenticate(credentialText, principals, null).principal();
            } catch (UnauthorizedException e) {
                return null;
            }
        }
        TokenText text = TokenText.parse(credentialText);
        Principals.Proven proven = text == null ? null : principals.byToken(text, micros(calendar.instant()));
        return proven == null ? null : proven.principal();
    }

    private static long micros(Instant instant) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, instant);
    }

    private static String[] basic(String credentialText) {
        try {
            String text = Utf8.decode(Base64.getDecoder().decode(credentialText));
            if (text != null && text.contains(":")) {
                return text.split(":", 2);
            }
        } catch (IllegalArgumentException e) {
            throw new UnauthorizedException(BASIC_FORM);
        }
        throw new UnauthorizedException(BASIC_FORM);
    }

    private static final String BASIC_FORM = "the text after 'Basic' is not the base64 of NAME:PASSWORD in UTF-8";

    /**
     * Checks a name and password, and starts a login session.
     *
     * @throws UnauthorizedException if the name or the password is wrong
     * @throws LockedOutException if a lockout or overload prevented checking the password
     */
    public Login login(RequestMetadata request, String name, String password) throws IOException {
        Principals.Proven proven = byPassword(request, name, password);
        LoginSessions.NewSession opened =
                rules().sessions().open(proven.principal().id(), proven.credential(), clock.instant());
        trail.done(request, proven.principal().id(), "logged in");
        return new Login(
                proven.principal(),
                opened.token(),
                micros(calendar.instant().plus(policy().time(AuthSettings.SESSION_DURATION))));
    }

    /**
     * Checks the password of a principal that is already authenticated.
     *
     * @throws UnauthorizedException if the password is wrong
     * @throws LockedOutException if a lockout or overload prevented checking the password
     */
    public void prove(RequestMetadata request, Principal principal, String password) throws IOException {
        Principals.Proven proven = byPassword(request, principal.name(), password);
        if (!proven.principal().id().equals(principal.id())) {
            throw new UnauthorizedException("the name or password is wrong", principal.id());
        }
    }

    /** Ends the login session whose token is in the request, and returns whether that session existed. */
    public boolean logout(RequestMetadata request) {
        String header = request.authorization();
        if (header == null || !header.regionMatches(true, 0, "Bearer ", 0, 7)) {
            return false;
        }
        return rules().sessions().end(header.substring(7).strip());
    }

    private Principals.Proven byPassword(RequestMetadata request, String name, String password) throws IOException {
        if (!acceptsPasswords()) {
            throw new UnauthorizedException("this server accepts no passwords: use single sign-on or an API token");
        }
        String source = ClientAddressGroups.of(request.source());
        checkNotLocked(name, source);
        Principals.Proven known = cachedVerification(name, password);
        if (known != null) {
            succeeded(name, source);
            return known;
        }
        if (hashingPermits.getQueueLength() >= HASHING_QUEUE_MAX || !acquireHashingPermit()) {
            throw new LockedOutException("too many passwords are being checked: try again", 1);
        }
        try {
            // While this request waited for a permit, others may have verified the same password, or caused a lockout.
            checkNotLocked(name, source);
            known = cachedVerification(name, password);
            if (known != null) {
                return known;
            }
            Principals.Proven proven = node.principals().byPassword(name, password.toCharArray(), passwordRounds());
            Instant now = clock.instant();
            if (proven == null) {
                rules().pairs().failed(pair(name, source), now);
                rules().sources().failed(source, now);
                rules().names().failed(truncated(name), now);
                Principal claimed = node.principals().named(name);
                throw new UnauthorizedException("the name or password is wrong", claimed == null ? "" : claimed.id());
            }
            succeeded(name, source);
            verified.add(name, password, proven, now);
            return proven;
        } finally {
            hashingPermits.release();
        }
    }

    /**
     * Clears the failures of a login name at a client address after a successful login, and subtracts them from the
     * address's count. Failures of other names remain, so that attackers gain nothing by logging in to their own
     * accounts. The name's count over all addresses also remains, because someone else may be guessing.
     */
    private void succeeded(String name, String source) {
        Instant now = clock.instant();
        rules().sources().reduceFailures(source, rules().pairs().succeeded(pair(name, source), now), now);
    }

    /**
     * Returns the cached result of verifying the same name and password; null if there is none, or if the principal has
     * since been removed or changed its password.
     */
    private Principals.@Nullable Proven cachedVerification(String name, String password) throws IOException {
        Principals.Proven known = verified.find(name, password, clock.instant());
        if (known == null) {
            return null;
        }
        Principal principal =
                principalIfUnchanged(node.principals(), known.principal().id(), known.credential());
        return principal == null ? null : new Principals.Proven(principal, known.credential());
    }

    /**
     * Returns a principal's current state; null if it was removed, or its password is no longer the one stored at the
     * sequence {@code credential}.
     */
    private static @Nullable Principal principalIfUnchanged(Principals principals, String id, long credential)
            throws IOException {
        Principal principal = principals.find(id);
        return principal != null && principal.active() && principals.passwordSequence(id) == credential
                ? principal
                : null;
    }

    private boolean acquireHashingPermit() {
        try {
            return hashingPermits.tryAcquire(HASHING_WAIT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void checkNotLocked(String name, String source) {
        Instant now = clock.instant();
        checkNotLocked(rules().pairs(), pair(name, source), now);
        checkNotLocked(rules().sources(), source, now);
        checkNotLocked(rules().names(), truncated(name), now);
    }

    private static void checkNotLocked(Lockout lockout, String name, Instant now) {
        Duration left = lockout.remaining(name, now);
        if (!left.isZero()) {
            int seconds = (int) Math.min(Integer.MAX_VALUE, left.plusMillis(999).toSeconds());
            throw new LockedOutException("too many failed attempts: try again in " + seconds + " seconds", seconds);
        }
    }

    private static String pair(String name, String source) {
        return source + " " + truncated(name);
    }

    /**
     * Truncates a login name to the maximum length of a principal's name, to bound the memory of the lockout counters.
     */
    private static String truncated(String name) {
        return name.length() > Principal.NAME_LENGTH_MAX ? name.substring(0, Principal.NAME_LENGTH_MAX) : name;
    }

    /** Returns the wall clock against which token expiry is checked. */
    public InstantSource calendar() {
        return calendar;
    }
}
