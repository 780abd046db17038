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
 * Authenticates callers by the credentials in the request: an API token, a session token or one of {@link SingleSignOn}
 * ({@code Authorization: Bearer}), or a name and password ({@code Authorization: Basic}). Removing a principal or
 * revoking a token takes effect with the next request.
 *
 * <p>Lockouts slow down password guessing. Failed attempts first lock out the principal at the address they came from,
 * then that address for all principals, and finally the principal everywhere. Each lockout is twice as long as the one
 * before. Tokens cannot be guessed, so a valid token is always accepted. Only a few passwords are hashed at the same
 * time, so that hashing does not take all cores.
 *
 * <p>Threading: any thread.
 */
public final class CallerAuthenticator {
    /** A source is locked out after this many times the failures that lock out one principal there. */
    private static final int SOURCE_FACTOR = 4;

    /** A principal is locked out everywhere after this many times those failures. */
    private static final int PRINCIPAL_FACTOR = 20;

    private static final int HASHING_WAIT_SECONDS = 2;

    /** Approximate limit of requests that wait for hashing. Each blocks a thread. */
    private static final int HASHING_QUEUE_MAX = 64;

    /** Maximum length of the header: enough for a provider's token that lists many groups. */
    private static final int HEADER_LENGTH_MAX = 32 << 10;

    private final AccessPolicy own;
    private final Node node;
    private final InstantSource clock;
    private final InstantSource calendar;
    private final VerifiedPasswordCache verified = new VerifiedPasswordCache();
    private final Semaphore hashing;
    private final ReadLog reads;
    private final @Nullable SingleSignOn signOn;
    private final SecurityLog trail = new SecurityLog();
    private volatile Rules rules;

    /**
     * The policy in force, with the sessions and lockouts that follow it.
     *
     * @param majority the policy of the majority that it was made for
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
            Duration fading = longest.dividedBy(failures);
            return new Rules(
                    majority,
                    policy,
                    policy.loggedTables(),
                    new LoginSessions(policy.time(AuthSettings.SESSION_DURATION)),
                    new Lockout(failures, first, longest),
                    new Lockout(SOURCE_FACTOR * failures, first, longest, fading),
                    new Lockout(PRINCIPAL_FACTOR * failures, first, longest, fading));
        }
    }

    /**
     * Creates a gate.
     *
     * @param node the node whose principals are admitted
     * @param clock measures sessions and lockouts; must never jump
     * @param calendar the current time, which decides whether tokens have expired
     */
    public CallerAuthenticator(SettingValues config, Node node, InstantSource clock, InstantSource calendar) {
        this.node = node;
        this.clock = clock;
        this.calendar = calendar;
        this.own = AccessPolicy.of(config);
        this.rules = Rules.of(own, own);
        this.hashing = new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
        this.reads = new ReadLog(
                () -> rules().logged(), config.get(AuthSettings.AUDIT_FILE).isPresent());
        this.signOn = config.get(OidcSettings.ISSUER)
                .map(issuer -> new SingleSignOn(issuer, config, clock, calendar))
                .orElse(null);
    }

    /** This server's settings, or the stricter ones of the majority. If they change, the sessions end. */
    private Rules rules() {
        Rules known = rules;
        return known.majority().equals(node.majorityPolicy()) ? known : follow(node.majorityPolicy());
    }

    private synchronized Rules follow(AccessPolicy majority) {
        AccessPolicy policy = own.atLeast(majority);
        Rules was = rules;
        rules = policy.equals(was.policy())
                ? new Rules(majority, policy, was.logged(), was.sessions(), was.pairs(), was.sources(), was.names())
                : Rules.of(majority, policy);
        return rules;
    }

    private AccessPolicy policy() {
        return rules().policy();
    }

    /** Whether the policy still allows the way in which a caller was admitted. */
    boolean allows(Caller caller) {
        if (caller == Caller.ANYBODY) {
            return !enabled();
        }
        if (caller == Caller.READER) {
            return !enabled() || !policy().isOn(AuthSettings.REQUIRE_AUTH_FOR_READS);
        }
        return !"".equals(caller.proof().token()) || acceptsPasswords();
    }

    /** Starts the duties of single sign-on and of the log of reads, as far as these are switched on. */
    public void start(Duties duties) {
        reads.start(duties);
        if (signOn != null) {
            signOn.start(duties);
        }
    }

