package io.blockdb.db.rules;

import io.blockdb.base.Hash;
import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import io.blockdb.db.Planned;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.find.UniqueClaims;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.UniqueIndexes.Claimant;
import io.blockdb.db.rules.UniqueIndexes.UniqueIndex;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The rule of unique indexes (LEDGER.md). It judges the state after a whole batch, so two keys can swap their values.
 * Of the earlier puts with a claim, only the newest one can still hold it, so a claim costs one look-up.
 *
 * <p>Threading: the committer only. One object serves one proposal.
 */
final class UniqueRule {
    private final DecisionView view;
    private final UniqueIndexes stored;
    private final long now;

    /** The unique indexes of the tables whose declarations were changed by accepted batches. */
    private final Map<TableName, List<UniqueIndex>> declared = new HashMap<>();

    /** The puts of accepted batches for each claim, oldest first. */
    private final Map<Claim, List<Claimant>> accepted = new HashMap<>();

    /** A claim in the index with this sequence. Comparable, so that equal hashes cannot make a map slow. */
    private record Claim(long index, ByteBuffer bytes) implements Comparable<Claim> {
        @Override
        public int compareTo(Claim other) {
            return index != other.index ? Long.compare(index, other.index) : bytes.compareTo(other.bytes);
        }
    }

    /** @param now the time of the proposal */
    UniqueRule(DecisionView view, UniqueIndexes stored, long now) {
        this.view = view;
        this.stored = stored;
        this.now = now;
    }

    /**
     * Accepts a batch that all other rules have accepted. Later batches see its claims.
     *
     * @param entries what its operations add, in their order
     * @throws RefusedException if it breaks the rule; nothing was changed
     */
    void accept(List<Planned> entries) throws IOException {
        Check check = new Check(entries);
        check.run();
        declared.putAll(check.changed);
        check.claimed.forEach((claim, put) ->
                accepted.computeIfAbsent(claim, unused -> new ArrayList<>(1)).add(put));
    }

    /** Checks one batch. */
    private final class Check {
        private final List<Planned> entries;
        private final long first = view.nextSequence();
        private final Map<TableName, List<UniqueIndex>> changed = new HashMap<>();
        private final Map<Claim, Claimant> claimed = new HashMap<>();

        /** The keys that the batch writes; filled when it is first needed. */
        private final Set<DecisionView.TableKey> written = new HashSet<>();

        private int claims;

        Check(List<Planned> entries) {
            this.entries = entries;
        }

        void run() throws IOException {
            for (int i = 0; i < entries.size(); i++) {
                Planned entry = entries.get(i);
                if (entry.table().equals(SystemTables.INDEXES)) {
                    declare(IndexesTable.parse(entry.key(), entry.value()), first + i);
                }
            }
            List<Integer> refused = new ArrayList<>(0);
            String message = null;
            for (int i = 0; i < entries.size(); i++) {
                String problem = claim(i);
                if (problem != null) {
                    refused.add(i);
                    message = message == null ? problem : message;
                }
            }
            if (message != null) {
                throw new RefusedException(Reason.DUPLICATE_VALUE, refused, message);
            }
        }

        private void declare(IndexesTable.Entry entry, long sequence) throws IOException {
            List<UniqueIndex> indexes = new ArrayList<>(indexesOf(entry.table()));
            indexes.removeIf(index -> index.entry().name().equals(entry.name()));
            if (entry.active() && entry.unique()) {
                indexes.add(new UniqueIndex(entry, sequence));
            }
            changed.put(entry.table(), indexes);
        }

        private List<UniqueIndex> indexesOf(TableName table) throws IOException {
            List<UniqueIndex> indexes = changed.getOrDefault(table, declared.get(table));
            return indexes != null ? indexes : stored.of(table);
        }

