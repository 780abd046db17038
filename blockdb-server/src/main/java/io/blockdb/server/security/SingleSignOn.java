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
 * Finds the principal for an access token of the company's provider. The provider says who calls, and in which groups.
 * No request waits for it: a duty fetches its keys, and they stay valid while it is down.
 *
 * <p>Threading: any thread.
 */
final class SingleSignOn {
    /** A key that the provider has withdrawn is accepted for at most this long. */
    private static final Duration REFRESH = Duration.ofMinutes(5);

    /** Tokens with an unknown key cause at most one fetch in this time. */
    private static final Duration FETCH_PAUSE = Duration.ofSeconds(10);

    private static final int CACHED_MAX = 10_000;

    /** The claims that may name a person, the best first. */
    private static final List<String> NAME_CLAIMS = List.of("name", "preferred_username", "email", "sub");

    private final String issuer;
    private final SettingValues config;
    private final InstantSource clock;
    private final InstantSource calendar;
    private final Duty duty =
            new Duty("sign_on", "fetching the keys of the sign-on provider", this::fetch).every(REFRESH);

    private volatile @Nullable Fetched fetched;

    /** Only the duty uses it. */
    private Instant nextFetch = Instant.MIN;

    /** @param accepted by the digest of the token. It goes with the keys that have checked it */
    private record Fetched(OidcProvider provider, Map<Hash, Cached> accepted) {}

    /** @param outdated whether its groups may be those from before the person was removed */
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

    /** A valid token, and whose it is. */
    record Accepted(Principal principal, List<Principal> groups, Instant expiresAt) {}

    SingleSignOn(String issuer, SettingValues config, InstantSource clock, InstantSource calendar) {
        this.issuer = issuer;
        this.config = config;
        this.clock = clock;
        this.calendar = calendar;
    }

    /** Whether a text has the form of a JSON Web Token: the base64 of a JSON object, and two dots. */
    static boolean isToken(String shown) {
        return (shown.startsWith("eyJ") || shown.startsWith("ewo")) && shown.indexOf('.') < shown.lastIndexOf('.');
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

    /** Null until the provider has answered once. */
    @Nullable
    OidcProvider provider() {
        Fetched known = fetched;
        return known == null ? null : known.provider();
    }

    /** Whether a token was accepted before, so that it causes no first login. */
    boolean knows(String shown) {
        Fetched known = fetched;
        return known != null && known.accepted().containsKey(Digests.sha256(shown));
    }

    /**
     * Checks a token, and returns its principal and its groups as they are now.
     *
     * @param added gets the principal of a first login, which waits for the ledger; null if none may be added
     * @throws UnauthorizedException if the token is not valid, or no principal has its subject
     * @throws UnavailableException if the provider's keys are not known yet
     */
    Accepted authenticate(String shown, Principals principals, @Nullable Consumer<Principal> added) throws IOException {
        Fetched known = fetched;
        if (known == null) {
            throw new UnavailableException("this server does not have the keys of " + issuer + " yet: see /health");
        }
        Hash digest = Digests.sha256(shown);
        Cached cached = known.accepted().get(digest);
        Principal principal = cached == null ? null : principals.find(cached.principal());
        if (cached != null && principal != null && principal.active()) {
            requireUnexpired(cached.expiresAt());
            return cached.accept(principal, groups(shown, principals));
        }
        known.accepted().remove(digest);
        AccessToken token = verify(shown, known.provider());
        List<Principal> groups = groups(shown, principals);
        principal = principals.byIdentity(issuer, token.subject());
        if (principal == null) {
            if (added == null
                    || groups.stream().allMatch(group -> group.grants().isEmpty())) {
                throw new UnauthorizedException(
                        "this account has no principal, and none of its groups has a role. An admin adds one"
                                + " with 'blockdb-cli auth add-principal NAME', and --subject SUB or --group GROUP");
            }
            principal = firstLogin(token, AccessToken.claims(shown), principals);
            added.accept(principal);
        }
        if (known.accepted().size() >= CACHED_MAX) {
            known.accepted().clear();
        }
        boolean outdated = principals.predatesRemoval(principal.id(), issuedAt(AccessToken.claims(shown)));
        Cached checked = new Cached(principal.id(), token.expiresAt(), outdated);
        known.accepted().put(digest, checked);
        return checked.accept(principal, groups);
    }

    private static long issuedAt(Map<String, Object> claims) {
        return claims.get("iat") instanceof Number seconds ? TimeUnit.SECONDS.toMicros(seconds.longValue()) : 0;
    }

    private AccessToken verify(String shown, OidcProvider provider) {
        AccessToken token = AccessToken.verify(
                shown, provider.keys(), issuer, config.get(OidcSettings.AUDIENCE), calendar.instant());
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
