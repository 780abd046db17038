package io.blockdb.server.security;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.Hash;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of callers who have logged in with a password. They are kept only in memory, so a restart ends them all.
 * They are keyed by the SHA-256 of the session token, so the table contains nothing that could be used to log in.
 *
 * <p>The number of sessions is bounded, both for each principal and in total. At a bound, the principal's oldest
 * session, or the oldest of all, is evicted.
 *
 * <p>Threading: thread-safe.
 */
final class LoginSessions {
    private static final int SESSIONS_MAX = 100_000;
    private static final int SESSIONS_OF_ONE_MAX = 100;
    private static final int SECRET_LENGTH = 32;
    private static final Pattern FORM = Pattern.compile("bds_[A-Za-z0-9_-]{43}");

    private final Duration duration;
    private final SecureRandom random = new SecureRandom();

    /** The sessions by the SHA-256 of their token, oldest first. */
    @GuardedBy("this")
    private final Map<Hash, Session> sessions = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Map<String, Integer> countsByPrincipal = new LinkedHashMap<>();

    /**
     * The server-side state of a login session.
     *
     * @param principal the id of the principal that logged in
     * @param credential the sequence of the password entry that was checked, so that changing the password ends the
     *     session
     */
    record Session(String principal, long credential, Instant expiresAt) {}

    /** A new session, as returned to the client. The token cannot be retrieved later. */
    record NewSession(String token, Instant expiresAt) {
        /** Returns a description without the token, so that it is safe to log. */
        @Override
        public String toString() {
            return "a session until " + expiresAt;
        }
    }

    LoginSessions(Duration duration) {
        this.duration = duration;
    }

    /** Returns whether a string has the syntax of a session token. */
    static boolean isToken(String token) {
        return FORM.matcher(token).matches();
    }

    /** Starts a session for a principal, and generates its random token. */
    NewSession open(String principal, long credential, Instant now) {
        byte[] secret = new byte[SECRET_LENGTH];
        random.nextBytes(secret);
        String token = "bds_" + Base64.getUrlEncoder().withoutPadding().encodeToString(secret);
        Session session = new Session(principal, credential, now.plus(duration));
        Hash digest = Digests.sha256(token);
        synchronized (this) {
            evictFor(principal, now);
            sessions.put(digest, session);
            countsByPrincipal.merge(principal, 1, Integer::sum);
        }
        return new NewSession(token, session.expiresAt());
    }

    @GuardedBy("this")
    private void evictFor(String principal, Instant now) {
        // All sessions have the same lifetime, so the expired ones come first in insertion order.
        Iterator<Map.Entry<Hash, Session>> oldest = sessions.entrySet().iterator();
        while (oldest.hasNext()) {
            Session session = oldest.next().getValue();
            if (session.expiresAt().isAfter(now) && sessions.size() < SESSIONS_MAX) {
                break;
            }
            oldest.remove();
            decrementCount(session);
        }
        if (countsByPrincipal.getOrDefault(principal, 0) >= SESSIONS_OF_ONE_MAX) {
            Iterator<Session> own = sessions.values().iterator();
            for (boolean found = false; !found && own.hasNext(); ) {
                Session session = own.next();
                found = session.principal().equals(principal);
                if (found) {
                    own.remove();
                    decrementCount(session);
                }
            }
        }
    }

    @GuardedBy("this")
    private void decrementCount(Session removed) {
        countsByPrincipal.computeIfPresent(removed.principal(), (id, count) -> count == 1 ? null : count - 1);
    }

    /** Returns the session of a token; null if there is none, or it has expired. */
    @Nullable
    Session find(String token, Instant now) {
        Hash digest = Digests.sha256(token);
        synchronized (this) {
            Session session = sessions.get(digest);
            return session == null || !session.expiresAt().isAfter(now) ? null : session;
        }
    }

    /** Ends the session of a token, and returns whether it existed. */
    boolean end(String token) {
        Hash digest = Digests.sha256(token);
        synchronized (this) {
            Session removed = sessions.remove(digest);
            if (removed != null) {
                decrementCount(removed);
            }
            return removed != null;
        }
    }

    /** Returns the number of sessions, including expired ones that have not been removed yet. */
    synchronized int size() {
        return sessions.size();
    }
}
