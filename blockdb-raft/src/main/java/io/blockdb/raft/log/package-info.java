/**
 * The formats and files of the Raft log, which Apache Ratis stores.
 *
 * <p>Each write in the log is a proposal: a {@code ProposalHeader} followed by batches that {@code ProposalCodec}
 * encodes. {@code MergedProposal} combines several proposals in one entry. {@code RaftPositions} records in each block
 * which entry produced it, and {@code AppliedPoint} persists how far the log has been applied. Together they replace
 * Ratis's snapshot files.
 *
 * <p>{@code GroupIds} and {@code Generation} define the ids of Raft groups, which also name the log directories
 * ({@code LogFiles}). {@code LogCopies} tracks every copy of a log, so that an erasure can delete it with
 * {@code FileTrees}. {@code LogMemory} derives each log's limits from the heap size.
 */
@NullMarked
package io.blockdb.raft.log;

import org.jspecify.annotations.NullMarked;
