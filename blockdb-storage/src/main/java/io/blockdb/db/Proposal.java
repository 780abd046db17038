package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.LedgerId;
import io.blockdb.base.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The input of {@link Engine#apply}: batches in order, together with everything that must not be generated or measured
 * while deciding, so that every replica decides the same.
 *
 * @param position position in the order of proposals, or {@link Position#NONE} outside a cluster
 * @param timestamp time of the proposal, in microseconds since the Unix epoch. It decides which entries have expired.
 *     The new block gets this time, or the time of the previous block if that is later
 * @param ledgerId id of the new ledger in the proposal that founds it; null in all others
 * @param batches the batches to decide. Together they must fit into one block of 64 MiB; a larger proposal ends writing
 * @hidden
 */
@Internal
public record Proposal(
        Position position, long timestamp, @Nullable LedgerId ledgerId, List<Batch> batches) {}
