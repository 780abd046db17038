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
 * Remembers names and passwords for a short time after a successful check. A client that sends them with every request
 * then causes only an occasional hash. The memory contains no passwords, but their HMACs under a random key of this
 * process.
 *
 * <p>The number of entries is limited. Threading: any thread.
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
     * The result of an earlier check of a name and password; null: there is none. The caller must check that it is
     * still valid.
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

    /** Remembers a name and password that were correct. */
    void add(String name, String password, Principals.Proven proven, Instant now) {
        Hash digest = Digests.keyed(key, name + ":" + password);
        synchronized (this) {
            remembered.put(digest, new CacheEntry(proven, now.plus(LIFETIME)));
        }
    }
}
