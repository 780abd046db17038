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
 * The state of the system tables at some entry, while verify reads a ledger in order: tables, keys, principals, and the
 * level of the rules.
 *
 * <p>Threading: one thread at a time. Memory grows with the number of tables, keys, principals and tokens.
 */
public final class SystemTableHistory {
    /** A key of the ledger. */
    public record Key(VerifierKey key, boolean active) {}

    /** The erasures so far. */
    public interface Erasures {
        /** Adds an entry of {@code _erasures}. Returns what is wrong with it, or null. */
        @Nullable
        String add(byte[] key, byte[] value, long sequence);

        boolean isErased(long sequence);
    }

    /** Whether all earlier blocks were read, so that the state of tables and keys is complete. */
    public final boolean isWhole;

    final Erasures erasures;
    final RetentionHistory retention;
    public final TableCatalog catalog = new TableCatalog();

    /** Tables that have entries, without system tables. */
    public final Set<TableName> used = new HashSet<>();

    /** The ledger's keys by their ids. */
    public final Map<String, Key> keys = new TreeMap<>();

    final Map<String, Principal> principals = new HashMap<>();

    /** Names of active principals, with their ids. */
    final Map<String, String> principalNames = new HashMap<>();

    /** Tokens, keyed by the principal's id followed by their own. */
    final Map<String, ApiToken> tokens = new HashMap<>();

    /** The principals that are groups, by their ids. */
    final Map<String, Group> groups = new HashMap<>();

    /** For each principal, its credentials with their newest sequence. */
    final Map<String, Map<String, Long>> credentials = new HashMap<>();

    /** The entries of the current batch before the current one. */
    public final List<EntryLeaf> batch = new ArrayList<>();

    /** The open parts, by the id of their transaction. */
    final Map<String, OpenPart> parts = new HashMap<>();

    /** The keys of the breaks. */
    final Set<String> breaks = new HashSet<>();

    boolean hasLayout;

    /** Id of the ledger, as the header of the current block states it. */
    @Nullable
    public LedgerId ledgerId;

    /** The origin that all keys must have. */
    @Nullable
    Origin origin;

    int level;

    public SystemTableHistory(boolean isWhole, Erasures erasures, RetentionHistory retention) {
        this.retention = retention;
        this.isWhole = isWhole;
        this.erasures = erasures;
    }

    /** The sequences of the entries that have prepared the open parts. */
    public LongStream openParts() {
        return parts.values().stream().mapToLong(OpenPart::sequence);
    }

    boolean isActive(String principalId) {
        Principal principal = principals.get(principalId);
        return principal != null && principal.active();
    }
}
