package io.blockdb.db.commit;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.db.Applied;
import io.blockdb.db.Proposal;
import io.blockdb.db.Timings;
import io.blockdb.db.erasure.overwrite.CopyThinner;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.db.rules.BatchDecider;
import io.blockdb.db.rules.DecisionView;
import io.blockdb.db.rules.ShardsTable;
import io.blockdb.db.rules.TableCatalog;
import io.blockdb.db.rules.UniqueIndexes;
import io.blockdb.db.rules.VerifiedBlock;
import io.blockdb.db.state.LedgerState;
import io.blockdb.ledger.BlockEntry;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.PreparedBlock;
import io.blockdb.proof.BlockHeader;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies proposals: accepts or rejects each batch, appends the accepted entries to the ledger as one block, and
 * inserts them into the index. Also appends blocks that were copied from another replica. It implements
 * {@code Engine.apply} and {@code Engine.appendVerified}, which document the full contract.
 *
 * <p>Threading: thread-safe. The commit lock serialises the appends.
 */
public final class BlockAppender {
    private final LedgerState state;
    private final Ledger ledger;
    private final LsmIndex index;
    private final TableCatalog catalog;
    private final Timings timings;
    private final UniqueIndexes uniqueIndexes;
    private final BlockIndexer indexer;
    private final LastBlockCache blockCache;
    private final CopyThinner thinner;

    public BlockAppender(LedgerState state, UniqueIndexes uniqueIndexes, CopyThinner thinner) {
        this.state = state;
        this.ledger = state.ledger();
        this.index = state.index();
        this.catalog = state.catalog();
        this.timings = state.timings();
        this.uniqueIndexes = uniqueIndexes;
        this.thinner = thinner;
        this.indexer = new BlockIndexer(index, ledger);
        this.blockCache = LastBlockCache.ofErased(ledger);
    }

    public LedgerState state() {
        return state;
    }

    /**
     * Accepts or rejects each batch of a proposal, and appends and indexes the accepted entries as one block. Appends
     * nothing if no batch adds an entry. The block is neither synced nor published.
     */
    public Applied apply(Proposal proposal) throws IOException {
        return state.change(() -> applyLocked(proposal));
    }

    private Applied applyLocked(Proposal proposal) throws IOException {
        long begin = timings.now();
        LedgerPoint before = ledger.head();
        ProposedBlock block = new ProposedBlock(
                proposal,
                before,
                state.ledgerId(),
                new DecisionView(
                        index, before == null ? null : ledger, blockCache, before == null ? 0 : before.entries()));
        BatchDecider decider = block.decide(catalog, uniqueIndexes, state.openParts(), state.level());
        assert decider.level() >= state.level() : "level " + decider.level() + " after " + state.level();
        timings.record(Timings.Stage.DECIDE, begin);
        // Read the headers of earlier blocks before the append, so that a failed read leaves the ledger unchanged.
        List<@Nullable BlockHeader> earlierHeaders = block.earlierBlocks(blockCache);
        Ledger.AppendResult appended = null;
        if (!block.planned().isEmpty()) {
            appended = append(block, proposal.position());
            decider.tablesChanged().forEach(catalog::put);
            state.appended(appended.header().ledgerId(), decider.level());
            if (decider.level() >= ShardsTable.LEVEL) {
                state.openParts().remember(headAfterAppend().entries(), decider.openParts());
            }
        }
        state.applied(proposal.position());
        return new Applied(
                CommitOutcomes.of(block.decisions(), earlierHeaders, appended),
                appended == null ? null : ledger.head());
    }

    private Ledger.AppendResult append(ProposedBlock block, Position position) throws IOException {
        assert index.isCommitter() : "a block is appended without the commit lock";
        long begin = timings.now();
        List<BlockEntry> entries = block.entries();
        ledger.keepFree(index.unflushedBytes());
        PreparedBlock prepared = block.prepared(entries);
        Ledger.AppendResult appended = ledger.append(block.header(entries, prepared), entries, position, prepared);
        begin = timings.record(Timings.Stage.WRITE, begin);
        indexer.add(block.planned(), appended, entries);
        index.blockInserted(headAfterAppend());
        timings.record(Timings.Stage.INDEX, begin);
        return appended;
    }

    private LedgerPoint headAfterAppend() {
        return Objects.requireNonNull(ledger.head(), "a ledger without a head after an append");
    }

    /**
     * Validates a block that another replica of this ledger has created, and then appends and indexes it. The block is
     * neither synced nor published.
     */
    public void appendVerified(LedgerBlock block) throws IOException {
        state.checkWritable();
        thinner.makeRoom();
        index.writeStalls().await();
        VerifiedBlock verified;
        Ledger.AppendResult appended;
        index.commitLock().lock();
        try {
            state.checkWritable();
            LedgerPoint before = ledger.head();
            verified = VerifiedBlock.of(
                    block, before == null ? Ledger.GENESIS : before, state.ledgerId(), catalog, state.level());
            appended = appendChecked(verified);
        } finally {
            index.commitLock().unlock();
        }
        thinner.appended(appended.place(), verified.entries());
    }

    private Ledger.AppendResult appendChecked(VerifiedBlock verified) throws IOException {
        LedgerPoint before = ledger.head();
        try {
            ledger.keepFree(index.unflushedBytes());
            long begin = timings.now();
            Ledger.AppendResult appended = ledger.append(verified.header(), verified.entries(), verified.position());
            begin = timings.record(Timings.Stage.WRITE, begin);
            insert(verified, appended);
            timings.record(Timings.Stage.INDEX, begin);
            return appended;
        } catch (IOException e) {
            state.failUnlessUnchanged(before, e);
            throw e;
        } catch (RuntimeException | Error e) {
            state.fail(e);
            throw e;
        }
    }

    private void insert(VerifiedBlock block, Ledger.AppendResult appended) {
        indexer.add(block, appended);
        index.blockInserted(headAfterAppend());
        block.tablesChanged().forEach(catalog::put);
        state.appended(block.header().ledgerId(), block.level());
        state.applied(block.position());
    }
}
