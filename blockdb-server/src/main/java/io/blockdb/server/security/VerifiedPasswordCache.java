package io.blockdb.server.security;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.Hash;
import io.blockdb.db.Principals;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A bounded LRU cache of recently verified names and passwords. A client that sends its password with every request
 * then costs only an occasional PBKDF2 hash. The cache holds no passwords, only their HMACs under a random per-process
 * key.
 *
 * <p>Threading: thread-safe.
 */
final class VerifiedPasswordCache {
    private static final int REMEMBERED_MAX = 1_000;
    private static final Duration LIFETIME = Duration.ofMinutes(5);
    private static final int KEY_LENGTH = 32;

    private final byte[] key = new byte[KEY_LENGTH];

    @GuardedBy("this")
    private final Map<Hash, CacheEntry> remembered = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Hash, CacheEntry> eldest) {
            return size() > REMEMBERED_MAX;
        }
    };

    private record CacheEntry(Principals.Proven proven, Instant until) {}

    VerifiedPasswordCache() {
        new SecureRandom().nextBytes(key);
    }

    /**
     * Returns the cached result of verifying a name and password; null if there is none, or it has expired. The caller
     * must check that the principal still exists and has the same password.
     */
    Principals.@Nullable Proven find(String name, String password, Instant now) {
        Hash digest = Digests.keyed(key, name + ":" + password);
        synchronized (this) {
            CacheEntry known = remembered.get(digest);
            if (known != null && !known.until().isAfter(now)) {
                remembered.remove(digest);
                return null;
            }
            return known == null ? null : known.proven();
        }
    }

    /** Caches a successfully verified name and password. */
    void add(String name, String password, Principals.Proven proven, Instant now) {
        Hash digest = Digests.keyed(key, name + ":" + password);
        synchronized (this) {
            remembered.put(digest, new CacheEntry(proven, now.plus(LIFETIME)));
        }
    }
}
