package io.blockdb.server.security;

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
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the principal for an access token of the company's provider. The provider says only who calls. No request waits for
 * it: a duty fetches its keys, and they stay valid while it is down.
 *
 * <p>Threading: any thread.
 */
final class SingleSignOn {
    /** A key that the provider has withdrawn is accepted for at most this long. */
    private static final Duration REFRESH = Duration.ofMinutes(5);

    /** Tokens with an unknown key cause at most one fetch in this time. */
    private static final Duration FETCH_PAUSE = Duration.ofSeconds(10);

    private static final int CACHED_MAX = 10_000;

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
    private record Fetched(OidcProvider provider, Map<Hash, Accepted> accepted) {}

    /** A valid token, and whose it is. */
    record Accepted(Principal principal, Instant expiresAt) {}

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

    /**
     * Checks a token, and returns its principal as it is now.
     *
     * @throws UnauthorizedException if the token is not valid, or no principal has its subject
     * @throws UnavailableException if the provider's keys are not known yet
     */
    Accepted authenticate(String shown, Principals principals) throws IOException {
        Fetched known = fetched;
        if (known == null) {
            throw new UnavailableException("this server does not have the keys of " + issuer + " yet: see /health");
        }
        Hash digest = Digests.sha256(shown);
        Accepted cached = known.accepted().get(digest);
        Principal principal =
                cached == null ? null : principals.find(cached.principal().id());
        if (cached != null && principal != null && principal.active()) {
            requireUnexpired(cached.expiresAt());
            return new Accepted(principal, cached.expiresAt());
        }
        Accepted accepted = verify(shown, known.provider(), principals);
        if (known.accepted().size() >= CACHED_MAX) {
            known.accepted().clear();
        }
        known.accepted().put(digest, accepted);
        return accepted;
    }

    private Accepted verify(String shown, OidcProvider provider, Principals principals) throws IOException {
        AccessToken token = AccessToken.verify(
                shown, provider.keys(), issuer, config.get(OidcSettings.AUDIENCE), calendar.instant());
        if (token == null) {
            duty.wake();
            throw new UnauthorizedException("no known key of " + issuer
                    + " has signed the token. If its key is new, try again in " + FETCH_PAUSE.toSeconds() + " seconds");
        }
        requireUnexpired(token.expiresAt());
        Principal principal = principals.byIdentity(issuer, token.subject());
        if (principal == null) {
            throw new UnauthorizedException(
                    "this account has no principal. An admin adds one for the token's claim sub,"
                            + " with 'blockdb-cli auth add-principal NAME --subject SUB'");
        }
        return new Accepted(principal, token.expiresAt());
    }

    private void requireUnexpired(Instant expiresAt) {
        if (!calendar.instant().isBefore(expiresAt)) {
            throw new UnauthorizedException("the token has expired: get a new one from the provider");
        }
    }
}