    /** The provider of single sign-on; null if there is none, or if it has not answered yet. */
    public @Nullable OidcProvider provider() {
        return signOn == null ? null : signOn.provider();
    }

    /** Whether a secret has the form of an API token or of the provider's tokens. */
    public boolean isToken(String secret) {
        return TokenText.parse(secret) != null || (signOn != null && SingleSignOn.isToken(secret));
    }

    /** Whether {@link #admit} may take a while: to hash a password, or to add the principal of a first login. */
    public boolean isSlow(@Nullable String authorization) {
        if (authorization == null || !authorization.startsWith("Bearer ")) {
            return authorization != null;
        }
        String shown = authorization.substring(7).strip();
        return signOn != null && SingleSignOn.isToken(shown) && !signOn.knows(shown);
    }

    /**
     * A successful login.
     *
     * @param token the bearer token for the following requests
     * @param expiresAt when the session ends, in microseconds since the Unix epoch
     */
    public record Login(Principal principal, String token, long expiresAt) {
        /** Leaves out the token. */
        @Override
        public String toString() {
            return "login of " + principal.id();
        }
    }

    /** Whether callers must authenticate. */
    public boolean enabled() {
        return policy().isOn(AuthSettings.ENABLED);
    }

    /** Whether callers may authenticate with a password. */
    public boolean acceptsPasswords() {
        return policy().isOn(AuthSettings.PASSWORDS);
    }

    /** PBKDF2 iterations for new passwords. */
    public int passwordRounds() {
        return policy().number(AuthSettings.PASSWORD_ROUNDS);
    }

    public ReadLog reads() {
        return reads;
    }

    /** The security log. */
    public SecurityLog trail() {
        return trail;
    }

    /**
     * Authenticates the caller of a request.
     *
     * @param reading whether the request only reads, which the settings may allow without authentication
     * @throws UnauthorizedException if the credentials are missing or wrong
     * @throws LockedOutException if the attempt was not checked
     * @throws IOException if the principals cannot be read
     */
    public Caller admit(RequestMetadata facts, boolean reading) throws IOException {
        if (!enabled()) {
            return Caller.ANYBODY;
        }
        String header = facts.authorization();
        if (header == null) {
            if (reading && !policy().isOn(AuthSettings.REQUIRE_AUTH_FOR_READS)) {
                return Caller.READER;
            }
            throw new UnauthorizedException(
                    "authentication is required: send a token (Authorization: Bearer …) or a name and"
                            + " password (Authorization: Basic …); POST /api/v1/auth/login returns a token for a name"
                            + " and password");
        }
        return admit(facts, header);
    }

    /**
     * The caller of a request that another member of the cluster has admitted and passed on.
     *
     * @param principal id of the principal; empty if authentication is off there
     * @param groups as {@link Caller#groups}
     * @param threads goes on if this member must first catch up, as after a first login
     */
    public CompletableFuture<Caller> forwardedCaller(String principal, List<String> groups, Executor threads)
            throws IOException {
        if (principal.isEmpty()) {
            return CompletableFuture.completedFuture(enabled() ? Caller.NOBODY : Caller.ANYBODY);
        }
        CompletableFuture<?> current =
                node.principals().find(principal) == null || find(groups).size() < groups.size()
                        ? node.awaitCurrent(Consistency.LINEARIZABLE, 0)
                        : CompletableFuture.completedFuture(true);
        return Task.after(current, threads, () -> {
            Caller.AuthenticationBasis proof = new Caller.AuthenticationBasis(null, -1, entries());
            Principal known = node.principals().find(principal);
            return CompletableFuture.completedFuture(
                    known == null || !known.active() ? Caller.NOBODY : Caller.of(known, find(groups), proof));
        });
    }

    /** The principals with some ids, as far as this member knows them. A removed one has no grants. */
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
     * The way to the data for a caller that was admitted.
     *
     * @param threads runs what follows a wait for the cluster
     */
    public AccessGuard guard(RequestMetadata facts, Caller caller, Executor threads) {
        return new AccessGuard(this, node, facts, caller, threads);
    }

