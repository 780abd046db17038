package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.LedgerId;
import io.blockdb.base.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The input of {@link Engine#apply}: an ordered list of batches, with all non-deterministic inputs already fixed, so
 * that every replica reaches the same result.
 *
 * @param position the proposal's position in the consensus log, or {@link Position#NONE} outside a cluster
 * @param timestamp the time of the proposal, in microseconds since the Unix epoch, which determines what has expired.
 *     The new block gets this timestamp, or the previous block's if that is later
 * @param ledgerId the id of the new ledger, in the proposal that creates it; null in all others
 * @param batches the batches to apply. Together they must fit into one block of 64 MiB; a larger proposal makes the
 *     database read-only
 * @hidden
 */
@Internal
public record Proposal(
        Position position, long timestamp, @Nullable LedgerId ledgerId, List<Batch> batches) {}
