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
 * Enforces unique indexes, as specified in LEDGER.md. A <i>claim</i> is a key in a unique index. A put has one claim
 * for each combination of its values in the indexed fields. Uniqueness is checked on the state after the whole batch,
 * so two records can swap their values. If several earlier puts had the same claim, only the newest can still hold it,
 * so checking a claim costs one look-up.
 *
 * <p>Threading: confined to the thread that holds the commit lock. Each instance serves one proposal.
 */
final class UniqueRule {
    private final DecisionView view;
    private final UniqueIndexes stored;
    private final long now;

    /**
     * The current unique indexes of each table whose index definitions were changed by this proposal's accepted
     * batches.
     */
    private final Map<TableName, List<UniqueIndex>> declared = new HashMap<>();

    /**
     * For each claim (key in a unique index), the puts of this proposal's accepted batches that have it, oldest first.
     */
    private final Map<Claim, List<Claimant>> accepted = new HashMap<>();

    /**
     * A key in the unique index that was created at sequence {@code index}. It is comparable, so that hash collisions
     * cannot make a {@link HashMap} slow.
     */
    private record Claim(long index, ByteBuffer bytes) implements Comparable<Claim> {
        @Override
        public int compareTo(Claim other) {
            return index != other.index ? Long.compare(index, other.index) : bytes.compareTo(other.bytes);
        }
    }

    /**
     * Creates the uniqueness check for one proposal.
     *
     * @param now the time of the proposal, in microseconds since the epoch, which determines what has expired
     */
    UniqueRule(DecisionView view, UniqueIndexes stored, long now) {
        this.view = view;
        this.stored = stored;
        this.now = now;
    }

    /**
     * Checks a batch against the unique indexes, and records its index keys (claims) for checking later batches. Call
     * this method only after all other checks have passed.
     *
     * @param entries the entries that the batch adds, in the order of its operations
     * @throws RefusedException if the batch violates a unique index; nothing was changed
     */
    void accept(List<Planned> entries) throws IOException {
        Check check = new Check(entries);
        check.run();
        declared.putAll(check.changed);
        check.claimed.forEach((claim, put) ->
                accepted.computeIfAbsent(claim, unused -> new ArrayList<>(1)).add(put));
    }

    /** The uniqueness check of one batch. It keeps its changes to itself until the batch is accepted. */
    private final class Check {
        private final List<Planned> entries;
        private final long first = view.nextSequence();
        private final Map<TableName, List<UniqueIndex>> changed = new HashMap<>();
        private final Map<Claim, Claimant> claimed = new HashMap<>();

        /** The keys that the batch writes. Filled on first use. */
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
            List<Integer> violations = new ArrayList<>(0);
            String message = null;
            for (int i = 0; i < entries.size(); i++) {
                String problem = claim(i);
                if (problem != null) {
                    violations.add(i);
                    message = message == null ? problem : message;
                }
            }
            if (message != null) {
                throw new RefusedException(Reason.DUPLICATE_VALUE, violations, message);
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

        /**
         * Reserves all unique index keys (claims) of the batch's entry with the given index, and returns null. If one
         * is already held, reserves none and returns the error message.
         */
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
                                + " different values for " + describe(index) + "; use shorter arrays");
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

        /**
         * Returns the put of an earlier batch that would still hold the given unique index key after this batch, or
         * null if the index key is free.
         */
        private @Nullable Claimant earlierHolder(UniqueIndex index, Claim claim, byte[] bytes) throws IOException {
            Claimant put = newestNotErased(index, claim, bytes);
            TableName table = index.entry().table();
            if (put == null || writes(table, put.key())) {
                return null;
            }
            DecisionView.CurrentEntry current = view.current(table, put.key());
            return current != null && current.sequence() == put.sequence() && !current.hides(now) ? put : null;
        }

        /**
         * Returns the newest put of an earlier batch that has the given unique index key and is not erased, or null.
         * Erased puts must never count, because members remove them from their indexes at different times.
         */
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

        /**
         * Returns the error message for a uniqueness violation. It reveals no stored key, because the writer may lack
         * read permission, and no value, because values may be erased later.
         */
        private String duplicate(UniqueIndex index, Planned entry, Claimant holder) {
            String other = holder.sequence() < first
                    ? "the entry with sequence " + holder.sequence()
                    : "key " + KeyText.of(holder.key()) + " of the same batch";
            return "key " + KeyText.of(entry.key()) + " has the same "
                    + index.entry().fields() + " as " + other + ", which " + describe(index)
                    + " forbids; choose another value";
        }
    }

    /**
     * Returns a unique index key unchanged if it is shorter than a hash, and otherwise its hash. This saves memory,
     * because such a key can have 500 bytes.
     */
    private static byte[] shortened(byte[] claim) {
        return claim.length < Hash.LENGTH ? claim : MerkleTree.leafHash(claim).toBytes();
    }

    private static String describe(UniqueIndex index) {
        return "unique index '" + index.entry().name() + "' of table '"
                + index.entry().table() + "'";
    }
}
