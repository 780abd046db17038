package io.blockdb.db.rules;

import io.blockdb.access.ApiToken;
import io.blockdb.access.Group;
import io.blockdb.access.Principal;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.OpenPart;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.Origin;
import io.blockdb.proof.VerifierKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The state of the system tables that {@code verify} builds up while it reads a ledger in order: table definitions,
 * signing keys, principals and the feature version. Each system entry is checked against it.
 *
 * <p>Threading: not thread-safe. Memory grows with the number of tables, keys, principals and tokens.
 */
public final class SystemTableHistory {
    /** A public signing key of the ledger. {@code active} is false once it is retired. */
    public record Key(VerifierKey key, boolean active) {}

    /** The entries of {@code _erasures} that {@code verify} has read so far. */
    public interface Erasures {
        /**
         * Records an entry of {@code _erasures}. Returns a description of what is wrong with it, or null if it is
         * valid.
         */
        @Nullable
        String add(byte[] key, byte[] value, long sequence);

        boolean isErased(long sequence);
    }

    /**
     * Whether all earlier blocks were read, so that this state is complete. If not, checks that depend on earlier
     * entries are skipped.
     */
    public final boolean isWhole;

    final Erasures erasures;
    final RetentionHistory retention;
    public final TableCatalog catalog = new TableCatalog();

    /** The user tables that have had an entry so far. */
    public final Set<TableName> used = new HashSet<>();

    /** The ledger's public signing keys, by key id. */
    public final Map<String, Key> keys = new TreeMap<>();

    final Map<String, Principal> principals = new HashMap<>();

    /** Maps the name of each active principal to its id. */
    final Map<String, String> principalNames = new HashMap<>();

    /** The API tokens, keyed by the concatenation of principal id and token id. */
    final Map<String, ApiToken> tokens = new HashMap<>();

    /** The single sign-on groups, keyed by the id of the principal that represents each. */
    final Map<String, Group> groups = new HashMap<>();

    /**
     * Maps a principal id and a credential (a token id, {@code /password} or {@code /identity}) to the sequence of that
     * credential's newest entry.
     */
    final Map<String, Map<String, Long>> credentials = new HashMap<>();

    /** The entries that precede the current entry in its batch. */
    public final List<EntryLeaf> batch = new ArrayList<>();

    /** The prepared, unresolved parts of cross-shard transactions, by transaction id. */
    final Map<String, OpenPart> parts = new HashMap<>();

    /** The keys in {@code _breaks} seen so far, to detect a recording gap that is stored twice. */
    final Set<String> breaks = new HashSet<>();

    boolean hasLayout;

    /** The ledger id in the header of the current block, or null before the first block. */
    @Nullable
    public LedgerId ledgerId;

    /** The origin (ledger name) of the first signing key, which all later keys must share. Null until a key is seen. */
    @Nullable
    Origin origin;

    int level;

    public SystemTableHistory(boolean isWhole, Erasures erasures, RetentionHistory retention) {
        this.retention = retention;
        this.isWhole = isWhole;
        this.erasures = erasures;
    }

    /**
     * Returns a sequence for each cross-shard transaction that is prepared but unresolved in this ledger: that of its
     * last (head) entry in {@code _parts}.
     */
    public LongStream openParts() {
        return parts.values().stream().mapToLong(OpenPart::sequence);
    }

    boolean isActive(String principalId) {
        Principal principal = principals.get(principalId);
        return principal != null && principal.active();
    }
}
