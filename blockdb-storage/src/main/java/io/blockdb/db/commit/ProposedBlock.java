package io.blockdb.db.commit;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.Batch;
import io.blockdb.db.Decision;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Planned;
import io.blockdb.db.Proposal;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.rules.BatchDecider;
import io.blockdb.db.rules.DecisionView;
import io.blockdb.db.rules.GenesisRules;
import io.blockdb.db.rules.OpenParts;
import io.blockdb.db.rules.ShardsTable;
import io.blockdb.db.rules.TableCatalog;
import io.blockdb.db.rules.UniqueIndexes;
import io.blockdb.ledger.BlockEntry;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.PreparedBlock;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Builds the next block from a proposal: accepts or rejects each batch, and encodes the entries of the accepted ones.
 * It writes nothing to disk.
 *
 * <p>Threading: confined to the thread that holds the commit lock.
 */
final class ProposedBlock {
    private final Proposal proposal;
    private final LedgerPoint before;
    private final @Nullable LedgerId ledgerId;
    private final DecisionView view;
    private final long timestamp;
    private final List<Decision> decisions;

    /**
     * Begins the block that follows {@code head}. Both {@code head} and {@code ledgerId} are null if the ledger has no
     * block yet.
     */
    ProposedBlock(Proposal proposal, @Nullable LedgerPoint head, @Nullable LedgerId ledgerId, DecisionView view) {
        this.proposal = proposal;
        this.before = head == null ? Ledger.GENESIS : head;
        this.ledgerId = head == null ? proposal.ledgerId() : ledgerId;
        this.view = view;
        this.timestamp = Math.max(proposal.timestamp(), before.timestamp());
        this.decisions = new ArrayList<>(proposal.batches().size());
    }

    /**
     * Accepts or rejects each batch in order. The returned decider has the changed tables and the feature version after
     * the block.
     */
    BatchDecider decide(TableCatalog catalog, UniqueIndexes unique, OpenParts parts, int level) throws IOException {
        List<OpenPart> open = level < ShardsTable.LEVEL ? List.of() : parts.at(before.entries());
        BatchDecider decider =
                new BatchDecider(view, catalog, unique, open, level, ledgerId, timestamp, proposal.timestamp());
        for (Batch batch : proposal.batches()) {
            String rejection = timestamp > EntryLeaf.NUMBER_MAX
                    ? "the proposal's time " + timestamp
                            + " is over 2^53 - 1; correct the clock of the node that proposes"
                    : GenesisRules.problem(
                            batch,
                            !before.isGenesis(),
                            proposal.ledgerId() != null,
                            planned().isEmpty());
            decisions.add(
                    rejection == null
                            ? decider.decide(batch)
                            : new Decision.Refused(new RefusedException(Reason.INVALID, List.of(), rejection)));
        }
        return decider;
    }

    List<Decision> decisions() {
        return decisions;
    }

    /** Returns the entries that the accepted batches add, in ledger order and not yet encoded. */
    List<Planned> planned() {
        return view.planned();
    }

    /**
     * Returns one element per batch: the header of the earlier block that already contains the batch, or null if there
     * is none.
     */
    List<@Nullable BlockHeader> earlierBlocks(LastBlockCache lastBlock) throws IOException {
        List<@Nullable BlockHeader> headers = new ArrayList<>(decisions.size());
        for (Decision decision : decisions) {
            headers.add(
                    decision instanceof Decision.Existing existing && existing.sequence() < view.firstSequence()
                            ? lastBlock.of(existing.sequence()).header()
                            : null);
        }
        return headers;
    }

    /** Encodes the entries of the accepted batches. */
    List<BlockEntry> entries() {
        List<Planned> planned = planned();
        List<BlockEntry> entries = new ArrayList<>(planned.size());
        for (int i = 0; i < planned.size(); i++) {
            entries.add(planned.get(i).encode(view.author(i), view.isJoined(i)));
        }
        return entries;
    }

    /**
     * Returns the block that the writer of the first batch has precomputed, or null if there is none or it does not
     * match {@code entries}.
     */
    @Nullable
    PreparedBlock prepared(List<BlockEntry> entries) {
        PreparedBlock prepared = proposal.batches().get(0).takePreparedBlock();
        return prepared != null && prepared.matches(entries) ? prepared : null;
    }

    /** Builds the block's header, with the Merkle root of {@code entries}. */
    BlockHeader header(List<BlockEntry> entries, @Nullable PreparedBlock prepared) {
        Hash root = prepared == null ? root(entries) : prepared.root(entries);
        assert prepared == null || root.equals(root(entries));
        return new BlockHeader(
                entries.size(),
                before.blocks(),
                before.entries(),
                timestamp,
                Objects.requireNonNull(ledgerId),
                before.lastHash(),
                root);
    }

    private static Hash root(List<BlockEntry> entries) {
        byte[] hashes = new byte[entries.size() * Hash.LENGTH];
        for (int i = 0; i < entries.size(); i++) {
            System.arraycopy(entries.get(i).leafHash(), 0, hashes, i * Hash.LENGTH, Hash.LENGTH);
        }
        return MerkleTree.root(hashes, entries.size());
    }
}