        /** Takes all claims of an operation and returns null, or takes none and says why. */
        private @Nullable String claim(int number) throws IOException {
            Planned entry = entries.get(number);
            List<UniqueIndex> indexes = indexesOf(entry.table());
            if (indexes.isEmpty() || entry.kind() != EntryLeaf.KIND_PUT) {
                return null;
            }
            List<Claim> free = new ArrayList<>(indexes.size());
            for (UniqueIndex index : indexes) {
                for (byte[] bytes : claimsOf(index, number)) {
                    Claim claim = new Claim(index.sequence(), ByteBuffer.wrap(shortened(bytes)));
                    Claimant holder =
                            claimed.containsKey(claim) ? claimed.get(claim) : earlierHolder(index, claim, bytes);
                    if (holder != null) {
                        return duplicate(index, entry, holder);
                    }
                    free.add(claim);
                }
            }
            Claimant put = new Claimant(entry.key(), first + number);
            free.forEach(claim -> claimed.put(claim, put));
            return null;
        }

        private List<byte[]> claimsOf(UniqueIndex index, int number) {
            Planned entry = entries.get(number);
            List<byte[]> found = index.claims().of(entry.value());
            if (found == null) {
                throw new RefusedException(
                        Reason.INVALID,
                        List.of(number),
                        "key " + KeyText.of(entry.key()) + " has more than " + UniqueClaims.COUNT_MAX
                                + " different values for " + named(index) + "; use shorter arrays");
            }
            claims += found.size();
            if (claims > UniqueClaims.BATCH_MAX) {
                throw new RefusedException(
                        Reason.INVALID,
                        List.of(),
                        "the batch has more than " + UniqueClaims.BATCH_MAX
                                + " values for unique indexes; write smaller batches");
            }
            return found;
        }

        /** The put of an earlier batch that holds a claim after this batch, or null. */
        private @Nullable Claimant earlierHolder(UniqueIndex index, Claim claim, byte[] bytes) throws IOException {
            Claimant put = newestNotErased(index, claim, bytes);
            TableName table = index.entry().table();
            if (put == null || writes(table, put.key())) {
                return null;
            }
            DecisionView.CurrentEntry current = view.current(table, put.key());
            return current != null && current.sequence() == put.sequence() && !current.hides(now) ? put : null;
        }

        /** Members remove erased values from their indexes at different times, so these never count. */
        private @Nullable Claimant newestNotErased(UniqueIndex index, Claim claim, byte[] bytes) throws IOException {
            List<Claimant> planned = accepted.getOrDefault(claim, List.of());
            for (int i = planned.size() - 1; i >= 0; i--) {
                if (!isErased(planned.get(i))) {
                    return planned.get(i);
                }
            }
            Claimant put = index.sequence() < view.firstSequence() ? stored.newest(index, bytes, first) : null;
            while (put != null && isErased(put)) {
                put = stored.newest(index, bytes, put.sequence());
            }
            return put;
        }

        private boolean isErased(Claimant put) throws IOException {
            byte[] key = SystemTables.erasureKey(put.sequence());
            return writes(SystemTables.ERASURES, key) || view.current(SystemTables.ERASURES, key) != null;
        }

        private boolean writes(TableName table, byte[] key) {
            if (written.isEmpty()) {
                entries.forEach(entry -> written.add(new DecisionView.TableKey(entry.table(), entry.key())));
            }
            return written.contains(new DecisionView.TableKey(table, key));
        }

        /** Names no stored key, because the writer may not be allowed to read, and no value, which may be erased. */
        private String duplicate(UniqueIndex index, Planned entry, Claimant holder) {
            String other = holder.sequence() < first
                    ? "the entry with sequence " + holder.sequence()
                    : "key " + KeyText.of(holder.key()) + " of the same batch";
            return "key " + KeyText.of(entry.key()) + " has the same "
                    + index.entry().fields() + " as " + other + ", which " + named(index)
                    + " forbids; choose another value";
        }
    }

    /** A claim can have 500 bytes. Its hash stands for it in memory. */
    private static byte[] shortened(byte[] claim) {
        return claim.length < Hash.LENGTH ? claim : MerkleTree.leafHash(claim).toBytes();
    }

    private static String named(UniqueIndex index) {
        return "unique index '" + index.entry().name() + "' of table '"
                + index.entry().table() + "'";
    }
}
