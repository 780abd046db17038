package io.blockdb.server.security;

import io.blockdb.access.Account;
import io.blockdb.access.Principal;
import io.blockdb.base.Hash;
import io.blockdb.db.Principals;
import io.blockdb.db.duty.Duties;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.server.config.OidcSettings;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.settings.SettingValues;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates OpenID Connect access tokens, and maps each to a principal and its groups. No request waits for the
 * identity provider: a background task fetches its public keys, and the cached keys stay valid while the provider is
 * down.
 *
 * <p>Threading: thread-safe.
 */
final class SingleSignOn {
    /**
     * The interval between fetches of the provider's keys. It bounds how long a withdrawn key is still accepted,
     * provided that the provider is reachable.
     */
    private static final Duration REFRESH = Duration.ofMinutes(5);

    /**
     * The minimum interval between successful fetches of the provider's keys. Each token with an unknown key requests a
     * fetch, so the fetches need a rate limit.
     */
    private static final Duration FETCH_PAUSE = Duration.ofSeconds(10);

    private static final int CACHED_MAX = 10_000;

    /** The claims from which a new principal's name is taken, in order of preference. */
    private static final List<String> NAME_CLAIMS = List.of("name", "preferred_username", "email", "sub");

    private final String issuer;
    private final SettingValues config;
    private final InstantSource clock;
    private final InstantSource calendar;
    private final Duty duty =
            new Duty("sign_on", "fetching the keys of the sign-on provider", this::fetch).every(REFRESH);

    private volatile @Nullable Fetched fetched;

    /** The earliest time of the next fetch of the provider's keys. Confined to the background task. */
    private Instant nextFetch = Instant.MIN;

    /**
     * The provider's keys, with a cache of the tokens that were verified against them. A change of the keys discards
     * the cache.
     *
     * @param accepted the verified tokens, by their SHA-256
     */
    private record Fetched(OidcProvider provider, Map<Hash, Cached> accepted) {}

    /**
     * The cached result of verifying a token.
     *
     * @param principal the id of the token's principal
     * @param outdated whether the token may belong to an earlier, removed principal of the same person, in which case
     *     its groups must not be trusted; see {@link Principals#predatesRemoval}
     */
    private record Cached(String principal, Instant expiresAt, boolean outdated) {
        Accepted accept(Principal current, List<Principal> groups) {
            if (outdated && !groups.isEmpty()) {
                throw new UnauthorizedException(
                        "the groups of this token may be outdated, because it was issued (iat) no later than a"
                                + " user was removed with 'auth remove': get a new token from the provider");
            }
            return new Accepted(current, groups, expiresAt);
        }
    }

    /** The principal, groups and expiry time of a valid token. */
    record Accepted(Principal principal, List<Principal> groups, Instant expiresAt) {}

    SingleSignOn(String issuer, SettingValues config, InstantSource clock, InstantSource calendar) {
        this.issuer = issuer;
        this.config = config;
        this.clock = clock;
        this.calendar = calendar;
    }

    /**
     * Returns whether a string looks like a JSON Web Token: it begins like a Base64-encoded JSON object, and has at
     * least two dots.
     */
    static boolean isToken(String tokenText) {
        return (tokenText.startsWith("eyJ") || tokenText.startsWith("ewo"))
                && tokenText.indexOf('.') < tokenText.lastIndexOf('.');
    }

    void start(Duties duties) {
        duties.add(duty).start();
        duty.wake();
    }

    private StepResult fetch() throws IOException {
        Instant now = clock.instant();
        if (now.isBefore(nextFetch)) {
            return StepResult.DONE.nextIn(Duration.between(now, nextFetch));
        }
        OidcProvider provider = OidcProvider.fetch(issuer);
        Fetched before = fetched;
        if (before == null || !before.provider().equals(provider)) {
            fetched = new Fetched(provider, new ConcurrentHashMap<>());
        }
        nextFetch = now.plus(FETCH_PAUSE);
        return StepResult.DONE;
    }

    /** Returns the provider's endpoints and keys; null until the first successful fetch. */
    @Nullable
    OidcProvider provider() {
        Fetched known = fetched;
        return known == null ? null : known.provider();
    }

    /** Returns whether a token is in the cache of verified tokens, and so will not trigger a first login. */
    boolean knows(String tokenText) {
        Fetched known = fetched;
        return known != null && known.accepted().containsKey(Digests.sha256(tokenText));
    }

