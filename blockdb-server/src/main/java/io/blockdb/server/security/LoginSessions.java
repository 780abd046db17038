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
 * The sessions of logged-in callers. They are kept only in memory, under the SHA-256 of the token. A restart ends all
 * sessions, and the memory contains nothing that could be used to log in.
 *
 * <p>The number of sessions is limited. A principal with too many loses its oldest one; if there are too many in total,
 * the oldest of all ends. Threading: any thread.
 */
final class LoginSessions {
    private static final int SESSIONS_MAX = 100_000;
    private static final int SESSIONS_OF_ONE_MAX = 100;
    private static final int SECRET_LENGTH = 32;
    private static final Pattern FORM = Pattern.compile("bds_[A-Za-z0-9_-]{43}");

    private final Duration duration;
    private final SecureRandom random = new SecureRandom();

    /** By the token's digest, the oldest first. */
    @GuardedBy("this")
    private final Map<Hash, Session> sessions = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Map<String, Integer> ofPrincipal = new LinkedHashMap<>();

    /**
     * A session.
     *
     * @param principal id of the principal that logged in
     * @param credential sequence number of the password that was checked; changing the password ends the session
     */
    record Session(String principal, long credential, Instant expiresAt) {}

    /** A new session, as reported to the client. The token is shown only once. */
    record NewSession(String token, Instant expiresAt) {
        /** Leaves out the token. */
        @Override
        public String toString() {
            return "a session until " + expiresAt;
        }
    }

    LoginSessions(Duration duration) {
        this.duration = duration;
    }

    /** Whether a text has the form of a session token. */
    static boolean isToken(String shown) {
        return FORM.matcher(shown).matches();
    }

    /** Starts a session. */
    NewSession open(String principal, long credential, Instant now) {
        byte[] secret = new byte[SECRET_LENGTH];
        random.nextBytes(secret);
        String token = "bds_" + Base64.getUrlEncoder().withoutPadding().encodeToString(secret);
        Session session = new Session(principal, credential, now.plus(duration));
        Hash digest = Digests.sha256(token);
        synchronized (this) {
            makeRoom(principal, now);
            sessions.put(digest, session);
            ofPrincipal.merge(principal, 1, Integer::sum);
        }
        return new NewSession(token, session.expiresAt());
    }

    @GuardedBy("this")
    private void makeRoom(String principal, Instant now) {
        // All sessions last equally long, so expired ones come first.
        Iterator<Map.Entry<Hash, Session>> oldest = sessions.entrySet().iterator();
        while (oldest.hasNext()) {
            Session session = oldest.next().getValue();
            if (session.expiresAt().isAfter(now) && sessions.size() < SESSIONS_MAX) {
                break;
            }
            oldest.remove();
            counted(session);
        }
        if (ofPrincipal.getOrDefault(principal, 0) >= SESSIONS_OF_ONE_MAX) {
            Iterator<Session> own = sessions.values().iterator();
            for (boolean found = false; !found && own.hasNext(); ) {
                Session session = own.next();
                found = session.principal().equals(principal);
                if (found) {
                    own.remove();
                    counted(session);
                }
            }
        }
    }

    @GuardedBy("this")
    private void counted(Session gone) {
        ofPrincipal.computeIfPresent(gone.principal(), (id, count) -> count == 1 ? null : count - 1);
    }

    /** The session of a token; null if there is none or it has expired. */
    @Nullable
    Session find(String shown, Instant now) {
        Hash digest = Digests.sha256(shown);
        synchronized (this) {
            Session session = sessions.get(digest);
            return session == null || !session.expiresAt().isAfter(now) ? null : session;
        }
    }

    /** Ends a session. Returns whether it existed. */
    boolean end(String shown) {
        Hash digest = Digests.sha256(shown);
        synchronized (this) {
            Session gone = sessions.remove(digest);
            if (gone != null) {
                counted(gone);
            }
            return gone != null;
        }
    }

    /** The number of sessions, including expired ones that have not been removed yet. */
    synchronized int size() {
        return sessions.size();
    }
}
