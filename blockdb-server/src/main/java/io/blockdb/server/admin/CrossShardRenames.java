package io.blockdb.server.admin;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.HistoryPage;
import io.blockdb.db.Revision;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.service.RedisCopies;
import io.blockdb.service.StoreException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds keys in other shards that may hold a copy of an erased value, because the Redis command {@code RENAME} has
 * moved the value to or from them. The storage engine cannot find these keys, because it sees only its own ledger.
 *
 * <p>A cross-shard rename is a put and a delete in one transaction, so both appear in that transaction's receipt
 * bundle. A bundle has no values to compare, so each key found is only a candidate.
 *
 * <p>Threading: thread-safe.
 */
record CrossShardRenames(ProofService proofs) {
    private static final int REVISIONS_MAX = 1_000;
    private static final int REVISION_BYTES_MAX = 1 << 20;

    /** The maximum number of transactions that are examined. Fetching each one's bundle costs a call to every shard. */
    private static final int BUNDLES_MAX = 20;

    private static final int NAMED_MAX = 20;

    /**
     * Returns a warning for each key in another shard that may hold a copy of one of this key's newest revisions. A
     * failed search becomes a warning too, because the erasure itself has succeeded.
     */
    List<String> warnings(LedgerTarget target, BlockDb db, TableName table, byte[] key) {
        Set<String> warnings = new LinkedHashSet<>();
        try {
            for (String id : RedisCopies.arePossibleIn(table) ? transactions(db, table, key) : List.<String>of()) {
                List<EntryLeaf> writes = writes(proofs.writes().bundle(target.guard(), id, false), table);
                for (EntryLeaf other : counterparts(writes, key)) {
                    if (warnings.size() < NAMED_MAX
                            && target.guard().store().shardOf(table, other.key()) != target.shard()) {
                        warnings.add(RedisCopies.warning(other.key()));
                    }
                }
            }
        } catch (IOException | MalformedException | StoreException e) {
            warnings.add("the search for renamed keys in other shards has failed: " + e.getMessage());
        }
        return List.copyOf(warnings);
    }

    /**
     * Returns the writes that could be the other half of a rename of {@code key}: the transaction's deletes if it has
     * put the key, or its puts if it has deleted the key.
     */
    private static List<EntryLeaf> counterparts(List<EntryLeaf> writes, byte[] key) {
        return writes.stream()
                .filter(own -> Arrays.equals(own.key(), key))
                .flatMap(own -> writes.stream().filter(other -> other.kind() != own.kind()))
                .toList();
    }

    private static List<String> transactions(BlockDb db, TableName table, byte[] key) throws IOException {
        HistoryPage newest =
                db.snapshot().reversedHistory(table, key, Long.MAX_VALUE, REVISIONS_MAX, REVISION_BYTES_MAX);
        List<String> ids = new ArrayList<>();
        for (Revision revision : newest.revisions()) {
            String id = ids.size() < BUNDLES_MAX ? db.shard().transactionOf(revision.sequence()) : null;
            if (id != null) {
                ids.add(id);
            }
        }
        return ids;
    }

    private static List<EntryLeaf> writes(Bundle bundle, TableName table) throws MalformedException {
        List<EntryLeaf> writes = new ArrayList<>();
        for (Bundle.Part part : bundle.parts()) {
            for (byte[] bytes : part.entries()) {
                EntryLeaf leaf = EntryLeaf.parse(bytes, 0, bytes.length);
                if (leaf.isOf(table)) {
                    writes.add(leaf);
                }
            }
        }
        return writes;
    }
}