    /**
     * Verifies a token, and returns the current state of its principal and groups.
     *
     * @param onFirstLogin receives the principal that a first login creates, which blocks on a ledger write; null to
     *     forbid creating a principal
     * @throws UnauthorizedException if the token is invalid, or its subject has no principal and none can be created
     * @throws UnavailableException if the provider's keys have not been fetched yet
     */
    Accepted authenticate(String tokenText, Principals principals, @Nullable Consumer<Principal> onFirstLogin)
            throws IOException {
        Fetched known = fetched;
        if (known == null) {
            throw new UnavailableException("this server does not have the keys of " + issuer + " yet: see /health");
        }
        Hash digest = Digests.sha256(tokenText);
        Cached cached = known.accepted().get(digest);
        Principal principal = cached == null ? null : principals.find(cached.principal());
        if (cached != null && principal != null && principal.active()) {
            requireUnexpired(cached.expiresAt());
            return cached.accept(principal, groups(tokenText, principals));
        }
        known.accepted().remove(digest);
        AccessToken token = verify(tokenText, known.provider());
        List<Principal> groups = groups(tokenText, principals);
        principal = principals.byIdentity(issuer, token.subject());
        if (principal == null) {
            if (onFirstLogin == null
                    || groups.stream().allMatch(group -> group.grants().isEmpty())) {
                throw new UnauthorizedException(
                        "this account has no principal, and none of its groups has a role. An admin adds one"
                                + " with 'blockdb-cli auth add-principal NAME', and --subject SUB or --group GROUP");
            }
            principal = firstLogin(token, AccessToken.claims(tokenText), principals);
            onFirstLogin.accept(principal);
        }
        if (known.accepted().size() >= CACHED_MAX) {
            known.accepted().clear();
        }
        boolean outdated = principals.predatesRemoval(principal.id(), issuedAt(AccessToken.claims(tokenText)));
        Cached checked = new Cached(principal.id(), token.expiresAt(), outdated);
        known.accepted().put(digest, checked);
        return checked.accept(principal, groups);
    }

    private static long issuedAt(Map<String, Object> claims) {
        return claims.get("iat") instanceof Number seconds ? TimeUnit.SECONDS.toMicros(seconds.longValue()) : 0;
    }

    private AccessToken verify(String tokenText, OidcProvider provider) {
        AccessToken token = AccessToken.verify(
                tokenText, provider.keys(), issuer, config.get(OidcSettings.AUDIENCE), calendar.instant());
        if (token == null) {
            duty.wake();
            throw new UnauthorizedException("no known key of " + issuer
                    + " has signed the token. If its key is new, try again in " + FETCH_PAUSE.toSeconds() + " seconds");
        }
        requireUnexpired(token.expiresAt());
        return token;
    }

    private static List<Principal> groups(String verified, Principals principals) throws IOException {
        List<Account> all = principals.groups();
        Map<String, Object> claims = all.isEmpty() ? Map.of() : AccessToken.claims(verified);
        return all.stream()
                .filter(account -> Objects.requireNonNull(account.group()).isIn(claims))
                .map(Account::principal)
                .toList();
    }

    private Principal firstLogin(AccessToken token, Map<String, Object> claims, Principals principals)
            throws IOException {
        Set<String> taken = principals.accounts().stream()
                .filter(account ->
                        account.identity() == null && account.principal().active())
                .map(account -> account.principal().name())
                .collect(Collectors.toSet());
        List<String> names = NAME_CLAIMS.stream()
                .map(claims::get)
                .filter(String.class::isInstance)
                .map(String.class::cast)
                .filter(name -> SignOnNames.isUsable(name, taken))
                .toList();
        Principal principal = principals.logIn(issuer, token.subject(), names, issuedAt(claims));
        if (principal == null) {
            throw new UnauthorizedException(
                    "this account has no principal. None is created automatically, because the token was"
                            + " issued (iat) no later than a user was last removed with 'auth remove': get a new"
                            + " token from the provider");
        }
        return principal;
    }

    private void requireUnexpired(Instant expiresAt) {
        if (!calendar.instant().isBefore(expiresAt)) {
            throw new UnauthorizedException("the token has expired: get a new one from the provider");
        }
    }
}