    /**
     * Authenticates the caller of a long-running request again. Returns null if the request would not be admitted now.
     * This does not count as a login attempt. If the request has a password, it is not hashed again: the check is only
     * that the principal still has the same password.
     *
     * @throws IOException if the principals cannot be read
     */
    public @Nullable Caller reauthenticate(RequestMetadata facts, Caller caller) throws IOException {
        Principal known = caller.principal();
        String header = facts.authorization();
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

    /** When the token of a caller expires, in milliseconds since the Unix epoch; {@code Long.MAX_VALUE} if never. */
    public long tokenEndMillis(Caller caller, String shown) throws IOException {
        if (signOn != null && caller.proof().token() == null) {
            return signOn.authenticate(shown, node.principals(), null)
                    .expiresAt()
                    .toEpochMilli();
        }
        String id = caller.proof().token();
        ApiToken token = id == null || id.isEmpty() ? null : node.principals().token(caller.id(), id);
        return token == null || token.expiresAt() == 0 ? Long.MAX_VALUE : token.expiresAt() / 1_000;
    }

    private Caller admit(RequestMetadata facts, String header) throws IOException {
        int space = header.indexOf(' ');
        String scheme = space < 0 ? "" : header.substring(0, space).toLowerCase(Locale.ROOT);
        String shown = header.substring(space + 1).strip();
        if (header.length() > HEADER_LENGTH_MAX || !(scheme.equals("bearer") || scheme.equals("basic"))) {
            throw new UnauthorizedException(
                    "the Authorization header is not valid: expected 'Bearer TOKEN' or 'Basic …'");
        }
        long entries = entries();
        if (scheme.equals("basic")) {
            String[] nameAndPassword = basic(shown);
            Principals.Proven proven = byPassword(facts, nameAndPassword[0], nameAndPassword[1]);
            return Caller.of(proven.principal(), new Caller.AuthenticationBasis("", proven.credential(), entries));
        }
        if (signOn != null && SingleSignOn.isToken(shown)) {
            SingleSignOn.Accepted accepted = signOn.authenticate(
                    shown, node.principals(), added -> trail.done(facts, added.id(), "logged in for the first time"));
            return Caller.of(
                    accepted.principal(), accepted.groups(), new Caller.AuthenticationBasis(null, -1, entries));
        }
        Principal principal = byToken(shown);
        if (principal == null) {
            Instant now = clock.instant();
            checkNotLocked(rules().sources(), ClientAddressGroups.of(facts.source()), now);
            // A token that was valid once is not a guess. A program that still uses an expired one must not lock out a
            // user who logs in again.
            if (!LoginSessions.isToken(shown) && TokenText.parse(shown) == null) {
                rules().sources().failed(ClientAddressGroups.of(facts.source()), now);
            }
            throw new UnauthorizedException("the token is unknown, expired or revoked");
        }
        TokenText token = LoginSessions.isToken(shown) ? null : TokenText.parse(shown);
        return Caller.of(principal, new Caller.AuthenticationBasis(token == null ? "" : token.id(), -1, entries));
    }

    private @Nullable Principal byToken(String shown) throws IOException {
        Principals principals = node.principals();
        if (LoginSessions.isToken(shown)) {
            LoginSessions.Session session = rules().sessions().find(shown, clock.instant());
            return session == null ? null : principalIfUnchanged(principals, session.principal(), session.credential());
        }
        if (signOn != null && SingleSignOn.isToken(shown)) {
            try {
                return signOn.authenticate(shown, principals, null).principal();
            } catch (UnauthorizedException e) {
                return null;
            }
        }
        TokenText text = TokenText.parse(shown);
        Principals.Proven proven = text == null ? null : principals.byToken(text, micros(calendar.instant()));
        return proven == null ? null : proven.principal();
    }

    private static long micros(Instant instant) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, instant);
    }

    private static String[] basic(String shown) {
        try {
            String text = Utf8.decode(Base64.getDecoder().decode(shown));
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
     * Checks a name and password, and starts a session.
     *
     * @throws UnauthorizedException if the name or the password is wrong
     * @throws LockedOutException if the attempt was not checked
     */
    public Login login(RequestMetadata facts, String name, String password) throws IOException {
        Principals.Proven proven = byPassword(facts, name, password);
        LoginSessions.NewSession opened =
                rules().sessions().open(proven.principal().id(), proven.credential(), clock.instant());
        trail.done(facts, proven.principal().id(), "logged in");
        return new Login(
                proven.principal(),
                opened.token(),
                micros(calendar.instant().plus(policy().time(AuthSettings.SESSION_DURATION))));
    }

    /**
     * Checks the password of a principal that is already authenticated.
     *
     * @throws UnauthorizedException if it is wrong
     * @throws LockedOutException if the attempt was not checked
     */
    public void prove(RequestMetadata facts, Principal principal, String password) throws IOException {
        Principals.Proven proven = byPassword(facts, principal.name(), password);
        if (!proven.principal().id().equals(principal.id())) {
            throw new UnauthorizedException("the name or password is wrong", principal.id());
        }
    }

    /** Ends the session whose token is in the request. Returns whether there was one. */
    public boolean logout(RequestMetadata facts) {
        String header = facts.authorization();
        if (header == null || !header.regionMatches(true, 0, "Bearer ", 0, 7)) {
            return false;
        }
        return rules().sessions().end(header.substring(7).strip());
    }

    private Principals.Proven byPassword(RequestMetadata facts, String name, String password) throws IOException {
        if (!acceptsPasswords()) {
            throw new UnauthorizedException("this server accepts no passwords: use single sign-on or an API token");
        }
        String source = ClientAddressGroups.of(facts.source());
        checkNotLocked(name, source);
        Principals.Proven known = remembered(name, password);
        if (known != null) {
            succeeded(name, source);
            return known;
        }
        if (hashing.getQueueLength() >= HASHING_QUEUE_MAX || !acquire()) {
            throw new LockedOutException("too many passwords are being checked: try again", 1);
        }
        try {
            // Meanwhile, other requests may have checked the same password, or caused a lockout.
            checkNotLocked(name, source);
            known = remembered(name, password);
            if (known != null) {
                return known;
            }
            Principals.Proven proven = node.principals().byPassword(name, password.toCharArray(), passwordRounds());
            Instant now = clock.instant();
            if (proven == null) {
                rules().pairs().failed(pair(name, source), now);
                rules().sources().failed(source, now);
                rules().names().failed(limited(name), now);
                Principal claimed = node.principals().named(name);
                throw new UnauthorizedException("the name or password is wrong", claimed == null ? "" : claimed.id());
            }
            succeeded(name, source);
            verified.add(name, password, proven, now);
            return proven;
        } finally {
            hashing.release();
        }
    }

    /**
     * After a successful login, forgets the earlier failures of this name from this source, and takes them off the
     * source's count. Other names keep their failures, so that an attacker gains nothing by logging in with an account
     * of his own. The name's count over all sources also stays, because somebody else may be guessing.
     */
    private void succeeded(String name, String source) {
        Instant now = clock.instant();
        rules().sources().reduceFailures(source, rules().pairs().succeeded(pair(name, source), now), now);
    }

    /** The result of an earlier check of the same password, if it is still valid. */
    private Principals.@Nullable Proven remembered(String name, String password) throws IOException {
        Principals.Proven known = verified.find(name, password, clock.instant());
        if (known == null) {
            return null;
        }
        Principal principal =
                principalIfUnchanged(node.principals(), known.principal().id(), known.credential());
        return principal == null ? null : new Principals.Proven(principal, known.credential());
    }

    /**
     * The current state of a principal; null if it was removed or has another password than the one that was checked.
     */
    private static @Nullable Principal principalIfUnchanged(Principals principals, String id, long credential)
            throws IOException {
        Principal principal = principals.find(id);
        return principal != null && principal.active() && principals.passwordSequence(id) == credential
                ? principal
                : null;
    }

    private boolean acquire() {
        try {
            return hashing.tryAcquire(HASHING_WAIT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void checkNotLocked(String name, String source) {
        Instant now = clock.instant();
        checkNotLocked(rules().pairs(), pair(name, source), now);
        checkNotLocked(rules().sources(), source, now);
        checkNotLocked(rules().names(), limited(name), now);
    }

    private static void checkNotLocked(Lockout lockout, String name, Instant now) {
        Duration left = lockout.remaining(name, now);
        if (!left.isZero()) {
            int seconds = (int) Math.min(Integer.MAX_VALUE, left.plusMillis(999).toSeconds());
            throw new LockedOutException("too many failed attempts: try again in " + seconds + " seconds", seconds);
        }
    }

    private static String pair(String name, String source) {
        return source + " " + limited(name);
    }

    /** Shortens a name to the maximum length that principals can have, to limit memory. */
    private static String limited(String name) {
        return name.length() > Principal.NAME_LENGTH_MAX ? name.substring(0, Principal.NAME_LENGTH_MAX) : name;
    }

    /** The time by which tokens expire. */
    public InstantSource calendar() {
        return calendar;
    }
}
