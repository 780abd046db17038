package io.blockdb.postgres.ledger;

import io.blockdb.postgres.records.Part;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowWrite;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The transaction parts that a {@link LedgerWriter} has not written yet. It packs them into batches, and chooses the
 * batches of each request. The batches of one request are called a <i>chain</i>, because each is written only if its
 * predecessor was. All batches of a chain belong to the same second of source commit time.
 *
 * <p>Threading: not thread-safe.
 */
final class BatchQueue {
    private static final int CHAIN_MAX = 256;
    private static final int WEIGHT_MAX = Part.WEIGHT_MAX / 4;

    private final boolean sharded;
    private final List<Batch> batches = new ArrayList<>();

    /** The keys of all parts that were added since the queue was last empty. */
    private final Set<RowKey> queuedKeys = new HashSet<>();

    /** The estimated size in bytes of all parts that were added since the queue was last empty. */
    private long queuedWeight;

    /**
     * The maximum number of batches in the next request. It shrinks when the server writes only some batches of a
     * request, as it does if another client's write intervenes, because the remaining batches must be resent.
     */
    private int chainLength = 2;

    /**
     * Consecutive transaction parts that are written as one atomic batch. They have the same author, and write no key
     * twice.
     */
    static final class Batch {
        final List<Part> parts = new ArrayList<>();
        final Set<RowKey> keys = new HashSet<>();
        private int weight;

        Part last() {
            return parts.get(parts.size() - 1);
        }

        private long second() {
            return last().position().second();
        }

        private boolean canAccept(Part part, int more) {
            return parts.get(0).author().equals(part.author())
                    && second() == part.position().second()
                    && keys.size() + parts.size() + part.rows().size() <= Part.ROWS_MAX
                    && weight + more <= Part.WEIGHT_MAX
                    && part.rows().stream().noneMatch(row -> keys.contains(row.key()));
        }
    }

    /**
     * Creates an empty queue.
     *
     * @param sharded whether the database has shards, in which case each request has only one batch
     */
    BatchQueue(boolean sharded) {
        this.sharded = sharded;
    }

    boolean isEmpty() {
        return batches.isEmpty();
    }

    /** Returns whether enough is queued that the caller should flush now. */
    boolean isFull() {
        return queuedWeight > WEIGHT_MAX;
    }

    /** Returns whether a queued part may write this key. */
    boolean mayWrite(RowKey key) {
        return queuedKeys.contains(key);
    }

    List<Batch> batches() {
        return Collections.unmodifiableList(batches);
    }

    /**
     * Adds a transaction part to the last batch, or to a new batch. Returns the part's row writes whose keys were not
     * queued before.
     */
    List<RowWrite> add(Part part) {
        int weight = part.weight();
        if (batches.isEmpty() || !batches.get(batches.size() - 1).canAccept(part, weight)) {
            batches.add(new Batch());
        }
        Batch batch = batches.get(batches.size() - 1);
        batch.parts.add(part);
        batch.weight += weight;
        queuedWeight += weight;
        List<RowWrite> withNewKeys = new ArrayList<>();
        for (RowWrite row : part.rows()) {
            batch.keys.add(row.key());
            if (queuedKeys.add(row.key())) {
                withNewKeys.add(row);
            }
        }
        return withNewKeys;
    }

    /** Returns the oldest batches, as many as fit into one request. The queue must not be empty. */
    List<Batch> nextChain() {
        int length = 0;
        for (int writes = 0, weight = 0; !sharded && length < Math.min(chainLength, batches.size()); length++) {
            Batch batch = batches.get(length);
            writes += batch.keys.size() + batch.parts.size() + 2;
            weight += batch.weight;
            if (writes > Part.ROWS_MAX
                    || weight > Part.WEIGHT_MAX
                    || batch.second() != batches.get(0).second()) {
                break;
            }
        }
        return List.copyOf(batches.subList(0, Math.max(1, length)));
    }

    /**
     * Removes the batches that a request has written, and adapts the length of the next chain.
     *
     * @param sent how many batches the request had
     */
    void removeWritten(int written, int sent) {
        chainLength = written < sent ? written + 1 : Math.min(CHAIN_MAX, chainLength + sent);
        batches.subList(0, written).clear();
        if (batches.isEmpty()) {
            queuedKeys.clear();
            queuedWeight = 0;
        }
    }
}
